package engine

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// While older builds may be members, a visitor's events make no room and a training stores no winner.
func TestOptimizationsBelowLevel13(t *testing.T) {
	backup, err := os.ReadFile(filepath.Join("testdata", "backup-1.praetor"))
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "data")
	if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	n := start(t, dir)
	o := n.optimization(page("mab", 0))
	baseline := factorial.Combination{"headline": factorial.StringOf("short"), "badge": factorial.BoolOf(false)}
	event := []optimizations.IngestEvent{{AnonymousID: "v", OptimizationID: o.ID, Variant: baseline, At: now() - 100*24*3600_000}}
	n.ingest(false, slices.Repeat(event, optimization.MaxEventsOfVisitor))
	if r, _, err := n.Optimizations.Ingest(n.ctx, n.w(), false, event, now()); err != nil || len(r.Rejected) != 1 {
		t.Errorf("one more event: got %+v, %v, want no room", r, err)
	}
	n.trainedModel(o.ModelID)
	if v, ok := n.Optimizations.Verdict("t1", o.ID); !ok || v.Variant == factorial.Baseline || n.Node.Level() >= command.LevelWinner {
		t.Errorf("got %+v at level %d, want the winner by chance: a variant that was never shown", v, n.Node.Level())
	}
}
