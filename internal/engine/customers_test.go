package engine

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/machine"
)

// TestCustomersOnDisk: a node has the same state however many customers are in its memory, and
// takes over what another setting left.
func TestCustomersOnDisk(t *testing.T) {
	t.Parallel()
	inMemory := func(n int64) func(*Config) { return func(c *Config) { c.CustomersInMemory = n } }
	contacts := func(kind string) (all []machine.OutcomeInput) {
		for i := range 500 {
			all = append(all, outcome(kind, fmt.Sprint("c", i), fmt.Sprint("o", i%3)))
		}
		return all
	}
	n := fresh(t, inMemory(64))
	n.record(contacts("dismiss")...)
	if s := n.Stats(); s.Customers != 500 || s.CustomersOnDisk < 400 {
		t.Fatalf("%d of %d customers are on disk, want most of 500", s.CustomersOnDisk, s.Customers)
	}
	n.snapshot()
	n.record(contacts("click")...)
	for _, m := range []int64{5_000_000, 128, 64} {
		want := n.digest()
		n.stop()
		n = start(t, n.dir, inMemory(m))
		wantEqual(t, fmt.Sprint(m, " in memory"), n.digest(), want)
		s := must(n.Outcomes.Summaries("t1", "c7"))
		if len(s) != 1 || s[0].Positives != 1 || s[0].Negatives != 1 {
			t.Errorf("%d in memory: summaries of c7 are %+v, want one with both answers", m, s)
		}
		if onDisk := n.Stats().CustomersOnDisk; (onDisk == 0) != (m > 500) {
			t.Errorf("%d in memory: %d are on disk", m, onDisk)
		}
		n.snapshot()
	}
	want, dir := n.digest(), filepath.Join(t.TempDir(), "restored")
	if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "fresh"}, bytes.NewReader(n.backup())); err != nil {
		t.Fatalf("RestoreBackup() = %v", err)
	}
	again := start(t, dir, inMemory(256), func(c *Config) { c.Cluster.NodeID = "fresh" })
	if got := again.digest(); got.Sum() != want.Sum() || again.Stats().CustomersOnDisk == 0 {
		t.Errorf("from a backup: %+v, want %+v", got, want)
	}
}
