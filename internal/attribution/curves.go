package attribution

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// pooledRewards is the weight of all variants' delays in each bin of one variant's curve, in rewards.
const pooledRewards = 5

// ownCurve is the delay curve of one variant.
type ownCurve struct {
	share    [delayBins]float64 // of its rewards that have come by an age
	variance [delayBins]float64 // that a bin adds to the logarithm of the shares before it
}

// ages counts young exposures by the bin of their age.
type ages [ahead + 1]uint64

// outstanding returns for how many of the exposures the rewards are still to come, and the variance of that.
func (c *ownCurve) outstanding(young *ages) (n, variance float64) {
	younger := 0.0
	for b, x := range young[:delayBins] {
		variance += younger * younger * c.variance[b]
		younger += float64(x) * c.share[b]
		n += float64(x)
	}
	return n - younger, variance
}

// addDelays counts a visitor's rewards for the curves of the variants.
func (t *Table) addDelays(j *Journey) {
	for x, delay := range j.delays(&t.rules, t.closed) {
		t.countTiming(&t.byVariant, place{variant: x.Variant}, x.At, delay)
	}
}

// variantTimings returns the rewards of each variant, and those of all together.
func (t *Table) variantTimings() (own map[uint16]*timing, pooled timing) {
	for p, c := range t.byVariant {
		pooled[p.bin].add(c)
		entry(&own, p.variant)[p.bin].add(c)
	}
	return own, pooled
}

// ownCurves returns a curve for each variant with young exposures, or nil unless their delays clearly
// differ. One curve for all is much more exact where it is true. Uploaded rewards have no delays.
//
// A curve is the product-limit estimate in reverse time (D. Lynden-Bell, Monthly Notices of the Royal
// Astronomical Society 155, 1971), with Greenwood's variance:
//
//	F(b−1) = F(b)·(1 − h(b)),   h(b) = (d(b) + k·H(b)) / (n(b) + k),   k = pooledRewards
//
// Of the exposures older than the bin b, n rewards came within it or before, and d within it. H is h of all
// variants together, so a variant without old exposures takes their late rewards. No rate is in it:
// a season would otherwise look like a delay, and favour the slower variant.
func (t *Table) ownCurves() map[uint16]*ownCurve {
	if t.waits.uploaded() || !t.delaysDiffer() {
		return nil
	}
	own, pooled := t.variantTimings()
	curves, pooledRisk := map[uint16]*ownCurve{}, pooled.atRisk()
	for p := range t.young {
		if curves[p.variant] != nil {
			continue
		}
		c, x := entry(&curves, p.variant), entry(&own, p.variant)
		risk, within := x.atRisk(), 1.0
		for b := delayBins - 1; b >= 0; b-- {
			prior := float64(pooled[b].delayed) / (pooledRisk[b] + 1) // below 1, so no share is 0
			h := (float64(x[b].delayed) + pooledRewards*prior) / (risk[b] + pooledRewards)
			c.share[b], c.variance[b] = within*(1-h/2), h/(1-h)/(risk[b]+pooledRewards)
			within *= 1 - h
		}
	}
	return curves
}

// delaysDiffer reports whether some variant's delays are clearly not those of the others. It is the
// test of longerThan within each context: a context's delays are no property of the variant that wins it.
func (t *Table) delaysDiffer() bool {
	keys := slices.SortedFunc(maps.Keys(t.timings), func(a, b timingPlace) int {
		return cmp.Or(cmp.Compare(a.cell, b.cell), cmp.Compare(a.bin, b.bin))
	})
	var ranks map[uint16]*rankSum
	counted, n := map[uint16]timingCounts{}, 0.0 // in a cell up to a bin; all are taken out by its last bin
	for len(keys) > 0 {
		cell, bin, came := keys[0].cell, keys[0].bin, 0.0
		for ; len(keys) > 0 && keys[0].cell == cell && keys[0].bin == bin; keys = keys[1:] {
			c, sum := t.timings[keys[0]], counted[keys[0].variant]
			sum.add(c)
			counted[keys[0].variant] = sum
			came, n = came+float64(c.delayed), n+float64(c.delayed)-float64(c.aged)
		}
		for v, sum := range counted {
			if sum.delayed == sum.aged {
				delete(counted, v)
				continue
			}
			own := cmp.Or(t.timings[timingPlace{place{variant: v, cell: cell}, bin}], &timingCounts{})
			entry(&ranks, v).add(float64(own.delayed), float64(sum.delayed-sum.aged), came, n)
		}
	}
	// Two variants are one comparison.
	limit := math.Sqrt(slowerErrors*slowerErrors + 2*math.Log(float64(max(len(ranks)-1, 1))))
	for _, r := range ranks {
		if math.Abs(r.errors()) > limit {
			return true
		}
	}
	return false
}

// curveEffects returns by variant what the error of its own curve adds to its design effect. That is the
// variance of the logarithm of its trials, over that of its mean reward.
func (t *Table) curveEffects(observed []factorial.Observed) map[int]float64 {
	if t.curves == nil {
		return nil
	}
	var young map[uint16]*ages
	for p, n := range t.young {
		entry(&young, p.variant)[p.age] += n
	}
	var totals map[int]*factorial.Observed
	for _, o := range observed {
		x := entry(&totals, o.Variant)
		x.N, x.Outstanding, x.Sum, x.SumSq = x.N+o.N, x.Outstanding+o.Outstanding, x.Sum+o.Sum, x.SumSq+o.SumSq
	}
	effects := map[int]float64{}
	for v, c := range t.curves {
		_, variance := c.outstanding(young[v])
		x := entry(&totals, int(v))
		if trials := x.Trials(); trials*x.SumSq > x.Sum*x.Sum {
			effects[int(v)] = variance / trials * x.Sum * x.Sum / (trials*x.SumSq - x.Sum*x.Sum)
		}
	}
	return effects
}
