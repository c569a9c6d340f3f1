package attribution

import (
	"flag"
	"math"
	"math/rand/v2"
	"testing"
)

var curveRuns = flag.Int("curve-runs", 20, "tables for each case of the tests of the variants' delay curves")

// shop has 4000 visitors in 8 days, of whom a fifth buy. The window is 7 days.
type shop struct {
	name     string
	rules    Rules
	variants int
	hours    func(variant, cell int) float64 // the mean delay, which is exponential
	second   func(day, cell int) float64     // the chance of an odd variant; nil: a half
	returns  int                             // further visits, a day apart
	least    float64                         // the hours before which an odd variant has no reward
	repeats  int                             // further rewards of a buyer
}

func hoursOf(even, odd float64) func(int, int) float64 {
	return func(variant, _ int) float64 { return [...]float64{even, odd}[variant%2] }
}

func (s shop) table(rng *rand.Rand) *Table {
	const now = 8 * dayMillis
	s.rules.Window = 7 * dayMillis
	t := NewTable(s.rules)
	t.now = now
	var w workspace
	for range 4000 {
		at, cell, odd := rng.Int64N(now), rng.IntN(2), 0.5
		if s.second != nil {
			odd = s.second(int(at/dayMillis), cell)
		}
		variant := 2 * rng.IntN(max(s.variants/2, 1))
		if rng.Float64() < odd {
			variant++
		}
		var exposures []Exposure
		for shown := at; shown < now && len(exposures) <= s.returns; shown += dayMillis {
			exposures = append(exposures, Exposure{At: shown, Variant: uint16(variant), Cell: uint64(cell)})
		}
		var rewards []Reward
		if rng.Float64() < 0.2 {
			for range 1 + s.repeats {
				if paid := at + int64((s.least*float64(variant%2)+s.hours(variant, cell)*rng.ExpFloat64())*hourMillis); paid < now {
					rewards = append(rewards, Reward{At: paid, Value: millionths})
				}
			}
		}
		w.count(t, exposures, rewards)
	}
	t.curves = t.ownCurves()
	return t
}

func moved(day, _ int) float64 { return [...]float64{0.1, 0.9}[min(day/4, 1)] }

// Both variants have the same rate. Their estimates must be right, and not surer than they are.
func TestSlowVariantsAreLearnedAtTheirRates(t *testing.T) {
	for _, s := range []shop{
		{name: "1 and 24 hours", hours: hoursOf(1, 24)},
		{name: "the slow one gains traffic", hours: hoursOf(1, 24), second: moved},
		{name: "three orders each", hours: hoursOf(1, 24), rules: Rules{Numeric: true}, repeats: 2},
		{name: "a free trial of 3 days", hours: hoursOf(1, 1), least: 72},
		{name: "first touch", hours: hoursOf(1, 24), rules: Rules{First: true}},
	} {
		rng, runs, truth := rand.New(rand.NewPCG(17, 1)), float64(*curveRuns), 0.2*float64(1+s.repeats)
		var bias [2]float64
		apart := 0.0
		for range *curveRuns {
			var trials, sum, square, mean, variance [2]float64
			for _, o := range s.table(rng).Weighted() {
				trials[o.Variant] += o.Trials()
				sum[o.Variant] += o.Sum
				square[o.Variant] += o.SumSq
			}
			for v := range mean {
				mean[v] = sum[v] / trials[v]
				variance[v] = (square[v]/trials[v] - mean[v]*mean[v]) / trials[v]
				bias[v] += (mean[v]/truth - 1) / runs
			}
			if math.Abs(mean[0]-mean[1]) > 1.96*math.Sqrt(variance[0]+variance[1]) {
				apart += 1 / runs
			}
		}
		t.Logf("%-28s bias %+.3f, apart at 95 %% in %.3f", s.name, bias, apart)
		if math.Abs(bias[0]) > 0.04 || math.Abs(bias[1]) > 0.04 || apart > 0.21 {
			t.Errorf("%s: got the relative errors %+.3f and a difference in %.2f of the runs, want 0 and 0.05", s.name, bias, apart)
		}
	}
}

func TestEqualDelaysHaveOneCurve(t *testing.T) {
	same := hoursOf(24, 24)
	for _, s := range []shop{
		{name: "even split", hours: same},
		{name: "32 variants", hours: same, variants: 32},
		{name: "traffic moves", hours: same, second: moved},
		{name: "traffic moves, visitors return", hours: same, second: moved, returns: 2},
		{name: "the same, first touch", hours: same, second: moved, returns: 2, rules: Rules{First: true}},
		{
			name: "a context is slow", hours: func(_, cell int) float64 { return hoursOf(1, 24)(cell, 0) },
			second: func(_, cell int) float64 { return 0.1 + 0.8*float64(cell) },
		},
	} {
		rng, own := rand.New(rand.NewPCG(17, 2)), 0
		for range *curveRuns {
			if s.table(rng).curves != nil {
				own++
			}
		}
		t.Logf("%-32s own curves in %d of %d", s.name, own, *curveRuns)
		if 20*own > *curveRuns {
			t.Errorf("%s: got own curves in %d of %d runs, want at most 5 %%", s.name, own, *curveRuns)
		}
	}
}
