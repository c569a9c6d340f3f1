package bench

import (
	"io"
	"testing"

	"github.com/praetor-engine/praetor/bench/results"
	"github.com/praetor-engine/praetor/internal/engine"
)

func TestCrashComparesParts(t *testing.T) {
	digest := func(sum string) *engine.Digest {
		return &engine.Digest{Models: map[string]string{"a": "", "b": "", "c": ""}, Parts: map[string]string{"answers": sum}}
	}
	for sum, want := range map[string]int{"same": 0, "other": 1} {
		c := crash{o: &Options{Progress: io.Discard}, r: &results.Report{}}
		if c.compareDigests(digest("same"), digest(sum)); len(c.r.Faults) != want {
			t.Errorf("%s: got faults %q, want %d", sum, c.r.Faults, want)
		}
	}
}
