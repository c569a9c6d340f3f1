package attribution

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// Visitors come three times and keep their variant. In the last third of the time 90 % of the new
// ones get the second variant. Between equal variants z has the mean 0.
func TestReturningVisitorsMakeNoWinner(t *testing.T) {
	const runs, visitors = 100, 3000
	for _, c := range []struct {
		name                 string
		rules                Rules
		hours, within, delay float64 // of all traffic, of a visitor's, of a reward
		again, better        float64 // the rate of a later visit, where the first has 0.1; the second variant's gain
	}{
		{"first touch", Rules{First: true}, 12, 8, 0.02, 0.1, 0},
		{"first touch, numbers", Rules{First: true, Numeric: true}, 12, 8, 0.02, 0.1, 0},
		{"first touch, three days", Rules{First: true}, 72, 24, 3, 0.1, 0},
		{"last touch", Rules{}, 12, 8, 0.02, 0.1, 0},
		{"last touch, slow rewards", Rules{}, 12, 8, 3, 0.1, 0},
		{"last touch, later visits bring less", Rules{}, 12, 8, 0.02, 0.02, 0},
		{"first touch, better", Rules{First: true}, 12, 8, 0.02, 0.1, 0.3},
	} {
		rng, now := rand.New(rand.NewPCG(9, 1)), int64(c.hours*hourMillis)
		c.rules.Window = dayMillis
		mean, sure := 0.0, map[bool]int{}
		for range runs {
			table, w := batch(t, c.rules, now, nil), workspace{}
			for range visitors {
				exposures, rewards, start, variant := []Exposure{}, []Reward{}, rng.Int64N(now), rng.IntN(2)
				if start > now*2/3 {
					variant = min(rng.IntN(10), 1)
				}
				for k, rate := range []float64{0.1, c.again, c.again} {
					at := start + int64(min(k, 1))*rng.Int64N(int64(c.within*hourMillis))
					if at < now {
						exposures = append(exposures, Exposure{At: at, Variant: uint16(variant)})
					}
					if at += int64(rng.ExpFloat64() * c.delay * hourMillis); at < now && rng.Float64() < rate*(1+c.better*float64(variant)) {
						rewards = append(rewards, Reward{At: at, Value: millionths})
					}
				}
				w.count(table, exposures, rewards)
			}
			var difference, variance float64
			for _, o := range table.Weighted() {
				n := o.Trials()
				difference, variance = o.Sum/n-difference, variance+(o.SumSq-o.Sum*o.Sum/n)/(n*n)
			}
			z := difference / math.Sqrt(variance)
			if mean += z / runs; math.Abs(z) > 1.645 {
				sure[z > 0]++
			}
		}
		t.Logf("%s: mean z %.2f, %d for the first, %d for the second", c.name, mean, sure[false], sure[true])
		if c.better == 0 && (math.Abs(mean) > 0.35 || max(sure[false], sure[true]) > 11) || c.better > 0 && sure[true] < 85 {
			t.Errorf("%s: want about 5 each of equal variants, and a better one found", c.name)
		}
	}
}

// With first touch, an exposure is credited with the rewards of later visits. These are not late:
// they come with exposures of their own. Each visit brings a reward with the probability 0.1.
func TestFirstTouchRatesWhileExposuresAreYoung(t *testing.T) {
	const runs, visitors = 10, 3000
	for _, c := range []struct {
		numeric              bool
		hours, within, delay float64 // of all traffic, of a visitor's, of a reward
		forgets              bool
	}{
		{true, 6, 8, 0.02, false},
		{true, 12, 8, 0.02, false},
		{true, 24, 20, 0.02, false},
		{true, 24, 8, 1, false},
		{true, 72, 20, 3, true},
		{false, 12, 8, 0.02, false},
	} {
		rng, now := rand.New(rand.NewPCG(9, 4)), int64(c.hours*hourMillis)
		var want, rate, expected float64
		for range runs {
			tr, exposures, rewards := NewTracker(Rules{First: true, Numeric: c.numeric, Window: dayMillis}), 0.0, 0.0
			for v := range visitors {
				id, start, missed := strconv.Itoa(v), rng.Int64N(now), 1.0
				for k := range 3 {
					at := start + int64(min(k, 1))*rng.Int64N(int64(c.within*hourMillis))
					if at >= now {
						continue
					}
					tr.Expose(id, Exposure{At: at, Variant: uint16(v % 2)}, now)
					if exposures, rewards = exposures+1, rewards+0.1*missed; !c.numeric {
						missed *= 0.9 // a boolean reward counts once
					}
					if at += int64(rng.ExpFloat64() * c.delay * hourMillis); at < now && rng.Float64() < 0.1 {
						tr.Reward(id, Reward{At: at, Value: millionths}, now)
					}
				}
			}
			if c.forgets {
				tr.Forget(now)
			}
			table := tr.Table(now)
			for i, w := range table.Weighted() {
				o := table.Observed()[i]
				rate, expected = rate+o.Sum/o.Trials()/2/runs, expected+w.Sum/w.Trials()/2/runs
			}
			want += rewards / exposures / runs
		}
		t.Logf("%+v: rate %.4f, expected reward %.4f, truth %.4f", c, rate, expected, want)
		if math.Abs(rate/want-1) > 0.04 || math.Abs(expected/want-1) > 0.04 {
			t.Errorf("%+v: want both within 4 %% of the truth", c)
		}
	}
}

