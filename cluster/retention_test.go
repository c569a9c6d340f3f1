package cluster

import (
	"maps"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/praetor-engine/praetor/cluster/logstore"
)

// All nodes rewrite their logs under writes, and one that was away catches up.
func TestRenewalsUnderWrites(t *testing.T) {
	t.Parallel()
	c := newTrio(t, func(_ int, cfg *Config) { cfg.LogRetention, cfg.SnapshotInterval = 100*time.Millisecond, 0 })
	c.start(t, 0, 1, 2)
	c.leader(t)
	c.stop(t, 2)
	lead, writes := c.nodes[c.leader(t)], 0
	writeUntilCut := func(nodes ...*Node) {
		through := lead.AppliedIndex() + 1
		for _, n := range nodes {
			eventually(t, "a log that is cut", func() bool {
				proposeUntil(t, lead, "k")
				writes++
				first, _ := n.dir.Log.FirstIndex()
				return first > through
			})
		}
	}
	writeUntilCut(c.nodes[0], c.nodes[1])
	c.start(t, 2)
	writeUntilCut(c.nodes[0], c.nodes[1], c.nodes[2])
	for i := range 3 {
		c.stop(t, i)
	}
	c.start(t, 0, 1, 2)
	last := proposeUntil(t, c.nodes[c.leader(t)], "k")
	if c.agree(t, last.Index); last.Value != writes+1 {
		t.Errorf("got %v writes, want %d", last.Value, writes+1)
	}
}

func TestARestartDoesNotPutOffTheRenewal(t *testing.T) {
	cfg := testConfig(t)
	n := open(t, cfg, &counter{})
	ready(t, n)
	eventually(t, "the time of the first start", func() bool { return !n.Status().LogRewritten.IsZero() })
	shut(t, n)
	logs, err := logstore.Open(cfg.DataDir, false)
	must(t, err)
	if _, err := logs.GetUint64([]byte(logstore.RewrittenKey)); err != nil {
		t.Errorf("the time of the first start is not stored: %v", err)
	}
	long := time.Now().Add(-cfg.LogRetention)
	must(t, logs.SetUint64([]byte(logstore.RewrittenKey), uint64(long.UnixMilli())))
	must(t, logs.Close())
	cfg.SnapshotInterval = time.Hour // longer than the node runs
	n = open(t, cfg, &counter{})
	eventually(t, "a renewal", func() bool { s := n.Status(); return s.LogRewritten.After(long) && s.SnapshotIndex > 0 })
}

// A vote that a rewrite dropped could elect two leaders.
func TestRewriteKnowsAllKeys(t *testing.T) {
	cfg := testConfig(t)
	n := open(t, cfg, &counter{})
	ready(t, n)
	shut(t, n)
	stable := func() map[string]string {
		db, err := bbolt.Open(filepath.Join(cfg.DataDir, logstore.FileName), 0o600, nil)
		must(t, err)
		defer db.Close()
		all := map[string]string{}
		must(t, db.View(func(tx *bbolt.Tx) error {
			return tx.Bucket([]byte("conf")).ForEach(func(k, v []byte) error { all[string(k)] = string(v); return nil })
		}))
		return all
	}
	want := stable()
	logs, err := logstore.Open(cfg.DataDir, false)
	must(t, err)
	must(t, logs.Rewrite(t.Context(), 0))
	must(t, logs.Close())
	if got := stable(); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
