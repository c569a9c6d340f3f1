package posterior

import (
	"cmp"
	"math"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// arm is what is believed of one variant alone.
//
//	boolean:  θ ~ Beta(a, b)
//	number:   θ | σ² ~ N(mean, σ²/weight), σ² ~ inverse gamma(a, b)
type arm struct {
	a, b, mean, weight float64
	seen               bool
	trials, rewards    float64 // of boolean rewards
}

// arms is the belief of MAB.
type arms struct {
	numeric bool
	arms    []arm
	width   float64 // of the exploration bias
	pooled  float64 // the mean of all rewards
	last    []float64
}

// priorShape is that of a variance with as few degrees of freedom as let an unseen arm have one.
const priorShape = 2

func newArms(variants int, observed []factorial.Observed, numeric bool, bias []float64) *arms {
	m := &arms{numeric: numeric, arms: make([]arm, variants), width: 1, last: make([]float64, variants)}
	for _, b := range bias {
		m.width = max(m.width, 1+min(b, maxBias))
	}
	sums := make([]factorial.Observed, variants)
	for i := range observed {
		o := &observed[i]
		s := &sums[o.Variant]
		s.N += o.N
		s.Outstanding += o.Outstanding
		s.Sum += o.Sum
		s.SumSq += o.SumSq
	}
	all := newPool(observed)
	m.pooled = all.mean
	for v := range m.arms {
		m.arms[v] = newArm(&sums[v], numeric, all)
	}
	return m
}

func newArm(o *factorial.Observed, numeric bool, all pool) arm {
	n := o.Trials()
	if !numeric {
		a, b := 1+o.Sum, 1+n-o.Sum
		return arm{a: a, b: b, mean: a / (a + b), seen: o.N > 0, trials: n, rewards: o.Sum}
	}
	shape := priorShape + (all.weight-1)/2
	p := arm{a: shape, b: all.variance * (shape - 1), mean: all.mean, weight: all.weight, seen: o.N > 0}
	if !(n > 0) {
		return p
	}
	// K. P. Murphy, Conjugate Bayesian analysis of the Gaussian distribution,
	// 2007, section 6.
	own := o.Sum / n
	within := max(o.SumSq-float64(o.Sum*own), 0)
	d := own - p.mean
	p.b += within/2 + float64(p.weight*n*d*d)/(2*(p.weight+n))
	p.a += n / 2
	p.mean = (float64(p.weight*p.mean) + o.Sum) / (p.weight + n)
	p.weight += n
	return p
}

// pool is what the rewards of all variants say before those of one are looked at.
type pool struct {
	mean, variance float64
	// weight is how many exposures it takes to know the mean to within its own size: 1 where each
	// brings about the same, about 1/p where a share p brings an order. Priors count for so many.
	// With less, a variant without an order would seem to bring nothing for certain.
	weight float64
}

// leastVariance is the share of the squared mean below which a variance is an error of rounding.
const leastVariance = 1e-14

func newPool(observed []factorial.Observed) pool {
	var n, sum, squares, size float64
	for i := range observed {
		n += observed[i].Trials()
		sum += observed[i].Sum
		squares += observed[i].SumSq
		size += math.Abs(observed[i].Sum) // one variant's losses do not cancel another's gains
	}
	mean := sum / n
	square := float64(mean * mean)
	variance := squares/n - square
	if !(variance > leastVariance*square) {
		// All rewards are the same, so any variance gives the same chances. With none, all draws would tie.
		return pool{mean, cmp.Or(square, 1), 1}
	}
	size /= n
	return pool{mean, variance, max(min(variance/(size*size), n), 1)}
}

func (m *arms) draw(v *variates, biased bool) {
	for i := range m.arms {
		a := &m.arms[i]
		x := 0.0
		if m.numeric {
			x = a.mean + float64(math.Sqrt(a.b/v.gamma(a.a)/a.weight)*v.normal())
		} else {
			x = v.beta(a.a, a.b)
		}
		if biased {
			x = a.mean + float64(m.width*(x-a.mean))
		}
		m.last[i] = x
	}
}

// drawMean takes for variants that were never seen the mean of all rewards: what
// their prior says of them is no finding.
func (m *arms) drawMean() {
	for i := range m.arms {
		m.last[i] = m.pooled
		if m.arms[i].seen {
			m.last[i] = m.arms[i].mean
		}
	}
}

func (m *arms) predict(_ *place, out []float64)  { copy(out, m.last) }
func (m *arms) reward(predicted float64) float64 { return predicted }
