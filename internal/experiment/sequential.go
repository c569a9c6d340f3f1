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
	a := mixture(rate(c)-rate(base), c.variance()+base.variance(), effectScale*pooled*(1-pooled), level, min(c.Samples, base.Samples))
	a.Lower, a.Upper = max(a.Lower, -1), min(a.Upper, 1)
	return a
}

// mixture is the test of anytime for any difference d with the variance v. The smaller variant has the samples.
func mixture(d, v, tau, level float64, samples uint64) Anytime {
	t2 := tau * tau
	odds := math.Log((v + t2) / v)
	half := math.Sqrt(v * (v + t2) / t2 * (odds - 2*math.Log(level)))
	a := Anytime{
		Lower: d - half, Upper: d + half,
		PValue: min(1, math.Exp(odds/2-t2*d*d/(2*v*(v+t2)))),
	}
	a.Conclusive = a.PValue < level && samples >= MinSamples
	return a
}

// variance estimates the variance of the rate, from as many independent outcomes as these are worth.
func (c Count) variance() float64 {
	n := float64(c.Samples)/c.effect() + 2
	r := (float64(c.Positives)/c.effect() + 1) / n
	return r * (1 - r) / n
}