// The same customers come in every period, and some buy far more often than others. The treated
// bring 50 % more at first, and 50 % less in the end.
func TestLiftOfAFixedCustomerBase(t *testing.T) {
	const runs, visitors = 400, 1000
	for _, c := range []struct {
		name    string
		periods Periods
		factors []float64
		want    float64
	}{
		{"paused", Periods{{0, 30}, {100, 0}, {200, 30}}, []float64{1.5, 1, 0.5}, 0},
		{"lowered", Periods{{0, 50}, {100, 20}}, []float64{1.5, 0.5}, 50 * (0.25 - 0.16) / (0.25 + 0.16)},
		{"raised", Periods{{0, 20}, {100, 80}}, []float64{1.5, 0.5}, 0},
		{"equal, small steps", Periods{{0, 30}, {100, 31}, {200, 32}, {300, 33}}, []float64{1, 1, 1, 1}, 0},
	} {
		rng := rand.New(rand.NewPCG(9, 2))
		var mean, covered float64
		for range runs {
			table, w := batch(t, Rules{Window: 10, Numeric: true}, 1000, nil, c.periods...), workspace{}
			for range visitors {
				exposures, rewards, draw, own := []Exposure{}, []Reward{}, 100*rng.Float64(), 0.05+0.6*float64(rng.IntN(2))
				for k, p := range c.periods {
					e, rate := Exposure{At: p.From, Holdout: draw < p.Percent}, own
					if !e.Holdout {
						rate *= c.factors[k]
					}
					if exposures = append(exposures, e); rng.Float64() < rate {
						rewards = append(rewards, Reward{At: e.At, Value: millionths})
					}
				}
				w.count(table, exposures, rewards)
			}
			l := table.Lift(0)
			if n := max(l.HoldoutUsers, l.TreatedUsers); n > visitors {
				t.Fatalf("%s: %d visitors on a side, want at most %d", c.name, n, visitors)
			}
			if mean += l.Percent / runs; l.Tested && l.Lower <= c.want && c.want <= l.Upper {
				covered += 100.0 / runs
			}
		}
		t.Logf("%s: lift %.1f, covered in %.1f %%", c.name, mean, covered)
		if math.Abs(mean-c.want) > 2 || math.Abs(covered-95) > 3 {
			t.Errorf("%s: want %.1f and 95", c.name, c.want)
		}
	}
}

func TestForgottenVisitorsStayInAllTheirPeriods(t *testing.T) {
	for _, old := range []bool{false, true} {
		rules, periods := Rules{Window: 10}, Periods{{0, 50}, {100, 0}, {200, 50}, {300, 25}}
		tr, rng := NewTracker(rules), rand.New(rand.NewPCG(9, 3))
		tr.SetPeriods(periods, 0)
		if old {
			tr.SetStoring(FirstPeriod)
		}
		want := tr.Table(0).Lift(0)
		for k, p := range periods {
			for i := range 400 {
				if tr.Expose(strconv.Itoa(i), Exposure{At: p.From, Holdout: float64(i%100) < p.Percent}, 1000); rng.IntN(3) == 0 {
					tr.Reward(strconv.Itoa(i), Reward{At: p.From}, 1000)
				}
			}
			if k == 0 || !old {
				want = tr.Table(0).Lift(0)
			}
		}
		tr.Forget(1000)
		read, err := DecodeTracker(rules, string(tr.Append(nil)))
		if err != nil || read.Digest() != tr.Digest() || read.Events() != 0 {
			t.Fatalf("another tracker was read: %v", err)
		}
		if got := read.Table(0).Lift(0); got != want {
			t.Errorf("as old builds %v: got %+v, want %+v", old, got, want)
		}
		read.SetPeriods(periods[1:], 1000)
		if got := read.Table(0).Lift(0); !old && got.HoldoutUsers != 100 {
			t.Errorf("without the first period: got %+v, want 100 held out", got)
		}
	}
}

func TestDaysWithoutAHoldoutAreNotCompared(t *testing.T) {
	tr := NewTracker(Rules{Window: 10})
	tr.SetPeriods(Periods{{0, 50}, {100, 0}}, 0)
	for _, at := range []int64{99, 100, 101, dayMillis} {
		tr.Expose("v", Exposure{At: at}, at)
	}
	want := []OfDay{{Exposures: 1}, {Exposures: 2, Uncompared: true}, {Date: 1, Exposures: 1, Uncompared: true}}
	if got := tr.Table(0).Days(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// One visitor reloads 1000 times and never converts, next to 1000 others of whom every tenth does
// after an hour. However old its exposures are, they count for maxWeight trials at most.
func TestAHeavyVisitorOfAnyAgeMovesNoRate(t *testing.T) {
	const now = 3 * dayMillis
	for _, age := range []int64{1000, hourMillis, 30 * hourMillis} {
		table, w := batch(t, Rules{Window: dayMillis}, now, nil), workspace{}
		for i := range int64(1000) {
			var rewards []Reward
			if i%10 == 0 {
				rewards = []Reward{{At: i + hourMillis, Value: millionths}}
			}
			w.count(table, []Exposure{{At: i}}, rewards)
		}
		reloads := make([]Exposure, 1000)
		for i := range reloads {
			reloads[i].At = now - age - int64(i)
		}
		w.count(table, reloads, nil)
		if o := table.Weighted()[0]; math.Abs(o.Sum/o.Trials()-0.1) > 0.002 {
			t.Errorf("reloads of %d ms ago: got %.1f of %.1f, want a rate of 0.1", age, o.Sum, o.Trials())
		}
	}
}
