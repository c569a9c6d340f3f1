package erasure

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// An entry is applied at once, and an erasure comes 100 seconds later.
func TestBound(t *testing.T) {
	const start, gap, hour = 1_770_000_000_000, 100_000, 3_600_000
	for name, x := range map[string]struct{ ahead, set, logBehind, steps, late, want decision.Time }{
		"at once":               {late: 5, want: 5},
		"clock ahead":           {ahead: hour, want: hour},
		"clock behind":          {ahead: -hour, want: margin},
		"clock a little behind": {ahead: -5000, want: -5000},
		"clock set forward":     {set: hour, want: hour},
		"clock set back":        {ahead: hour, set: -hour, want: hour},
		"log behind":            {logBehind: 59_000},
		"log steps back":        {logBehind: hour, steps: -hour},
		"late":                  {late: hour, want: margin + 3700},
		"late with clock ahead": {late: hour, ahead: hour, want: hour + margin + 3700},
	} {
		var c Clock
		c.Tick(start+x.ahead, 0)
		c.Applied(start, 0)
		c.Tick(start+gap+x.ahead+x.set+x.late, gap+x.late)
		at := start + gap - x.logBehind
		c.Applied(at, x.steps)
		if got := c.Bound(at) - start - gap; got != x.want {
			t.Errorf("%s: the bound is %d ms after the erasure, want %d", name, got, x.want)
		}
	}
}
