package predictors

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// shop is a simulated truth. Offers are shown at random, and only "x" matters, for offer 0.
type shop struct {
	rows, offers int
	rate         float64
	x            func(u float64) (value, rate float64) // of a uniform u; nil: there is no x
	visits       func(*rand.Rand) int                  // of a customer, all with one offer; nil: 1
	habit        float64                               // share of the customers who always answer the same
}

func (s *shop) draw(rng *rand.Rand, src rows) rows {
	for len(src) < s.rows {
		ex := learn.Example{CustomerID: strconv.Itoa(rng.Int()), OfferID: strconv.Itoa(rng.IntN(s.offers))}
		ex.KeepWithCustomer()
		ex.Row = append(make(decision.Row, 0, 5),
			text("even", strconv.Itoa(rng.IntN(20))), text("flag", strconv.FormatBool(rng.IntN(50) == 0)),
			num("number", float64(rng.IntN(25))), text("sparse", strconv.Itoa(rng.IntN(1+rng.IntN(100)))))
		rate, visits := s.rate, 1
		if s.x != nil {
			value, own := s.x(rng.Float64())
			if ex.Row = append(ex.Row, num("x", value)); ex.OfferID == "0" {
				rate = own
			}
		}
		if s.visits != nil {
			visits = s.visits(rng)
		}
		same := rng.Float64() < s.habit
		for i := range visits {
			if i == 0 || !same {
				ex.Positive = rng.Float64() < rate
			}
			src = append(src, ex)
		}
	}
	return src
}

func TestStrongestOfferAgainstTheTruth(t *testing.T) {
	const runs = 40
	flag := func(u float64) (float64, float64) {
		if u < 0.03 {
			return 1, 0.3
		}
		return 0, 0.03
	}
	threshold := func(u float64) (float64, float64) {
		months := float64(int(25 * u))
		if months < 3 {
			return months, 0.15
		}
		return months, 0.03
	}
	slope := func(u float64) (float64, float64) { return float64(int(25 * u)), 0.03 + 0.14*u }
	five := func(*rand.Rand) int { return 5 }
	pareto := func(rng *rand.Rand) int { return int(1 / (0.01 + 0.99*rng.Float64())) }
	for _, c := range []struct {
		name string
		shop
		power, alarms float64 // at least, at most
	}{
		{"rare flag", shop{rows: 4000, offers: 2, rate: 0.03, x: flag}, 0.85, 0.005},
		{"narrow threshold", shop{rows: 4000, offers: 2, rate: 0.03, x: threshold}, 0.75, 0.005},
		{"slope", shop{rows: 4000, offers: 2, rate: 0.1, x: slope}, 0.6, 0.005},
		{"very rare successes", shop{rows: 5000, offers: 5, rate: 0.003}, 0, 0.005},
		{"many offers", shop{rows: 5000, offers: 50, rate: 0.1}, 0, 0.01},
		{"few rows in a bin", shop{rows: 3000, offers: 20, rate: 0.5}, 0, 0.01},
		{"customers return", shop{rows: 4000, offers: 2, rate: 0.03, x: flag, visits: five}, 0.7, 0.005},
		{"customers repeat answers", shop{rows: 5000, offers: 10, rate: 0.2, visits: five, habit: 1}, 0, 0.01},
		{"threshold, some return very often", shop{rows: 10000, offers: 2, rate: 0.03, x: threshold, visits: pareto, habit: 0.3}, 0.4, 0.01},
		{"some return very often", shop{rows: 10000, offers: 10, rate: 0.05, visits: pareto, habit: 0.3}, 0, 0.02},
	} {
		rng := rand.New(rand.NewPCG(1, 2))
		var found, alarms float64
		var src rows
		for range runs {
			src = c.draw(rng, src[:0])
			for _, p := range measure(t, src, Options{Categories: MostCategories}).Predictors {
				switch {
				case p.StrongestOffer == nil:
				case p.Field == "x" && p.StrongestOffer.OfferID == "0":
					found++
				default:
					alarms++
				}
			}
		}
		found, alarms = found/runs, alarms/(4*runs)
		t.Logf("%s: power %.3f, false alarms %.4f", c.name, found, alarms)
		if found < c.power || alarms > c.alarms {
			t.Errorf("%s: want at least %v and at most %v", c.name, c.power, c.alarms)
		}
	}
}
