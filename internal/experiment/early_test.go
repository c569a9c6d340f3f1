package experiment

import (
	"math/rand/v2"
	"testing"
)

// Experiments whose truth is known, with a look every ten minutes. Noes come at once. The reward window is an hour.
func TestSlowPurchasesMakeNoEarlyWinner(t *testing.T) {
	const runs, looks, step, window = 100, 24, 600_000, 3_600_000
	type variant struct {
		yes, no float64 // shares of the decisions
		delay   int     // of a yes, in looks
	}
	for _, c := range []struct {
		name                 string
		champion, challenger variant
		decisions, visits    int // of a variant between two looks; of a customer, at most
		truth                int // as Direction
		found                int // at the last look, at least
		misled               bool
	}{
		{"equal", variant{0.3, 0.7, 5}, variant{0.3, 0.7, 0}, 200, 1, 0, 0, true},
		{"equal, the challenger is slow", variant{0.3, 0.7, 0}, variant{0.3, 0.7, 5}, 200, 1, 0, 0, true},
		{"equal, few answer", variant{0.03, 0.3, 5}, variant{0.03, 0.3, 0}, 400, 1, 0, 0, true},
		{"equal, customers return", variant{0.05, 0.95, 5}, variant{0.05, 0.95, 0}, 400, 5, 0, 0, true},
		{"worse and quicker", variant{0.2, 0.8, 4}, variant{0.15, 0.85, 0}, 200, 1, 2, 0, true},
		{"better", variant{0.1, 0.9, 0}, variant{0.15, 0.85, 0}, 200, 1, 1, runs, false},
		{"better, both slow", variant{0.1, 0.9, 3}, variant{0.15, 0.85, 3}, 200, 1, 1, 90, false},
		{"better, few answer", variant{0.03, 0.3, 0}, variant{0.06, 0.3, 0}, 400, 1, 1, 90, false},
	} {
		p, rng := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(7, 1))
		var wrong, wrongWithout, found, undecided, undecidedWithout int
		for range runs {
			tallies, assigned, coming := []*Tally{{}, {}, {}}, [3]uint64{}, [looks + 6][3][]uint64{}
			var v VariantResult
			miss, missWithout := false, false
			for look := range looks {
				for made := 0; made < 2*c.decisions; {
					i, customer := 1+rng.IntN(2), rng.Uint64()
					assigned[i]++
					for range 1 + rng.IntN(c.visits) {
						made++
						if of, u := [...]variant{1: c.champion, 2: c.challenger}[i], rng.Float64(); u < of.yes {
							coming[look+of.delay][i] = append(coming[look+of.delay][i], customer)
						} else if u < of.yes+of.no {
							tallies[i].Add(customer, false, 0, 0, 0)
						}
					}
				}
				for i, customers := range coming[look] {
					for _, customer := range customers {
						tallies[i].Add(customer, true, 0, 0, 0)
					}
				}
				counts := Counts(0, tallies...)
				for i := range counts {
					counts[i].Assigned = assigned[i]
				}
				r := p.Evaluate(counts)
				without := r.Variants[1].Anytime.Direction()
				r.CheckEarly(0, int64(look+1)*step, window)
				v = r.Variants[1]
				with := v.Anytime.Direction()
				if (with != without) != (v.EarlyUntil != 0) {
					t.Fatalf("%s: the direction went from %d to %d, and earlyUntil is %d", c.name, without, with, v.EarlyUntil)
				}
				miss, missWithout = miss || with != 0 && with != c.truth, missWithout || without != 0 && without != c.truth
				undecided, undecidedWithout = undecided+count(with == 0), undecidedWithout+count(without == 0)
			}
			wrong, wrongWithout, found = wrong+count(miss), wrongWithout+count(missWithout), found+count(v.Anytime.Conclusive)
		}
		t.Logf("%s: of %d experiments %d were wrong at some look, %d without the check; %d are decided at the end; %d minutes without a verdict, %d without the check",
			c.name, runs, wrong, wrongWithout, found, 10*undecided/runs, 10*undecidedWithout/runs)
		if wrong > runs/20 || found < c.found || c.misled != (wrongWithout > runs/2) {
			t.Errorf("%s: got %d wrong (%d without the check) and %d decided", c.name, wrong, wrongWithout, found)
		}
	}
}
