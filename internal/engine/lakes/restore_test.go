package lakes

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/part/lake"
)

func TestOlderVolumesAreFoundAfterNewRemovals(t *testing.T) {
	m := marker{Removed: 2, RemovedAt: 100}
	for name, c := range map[string]struct {
		state lake.State
		want  bool
	}{
		"the removal is under way": {lake.State{Sequence: 3, Removals: []lake.Removal{{Sequence: 2, At: 100}, {Sequence: 3, At: 200}}}, false},
		"it is done":               {lake.State{Sequence: 2}, false},
		"it is forgotten":          {lake.State{Sequence: 1}, true},
		"another has its sequence": {lake.State{Sequence: 3, Removals: []lake.Removal{{Sequence: 2, At: 200}, {Sequence: 3, At: 200}}}, true},
	} {
		if got := m.aheadOf(&c.state); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
