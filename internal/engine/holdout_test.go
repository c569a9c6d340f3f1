package engine

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/engine/warehouses"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// Everyone sees the baseline. The rate rises when the holdout falls, and that is no lift: not in
// the engine's own store, not in files, not after a restart.
func TestLiftAfterAChangeOfTheHoldout(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	n := fresh(t, func(c *Config) { c.Warehouse.Dir = root })
	o, percent := n.optimization(page(optimization.MAB, 50)), 5.0
	o, _, err := n.Optimizations.Update(n.ctx, n.w(), o.ID, &optimization.Patch{HoldoutPercentage: &percent})
	if err != nil {
		t.Fatal(err)
	}
	var e events
	baseline, seen := factorial.Combination{"headline": factorial.StringOf("short"), "badge": factorial.BoolOf(false)}, map[bool]int{}
	for i := range 2000 {
		who, at, converts := fmt.Sprint("v", i), o.UpdatedAt, true
		if i < 1000 {
			held := factorial.HeldOut(o.ID, who, 50)
			seen[held]++
			at, converts = at-1000, seen[held]%2 == 0
		}
		e.exposures = append(e.exposures, optimizations.IngestEvent{AnonymousID: who, OptimizationID: o.ID, Variant: baseline, At: at})
		if converts {
			e.rewards = append(e.rewards, optimizations.IngestEvent{AnonymousID: who, RewardName: "signup", Value: 1, At: at})
		}
	}
	n.ingest(false, e.exposures)
	n.ingest(true, e.rewards)
	want := must(n.Optimizations.Results(n.ctx, "t1", o.ID)).Lift
	if !want.Tested || math.Abs(want.Percent) > 1 || want.HoldoutUsers < 400 {
		t.Errorf("lift %+v, want none, of about 550 held out", want)
	}

	exposures, rewards := e.csv()
	if err := os.Mkdir(filepath.Join(root, "t1"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"e.csv": exposures, "r.csv": rewards} {
		if err := os.WriteFile(filepath.Join(root, "t1", name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	n.connect(warehouses.ProviderFiles, `{
		"exposures":{"path":"e.csv","column_mapping":{"anonymous_id":"visitor","timestamp":"at"}},
		"rewards":{"path":"r.csv","column_mapping":{"anonymous_id":"visitor","timestamp":"at"}}}`)
	n.trainedModel(o.Model.ID)
	n.snapshot()
	digest := n.digest()
	n = n.restart(t)
	wantEqual(t, "from a snapshot", n.digest(), digest)
	if got := must(n.Optimizations.Results(n.ctx, "t1", o.ID)).Lift; got != want {
		t.Errorf("lift from files %+v, want %+v", got, want)
	}
}

// Files show the baseline to a fifth of the visitors, where half should be held out.
func TestLiftFromFilesNeedsAHoldout(t *testing.T) {
	t.Parallel()
	for column, want := range map[string]bool{"is_holdout": true, "other": false} {
		root := t.TempDir()
		n := fresh(t, func(c *Config) { c.Warehouse.Dir = root })
		o := n.optimization(page(optimization.MAB, 50))
		rows := []byte("anonymous_id,timestamp,headline,badge," + column + "\n")
		for i := range 500 {
			rows = fmt.Appendf(rows, "v%d,%s,short,%t,%t\n", i, o.UpdatedAt-1000, i%5 != 0, i%5 == 0)
		}
		if err := os.Mkdir(filepath.Join(root, "t1"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, "t1", "e.csv"), rows, 0o644); err != nil {
			t.Fatal(err)
		}
		n.connect(warehouses.ProviderFiles, `{"exposures":{"path":"e.csv"},"rewards":{"path":"e.csv"}}`)
		n.trainedModel(o.Model.ID)
		if got := must(n.Optimizations.Results(n.ctx, "t1", o.ID)).Lift; got.Known != want || got.HoldoutUsers+got.TreatedUsers != 500 {
			t.Errorf("with the column %s: lift %+v, want known: %v", column, got, want)
		}
	}
}
