package factorial

import (
	"math"
	"math/rand/v2"
	"testing"
)

// The 95 % interval of a measured lift covers the true one in 95 ± 1.5 % of optimizations,
// and a lift that is none is found in 5 ± 1.5 % of them, of a holdout of a tenth.
func TestLiftIntervalsCoverTheTruth(t *testing.T) {
	const runs, treated, held = 4000, 20_000, 2000
	for _, c := range []struct{ p, q float64 }{{0.1, 0.13}, {0.1, 0.1}, {0.3, 0.33}} {
		rng := rand.New(rand.NewPCG(11, 1))
		// The normal approximation of a binomial count: exact ones would take minutes.
		draw := func(n int, p float64) Arm {
			x := math.Round(float64(n)*p + math.Sqrt(float64(n)*p*(1-p))*rng.NormFloat64())
			return Arm{Users: uint64(n), Sum: x, SumSq: x}
		}
		covered, found := 0, 0
		truth := 100 * (c.q - c.p) / c.p
		for range runs {
			l := MeasureLift(draw(treated, c.q), draw(held, c.p), false)
			if l.Lower <= truth && truth <= l.Upper {
				covered++
			}
			if l.P < 0.05 {
				found++
			}
		}
		percent := func(n int) float64 { return 100 * float64(n) / runs }
		t.Logf("%v against %v: covered in %.1f %%, a difference found in %.1f %%", c.q, c.p, percent(covered), percent(found))
		if math.Abs(percent(covered)-95) > 1.5 {
			t.Errorf("%v against %v: the interval covers the truth in %.1f %%, want 95 ± 1.5", c.q, c.p, percent(covered))
		}
		if c.p == c.q && math.Abs(percent(found)-5) > 1.5 {
			t.Errorf("a difference that is none is found in %.1f %%, want 5 ± 1.5", percent(found))
		}
	}
}

// With few conversions among the held out, the interval still covers the truth, and a large lift
// is found.
func TestLiftWithFewConversions(t *testing.T) {
	const runs = 4000
	for _, c := range []struct {
		held        int
		p, q, found float64
	}{{100, 0.02, 0.02, 0}, {500, 0.02, 0.02, 0}, {500, 0.05, 0.05, 0}, {500, 0.2, 0.2, 0}, {200, 0.007, 0.3, 99}} {
		rng := rand.New(rand.NewPCG(12, 1))
		draw := func(n int, p float64) Arm {
			a := Arm{Users: uint64(n)}
			for range n {
				if rng.Float64() < p {
					a.Sum++
				}
			}
			return a
		}
		var tested, above, below, found float64
		truth := 100 * (c.q - c.p) / c.p
		for range runs {
			l := MeasureLift(draw(9*c.held, c.q), draw(c.held, c.p), false)
			if !l.Tested {
				continue
			}
			tested++
			if truth > l.Upper {
				above++
			} else if truth < l.Lower {
				below++
			}
			if l.P < 0.05 {
				found++
			}
		}
		above, below, found = 100*above/runs, 100*below/runs, 100*found/tested
		t.Logf("%+v: the truth is above in %.1f %%, below in %.1f %%; a difference is found in %.1f %%", c, above, below, found)
		if max(above, below) > 5 || above+below > 6 || found < c.found {
			t.Errorf("%+v: want at most 5 %% on a side and 6 %% on both", c)
		}
	}
}

// Rewards may be negative, and a ratio near or below 0 has no useful logarithm.
func TestLiftThatTakesAllIsFound(t *testing.T) {
	for _, sum := range []float64{-200, 0, 1} {
		l := MeasureLift(Arm{Users: 1000, Sum: sum, SumSq: 9000}, Arm{Users: 100, Sum: 100, SumSq: 300}, true)
		if !(l.P < 0.001 && l.Upper < 0) {
			t.Errorf("sum %v: got %+v, want a clear loss", sum, l)
		}
	}
}
