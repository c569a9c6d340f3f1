package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logentry"
)

// kill ends a node as kill -9 would: what it comes back with is a copy of what its
// disk had while it ran.
func (c *trio) kill(t testing.TB, i int) {
	t.Helper()
	kill(t, c.nodes[i], &c.cfgs[i])
	c.stop(t, i)
}

// loseDisk has a stopped node come back with an empty directory.
func (c *trio) loseDisk(t testing.TB, i int) {
	t.Helper()
	c.cfgs[i].DataDir = filepath.Join(t.TempDir(), "new")
	must(t, os.MkdirAll(c.cfgs[i].DataDir, 0o700))
}

// introduced waits until every node knows which data each id stands for.
func (c *trio) introduced(t testing.TB) {
	t.Helper()
	eventually(t, "all data known", func() bool {
		for _, n := range c.nodes {
			for _, cfg := range c.cfgs {
				if !n.fsm.Roster().Get(cfg.NodeID).Incarnation.Known() {
					return false
				}
			}
		}
		return true
	})
}

// Three nodes without a snapshot: n3 is down, n1 and n2 acknowledge writes and are
// killed, and n1's disk is lost. What n2 has must survive, whichever node starts first.
func TestLostDisk(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	c.leader(t)
	c.introduced(t)
	c.kill(t, 2)
	c.leader(t)
	for i := range 100 {
		propose(t, c.nodes[0], fmt.Sprintf("key %d", i%7))
	}
	last := propose(t, c.nodes[1], "last")
	want := c.machines[1].digest()
	c.kill(t, 0)
	c.kill(t, 1)
	c.loseDisk(t, 0)
	c.start(t, 0, 2)
	eventually(t, "the lost disk noticed", func() bool {
		if c.nodes[0].Ready() == nil || c.nodes[2].Ready() == nil {
			t.Fatal("a node is ready without what was acknowledged")
		}
		return c.logs[0].contains("with other data")
	})
	c.start(t, 1)
	ready(t, c.nodes[1])
	ready(t, c.nodes[2])
	must(t, c.nodes[2].WaitApplied(t.Context(), last.Index))
	if got := c.machines[1].digest(); got != want {
		t.Errorf("got state %s, want %s", got, want)
	}
}

// noneIsReady waits until the empty nodes say what they wait for, and fails when
// any node is ready meanwhile.
func (c *trio) noneIsReady(t testing.TB, empty []int, why string) {
	t.Helper()
	eventually(t, "a problem with "+why, func() bool {
		for i, n := range c.nodes {
			if n != nil && n.Ready() == nil {
				t.Fatalf("n%d is ready without what was acknowledged", i+1)
			}
		}
		for _, i := range empty {
			if err := c.nodes[i].Ready(); err == nil || !strings.Contains(err.Error(), why) {
				return false
			}
		}
		return true
	})
}

// With the disks of two of three nodes lost, the third has the only copy. The empty
// ones found nothing without it, and no node is ready, in whatever order they start.
// Recover makes the copy a cluster of its own, which the others join by themselves.
func TestTwoLostDisks(t *testing.T) {
	t.Parallel()
	for left := range 3 {
		t.Run(fmt.Sprintf("n%d is left", left+1), func(t *testing.T) {
			t.Parallel()
			c := newTrio(t, nil)
			c.start(t, 0, 1, 2)
			c.leader(t)
			c.introduced(t)
			propose(t, c.nodes[0], "a", "b", "a")
			last := propose(t, c.nodes[left], "a")
			want := c.machines[left].digest()
			for i := range 3 {
				c.kill(t, i)
				if i != left {
					c.loseDisk(t, i)
				}
			}
			lost := []int{(left + 1) % 3, (left + 2) % 3}
			c.start(t, lost...)
			c.noneIsReady(t, lost, fmt.Sprintf("node n%d", left+1))
			c.start(t, left)
			c.noneIsReady(t, lost, "with other data")

			// A Recover that was killed before its last step starts nothing, and can be repeated.
			c.stop(t, left)
			d, err := datadir.Open(c.cfgs[left].DataDir, datadir.Options{NodeID: c.cfgs[left].NodeID, Progress: new(Progress)}, zerolog.Nop())
			must(t, err)
			must(t, d.Owner.JoinCluster([16]byte{7}))
			must(t, d.Close())
			c.start(t, left)
			c.noneIsReady(t, lost, "with other data")

			c.stop(t, left)
			r, err := datadir.Recover(c.cfgs[left].DataDir, true, barrier, zerolog.Nop())
			if err != nil || r.NodeID != c.cfgs[left].NodeID || r.Index < last.Index || len(r.Removed) != 2 {
				t.Errorf("got %+v, %v, want n%d with entry %d and the others removed", r, err, left+1, last.Index)
			}
			_, err = datadir.Recover(c.cfgs[left].DataDir, false, barrier, zerolog.Nop())
			must(t, err)
			_, err = datadir.Recover(c.cfgs[left].DataDir, false, barrier, zerolog.Nop())
			must(t, err)
			if l, err := datadir.ReadLost(c.cfgs[left].DataDir); err != nil || len(l.IDs) != 2 {
				t.Errorf("after a second run: got %+v, %v, want the two lost members", l, err)
			}
			c.start(t, left)
			for _, i := range lost {
				eventually(t, "a vote for "+c.cfgs[i].NodeID, func() bool { return votes(c.nodes[left], c.cfgs[i].NodeID) })
			}
			if got := c.machines[left].digest(); got != want {
				t.Errorf("got state %s, want %s", got, want)
			}
			c.agree(t, propose(t, c.nodes[lost[0]], "c").Index)
		})
	}
}

