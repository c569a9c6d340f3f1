package contextual

import (
	"math"
)

// The groups of rows, by trait: what all offers share, an offer's own, and one
// for each kind of feature of each attribute of offers.
const (
	groupShared = iota
	groupOffer
	groupTraits
)

// The bounds of a factor of the prior variances.
const minFactor, maxFactor = 0.01, 100

// traitGroup returns the group of the row of a trait.
func traitGroup(traits *encoder, trait int) int32 {
	if trait == 0 {
		return groupShared
	}
	return groupOffer + traits.groups[trait]
}

// prior has the variances of the weights before anything is learned. They are a
// rule of thumb times a factor for each pair of a row's group and a feature's
// group, learned from how far weights really lie from zero (empirical Bayes).
type prior struct {
	factors  [][]float64 // by the groups of rows and features
	variance [][]float64 // by the group of a row and the feature
}

func (p *prior) factor(row, column int32) float64 {
	if int(row) < len(p.factors) && int(column) < len(p.factors[row]) {
		return p.factors[row][column]
	}
	return 1
}

// rule returns the variance by rule of thumb.
func (l *Learner) rule(row, column int32) float64 {
	scale := tuned.common
	switch {
	case row == groupShared && column == 0:
		return startVariance
	case row == groupOffer:
		scale = tuned.total
	case row >= groupTraits:
		scale = tuned.total / float64(max(len(l.traits.inputs), 1))
	}
	if column == 0 {
		return scale
	}
	scale *= l.attributeScale
	if (column-1)%kinds == kindHat {
		scale *= tuned.hat
	}
	return scale
}

// refresh makes the variances anew, after inputs were added or factors changed.
func (l *Learner) refresh() {
	root := math.Sqrt(float64(max(len(l.customer.inputs), 1)))
	l.attributeScale = 1 / float64(root*math.Sqrt(root)) // attributes^−¾
	rows := groupTraits + kinds*len(l.traits.inputs)
	variance := make([][]float64, rows)
	for g := range variance {
		variance[g] = make([]float64, len(l.customer.groups))
		for j, c := range l.customer.groups {
			variance[g][j] = l.rule(int32(g), c) * l.prior.factor(int32(g), c)
		}
	}
	l.prior.variance = variance
}

// rescale learns the factors of the prior variances and shrinks the weights along. For a
// set of weights with prior variance V₀ by rule of thumb the factor is
//
//	(s·f + Σ W²/V₀) / (s + Σ (1 − P/V))
//
// what the weights are over how many of them the outcomes determined. The set is first
// that of all attributes together, with f = 1, so that many attributes soon show how much
// they mean; then that of one attribute, with f the factor of all. s is the strength of f.
func (l *Learner) rescale() {
	spreads := l.spreads()
	factors := make([][]float64, len(spreads))
	for g, row := range spreads {
		var all [kinds]spread
		for c, e := range row[1:] {
			all[c%kinds].add(e)
		}
		factors[g] = make([]float64, len(row))
		factors[g][0] = 1
		for c, e := range row[1:] {
			strength := tuned.strength
			if c%kinds == kindHat {
				strength = tuned.hatStrength
			}
			f := e.factor(strength, all[c%kinds].factor(tuned.whole, 1))
			factors[g][1+c] = min(max(f, minFactor), maxFactor)
		}
	}
	before := l.prior.variance
	l.prior.factors = factors
	l.refresh()
	l.each(func(r *row) { r.shrink(&l.posteriors[0], before[r.group], l.prior.variance[r.group]) })
}

// spread says how far a set of weights lies from zero: Σ W²/V₀, and how many of them the
// outcomes determined: Σ (1 − P/V).
type spread struct{ found, determined float64 }

func (s *spread) add(o spread) {
	s.found += o.found
	s.determined += o.determined
}

// factor is what the prior variance is multiplied by, where usual is worth strength weights.
func (s *spread) factor(strength, usual float64) float64 {
	return (float64(strength*usual) + s.found) / (strength + s.determined)
}

// spreads sums up the weights by the groups of rows and features. Those of the row that
// all offers share are left out.
func (l *Learner) spreads() [][]spread {
	sums := make([][]spread, len(l.prior.variance))
	for g := range sums {
		sums[g] = make([]spread, 1+kinds*len(l.customer.inputs))
	}
	p := &l.posteriors[0]
	l.each(func(r *row) {
		if r.group == groupShared || r.n == 0 {
			return
		}
		variance := l.prior.variance[r.group]
		p.derive(r, variance, 1)
		for j := 1; j < len(r.w); j++ {
			column := l.customer.groups[j]
			sums[r.group][column].add(spread{float64(r.w[j]*r.w[j]) / l.rule(r.group, column), 1 - p.p[j]/variance[j]})
		}
	})
	return sums
}

// shrink brings the weights from one set of prior variances to another.
func (r *row) shrink(p *posterior, from, to []float64) {
	if r.n == 0 {
		return
	}
	p.derive(r, from, 1)
	for j := 1; j < len(r.w); j++ {
		next := 1 / (1/p.p[j] - 1/from[j] + 1/to[j])
		d := float64(r.w[j] * (next/p.p[j] - 1))
		r.w[j] += d
		r.w[0] -= float64(p.mu[j] * d)
	}
}
