package contextual

import (
	"encoding/json"
	"errors"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/learn/arms"
)

// leastOffer is the size of the shortest offer of a state in JSON.
const leastOffer = len(`{"offerId":"a"}`)

// CheckSize refuses a state in the API's shape that is larger than learning makes one, before it
// takes memory: the prior grows with the product of the two lists of attributes. What else is
// wrong with it is left to New.
func CheckSize(state json.RawMessage) error {
	d := struct {
		Attributes, OfferAttributes attributesSize
		Factors, Traits, Offers     jsontext.Length
	}{
		Attributes:      attributesSize{path: "modelState.attributes", of: customerEncoder()},
		OfferAttributes: attributesSize{path: "modelState.offerAttributes", of: traitsEncoder()},
	}
	var refusal *decision.Error
	if errors.As(json.Unmarshal(state, &d), &refusal) {
		return refusal
	}
	const groups = groupTraits + kinds*maxInputs
	switch columns, rows := 1+d.Attributes.features, 1+d.OfferAttributes.features; {
	case columns > maxWeights/rows:
		return decision.Invalid("modelState", "must have at most %d pairs of features, got %d of attributes and %d of offerAttributes", maxWeights, columns, rows)
	case d.Factors > groups:
		return decision.Invalid("modelState.factors", "must have at most %d rows, got %d", groups, d.Factors)
	case int(d.Traits) > rows+1: // see StateJSON
		return decision.Invalid("modelState.traits", "must have %d rows, got %d", rows, d.Traits)
	case int(d.Offers) > min(arms.LimitMax, len(state)/leastOffer):
		return decision.Invalid("modelState.offers", "must be at most %d, each with an offerId, got %d", arms.LimitMax, d.Offers)
	}
	return nil
}

// attributesSize is decoded from a list of attributes as the number of their features. Lists
// under one name, in whatever case, count together, as encoding/json merges them.
type attributesSize struct {
	path     string
	of       encoder
	features int
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *attributesSize) UnmarshalJSON(raw []byte) error {
	var n jsontext.Length
	if _ = n.UnmarshalJSON(raw); n > maxInputs {
		return decision.Invalid(s.path, "must have at most %d items, got %d", maxInputs, n)
	}
	var attributes []struct {
		Missing, Number int32
		Values          jsontext.Length
	}
	_ = json.Unmarshal(raw, &attributes) // New reports errors
	for _, a := range attributes {
		if int(a.Values) > s.of.most {
			return decision.Invalid(s.path, "must have at most %d values each, got %d", s.of.most, a.Values)
		}
		s.features += int(a.Values)
		if a.Missing != 0 {
			s.features++
		}
		if a.Number != 0 {
			s.features += 1 + s.of.hats
		}
	}
	return nil
}

const (
	// maxNumber bounds the weights and sums of a client's state. Learning stays far below it, and
	// products of a few such numbers are finite.
	maxNumber = 1e15
	// maxOutcomes leaves room for next, which would wrap around.
	maxOutcomes = 1 << 53
)

// CheckRange implements learn.RangeChecker.
func (l *Learner) CheckRange() (err error) {
	if l.outcomes > maxOutcomes {
		return decision.Invalid("modelState.outcomes", "must be at most %d, got %d", uint64(maxOutcomes), l.outcomes)
	}
	for _, factors := range l.prior.factors {
		if i := slices.IndexFunc(factors, func(f float64) bool { return f < minFactor || f > maxFactor }); i >= 0 {
			return decision.Invalid("modelState.factors", "must be numbers from %v to %v, got %g", minFactor, maxFactor, factors[i])
		}
	}
	for _, in := range slices.Concat(l.customer.inputs, l.traits.inputs) {
		if len(in.values) != len(in.arrived) || !slices.IsSorted(in.arrived) {
			return decision.Invalid("modelState", "the values of %.64q must be distinct, and in the order of their features", in.name)
		}
	}
	check := func(r *row) {
		for _, numbers := range [...][]float64{{r.n}, r.w, r.c, r.q} {
			if i := slices.IndexFunc(numbers, func(x float64) bool { return math.Abs(x) > maxNumber }); i >= 0 && err == nil {
				err = decision.Invalid("modelState", "information, weights, sums and squares must be from %g to %g, got %g", -maxNumber, maxNumber, numbers[i])
			}
		}
	}
	l.each(check)
	for _, c := range l.offers.Owned() {
		if c.State.terms != nil {
			check(c.State.terms)
		}
	}
	return err
}
