package engine

import (
	"bytes"
	"errors"
	"fmt"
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

// While older builds may be members, a visitor's events make no room and a training stores no winner and no reading.
func TestOptimizationsBelowLevel13(t *testing.T) {
	t.Parallel()
	backup, err := os.ReadFile(filepath.Join("testdata", "backup-1.praetor"))
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "data")
	if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	files := t.TempDir()
	n := start(t, dir, func(c *Config) { c.Warehouse.Dir = files })
	o := n.optimization(page("mab", 0))
	baseline := factorial.Combination{"headline": factorial.StringOf("short"), "badge": factorial.BoolOf(false)}
	event := []optimizations.IngestEvent{{AnonymousID: "v", OptimizationID: o.ID, Variant: baseline, At: now() - 100*24*3600_000}}
	n.ingest(false, slices.Repeat(event, optimization.MaxEventsOfVisitor))
	if r, _, err := n.Optimizations.Ingest(n.ctx, n.w(), false, event, now()); err != nil || len(r.Rejected) != 1 {
		t.Errorf("one more event: got %+v, %v, want no room", r, err)
	}
	n.trainedModel(o.ModelID)
	if v := must(n.Optimizations.Results(n.ctx, "t1", o.ID)).Trained.Verdict(); v.Variant == factorial.Baseline || n.Node.Level() >= command.LevelWinner {
		t.Errorf("got %+v at level %d, want the winner by chance: a variant that was never shown", v, n.Node.Level())
	}

	rows := fmt.Appendf(nil, "anonymous_id,timestamp,variant_number\nv,%d,1\n", event[0].At)
	if err := errors.Join(os.Mkdir(filepath.Join(files, "t1"), 0o755), os.WriteFile(filepath.Join(files, "t1", "e.csv"), rows, 0o644)); err != nil {
		t.Fatal(err)
	}
	n.connect("files", `{"exposures":{"path":"e.csv"},"rewards":{"path":"e.csv"}}`)
	n.trainedModel(o.ModelID)
	if r, err := n.Optimizations.Results(n.ctx, "t1", o.ID); err != nil || r.Model.Summary.Source == "" || r.Reading != nil {
		t.Errorf("got %+v, %v, want a training from the files without a reading", r.Reading, err)
	}
}
