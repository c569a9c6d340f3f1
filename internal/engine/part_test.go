package engine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Every part is in the digest, and is restored from a snapshot as it was.
func TestPartsSurviveASnapshot(t *testing.T) {
	t.Parallel()
	n := lived(t)
	m := n.model("tried", decision.Scorecard)
	n.experiment(definition("x", "active", m.ID, 100))
	o := outcome("click", "c", "o")
	o.ModelID = m.ID
	n.record(o)
	want := n.digest()
	n.snapshot()
	n.stop()
	n = start(t, n.dir)
	got := n.digest()
	if len(want.Parts) < 10 {
		t.Errorf("the digest has the parts %v, want all that a node has", want.Parts)
	}
	for name, fingerprint := range want.Parts {
		if got.Parts[name] != fingerprint {
			t.Errorf("part %s has the fingerprint %q after a restart, want %q", name, got.Parts[name], fingerprint)
		}
	}
}
