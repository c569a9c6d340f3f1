package engine

import (
	"bytes"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
)

func TestStatusSaysUntilWhenARollbackIsPossible(t *testing.T) {
	t.Parallel()
	backup, err := os.ReadFile(filepath.Join("testdata", "backup-1.praetor"))
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "data")
	if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	began := time.Now().Truncate(time.Second)
	n := start(t, dir)
	var end time.Time
	until(t, n.ctx, func() bool { end = n.Describe(api.Load{}).RollbackUntil; return !end.IsZero() })
	if from := end.Add(-DefaultRollbackWindow); from.Before(began) || from.After(time.Now()) {
		t.Errorf("got a rollback until %v, want the window after %v", end, began)
	}
	if s := n.ClusterStatus(n.ctx); s.LogLevel == 0 || s.LogLevel >= command.Level || s.Nodes[0].Level != command.Level {
		t.Errorf("within the window: got %+v, want the log below the build's level", s)
	}
	n.stop()
	n = start(t, dir, func(c *Config) { c.RollbackWindow = 0 })
	until(t, n.ctx, func() bool { return n.ClusterStatus(n.ctx).LogLevel == command.Level })
	if end := n.Describe(api.Load{}).RollbackUntil; !end.IsZero() {
		t.Errorf("after the window: got a rollback until %v", end)
	}
}

func TestANodeDescribesItsWrongClock(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	n := fresh(t, func(c *Config) {
		c.Cluster.Clock = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	ahead.Store(int64(time.Hour))
	until(t, n.ctx, func() bool { return n.Describe(api.Load{}).ClockSkewMs > time.Hour.Milliseconds()/2 })
}

func TestAMemberThatDivergedIsNotHealthy(t *testing.T) {
	t.Parallel()
	n, _ := leader(t, trio(t, func(c *Config) { c.Cluster.Detail = func() []byte { return []byte(`{"diverged":true}`) } }))
	for _, member := range n.ClusterStatus(n.ctx).Nodes {
		if member.Healthy {
			t.Errorf("got %+v, want a problem", member)
		}
	}
}
