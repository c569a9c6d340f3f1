package optimization

import (
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Without periods a patch is applied as older builds apply it.
func TestPatchesBeginPeriods(t *testing.T) {
	percent, completed := 5.0, Completed
	for periods, want := range map[bool]attribution.Periods{false: nil, true: {{Percent: 50}, {From: 10, Percent: 5}, {From: 12}}} {
		r, d := NewRegistry(), page()
		d.HoldoutPercentage = 50
		o, err := r.Create("t", "o", "m", d, 1)
		for i, p := range []Patch{{HoldoutPercentage: &percent}, {HoldoutPercentage: &percent}, {Status: &completed}} {
			if err == nil {
				o, err = r.Patch("t", "o", &p, decision.Time(10+i), periods)
			}
		}
		if err != nil || !slices.Equal(o.Periods, want) {
			t.Errorf("got %+v, %v, want the periods %v", o, err, want)
		}
	}
}
