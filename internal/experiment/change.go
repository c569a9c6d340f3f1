package experiment

// Returning chooses which of the customers from before a change of the split count after it.
//
// They keep their variants, so they are divided by the old shares, and new customers by the new
// ones. If all counted, a variant that grew would have more of the new customers, who may answer
// differently. Returning takes the largest random part of the stable ones that has the new shares.
// It is immutable.
type Returning struct {
	plan *Plan
	take []uint64 // by variant: how many of returningScale stable customers count
}

const returningScale = 1 << 30

// Returning returns the choice for a plan that After made.
func (p *Plan) Returning() *Returning {
	stable, all := 1, 1 // buckets of the variant with the least stable part
	for _, v := range p.Variants {
		if size := v.End - v.First; v.stable*all < stable*size {
			stable, all = v.stable, size
		}
	}
	r := &Returning{plan: p, take: make([]uint64, len(p.Variants))}
	for i, v := range p.Variants {
		if v.stable > 0 {
			r.take[i] = returningScale * uint64(stable*(v.End-v.First)) / uint64(all*v.stable)
		}
	}
	return r
}

// Counts reports whether the customer with the hash is chosen.
func (r *Returning) Counts(customer uint64) bool {
	bucket := customer % Buckets
	return !r.plan.moved[bucket] && customer/Buckets%returningScale < r.take[r.plan.of[bucket]]
}
