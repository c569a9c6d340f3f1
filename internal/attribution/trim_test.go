package attribution

import (
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// After any trimming the table is that of the events that are left, and nobody has lost a conversion.
func TestTrimmedEventsNeverCame(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		rules, events := drawEvents(rt)
		tracker, most := NewTracker(rules), rapid.IntRange(3, 8).Draw(rt, "most")
		tracker.CountDays(0)
		for _, e := range events {
			if e.exposure != nil {
				tracker.Expose(e.visitor, *e.exposure, 0)
			} else {
				tracker.Reward(e.visitor, *e.reward, 0)
			}
			j := tracker.visitors[e.visitor]
			converted := j.totals[0].hits+j.totals[1].hits > 0
			tracker.Trim(e.visitor, most)
			if j.events() > most || converted != (j.totals[0].hits+j.totals[1].hits > 0) {
				rt.Fatalf("got %+v, want %d events at most, converted: %v", j, most, converted)
			}
		}
		var left []event
		for visitor, j := range tracker.visitors {
			for _, x := range j.touches {
				left = append(left, event{visitor: visitor, exposure: &x.Exposure})
			}
			for _, g := range j.gains {
				left = append(left, event{visitor: visitor, reward: &g})
			}
		}
		got, want := tracker.Table(45), batch(t, rules, 45, left)
		if string(got.Append(nil)) != string(want.Append(nil)) || !slices.Equal(got.Weighted(), want.Weighted()) || tracker.Events() != len(left) {
			rt.Fatalf("tracker %+v %+v, batch %+v %+v", got.Observed(), got.visitors, want.Observed(), want.visitors)
		}
		if _, err := DecodeTracker(rules, string(tracker.Append(nil))); err != nil {
			rt.Fatal(err)
		}
	})
}

// A visitor who never stops is learned from at its latest rate, and counts for maxWeight exposures.
func TestATrimmedVisitorKeepsItsRateAndWeight(t *testing.T) {
	tracker := NewTracker(Rules{Window: aDay})
	for at := range int64(20_000) {
		tracker.Expose("v", Exposure{At: at}, at)
		if at >= 10_000 && at%10 == 0 {
			tracker.Reward("v", Reward{At: at}, at)
		}
		tracker.Trim("v", 1000)
	}
	if o := tracker.Table(2 * aDay).Observed()[0]; o.Sum/o.Trials() < 0.098 || o.Sum/o.Trials() > 0.102 {
		t.Errorf("got %v of %v, want a rate of 0.1", o.Sum, o.Trials())
	}
	for i := range 1000 {
		tracker.Expose(strconv.Itoa(i), Exposure{}, 0)
		if i%10 == 0 {
			tracker.Reward(strconv.Itoa(i), Reward{}, 0)
		}
	}
	if got := tracker.Table(2 * aDay).Weighted()[0].Trials(); got < 1000 || got > 1000+2*maxWeight {
		t.Errorf("with 1000 other visitors: got %v trials, want about %d", got, 1000+maxWeight)
	}
}
