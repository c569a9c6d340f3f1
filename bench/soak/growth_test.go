package soak

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/bench/results"
)

func TestGrowthIsAFault(t *testing.T) {
	for leaks, resource := range resources {
		var seen []health
		for n := range 40 {
			h := health{100, 100, 100, 100, 100}
			if n < 10 { // caches fill
				h = health{10, 10, 10, 10, 10}
			}
			h[leaks] += 2 * float64(n)
			seen = append(seen, h)
		}
		var r results.Report
		reportGrowth(&r, seen)
		if len(r.Faults) != 1 || !strings.HasPrefix(r.Faults[0], resource.name) {
			t.Errorf("got faults %q, want one of %s", r.Faults, resource.name)
		}
	}
}
