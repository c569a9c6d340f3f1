package contextual

import (
	"math"
	"math/bits"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// The terms of an offer are its attributes in one decision, such as a price or a discount. The rows of
// traits give them the same effect on all offers, by their rank among all offers. So an offer whose terms
// change gets a second row. Its features are not the customer's. They say how each attribute differs
// from the offer's first terms, so an attribute that never changes has none.
const (
	termSwitched = iota // it is set and was not, or the other way round; 0, false and null are not set
	termRank            // the difference of the normal scores
	termRatio           // about 3·ln of the ratio; it levels off at ±6
	termKinds
)

// maxTerms bounds the attributes that have these features; those that came first do.
const maxTerms = 16

// termVariances is the prior of a row of terms.
var termVariances = append([]float64{0.2}, slices.Repeat([]float64{termSwitched: 1, termRank: 0.1, termRatio: 1}, maxTerms)...)

// Many attributes, or those that change widely, must not cost more than one promotion to learn. So the
// prior variance of all terms together is bounded, in log-odds: for the usual ones, and for new ones.
const usualVariance, newVariance = 0.1, 1.5

// termPrior appends the prior variances of a row of terms. x are the features of an outcome, or nil.
func termPrior(dst []float64, r *row, x []feature) []float64 {
	var usual, now float64
	n := max(r.n, 1e-9)
	for j := 1; j < len(r.w); j++ {
		mean := r.c[j] / n
		usual += float64(termVariances[j] * max(r.q[j]/n-float64(mean*mean), 0))
	}
	for _, f := range x[min(len(x), 1):] {
		d := f.x - r.c[f.at]/n
		now += float64(termVariances[f.at] * d * d)
	}
	shrink := max(usual/usualVariance, now/newVariance, 1)
	dst = append(dst, termVariances[0])
	for _, v := range termVariances[1:] {
		dst = append(dst, v/shrink)
	}
	return dst
}

// firstTerms are those of an offer's first outcome. Views share them, so they are replaced and not changed.
type firstTerms struct {
	Set     uint16    `json:"set"`               // a bit for each attribute, in order of arrival
	Numbers []float64 `json:"numbers,omitempty"` // of each, the first that was not 0, also of a later outcome
}

func (f *firstTerms) number(ordinal int32) float64 {
	if int(ordinal) < len(f.Numbers) {
		return f.Numbers[ordinal]
	}
	return 0
}

// eachTerm calls f with the numbers among an offer's attributes that are set. It returns all that are set.
func (e *encoder) eachTerm(attributes decision.Row, f func(in *input, x float64)) (set uint16) {
	at, found := 0, false
	for i := range attributes {
		v := &attributes[i]
		if at, found = e.seek(at, v.Name); !found { // so is a further member of a set
			continue
		}
		in := &e.inputs[at]
		if at++; in.ordinal >= maxTerms || (v.Kind == decision.Number || v.Kind == decision.Bool) && v.Num == 0 {
			continue
		}
		if set |= 1 << in.ordinal; v.Kind == decision.Number {
			f(in, v.Num)
		}
	}
	return set
}

// terms appends the constant and the features of an offer's attributes.
func (e *encoder) terms(first *firstTerms, attributes decision.Row, dst []feature) []feature {
	dst = append(dst, feature{0, 1})
	switched := first.Set ^ e.eachTerm(attributes, func(in *input, x float64) {
		was, at := first.number(in.ordinal), 1+termKinds*in.ordinal
		if was == 0 || was == x {
			return
		}
		size := max(math.Abs(x), math.Abs(was)) // so that no sum overflows
		a, b := x/size, was/size
		dst = append(dst, feature{at + termRatio, float64(6*(a-b)) / (math.Abs(a) + math.Abs(b))})
		if len(in.knots) > 0 {
			dst = append(dst, feature{at + termRank, normalScore(rank(in.knots, x)) - normalScore(rank(in.knots, was))})
		}
	})
	// All switch together where a history had no attributes. That is one change.
	for rest := switched; rest != 0; rest &= rest - 1 {
		dst = append(dst, feature{1 + termKinds*int32(bits.TrailingZeros16(rest)) + termSwitched, 1 / math.Sqrt(float64(bits.OnesCount16(switched)))})
	}
	return dst
}

// SetTerms with false has the learner give no offer a row for its terms, and follow no prices, as older builds do.
// It is not part of the state.
func (l *Learner) SetTerms(learned bool) { l.noTerms = !learned }

// watchTerms notes an offer's first terms, and gives it its second row when it has others.
func (l *Learner) watchTerms(o *offer, attributes decision.Row) {
	if l.noTerms {
		return
	}
	weights := o.termWeights()
	if o.first == nil {
		o.first = &firstTerms{Set: l.traits.eachTerm(attributes, func(*input, float64) {})}
	}
	l.traits.eachTerm(attributes, func(in *input, x float64) {
		if o.first.number(in.ordinal) == 0 {
			numbers := make([]float64, max(len(o.first.Numbers), int(in.ordinal)+1))
			copy(numbers, o.first.Numbers)
			numbers[in.ordinal], o.first = x, &firstTerms{o.first.Set, numbers}
		}
	})
	if o.terms == nil {
		if l.termFeatures = l.traits.terms(o.first, attributes, l.termFeatures[:0]); len(l.termFeatures) > 1 {
			o.terms = new(row)
		}
	}
	if l.offerWeights > 0 {
		l.offerWeights += o.termWeights() - weights
	}
}

// termWeights returns the most memory that an offer's terms take, in weights.
func (o *offer) termWeights() (n int) {
	if o.first != nil {
		n = 1 + len(o.first.Numbers)/4
	}
	if o.terms != nil {
		n += len(termVariances)
	}
	return n
}

// termColumns returns how many features a row of terms has now.
func (l *Learner) termColumns() int { return 1 + termKinds*min(len(l.traits.inputs), maxTerms) }

// scoreTerms returns the part of an offer's terms in its log-odds, and its variance. New terms are
// uncertain before their first outcome, so a weak offer is tried again after a price cut.
func (v *view) scoreTerms(s *scratch, own *rowView, attributes decision.Row) (z, variance float64) {
	if s.terms = v.traits.terms(own.first, attributes, s.terms[:0]); len(s.terms) == 1 && own.terms == nil {
		return 0, 0
	}
	var x [1 + termKinds*maxTerms]short
	for i, f := range s.terms {
		x[i] = short{f.at, float32(f.x)}
	}
	z, variance = own.terms.score(x[:len(s.terms)], termVariances)
	return z, min(variance, newVariance)
}
