package core

import (
	"flag"
	"math/rand/v2"
	"testing"
)

var unrecordedRuns = flag.Int("unrecorded-runs", 20, "runs of each case of TestUnrecordedSilenceAgainstTruth")

// period is a time in which a client behaves in one way.
type period struct {
	decisions int
	rate      float64
	reported  float64 // the share of the refusals that is reported
	recorded  bool    // silence is recorded
	lost      float64 // the share of all answers that does not arrive
}

// simulate makes 3 decisions a second.
func simulate(rng *rand.Rand, periods []period) (marks []mark) {
	n := 0
	for _, p := range periods {
		for range p.decisions {
			label := markSilent
			switch {
			case rng.Float64() < p.lost:
			case rng.Float64() < p.rate:
				label = markSuccess
			case rng.Float64() < p.reported:
				label = markFailure
			}
			if n++; !p.recorded && label == markSilent {
				continue
			} else if !p.recorded {
				label |= markOff
			}
			marks = append(marks, mark(n/3)<<32|mark(rng.Uint32()).place()|label)
		}
	}
	return marks
}

func TestUnrecordedSilenceAgainstTruth(t *testing.T) {
	const left, warned, kept = 0, 1, 2
	f := func(name string, want int, periods ...period) {
		t.Helper()
		var got [3]int
		for seed := range *unrecordedRuns {
			switch found := judgeAll(simulate(rand.New(rand.NewPCG(uint64(seed), 1)), periods)); {
			case len(found[biased]) > 0:
				got[left]++
			case len(found[early])+len(found[likely]) > 0:
				got[warned]++
			default:
				got[kept]++
			}
		}
		t.Logf("%-60s left out %4d, kept with a warning %4d, kept %4d", name, got[left], got[warned], got[kept])
		if got[want]*10 < *unrecordedRuns*9 {
			t.Errorf("%s: left out, warned of and kept in %v runs, want 90 %% at place %d", name, got, want)
		}
	}
	off := func(reported float64) period { return period{3000, 0.1, reported, false, 0} }
	on := func(decisions int, reported float64) period { return period{decisions, 0.1, reported, true, 0} }

	f("no refusals, at once", left, off(0))
	f("no refusals", left, off(0), on(1000, 0))
	f("a tenth of the refusals, at once", warned, off(0.1))
	f("a tenth, 150 decisions later", left, off(0.1), on(150, 0.1))
	f("a tenth", left, off(0.1), on(1000, 0.1))
	f("a tenth, and the rate doubles", left, off(0.1), period{1000, 0.2, 0.1, true, 0})
	f("a tenth, at a rate of 0.01", left, period{3000, 0.01, 0.1, false, 0}, period{1000, 0.01, 0.1, true, 0})
	f("a tenth; on, off, on", left, on(1000, 0.1), off(0.1), on(1000, 0.1))
	f("half", left, off(0.5), on(1000, 0.5))
	f("80 %", left, off(0.8), on(1000, 0.8))
	f("95 %", kept, off(0.95), on(1000, 0.95))

	f("all, at once", warned, off(1))
	f("all", kept, off(1), on(150, 1))
	f("all, and the rate halves", kept, off(1), period{1000, 0.05, 1, true, 0})
	f("all, and 2 % get lost", kept, off(1), period{150, 0.1, 1, true, 0.02})
	f("all, with an outage", kept, off(1), on(500, 1), period{2000, 0.1, 1, true, 1}, on(500, 1))
	f("all, and half get lost for a while", left, off(1), period{100, 0.1, 1, true, 0.5}, on(1000, 1)) // a needless loss
	f("all, and none once silence is recorded", warned, off(1), on(1000, 0))
	f("all, and half once silence is recorded", left, off(1), on(1000, 0.5)) // a loss that the history cannot prevent
	f("always recorded: all, then half", kept, on(3000, 1), on(1000, 0.5))
	f("always recorded: all and none in turn", kept, on(600, 1), on(600, 0), on(600, 1), on(600, 0))

	f("a tenth; on, off, at once", warned, on(1000, 0.1), off(0.1))
	f("none, and all later on", left, off(0), on(400, 0), on(6000, 1))
	f("a tenth, and all later on", left, off(0.1), on(400, 0.1), on(6000, 1))
	f("60 %, and none once silence is recorded", warned, off(0.6), on(1000, 0))
}
