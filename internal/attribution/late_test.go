package attribution

import (
	"fmt"
	"testing"
)

func TestLateRewardsAreCounted(t *testing.T) {
	for numeric, want := range map[bool]Late{false: {20, 10, 30}, true: {80, 40, 30}} {
		tr := NewTracker(Rules{Window: aDay, Numeric: numeric})
		for i := range 60 {
			visitor := fmt.Sprint(i)
			tr.Reward(visitor, Reward{At: 0, Value: 1}, 0) // before its exposure
			tr.Expose(visitor, Exposure{At: 10, Holdout: i%3 == 0}, 10)
			if i%2 == 0 {
				tr.Reward(visitor, Reward{At: 10 + aDay, Value: 1}, 10+aDay)
			}
			if i == 0 && tr.Table(0).Late().Many() {
				t.Error("got many late rewards, want none yet")
			}
			tr.Reward(visitor, Reward{At: 2 * aDay, Value: 1}, 2*aDay)
			tr.Reward(visitor, Reward{At: 3 * aDay, Value: 1}, 3*aDay)
		}
		if got := tr.Table(0).Late(); got != want || !got.Many() {
			t.Errorf("numeric %v: got %+v, want %+v, which are many", numeric, got, want)
		}
	}
}
