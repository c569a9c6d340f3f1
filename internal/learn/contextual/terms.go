package contextual

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// The terms of an offer are its attributes in one decision, such as a discount. The rows of traits give
// them the same effect on all offers, and none to a number that is missing. So an offer whose terms
// have changed once gets a second row. Its features are not the customer's, but two for each attribute
// of the offer: whether it is there, and its number or truth value.

// maxTerms bounds the attributes that have these features; those that came first do.
const maxTerms = 16

// termVariances is the prior of such a row.
var termVariances = append([]float64{0.2}, slices.Repeat([]float64{0.7, 0.2}, maxTerms)...)

// terms appends the features of an offer's attributes. It also returns their hash, which is never 0.
func (e *encoder) terms(attributes decision.Row, dst []feature) ([]feature, uint32) {
	dst = append(dst, feature{0, 1})
	var sum uint64
	var values decision.Row
	for at, found := 0, false; len(attributes) > 0; {
		values, attributes = encode.Cut(attributes)
		if at, found = e.seek(at, values[0].Name); !found || e.inputs[at].ordinal >= maxTerms {
			continue
		}
		in, v := &e.inputs[at], &values[0]
		there := 1 + 2*in.ordinal
		dst, sum = append(dst, feature{there, 1}), hash.Mix(sum+uint64(there))
		if v.Kind == decision.Number || v.Kind == decision.Bool {
			sum = hash.Mix(sum + math.Float64bits(v.Num))
		}
		if v.Kind == decision.Number && len(in.knots) > 0 {
			dst = append(dst, feature{there + 1, normalScore(rank(in.knots, v.Num))})
		} else if v.Kind == decision.Bool {
			dst = append(dst, feature{there + 1, v.Num - 0.5})
		}
	}
	return dst, uint32(sum) | 1
}

// SetTerms with false has the learner give no offer a row for its terms, as older builds do. It is not part of the state.
func (l *Learner) SetTerms(learned bool) { l.noTerms = !learned }

// watchTerms gives an offer its second row when its attributes are not those of its last outcome.
func (l *Learner) watchTerms(o *offer, attributes decision.Row) {
	if l.noTerms || o.terms != nil {
		return
	}
	was := o.termsHash
	if l.termFeatures, o.termsHash = l.traits.terms(attributes, l.termFeatures[:0]); was != 0 && was != o.termsHash {
		if o.terms = new(row); l.offerWeights > 0 {
			l.offerWeights += len(termVariances)
		}
	}
}

// termColumns returns how many features a row of terms has now.
func (l *Learner) termColumns() int { return 1 + 2*min(len(l.traits.inputs), maxTerms) }

// scoreTerms returns the part of an offer's terms in its log-odds, and its variance.
func (v *view) scoreTerms(s *scratch, terms *rowView, attributes decision.Row) (z, variance float64) {
	s.terms, _ = v.traits.terms(attributes, s.terms[:0])
	var x [1 + 2*maxTerms]short
	for i, f := range s.terms {
		x[i] = short{f.at, float32(f.x)}
	}
	return terms.score(x[:len(s.terms)], termVariances)
}
