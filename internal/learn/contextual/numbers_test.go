package contextual

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// sale is a market in which the discount of an offer changes from decision to decision.
type sale struct {
	name     string
	offers   int
	discount func(*rand.Rand) float64
	late     int  // outcomes before the first discount
	absent   bool // until then there is no such attribute; otherwise it is 0
}

func anyDiscount(rng *rand.Rand) float64 { return 30 * rng.Float64() }

func discountOf(values ...float64) func(*rand.Rand) float64 {
	return func(rng *rand.Rand) float64 { return values[rng.IntN(len(values))] }
}

var sales = []sale{
	{name: "3 offers", offers: 3, discount: anyDiscount},
	{name: "8 offers", offers: 8, discount: anyDiscount},
	{name: "absent at first", offers: 8, discount: anyDiscount, late: 200, absent: true},
	{name: "0 at first", offers: 8, discount: anyDiscount, late: 200},
	{name: "0 for long", offers: 8, discount: discountOf(0, 10, 20, 30), late: lastRenewal + 1},
	{name: "two values", offers: 2, discount: discountOf(0, 20)},
	{name: "mostly 0", offers: 3, discount: func(rng *rand.Rand) float64 { return max(150*rng.Float64()-120, 0) }},
}

func saleRate(age, discount float64) float64 { return learn.Sigmoid(-2 + 0.5*age + 0.15*(discount-15)) }

func number(name string, x float64) decision.Row {
	return decision.Row{{Name: name, Kind: decision.Number, Num: x}}
}

// teach has the learner observe the late outcomes, and then n with discounts.
func (s *sale) teach(l *Learner, rng *rand.Rand, n int) {
	for i := range s.late + n {
		age, discount := rng.NormFloat64(), 0.0
		if i >= s.late {
			discount = s.discount(rng)
		}
		ex := learn.Example{Row: number("age", age), OfferID: fmt.Sprint(rng.IntN(s.offers)), Positive: rng.Float64() < saleRate(age, discount), Weight: 1}
		if i >= s.late || !s.absent {
			ex.Offer = number("discount", discount)
		}
		l.Observe(&ex)
	}
}

// measure returns the share of the way from random to perfect choice, and the mean distance of
// the expected rates from the true ones.
func (s *sale) measure(l *Learner, rng *rand.Rand) (way, distance float64) {
	const decisions = 500
	v := l.Publish().(learn.RankView)
	var chosen, random, best float64
	for range decisions {
		age := rng.NormFloat64()
		req, rates := learn.RankRequest{Row: number("age", age), Rand: rng}, []float64(nil)
		for k := range s.offers {
			discount := s.discount(rng)
			req.Offers = append(req.Offers, learn.Candidate{ID: fmt.Sprint(k), Value: 1, Attributes: number("discount", discount)})
			rates = append(rates, saleRate(age, discount))
		}
		out, top := v.Rank(&req, nil), 0.0
		for k, rate := range rates {
			random, top = random+rate/float64(s.offers), max(top, rate)
			distance += math.Abs(out[k].Expected-rate) / float64(decisions*s.offers)
		}
		chosen, best = chosen+rates[firstOf(req.Offers, out)], best+top
	}
	return (chosen - random) / (best - random), distance
}

func TestNumbersOfOffersThatChange(t *testing.T) {
	for _, s := range sales {
		l, rng := newLearner(&learn.Spec{}, new(decision.Problems)), rand.New(rand.NewPCG(1, 2))
		s.teach(l, rng, 4000)
		if way, distance := s.measure(l, rng); way < 0.9 || distance > 0.07 {
			t.Errorf("%s: got %.2f of the way and rates that are %.3f off, want at least 0.9 and at most 0.07", s.name, way, distance)
		}
	}
}

// A state of an older build learns as there until the log has the level, and then catches up.
func TestNumbersOfOffersInAnOlderState(t *testing.T) {
	for _, s := range sales {
		old, rng := newLearner(&learn.Spec{}, new(decision.Problems)), rand.New(rand.NewPCG(3, 4))
		old.SetOfferNumbers(false)
		old.SetTerms(false)
		s.teach(old, rng, 1000)
		if got := old.traits.inputs[0].sample.count; got >= uint64(s.offers) {
			t.Errorf("%s: got %d sampled numbers, want at most one of each offer but the first", s.name, got)
		}
		loaded, err := Load(learn.Spec{}, string(old.AppendState(nil)))
		l := must(t, loaded, err)
		s.late = 0
		s.teach(l, rng, 1000)
		if way, _ := s.measure(l, rng); way < 0.9 {
			t.Errorf("%s: got %.2f of the way, want at least 0.9", s.name, way)
		}
	}
}

// spender teaches outcomes in which a spend above 60 makes "b" the best offer. The model gets what sent makes of it.
func spender(l *Learner, rng *rand.Rand, n int, sent func(float64) float64) {
	for range n {
		spend, offer, rate := 20+80*rng.Float64(), rng.IntN(2), 0.05
		if (spend > 60) == (offer == 1) {
			rate = 0.3
		}
		l.Observe(&learn.Example{Row: number("spend", sent(spend)), OfferID: "ab"[offer : offer+1], Positive: rng.Float64() < rate, Weight: 1})
	}
}

func TestANumberThatWasZeroForLong(t *testing.T) {
	for _, zeros := range []int{lastRenewal - 50, lastRenewal + 1, 50_000} {
		for seed := range uint64(5) {
			l, rng := newLearner(&learn.Spec{}, new(decision.Problems)), rand.New(rand.NewPCG(seed, 2))
			spender(l, rng, zeros, func(float64) float64 { return 0 })
			spender(l, rng, 10_000, math.Round)
			right, v := 0, l.Publish().(learn.RankView)
			for spend := 20.5; spend < 100; spend++ {
				out := v.Rank(&learn.RankRequest{Row: number("spend", spend), Rand: rng, Offers: []learn.Candidate{{ID: "a", Value: 1}, {ID: "b", Value: 1}}}, nil)
				if (out[1].Expected > out[0].Expected) == (spend > 60) {
					right++
				}
			}
			if right < 70 {
				t.Errorf("after %d zeros, seed %d: the best offer for %d of 80 customers, want at least 70", zeros, seed, right)
			}
		}
	}
}

func TestRanksThatStayFixed(t *testing.T) {
	zero, cents := func(float64) float64 { return 0 }, func(x float64) float64 { return 100 * x }
	for name, c := range map[string]struct {
		before, after func(float64) float64
		late          bool
	}{
		"below the level": {zero, math.Round, false},
		"a wrong unit":    {math.Round, cents, true},
		"rare values":     {zero, func(x float64) float64 { return max(x-96, 0) }, true},
	} {
		l, rng := newLearner(&learn.Spec{}, new(decision.Problems)), rand.New(rand.NewPCG(1, 2))
		l.SetLateNumbers(c.late)
		spender(l, rng, lastRenewal, c.before)
		knots := l.customer.inputs[0].knots
		if spender(l, rng, 5000, c.after); !slices.Equal(l.customer.inputs[0].knots, knots) {
			t.Errorf("%s: the knots changed", name)
		}
	}
}
