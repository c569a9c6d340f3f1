package attribution

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// The holdout falls from 50 % while the rate goes from 0.1 to 0.2.
func TestLiftWhereTheHoldoutChanges(t *testing.T) {
	const runs, visitors = 400, 2000
	for _, c := range []struct {
		name          string
		percent, lift float64
		returning     int
	}{
		{"equal", 5, 0, 0},
		{"better", 5, 30, 0},
		{"equal, half of the visitors return", 5, 0, visitors / 2},
		{"equal, completed", 0, 0, visitors / 2},
	} {
		rng, periods := rand.New(rand.NewPCG(7, 1)), Periods{}.Changed(50, c.percent, 100)
		var mean, pooled, covered float64
		for range runs {
			table, w := batch(t, Rules{Window: 10}, 1000, nil, periods...), workspace{}
			for i := range 2*visitors - c.returning {
				exposures, rewards, draw := []Exposure{}, []Reward{}, 100*rng.Float64()
				for k, p := range periods {
					if k == 0 && i >= visitors || k == 1 && i < visitors-c.returning {
						continue
					}
					e, rate := Exposure{At: p.From, Holdout: draw < p.Percent}, 0.1*float64(k+1)
					if !e.Holdout {
						rate *= 1 + c.lift/100
					}
					if exposures = append(exposures, e); rng.Float64() < rate {
						rewards = append(rewards, Reward{At: e.At})
					}
				}
				w.count(table, exposures, rewards)
			}
			l := table.Lift(0)
			mean += l.Percent / runs
			pooled += factorial.MeasureLift(table.Visitors(false), table.Visitors(true), false).Percent / runs
			if l.Tested && l.Lower <= c.lift && c.lift <= l.Upper {
				covered += 100.0 / runs
			}
		}
		t.Logf("%s: lift %.1f, covered in %.1f %%; pooled %.1f", c.name, mean, covered, pooled)
		if math.Abs(mean-c.lift) > 3 || math.Abs(covered-95) > 3 {
			t.Errorf("%s: lift %.1f, covered in %.1f %%, want %v and 95", c.name, mean, covered, c.lift)
		}
	}
}

func TestForgottenVisitorsStayInTheirPeriodsAndDays(t *testing.T) {
	rules, rng := Rules{Window: hourMillis}, rand.New(rand.NewPCG(7, 2))
	all, forgetful := NewTracker(rules), NewTracker(rules)
	var periods Periods
	for day := range int64(6) {
		now := day * aDay
		if day > 1 {
			periods = periods.Changed(50, float64(day), now)
		}
		for i := range 300 {
			id, converts := strconv.Itoa(int(now)+i), rng.Int64N(10) <= day
			e := Exposure{At: now, Variant: uint16(min(rng.Int64N(2+day), 1)), Holdout: rng.Int64N(2+day) == 0}
			for _, tr := range []*Tracker{all, forgetful} {
				tr.CountDays(now)
				tr.SetPeriods(periods, now)
				if tr.Expose(id, e, now); converts {
					tr.Reward(id, Reward{At: now}, now)
				}
			}
		}
		forgetful.Forget(now)
	}
	read, err := DecodeTracker(rules, string(forgetful.Append(nil)))
	if err != nil || read.Digest() != forgetful.Digest() || len(read.visitors) != 300 {
		t.Fatalf("another tracker was read: %v", err)
	}
	got, want := read.Table(9*aDay), all.Table(9*aDay)
	if got.Lift(0) != want.Lift(0) || got.Weighted()[0] != want.Weighted()[0] {
		t.Errorf("got %+v %+v, want %+v %+v", got.Lift(0), got.Weighted(), want.Lift(0), want.Weighted())
	}
}

func TestOldPeriodsGo(t *testing.T) {
	var p Periods
	for i := range MaxPeriods + 5 {
		p = p.Changed(float64(i), float64(i+1), 7) // the clock stands still
	}
	if len(p) != MaxPeriods || p.Percent(7, -1) != -1 || p.Percent(1000, -1) != MaxPeriods+5 {
		t.Errorf("periods %v, want the last %d", p, MaxPeriods)
	}
}

// Equal variants. An old service showed the baseline mostly to those who convert less.
func TestNoLiftWhereTheHoldoutWasNotFollowed(t *testing.T) {
	const runs = 200
	rng := rand.New(rand.NewPCG(7, 3))
	for _, c := range []struct {
		name          string
		periods       Periods
		followed, own bool
		want          int
	}{
		{"followed", nil, true, false, runs},
		{"not followed", nil, false, false, 0},
		{"not followed in a period", Periods{{0, 10}, {500, 1}}, false, false, 0},
		{"the source names its holdout", nil, false, true, runs},
	} {
		known := 0
		for range runs {
			table, w := batch(t, Rules{Window: 10}, 1000, nil, c.periods...), workspace{}
			table.OwnHoldout = c.own
			for i := range 4000 {
				baseline := c.followed || rng.Float64() < [2]float64{0.9, 0.1}[i%2]
				var rewards []Reward
				if rng.Float64() < [2]float64{0.05, 0.2}[i%2] {
					rewards = []Reward{{}}
				}
				w.count(table, []Exposure{{Holdout: baseline && rng.Float64() < 0.1}}, rewards)
			}
			if table.Lift(10).Known {
				known++
			}
		}
		if known != c.want {
			t.Errorf("%s: a lift in %d runs, want %d", c.name, known, c.want)
		}
	}
}

func TestAVisitorOfAllPeriodsMakesFewOverlaps(t *testing.T) {
	for storing, shares := range map[Storing]int{FirstShares: maxShares, AllPeriods: MaxPeriods} {
		tr, periods := NewTracker(Rules{Window: dayMillis}), Periods{}
		for i := range MaxPeriods {
			periods = append(periods, Period{int64(i), 10 + float64(i)/10})
		}
		tr.SetPeriods(periods, MaxPeriods)
		tr.SetStoring(storing)
		for i := range 2 * MaxPeriods {
			tr.Expose("v", Exposure{At: int64(i / 2), Holdout: i%2 == 0}, MaxPeriods)
		}
		before := tr.Counts()
		tr.ForgetVisitors()
		if got, want := len(tr.table.strata.overlaps), 2*shares*(shares-1); got != want {
			t.Errorf("rule %d: %d overlaps, want %d", storing, got, want)
		}
		if storing == FirstShares && tr.Counts() > before {
			t.Errorf("forgetting raised the counts from %d to %d", before, tr.Counts())
		}
	}
}
