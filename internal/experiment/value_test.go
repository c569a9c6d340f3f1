package experiment

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"testing"
)

// Ten looks at experiments whose truth is known. Values are log-normal with the mean 1.
func TestValueIntervalsHoldAtEveryLook(t *testing.T) {
	const runs, looks, rate = 100, 10, 0.2
	for _, c := range []struct {
		name      string
		customers int     // between two looks
		share     float64 // of the challenger, in percent
		visits    int     // of a customer, at most
		skew      float64 // deviation of a value's logarithm
		price     float64 // of the challenger; the champion's is 1
		noes      float64 // share of the challenger's that arrive
		found     int     // experiments at least
	}{
		{"equal", 1000, 50, 1, 1, 1, 1, 0},
		{"equal, very skewed, small challenger", 1000, 5, 1, 2, 1, 1, 0},
		{"equal, customers return", 200, 50, 20, 1, 1, 1, 0},
		{"equal, half of the noes are lost", 1000, 50, 1, 1, 1, 0.5, 0},
		{"half as much again", 1000, 50, 1, 1, 1.5, 1, 80},
		{"a third, customers return", 200, 50, 20, 1, 1.0 / 3, 1, 80},
	} {
		p, rng := plan(t, "e", 0, Percent(100*(100-c.share)), Percent(100*c.share)), rand.New(rand.NewPCG(6, 1))
		truth, missed, found := rate*(c.price-1), 0, 0
		for range runs {
			tallies, miss, find := []*Tally{{}, {}, {}}, false, false
			for range looks {
				for range c.customers {
					to, price, noes, customer := tallies[1], 1.0, 1.0, rng.Uint64()
					if 100*rng.Float64() < c.share {
						to, price, noes = tallies[2], c.price, c.noes
					}
					own, value := 2*rate*rng.Float64(), price*math.Exp(c.skew*rng.NormFloat64()-c.skew*c.skew/2) // the customer's, at each visit
					for range 1 + rng.IntN(c.visits) {
						if rng.Float64() < own {
							to.Add(customer, true, 0, 0, 0)
							to.AddValue(customer, value, 0, 0, 0)
						} else if rng.Float64() < noes {
							to.Add(customer, false, 0, 0, 0)
						}
					}
				}
				a := p.Evaluate(Counts(0, tallies...)).Variants[1].Value.Anytime
				miss, find = miss || truth < a.Lower || truth > a.Upper, find || a.Conclusive
			}
			missed, found = missed+count(miss), found+count(find)
		}
		t.Logf("%s: of %d experiments %d missed the truth at some look, %d were conclusive", c.name, runs, missed, found)
		if missed > runs/20 || found < c.found {
			t.Errorf("%s: got %d misses and %d conclusive, want at most %d and at least %d", c.name, missed, found, runs/20, c.found)
		}
	}
}

// No value makes results that JSON cannot hold, and one order decides nothing.
func TestOneValueDecidesNothing(t *testing.T) {
	p := plan(t, "e", 0, 50_00, 50_00)
	for _, value := range []float64{math.MaxFloat64, -math.MaxFloat64, 1, minValue, math.SmallestNonzeroFloat64} {
		tallies := []*Tally{{}, {}, {}}
		for customer := range uint64(2000) {
			tallies[1+customer%2].Add(customer, true, 0, 0, 0)
		}
		tallies[1].AddValue(0, min(math.Abs(value), minValue), 0, 0, 0) // without any there is no comparison
		tallies[2].AddValue(1, value, 0, 0, 0)
		r := p.Evaluate(Counts(0, tallies...))
		if _, err := json.Marshal(r); err != nil || r.Variants[1].Value != nil && r.Variants[1].Value.Anytime.Conclusive {
			t.Errorf("value %v: got %+v, %v, want no verdict", value, r.Variants[1].Value, err)
		}
	}
}

// Where the yeses of one variant come without values, nobody knows what it earns.
func TestValuesOfOneVariantDecideNothing(t *testing.T) {
	p, d := plan(t, "e", 0, 50_00, 50_00), Definition{AutoPromote: true, Status: StatusActive}
	for _, c := range []struct {
		name    string
		yeses   [2]uint64 // of 100, champion first
		sends   int
		late    bool
		verdict string
	}{
		{"the challenger", [2]uint64{10, 20}, 1, false, "higher rate, values are missing"},
		{"the challenger, equal rates", [2]uint64{10, 10}, 1, false, "rate not decided, values are missing"},
		{"the champion", [2]uint64{10, 20}, 0, false, "higher rate, values are missing"},
		{"the champion, late", [2]uint64{10, 20}, 0, true, "late answers could change it"},
		{"the only one with yeses", [2]uint64{0, 20}, 1, false, "better"},
	} {
		tallies := []*Tally{{}, {}, {}}
		for customer := range uint64(4000) {
			i := int(customer % 2)
			yes := customer/2%100 < c.yeses[i]
			tallies[1+i].Add(customer, yes, 0, 0, 0)
			if yes && i == c.sends && c.late {
				tallies[1+i].AddLate(customer, Late{Value: 30})
			} else if yes && i == c.sends {
				tallies[1+i].AddValue(customer, 30, 0, 0, 0)
			}
		}
		r := p.Evaluate(Counts(0, tallies...))
		winner := d.Promote(&r, PromotionInput{StartedAt: 1, Now: 2})
		if got := r.Variants[1].Verdict(); got != c.verdict || (winner != nil) != (c.verdict == "better") {
			t.Errorf("values of %s: got %q and promoted %v, want %q", c.name, got, winner != nil, c.verdict)
		}
	}
}
