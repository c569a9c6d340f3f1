package posterior

import (
	"cmp"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

const (
	// maxExceptions bounds the fits that follow the first, and exceptionWork the multiplications
	// of one step of each of them together.
	maxExceptions = 16
	exceptionWork = 1 << 29
	// testedSuspects is how many suspects are tested after a fit.
	testedSuspects = 8
	// exceptionOdds are the prior odds against one more exception, in any segment.
	exceptionOdds = 3
)

// affordableExceptions returns how many more fits a training may take.
func (r *regression) affordableExceptions(examples []example) int {
	p := float64(len(r.occurring))
	work := p * p * p / 3
	for i := range examples {
		work += float64(len(examples[i].effects) * len(examples[i].effects))
	}
	return int(min(maxExceptions, math.Ceil(exceptionWork/work)))
}

// suspect is an exception that the model does not have.
type suspect struct {
	term
	base             int32   // the place of its segment's base rate among the parameters that occur
	residual, weight float64 // the sums of misfit over its examples
}

// findException returns the exception with the best evidence, if that outweighs the number of suspects.
// With all of them in the model, each segment would have to learn alone.
func (r *regression) findException(examples []example, observed []factorial.Observed) (best term, found bool) {
	suspects := r.suspects(examples, observed)
	prior := 1 / (r.unit * r.unit * mainDeviation * mainDeviation)
	rough := func(s suspect) float64 { return s.residual * s.residual / (s.weight + prior) }
	slices.SortStableFunc(suspects, func(a, b suspect) int { return cmp.Compare(rough(b), rough(a)) })
	needed := math.Log(exceptionOdds * float64(len(suspects)))
	for _, s := range suspects[:min(len(suspects), testedSuspects)] {
		if e := r.evidence(s, prior, examples, observed); e > needed {
			best, found, needed = s.term, true, e
		}
	}
	return best, found
}

func (r *regression) suspects(examples []example, observed []factorial.Observed) (all []suspect) {
	first := make([]int, len(r.space.Design)+1) // by factor, where its levels begin
	for f := range r.space.Design {
		first[f+1] = first[f] + len(r.space.Design[f].Levels)
	}
	levels := first[len(r.space.Design)]
	all = make([]suspect, len(r.terms)*levels)
	for i := range examples {
		residual, weight := r.misfit(&examples[i])
		for _, j := range examples[i].effects {
			t := r.occurring[j] - r.firstTerm
			if t < 0 || r.terms[t].factor != every {
				continue
			}
			for f, l := range r.space.Levels(observed[i].Variant) {
				s := &all[t*levels+first[f]+int(l)]
				*s = suspect{term{r.terms[t].segment, f, int(l)}, j, s.residual + residual, s.weight + weight}
			}
		}
	}
	return slices.DeleteFunc(all, func(s suspect) bool { return s.weight == 0 || slices.Contains(r.terms, s.term) })
}

// misfit returns the slope and the curvature of an example's log-likelihood in its predicted value.
func (r *regression) misfit(e *example) (residual, weight float64) {
	eta := e.predict(r.mean)
	residual = e.sum - float64(e.n*r.reward(eta))
	if r.numeric {
		return e.weight * residual / r.scale, float64(e.weight * e.n)
	}
	return residual, float64(e.n * encode.Sigmoid(eta) * encode.Sigmoid(-eta))
}

// evidence returns the logarithm of the Bayes factor for a suspect x whose prior has the given precision,
// by one step of Newton's method. I is what the data say of x and the other parameters cannot explain:
//
//	½·residual²/(σ²·(I + prior)) − ½·ln(1 + I/prior),  I = xᵀWx − |L⁻¹XᵀWx|²
func (r *regression) evidence(s suspect, prior float64, examples []example, observed []factorial.Observed) float64 {
	shared := make([]float64, len(r.mean))
	for i := range examples {
		e := &examples[i]
		if int(r.space.Levels(observed[i].Variant)[s.factor]) == s.level && slices.Contains(e.effects, s.base) {
			_, weight := r.misfit(e)
			for _, j := range e.effects {
				shared[j] += weight
			}
		}
	}
	r.factor.solveLower(shared, 0)
	own, noise := max(s.weight-dot(shared, shared), 0), 1.0
	if r.numeric {
		noise = r.b / r.a
	}
	return (s.residual*s.residual/(noise*(own+prior)) - math.Log1p(own/prior)) / 2
}
