package attribution

import (
	"math/rand/v2"
	"testing"
)

func TestEarlyRewardsAreCounted(t *testing.T) {
	for numeric, want := range map[bool]uint64{false: 1, true: 3} {
		events := []event{brought(7, 1), brought(9, 1), shown(10, 0)}
		for _, e := range []event{brought(9, 1), shown(10, 0), brought(10, 1)} {
			e.visitor = "converts again"
			events = append(events, e)
		}
		events = append(events, event{visitor: "never shown", reward: &Reward{At: 9}})
		if got := track(Rules{Window: aDay, Numeric: numeric}, 10, events).Table(10).Early(); got != (Early{Count: want}) {
			t.Errorf("numeric %v: got %+v, want %d, which are not many", numeric, got, want)
		}
	}
}

// Of 1000 visitors a fifth converts after its exposure. Some also buy at a steady rate, before and after it.
func TestEarlyRewardsWarnOfWrongClocks(t *testing.T) {
	const runs, second, minute = 100, 1000.0, 60_000.0
	for _, c := range []struct {
		name                string
		delay, behind       float64 // the mean delay of a reward, and how far its clock is behind
		converts, perDay    float64
		least, most, window int64
	}{
		{"right clocks, regular buyers", 5 * minute, 0, 0.2, 0.1, 0, 0, aDay},
		{"only regular buyers", 0, 0, 0, 0.05, 0, 2, aDay},
		{"only regular buyers, a window of an hour", 0, 0, 0, 0.3, 0, 5, hourMillis},
		{"5 seconds behind", 10 * second, 5 * second, 0.2, 0, runs, runs, aDay},
		{"5 seconds behind, regular buyers", 10 * second, 5 * second, 0.2, 0.05, 90, runs, aDay},
		{"2 hours behind", 5 * minute, 120 * minute, 0.2, 0, runs, runs, aDay},
	} {
		rng, warned := rand.New(rand.NewPCG(5, 6)), int64(0)
		for range runs {
			table := NewTable(Rules{Window: c.window})
			for range 1000 {
				var j Journey
				j.Expose(table, Exposure{At: 3 * aDay})
				if rng.Float64() < c.converts {
					j.Reward(table, Reward{At: 3*aDay + int64(c.delay*rng.ExpFloat64()-c.behind)})
				}
				for day := rng.ExpFloat64() / c.perDay; day < 4; day += rng.ExpFloat64() / c.perDay {
					j.Reward(table, Reward{At: int64(day * aDay)})
				}
				table.late.add(&table.rules, &j)
				table.leads.add(&table.rules, &j)
			}
			if table.Early().Many {
				warned++
			}
		}
		t.Log(c.name, warned)
		if warned < c.least || warned > c.most {
			t.Errorf("%s: got a warning in %d of %d runs, want %d to %d", c.name, warned, runs, c.least, c.most)
		}
	}
}
