package predictors

import (
	"math"

	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/learn"
)

// dependence says how clearly the label depends on the bin, as a standard normal deviate.
//
// It is the G-test of bins × label, G = 2·Σ observed·ln(observed/expected), over the design
// effect (Rao and Scott, 1981), and made normal by the cube root (Wilson and Hilferty, 1931).
func dependence(bins []tally, total *tally, designEffect float64) float64 {
	rate := share(total.positiveCount(), total.samples())
	g, freedom := -2*logLikelihood(total), -1.0
	for k := range bins {
		if n := float64(bins[k].samples()); n > 0 {
			g += 2 * logLikelihood(&bins[k])
			// By chance a small bin adds more than 1 to G (Williams, 1976). The cap is what one row adds at a rate of ½.
			freedom += min(1+designEffect*(1/(rate*(1-rate))-1)/(6*n), 2*math.Ln2)
		}
	}
	if g <= 0 {
		return 0
	}
	variance := 2 / (9 * freedom)
	return (math.Cbrt(g/designEffect/freedom) - 1 + variance) / math.Sqrt(variance)
}

// logLikelihood is that of the training rows' labels at their own rate.
func logLikelihood(t *tally) float64 {
	n, p := float64(t.samples()), float64(t.positiveCount())
	if p == 0 || p == n {
		return 0
	}
	return p*math.Log(p/n) + (n-p)*math.Log(1-p/n)
}

// customerGroups counts the training rows of an offer by a hash of their customers. With 1024
// groups the design effect has a standard error of about 4 % (√(2/1024)).
type customerGroups [1024]struct{ rows, positives int }

func (c *customerGroups) add(ex *learn.Example, p place) {
	h := ex.ID.Hash()
	if ex.CustomerID != "" {
		h = hash.Mix(hash.Of(ex.CustomerID))
	}
	group := &c[h%uint64(len(c))]
	group.rows += p.training
	group.positives += p.positive
}

// designEffect is the variance of the positives over that of independent rows, and at least 1.
// It is about 5 if every customer gives the same answer five times.
func (c *customerGroups) designEffect(total *tally) float64 {
	rate, squares := share(total.positiveCount(), total.samples()), 0.0
	for _, group := range c {
		d := float64(group.positives) - rate*float64(group.rows)
		squares += d * d
	}
	if squares == 0 {
		return 1
	}
	return max(1, squares/(float64(total.positiveCount())*(1-rate)))
}
