package attribution

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

// Equal variants at a rate of 0.1. One of them is ahead by 1.645 standard errors, which is a
// prob_best of 0.95, in a tenth of the runs.
func TestUploadedRewards(t *testing.T) {
	const runs, hour = 100, hourMillis
	rng := rand.New(rand.NewPCG(5, 1))
	every := func(d int64) func(int64) int64 { return func(at int64) int64 { return at - at%d + d } }
	for _, c := range []struct {
		name                 string
		exposures, over, now int64
		sent                 func(at int64) int64
	}{
		{"a script", 2000, 3000, 3000, every(3000)},
		{"a small script", 200, 3000, 3000, every(3000)},
		{"a script, one by one", 2000, 3000, 3600, func(at int64) int64 { return 3000 + at/5 }},
		{"one upload", 2000, 12 * hour, 12 * hour, every(12 * hour)},
		{"three nights", 2000, 72 * hour, 72 * hour, every(24 * hour)},
		{"half a day after a night", 2000, 36 * hour, 36 * hour, every(24 * hour)},
		{"a quarter comes at once", 2000, 12 * hour, 12 * hour, func(at int64) int64 { return max(at, min(rng.Int64N(4), 1)*12*hour) }},
	} {
		rate, sure := 0.0, 0
		for range runs {
			tr := NewTracker(Rules{Window: aDay})
			for i := range c.exposures {
				id, at := strconv.Itoa(int(i)), i*c.over/c.exposures
				tr.Expose(id, Exposure{At: at, Variant: uint16(rng.IntN(2))}, 0)
				if sent := c.sent(at); rng.Float64() < 0.1 && sent <= c.now {
					tr.Reward(id, Reward{At: sent}, 0)
				}
			}
			mean, apart := compareTwo(tr.Table(c.now))
			rate += mean / runs
			if apart {
				sure++
			}
		}
		t.Logf("%s: rate %.3f, %d of %d are sure", c.name, rate, sure, runs)
		if math.Abs(rate-0.1) > 0.007 || sure > 18 {
			t.Errorf("%s: rate %.3f and %d are sure, want 0.1 and about 10", c.name, rate, sure)
		}
	}
}

func TestOwnTimesAreNoUpload(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 2))
	for n, runs := range []int{30: 100, 300: 100, 3 * maxWaits: 1} {
		for _, delay := range []float64{0.01, 0.2, 1} {
			wrong := 0
			for range runs {
				var w waits
				for range n {
					at := rng.Int64N(aDay)
					if to := at + int64(rng.ExpFloat64()*delay*aDay); to < aDay {
						w.add(wait{at, to})
					}
				}
				if w.uploaded() || len(w.sample) > maxWaits {
					wrong++
				}
			}
			if wrong > runs/10 || n > 30 && wrong > 0 {
				t.Errorf("%d rewards after %v days: %d of %d are taken for uploads", n, delay, wrong, runs)
			}
		}
	}
}

// compareTwo returns the mean rate of two variants, and whether one is ahead by 1.645 standard errors.
func compareTwo(table *Table) (mean float64, apart bool) {
	o := table.Weighted()
	a, b := o[0].Sum/o[0].Trials(), o[1].Sum/o[1].Trials()
	return (a + b) / 2, math.Abs(a-b) > 1.645*math.Sqrt(a*(1-a)/o[0].Trials()+b*(1-b)/o[1].Trials())
}