// The same when the lost disk is that of a node that joined after the newest
// snapshot.
func TestLostDiskOfAJoiner(t *testing.T) {
	t.Parallel()
	first := testConfig(t)
	first.Listen, first.HeartbeatTimeout = freeAddress(t), heartbeat
	n1 := open(t, first, &counter{})
	ready(t, n1)
	propose(t, n1, "a")
	must(t, n1.Snapshot(t.Context()))
	cfgs, nodes := []Config{first}, []*Node{n1}
	for _, id := range []string{"n2", "n3"} {
		cfg := testConfig(t)
		cfg.NodeID, cfg.Listen, cfg.HeartbeatTimeout, cfg.Join = id, freeAddress(t), first.HeartbeatTimeout, []string{first.Listen}
		n := open(t, cfg, &counter{})
		eventually(t, "a vote for "+id, func() bool { return votes(n1, id) })
		ready(t, n)
		cfgs, nodes = append(cfgs, cfg), append(nodes, n)
	}
	// n1 is away while n2 and n3 acknowledge b; then n3's disk is lost.
	kill(t, n1, &cfgs[0])
	shut(t, n1)
	eventually(t, "another leader", func() bool { return nodes[1].IsLeader() || nodes[2].IsLeader() })
	last := propose(t, nodes[1], "b")
	for i := range 2 {
		kill(t, nodes[1+i], &cfgs[1+i])
		shut(t, nodes[1+i])
	}
	cfgs[2].DataDir = filepath.Join(t.TempDir(), "new")
	n3 := open(t, cfgs[2], &counter{})
	n1 = open(t, cfgs[0], &counter{})
	eventually(t, "the lost disk noticed", func() bool {
		if n1.Ready() == nil || n3.Ready() == nil {
			t.Fatal("a node is ready without what was acknowledged")
		}
		return strings.Contains(n3.Ready().Error(), "with other data")
	})
	m2 := &counter{}
	n2 := open(t, cfgs[1], m2)
	ready(t, n2)
	must(t, n1.WaitApplied(t.Context(), last.Index))
	if got, want := m2.digest(), `"Counts":{"a":1,"b":1}`; !strings.Contains(got, want) {
		t.Errorf("got state %s, want %s", got, want)
	}
}

// A node that has its id back leads, and one that was away since before knows the id
// with other data: it must take the leader's entries all the same.
func TestLeaderWithItsIDBack(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	c.leader(t)
	c.introduced(t)
	c.stop(t, 2)
	c.leader(t)
	c.stop(t, 0)
	c.loseDisk(t, 0)
	// n2 alone could not remove n1: n3 is back for that, and gone again.
	c.start(t, 0, 2)
	removeNode(t, c.nodes[c.leader(t)], "n1")
	away := c.cfgs[2]
	kill(t, c.nodes[2], &away)
	eventually(t, "a vote for n1", func() bool { return votes(c.nodes[1], "n1") })
	ready(t, c.nodes[0])
	must(t, transfer(c.nodes[1], "n1"))
	eventually(t, "n1 to lead", c.nodes[0].IsLeader)
	c.stop(t, 2)
	c.cfgs[2] = away
	c.start(t, 2)
	c.agree(t, propose(t, c.nodes[0], "x").Index)
}

// An empty node has no vote, even for one that does not know that its id had other
// data, until the log says that the id stands for what it has now.
func TestEmptyNodeWithholdsItsVote(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0)
	ask := func() *raft.RequestVoteResponse {
		answer := make(chan raft.RPCResponse, 1)
		if rpc := (raft.RPC{RespChan: answer, Command: &raft.RequestVoteRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n2"), Addr: []byte("n2")}, Term: 7, LastLogIndex: 9, LastLogTerm: 6,
		}}); !c.nodes[0].net.WithholdVote(rpc) {
			return nil
		}
		return (<-answer).Response.(*raft.RequestVoteResponse)
	}
	if r := ask(); r == nil || r.Granted {
		t.Errorf("got %+v, want a vote withheld", r)
	}
	c.start(t, 1, 2)
	c.leader(t)
	if r := ask(); r != nil {
		t.Errorf("got %+v after the founding, want Raft asked", r)
	}
}

// What a node has applied is not replaced, whichever node leads.
func TestAppliedEntriesAreNotReplaced(t *testing.T) {
	cfg := testConfig(t)
	n := open(t, cfg, &counter{})
	ready(t, n)
	last := propose(t, n, "a", "b")
	err := n.dir.Log.DeleteRange(last.Index, last.Index)
	if err == nil || !strings.Contains(err.Error(), "has applied entry") {
		t.Errorf("got %v, want the entry still there", err)
	}
	if n.Err() == nil {
		t.Error("got a node that goes on, want it stopped")
	}
	var l raft.Log
	must(t, n.dir.Log.GetLog(last.Index, &l))

	// Nor after a restart, when the leader would send a snapshot.
	_ = n.Close(t.Context()) // it has failed
	if _, err := Open(cfg, &counter{}, testLog(t)); err == nil || !strings.Contains(err.Error(), "the only copy") {
		t.Fatalf("got %v, want the start refused", err)
	}
	_, err = datadir.Recover(cfg.DataDir, false, barrier, zerolog.Nop())
	must(t, err)
	n = open(t, cfg, &counter{})
	ready(t, n)
	if got := n.AppliedIndex(); got < last.Index {
		t.Errorf("after the recovery: got entry %d, want %d at least", got, last.Index)
	}
}

func barrier(int64) ([]byte, error) { return logentry.Encode(nil, logentry.Header{}), nil }
