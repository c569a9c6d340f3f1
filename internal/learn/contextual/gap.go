package contextual

// An offer has a gap where it has many outcomes, but hardly any of a frequent category of customers.
// The history of a rule is full of gaps. The prior is learned from the pairs of offer and category
// that were shown, so it can be far too narrow for the others: then no draw reaches the best offer,
// and no outcome corrects the estimate. So the draws in a gap are wider.
//
// The constants, with tuned.gapShare, were chosen on simulated markets: docs/contextual-bandit.md.
const (
	gapVariance = 2    // the wide prior variance of a category's weight
	gapKappa    = 20   // as tuned.kappa, for that variance
	gapSlack    = 0.25 // information that may be missing by chance
	gapMostRise = 2    // log-odds
)

// category is one that the customer of a decision has.
type category struct {
	at    int32
	least float32 // an offer has a gap if less than this share of its information is of the category
}

// categories appends those among a customer's features.
func (v *view) categories(dst []category, x []short) []category {
	all := v.rows[0]
	for _, f := range x[1:] {
		if (v.customer.groups[f.at]-1)%kinds == kindValue && int(f.at) < len(all.cells) && all.n > 0 {
			dst = append(dst, category{f.at, float32(tuned.gapShare) * all.cells[f.at].q / all.n})
		}
	}
	return dst
}

// gap returns the variance that the widest of an offer's gaps adds to its draw. For a category of
// which the offer has the information q, and should have at least due, it is
//
//	(1 − (q + gapSlack)/due)·(gapVariance/(1 + gapKappa·q) + rise²)
//
// rise is how much higher the category's weight would be under the wide prior. So refusals soon
// narrow the draws, and acceptances keep them wide while the estimate follows.
func (r *rowView) gap(categories []category, prior []float64) (variance float64) {
	if r == nil {
		return 0
	}
	for _, c := range categories {
		var w, q float64
		if int(c.at) < len(r.cells) {
			w, q = float64(r.cells[c.at].w), float64(r.cells[c.at].q)
		}
		if due := float64(r.n * c.least); q+gapSlack < due {
			growth := (1/prior[c.at]+q)/(1.0/gapVariance+q) - 1
			rise := min(max(w, 0)*max(growth, 0), gapMostRise)
			variance = max(variance, (1-(q+gapSlack)/due)*(gapVariance/(1+gapKappa*q)+rise*rise))
		}
	}
	return variance
}
