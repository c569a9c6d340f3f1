package experiment

import (
	"math"
	"math/rand/v2"
	"testing"
)

// One customer of the challenger accepts 5000 times. That makes no winner, and hides none.
func TestOneCustomerDecidesNothing(t *testing.T) {
	const runs = 100
	p := plan(t, "e", 0, 50_00, 50_00)
	for _, c := range []struct {
		customers   int     // of the challenger; the champion has at least 200
		rate        float64 // of the champion; the challenger's is 0.1
		least, most int     // conclusive experiments
	}{{0, 0.1, 0, 0}, {200, 0.1, 0, 2}, {2000, 0.1, 0, 2}, {2000, 0.2, 95, runs}} {
		rng := rand.New(rand.NewPCG(4, 1))
		conclusive, won, mean := 0, 0, 0.0
		for range runs {
			var champion, challenger Tally
			for range max(c.customers, 200) {
				champion.Add(rng.Uint64(), rng.Float64() < c.rate, 0, 0, 0)
			}
			for range c.customers {
				challenger.Add(rng.Uint64(), rng.Float64() < 0.1, 0, 0, 0)
			}
			for range 5000 {
				challenger.Add(7, true, 0, 0, 0)
			}
			r := p.Evaluate(Counts(0, new(Tally), &champion, &challenger)).Variants[1]
			conclusive += count(r.Anytime.Conclusive)
			won += count(verdictHolds(nil, &Results{}, &r) == nil)
			mean += r.Rate / runs
		}
		t.Logf("%d customers, champion at %v: rate %.3f, %d of %d conclusive, %d won", c.customers, c.rate, mean, conclusive, runs, won)
		if conclusive < c.least || conclusive > c.most || won > 2 {
			t.Errorf("%+v: %d are conclusive, %d won", c, conclusive, won)
		}
	}
}

// 60 customers, 30 for each variant, who differ in their rates and in how often they answer.
func TestIntervalsOfFewCustomers(t *testing.T) {
	const runs, truth = 600, 0.2
	for _, spread := range []float64{0, 1, 1.5} { // of the logarithm of a customer's answers
		rng := rand.New(rand.NewPCG(5, 1))
		draw := func() Count {
			var all Tally
			for range 30 {
				customer, own := rng.Uint64(), math.Pow(rng.Float64(), 1/truth-1)
				for range int(math.Ceil(20 * math.Exp(spread*rng.NormFloat64()))) {
					all.Add(customer, rng.Float64() < own, 0, 0, 0)
				}
			}
			return all.Count(0)
		}
		var rates, uplifts float64
		for range runs {
			r := draw().against(draw(), alpha)
			rates += 100 * float64(count(r.CILower <= truth && truth <= r.CIUpper)) / runs
			uplifts += 100 * float64(count(r.UpliftLower <= 0 && 0 <= r.UpliftUpper)) / runs
		}
		t.Logf("spread %v: the rate's interval covers %.1f %%, the uplift's %.1f %%", spread, rates, uplifts)
		if min(rates, uplifts) < 93 || max(rates, uplifts) > 99 {
			t.Errorf("spread %v: want both to cover 93 to 99 %%", spread)
		}
	}
}

// Equal models at 95/5. A few customers answer often and accept 2 %, the others once and accept 20 %.
func TestHeavyCustomersWeighTheSameInAllVariants(t *testing.T) {
	const runs = 300
	p := plan(t, "e", 0, 95_00, 5_00)
	for _, c := range []struct {
		customers, answers int
		heavy              float64
	}{{12000, 60, 0.02}, {3000, 60, 0.02}, {12000, 200, 0.003}, {12000, 15, 0.03}} {
		rng := rand.New(rand.NewPCG(6, 1))
		significant, conclusive := 0, 0
		for range runs {
			tallies := []*Tally{{}, {}, {}}
			for range c.customers {
				customer, n, rate := rng.Uint64(), 1, 0.2
				if rng.Float64() < c.heavy {
					n, rate = c.answers, 0.02
				}
				for range n {
					tallies[p.of[customer%Buckets]].Add(customer, rng.Float64() < rate, 0, 0, 0)
				}
			}
			r := p.Evaluate(Counts(0, tallies...)).Variants[1]
			significant += count(r.Significant)
			conclusive += count(r.Anytime.Conclusive)
		}
		t.Logf("%+v: of %d runs %d significant, %d conclusive", c, runs, significant, conclusive)
		if significant > runs*8/100 || conclusive > runs/100 {
			t.Errorf("%+v: want at most 8 %% and 1 %%", c)
		}
	}
}

// Count returns what counts of a variant alone.
func (t *Tally) Count(now int64) Count { return Counts(now, t)[0] }
