package attribution

import (
	"math"
	"math/rand/v2"
	"testing"
)

// holdoutShop has 4000 visitors, half of them held out. The window is 7 days.
type holdoutShop struct {
	name         string
	rules        Rules
	days         int64
	rates, hours [2]float64 // of the treated and the held out; delays are exponential
	returns      int        // further visits, a day apart, each with its own chance
	periods      Periods
	withheld     bool
}

// table also returns the table that the same exposures have when all their rewards have come.
func (s holdoutShop) table(rng *rand.Rand) (young, final *Table) {
	s.rules.Window = 7 * dayMillis
	young, final = NewTable(s.rules), NewTable(s.rules)
	young.now, final.now = s.days*dayMillis, (s.days+8)*dayMillis
	young.strata = strata{periods: s.periods, visitors: make([][2]counts, len(s.periods))}
	final.strata = strata{periods: s.periods, visitors: make([][2]counts, len(s.periods))}
	var w workspace
	for range 4000 {
		var exposures []Exposure
		var came, all []Reward
		draw := 100 * rng.Float64()
		for at := rng.Int64N(young.now); at < young.now && len(exposures) <= s.returns; at += dayMillis {
			held := draw < s.periods.Percent(at, 50)
			i := side(held)
			exposures = append(exposures, Exposure{At: at, Variant: uint16(1 - i), Holdout: held})
			r := Reward{At: at + int64(s.hours[i]*rng.ExpFloat64()*hourMillis), Value: Amount(millionths * (1 + rng.ExpFloat64()))}
			if rng.Float64() < s.rates[i] && r.At-at < s.rules.Window {
				if all = append(all, r); r.At < young.now {
					came = append(came, r)
				}
			}
		}
		w.count(young, exposures, came)
		w.count(final, exposures, all)
	}
	young.curves, final.curves = young.ownCurves(), final.ownCurves()
	return young, final
}

// The lift must be the one that is measured later, when all rewards have come.
func TestLiftWhereDelaysDiffer(t *testing.T) {
	equal, better, slow := [2]float64{0.202, 0.2}, [2]float64{0.24, 0.2}, [2]float64{36, 1} // 1 % is after the window
	shops := []holdoutShop{
		{name: "equal, day 8", days: 8, rates: equal, hours: slow},
		{name: "equal, day 2", days: 2, rates: equal, hours: slow, withheld: true},
		{name: "three visits", days: 10, rates: equal, hours: slow, returns: 2},
		{name: "the holdout ended", days: 12, rates: equal, hours: slow, periods: Periods{{0, 50}, {6 * dayMillis, 0}}},
		{name: "equal, day 5", days: 5, rates: equal, hours: slow, withheld: true},
		{name: "equal, day 14", days: 14, rates: equal, hours: slow},
		{name: "better, day 8", days: 8, rates: better, hours: slow},
		{name: "the baseline is slow", days: 8, rates: [2]float64{0.2, 0.202}, hours: [2]float64{1, 36}},
		{name: "6 hours, day 3", days: 3, rates: [2]float64{0.2, 0.2}, hours: [2]float64{6, 1}},
		{name: "amounts", days: 8, rates: equal, hours: slow, rules: Rules{Numeric: true}},
		{name: "three visits, amounts", days: 10, rates: equal, hours: slow, returns: 2, rules: Rules{Numeric: true}},
		{name: "three visits, first touch", days: 10, rates: equal, hours: slow, returns: 2, rules: Rules{First: true}},
		{name: "three visits, better", days: 14, rates: better, hours: slow, returns: 2},
		{name: "daily visits", days: 14, rates: equal, hours: slow, returns: 14},
		{name: "the holdout changed", days: 10, rates: equal, hours: slow, periods: Periods{{0, 20}, {6 * dayMillis, 50}}},
		{name: "same delays", days: 5, rates: [2]float64{0.2, 0.2}, hours: [2]float64{36, 36}},
	}
	runs := *curveRuns
	if runs < 100 {
		shops, runs = shops[:4], runs/2
	}
	for _, s := range shops {
		t.Run(s.name, func(t *testing.T) {
			rng, bias, tested, found, later := rand.New(rand.NewPCG(18, 1)), 0.0, 0, 0, 0
			for range runs {
				young, final := s.table(rng)
				got, want := young.Lift(50), final.Lift(50)
				bias += (got.Percent - want.Percent) / float64(runs)
				if got.Tested {
					if tested++; got.P < 0.05 {
						found++
					}
				}
				if want.P < 0.05 {
					later++
				}
			}
			t.Logf("%-26s bias %+5.1f points, a p in %d, below 0.05 in %d, later in %d", s.name, bias, tested, found, later)
			biased := s.returns == 0 && math.Abs(bias) > 3 // with returns the interval allows for a bias
			if s.withheld && 10*tested > runs || !s.withheld && (biased || 10*tested < 9*runs || 5*(found-later) > runs) {
				t.Errorf("%s: got a bias of %+.1f points and a p in %d of %d runs, %d below 0.05; want no bias and %d, or withheld: %v", s.name, bias, tested, runs, found, later, s.withheld)
			}
		})
	}
}
