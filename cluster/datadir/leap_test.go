package datadir

import (
	"testing"

	"github.com/praetor-engine/praetor/snapshot"
)

// Two cells go on far from each other, and a later restore goes on after both.
func TestRestoresLeapApart(t *testing.T) {
	index := func(ms int64, earlier uint8) uint64 {
		return (&Founders{Earlier: earlier}).index(&snapshot.Manifest{CreatedMS: 1_770_000_000_000 + ms})
	}
	for ms := range int64(100) {
		a, b := index(ms, 0), index(ms+1, 0)
		if min(a, b) < restoreLeap || max(a, b)-min(a, b) < 1e6 {
			t.Errorf("two restores begin at %d and %d, want them apart and after %d", a, b, uint64(restoreLeap))
		}
		if got, want := index(ms+2, 2), a+b+restoreLeap; got < want {
			t.Errorf("after two earlier restores: %d, want at least %d", got, want)
		}
	}
}
