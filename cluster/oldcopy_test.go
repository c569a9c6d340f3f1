package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// copyOf returns the configuration of a running node with a copy of its data directory.
func (c *trio) copyOf(t testing.TB, i int) Config {
	t.Helper()
	cfg := c.cfgs[i]
	kill(t, c.nodes[i], &cfg)
	return cfg
}

// witnessed waits until a node has seen the others apply an index.
func (c *trio) witnessed(t testing.TB, by int, index uint64) {
	t.Helper()
	n := c.nodes[by]
	eventually(t, "the progress of the others known", func() bool {
		marks := n.witness.Marks(n.knows)
		return marks[c.cfgs[(by+1)%3].NodeID].Index >= index && marks[c.cfgs[(by+2)%3].NodeID].Index >= index
	})
}

// n3 is down while n1 and n2 acknowledge writes. Then both stop, and the volume of n2 is put
// back. With its vote n3 would lead, without those writes.
func TestOlderCopyDoesNotVote(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	c.introduced(t)
	c.agree(t, propose(t, c.nodes[lead], "before the copy").Index)
	older := c.copyOf(t, 1)
	c.witnessed(t, 2, propose(t, c.nodes[lead], "after the copy").Index)
	c.stop(t, 2)
	c.leader(t)
	last := propose(t, c.nodes[0], "only on n1 and n2")
	want := c.machines[0].digest()
	c.kill(t, 0)
	c.kill(t, 1)

	c.cfgs[1] = older
	c.start(t, 1, 2)
	c.noneIsReady(t, []int{1}, "n1 may have the only copy")
	for _, candidate := range []string{"n2", "n3"} {
		if c.nodes[1].mayElect(candidate, "n3") {
			t.Errorf("got a part in the election of %s", candidate)
		}
	}

	c.start(t, 0)
	c.agree(t, last.Index)
	if got := c.machines[1].digest(); got != want {
		t.Errorf("got state %s, want %s", got, want)
	}
	// It has caught up, so it is one of a majority again.
	eventually(t, "a vote for n2", func() bool { return !c.nodes[1].witness.Old() })
	c.kill(t, 0)
	propose(t, c.nodes[c.leader(t)], "without n1")
}

// The log of a deleted directory is still open, and would take writes that no start can read.
func TestDeletedDirectoryStopsTheNode(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"", "/raft.db"} {
		cfg := testConfig(t)
		n := open(t, cfg, &counter{})
		ready(t, n)
		propose(t, n, "a")
		must(t, os.RemoveAll(cfg.DataDir+file))
		n.raiseHighWater()
		if err := n.Err(); err == nil || !strings.Contains(err.Error(), "is gone") {
			t.Errorf("got %v, want a node that stopped as DATA%s is gone", err, file)
		}
	}
}

func TestFailingSnapshotsAreInTheStatus(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	n := open(t, cfg, &counter{})
	ready(t, n)
	propose(t, n, "a")
	dir := cfg.DataDir + "/snapshots"
	must(t, os.Rename(dir, dir+".away"))
	must(t, os.WriteFile(dir, nil, 0o600))
	if n.snapshotNow(); !n.Status().SnapshotsFail {
		t.Error("got no failure")
	}
	must(t, os.Remove(dir))
	must(t, os.Rename(dir+".away", dir))
	propose(t, n, "b")
	if n.snapshotNow(); n.Status().SnapshotsFail {
		t.Error("got a failure after a good snapshot")
	}
}

func TestTheLastCopyDoesNotCallItselfEmpty(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	c.agree(t, propose(t, c.nodes[c.leader(t)], "a").Index)
	for i := range c.nodes {
		c.kill(t, i)
	}
	c.start(t, 0)
	if _, err := c.nodes[0].Backup(t.Context()); err == nil || !strings.Contains(err.Error(), "cluster recover") {
		t.Errorf("got %v, want the advice to recover", err)
	}
}

// The volumes of all nodes are put back, each to another moment. They continue from the newest.
func TestOlderCopiesOfAllNodes(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	c.introduced(t)
	var copies [3]Config
	var last Result
	for i := range 3 {
		last = propose(t, c.nodes[lead], fmt.Sprintf("before copy %d", i))
		c.agree(t, last.Index)
		c.witnessed(t, i, last.Index)
		must(t, c.nodes[i].writeMarks())
		copies[i] = c.copyOf(t, i)
	}
	for i := range 3 {
		c.stop(t, i)
		c.cfgs[i] = copies[i]
	}
	c.start(t, 2, 0)
	c.noneIsReady(t, []int{0}, "is an older copy")
	c.start(t, 1)
	c.agree(t, propose(t, c.nodes[c.leader(t)], "after").Index)
	if got := c.machines[0].digest(); !strings.Contains(got, "before copy 2") {
		t.Errorf("got state %s, want that of the newest copy", got)
	}
	for i := range 2 {
		if !c.logs[i].contains("is an older copy") {
			t.Errorf("n%d did not say that it is an older copy", i+1)
		}
	}
}

func TestAMovedDirectoryTakesNoWrites(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	n := open(t, cfg, &counter{})
	ready(t, n)
	propose(t, n, "a")
	log := cfg.DataDir + "/raft.db"
	data, err := os.ReadFile(log)
	must(t, err)
	must(t, os.WriteFile(log+".copy", data, 0o600))
	must(t, os.Rename(log+".copy", log))
	if _, err := n.sync(t.Context()); err == nil || n.Err() == nil {
		t.Errorf("got %v and %v, want a refused write and a stopped node", err, n.Err())
	}
}

func TestDeletedSnapshotsAreTakenAgain(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"", "/*/*", "/*/cluster*"} {
		deleteOfSnapshots(t, pattern)
	}
}

func deleteOfSnapshots(t *testing.T, pattern string) {
	cfg := testConfig(t)
	cfg.SnapshotEntries, cfg.TrailingEntries, cfg.SnapshotInterval = 8, 16, time.Hour
	n := open(t, cfg, &counter{})
	ready(t, n)
	for range 3 {
		for range 10 {
			propose(t, n, "a")
		}
		must(t, n.Snapshot(t.Context()))
	}
	before := n.dir.LacksSnapshot()
	if first, _ := n.dir.Log.FirstIndex(); before || first == 1 {
		t.Fatalf("the log begins at %d, and lacks a snapshot: %v", first, before)
	}
	paths, _ := filepath.Glob(cfg.DataDir + "/snapshots" + pattern)
	if len(paths) == 0 {
		t.Fatalf("nothing matches %q", pattern)
	}
	for _, path := range paths {
		must(t, os.RemoveAll(path))
	}
	must(t, n.Close(t.Context()))
	ready(t, open(t, cfg, &counter{}))
}
