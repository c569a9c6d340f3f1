package experiment

import (
	"math"

	"github.com/praetor-engine/praetor/api"
)

// The types of the API that this package fills.
type (
	Anytime = api.Anytime
)

// effectScale is the standard deviation of the differences in log-odds that the
// test expects. It is best at finding these. Another scale changes how soon a
// difference is found, never how often one is found that is none.
const effectScale = 0.15

// With that scale alone, a rate four times as high is not found while there are few yeses. So rates have a second one.
const largeScale, largeWeight = 1.2, 0.2

// anytime compares the difference of two rates with 0 by the mixture sequential
// probability ratio test. With the difference d, its variance V, and N(0, τ²) as the
// mixture over the true difference,
//
//	Λ = √(V/(V+τ²)) · exp(τ²d²/(2V(V+τ²))),  p = min(1, 1/Λ)
//
// and the interval has all differences that the test does not reject at the level:
//
//	d ± √(V(V+τ²)/τ² · (ln((V+τ²)/V) + 2·ln(1/level)))
//
// (R. Johari, P. Koomen, L. Pekelis, D. Walsh, Always Valid Inference, Operations
// Research 70, 2022; the mixture is H. Robbins', Annals of Mathematical Statistics
// 41, 1970). Under the null hypothesis Λ reaches 1/level at any time with at most the
// probability level (J. Ville). The normal approximation needs some samples, hence
// MinSamples, and a success and a failure are added to each variant (A. Agresti,
// B. Caffo, The American Statistician 54, 2000), or a variant without a positive
// outcome would have no variance.
func (c Count) anytime(base Count, level float64) Anytime {
	if c.Samples == 0 || base.Samples == 0 {
		return Anytime{Lower: -1, Upper: 1, PValue: 1}
	}
	pooled := (float64(c.Positives+base.Positives) + 2) / (float64(c.Samples+base.Samples) + 4)
	unit, v := pooled*(1-pooled), c.variance()+base.variance()
	// A small variant without a yes has too little variance of its own, and the large scale would believe it.
	ifEqual := unit * (c.effect()/float64(c.Samples) + base.effect()/float64(base.Samples))
	a := mixture(rate(c)-rate(base), level, min(c.Samples, base.Samples),
		component{1 - largeWeight, v, effectScale * unit}, component{largeWeight, max(v, ifEqual), largeScale * unit})
	a.Lower, a.Upper = max(a.Lower, -1), min(a.Upper, 1)
	return a
}

// component is one normal distribution of a mixture: its weight, the variance v of the difference, and τ.
type component struct{ weight, v, tau float64 }

// logRatio returns a and b of ln(weight·Λ) = a + b·d².
func (c component) logRatio() (a, b float64) {
	t2 := c.tau * c.tau
	return math.Log(c.weight) - math.Log((c.v+t2)/c.v)/2, t2 / (2 * c.v * (c.v + t2))
}

// mixture is the test of anytime for any difference d. The smaller variant has the samples.
// It takes the largest weight·Λ of the components. That is at most their sum, so the level holds.
func mixture(d, level float64, samples uint64, components ...component) Anytime {
	p, half := 1.0, math.Inf(1)
	for _, c := range components {
		a, b := c.logRatio()
		p, half = min(p, math.Exp(-a-b*d*d)), min(half, math.Sqrt((-math.Log(level)-a)/b))
	}
	return Anytime{Lower: d - half, Upper: d + half, PValue: p, Conclusive: p < level && samples >= MinSamples}
}

// variance estimates the variance of the rate, from as many independent outcomes as these are worth.
func (c Count) variance() float64 {
	n := float64(c.Samples)/c.effect() + 2
	r := (float64(c.Positives)/c.effect() + 1) / n
	return r * (1 - r) / n
}
