package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/internal/decision"
)

// joinerConfig is a node that is about to join the trio.
func (c *trio) joinerConfig(t testing.TB, id string) Config {
	t.Helper()
	cfg := testConfig(t)
	cfg.NodeID, cfg.Listen, cfg.HeartbeatTimeout = id, freeAddress(t), c.cfgs[0].HeartbeatTimeout
	for _, other := range c.cfgs {
		cfg.Join = append(cfg.Join, other.Listen)
	}
	return cfg
}

func votes(n *Node, id string) bool {
	s, ok := n.server(id)
	return ok && s.Suffrage == raft.Voter
}

// caughtUp waits until a node is ready and has applied index, and compares it.
func caughtUp(t testing.TB, n *Node, m *counter, index uint64, want string) {
	t.Helper()
	ready(t, n)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, n.WaitApplied(ctx, index))
	if got := m.digest(); got != want {
		t.Errorf("got state %s, want %s", got, want)
	}
}

// removeNode removes a member, again while no leader is known.
func removeNode(t testing.TB, n *Node, id string) {
	t.Helper()
	eventually(t, "the removal of "+id, func() bool {
		err := n.Remove(t.Context(), id)
		if err != nil && decision.KindOf(err) != decision.KindUnavailable {
			t.Fatal(err)
		}
		return err == nil
	})
}

func wantRemoved(t testing.TB, n *Node, want string) {
	t.Helper()
	select {
	case <-n.Failed():
	case <-time.After(patience):
		t.Fatal("got no failure of a node that is not wanted any more")
	}
	if err := n.Err(); !errors.Is(err, errRemoved) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want it to say %q", err, want)
	} else if strings.Count(err.Error(), "this node") != 1 {
		t.Errorf("got %v, want it to say once what became of this node", err)
	}
}

// Under load a fourth node joins and is promoted, a follower and then the leader
// are removed, and another node takes a place. Nothing acknowledged is lost.
func TestMembershipUnderLoad(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	keep, out := (lead+1)%3, (lead+2)%3
	var w writers
	w.start(t, c.nodes[keep], "k", 6)
	w.more(t, 50)

	m4, m5 := &counter{}, &counter{}
	n4 := open(t, c.joinerConfig(t, "n4"), m4)
	eventually(t, "a vote for n4", func() bool { return votes(c.nodes[keep], "n4") })
	ready(t, n4)
	w.start(t, n4, "four", 2)
	w.more(t, 50)
	if n4.dir.Owner.Cluster() != c.nodes[0].dir.Owner.Cluster() {
		t.Error("got another cluster id on the node that joined")
	}

	removeNode(t, n4, c.cfgs[out].NodeID) // on any node
	wantRemoved(t, c.nodes[out], "removed from the cluster")
	w.more(t, 50)
	removeNode(t, c.nodes[keep], c.cfgs[out].NodeID) // repeated
	if err := n4.Remove(t.Context(), "nobody"); decision.KindOf(err) != decision.KindNotFound {
		t.Errorf("got %v, want not found", err)
	}

	id, _ := n4.Leader()
	leader, other := c.nodes[lead], c.nodes[keep]
	if id == other.cfg.NodeID {
		must(t, transfer(n4, c.cfgs[lead].NodeID))
	}
	if id == "n4" {
		must(t, transfer(other, c.cfgs[lead].NodeID))
	}
	removeNode(t, n4, c.cfgs[lead].NodeID)
	wantRemoved(t, leader, "removed from the cluster")
	w.more(t, 50)

	cfg5 := c.joinerConfig(t, "n5")
	cfg5.JoinNonvoter = true
	n5 := open(t, cfg5, m5)
	ready(t, n5)
	if s, ok := other.server("n5"); !ok || s.Suffrage != raft.Nonvoter {
		t.Errorf("got %+v, %v, want n5 without a vote", s, ok)
	}
	w.start(t, n5, "five", 2)
	w.more(t, 30)
	must(t, n5.Join(t.Context(), Peer{ID: "n5", Address: cfg5.Listen}, true)) // promoted later
	eventually(t, "a vote for n5", func() bool { return votes(other, "n5") })
	w.end()
	last := propose(t, other, "last")
	want := c.machines[keep].digest()
	w.check(t, c.machines[keep])
	caughtUp(t, n4, m4, last.Index, want)
	caughtUp(t, n5, m5, last.Index, want)
	if len(w.unknown) > 0 {
		t.Errorf("got %d unknown writes though no node failed, want none", len(w.unknown))
	}
}

// The leadership is transferred again and again under load, to the given node.
func TestTransferUnderLoad(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	c.leader(t)
	var w writers
	for i, n := range c.nodes {
		w.start(t, n, fmt.Sprint(i), 3)
	}
	for i := range 6 {
		w.more(t, 20)
		to := c.cfgs[i%3].NodeID
		must(t, transfer(c.nodes[(i+1)%3], to))
		eventually(t, to+" to lead", c.nodes[i%3].IsLeader)
	}
	w.end()
	c.quiesce(t)
	w.check(t, c.machines[0])
	if len(w.refused)+len(w.unknown) > 0 {
		t.Errorf("got %d refused and %d unknown writes, want a hand-over to cost time only", len(w.refused), len(w.unknown))
	}
	if err := c.nodes[0].TransferLeadership(t.Context(), "nobody"); decision.KindOf(err) != decision.KindBadRequest {
		t.Errorf("got %v, want a bad request", err)
	}
}

// A transfer to a voter that is down is refused, and writes go on. Raft would refuse them from
// the second attempt until that voter is back.
func TestNoTransferToAVoterThatIsDown(t *testing.T) {
	t.Parallel()
	c := newTrio(t, func(_ int, cfg *Config) { cfg.LeaderWait = 100 * time.Millisecond })
	c.start(t, 0, 1, 2)
	down := (c.leader(t) + 1) % 3
	c.stop(t, down)
	n, id := c.nodes[(down+1)%3], c.cfgs[down].NodeID
	writes := func() bool { _, err := n.Propose(t.Context(), []byte("a")); return err == nil }
	eventually(t, "a write that it lacks", writes)
	for range 2 {
		var refused *decision.Error
		eventually(t, "a refusal that names the voter", func() bool {
			err := n.TransferLeadership(t.Context(), id)
			refused, _ = errors.AsType[*decision.Error](err)
			return decision.KindOf(err) == decision.KindUnavailable && strings.Contains(err.Error(), "node "+id+" cannot lead")
		})
		if refused.Reason != "cannot_lead" {
			t.Errorf("got the reason %q, want cannot_lead, which clients do not repeat", refused.Reason)
		}
	}
	eventually(t, "a write after the refusals", writes)
}

// A node that comes back with an empty directory is another node with less memory:
// it waits until its id is removed, and joins under it by itself. Its old data does
// not come back.
func TestWipedNodeWaitsForItsID(t *testing.T) {
	t.Parallel()
	for name, rejoin := range map[string]bool{"as a founder": false, "as a joiner": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newTrio(t, nil)
			c.start(t, 0, 1, 2)
			lead := c.leader(t)
			c.introduced(t)
			wiped := (lead + 1) % 3
			id, old := c.cfgs[wiped].NodeID, c.cfgs[wiped]
			propose(t, c.nodes[wiped], "a")
			c.stop(t, wiped)
			c.loseDisk(t, wiped)
			if rejoin {
				c.cfgs[wiped].Peers = nil
				c.cfgs[wiped].Join = []string{c.cfgs[lead].Listen}
			}
			c.start(t, wiped)
			eventually(t, "its problem in the status", func() bool {
				err := c.nodes[wiped].Ready()
				return err != nil && strings.Contains(err.Error(), "with other data") && strings.Contains(err.Error(), "praetor cluster remove")
			})
			propose(t, c.nodes[lead], "b")
			removeNode(t, c.nodes[lead], id)
			eventually(t, "a vote for it", func() bool { return votes(c.nodes[lead], id) })
			ready(t, c.nodes[wiped])
			c.agree(t, propose(t, c.nodes[wiped], "c").Index)
			if c.nodes[wiped].dir.Owner.NoVote.Load() {
				t.Error("got a voter that withholds its vote")
			}
			if line := "node removed from the cluster"; c.logs[wiped].contains(line) || !c.logs[lead].contains(line) {
				t.Error("want the removal of the old data in the log of the leader, and not in that of the new node")
			}
			c.stop(t, wiped)
			c.cfgs[wiped] = old
			c.start(t, wiped)
			wantRemoved(t, c.nodes[wiped], "removed from the cluster")
			c.stop(t, wiped)
		})
	}
}

// A node that is ready can be removed for good, and its id used again: the log has which
// data it stands for.
func TestReadyNodesAreNoted(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	for i, n := range c.nodes {
		ready(t, n)
		if got := n.fsm.Roster().Get(c.cfgs[i].NodeID).Incarnation; got != n.dir.Owner.Incarnation {
			t.Errorf("%s is ready, and the log has %v for its data, want %v", c.cfgs[i].NodeID, got, n.dir.Owner.Incarnation)
		}
	}
}

// A removed node that was away hears of it when it comes back, and so does one
// that starts again.
func TestRemovedWhileAway(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	away := (lead + 1) % 3
	c.stop(t, away)
	removeNode(t, c.nodes[lead], c.cfgs[away].NodeID)
	for range 2 {
		c.start(t, away)
		wantRemoved(t, c.nodes[away], "removed from the cluster")
		c.stop(t, away)
	}
}

// A founder that stopped before the first entry reached it has an empty log. It, too,
// hears that it was removed meanwhile; else it gets the log.
func TestFounderThatMissedTheFirstEntry(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]bool{"removed": true, "still a member": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newTrio(t, nil)
			c.start(t, 0, 1, 2)
			c.leader(t)
			const away = 2 // not the one that founds
			c.stop(t, away)
			lead := c.leader(t)
			must(t, os.Remove(filepath.Join(c.cfgs[away].DataDir, logstore.FileName)))
			must(t, os.WriteFile(filepath.Join(c.cfgs[away].DataDir, datadir.HighWaterName), []byte("1 0 2ad42380\n"), 0o600)) // nothing applied
			if remove {
				removeNode(t, c.nodes[lead], c.cfgs[away].NodeID)
			}
			c.start(t, away)
			if remove {
				wantRemoved(t, c.nodes[away], "removed from the cluster")
				return
			}
			ready(t, c.nodes[away])
			c.agree(t, propose(t, c.nodes[away], "a").Index)
		})
	}
}

// A member without a vote that stays away is removed; one that is there stays.
func TestNonvotersAreLetGo(t *testing.T) {
	t.Parallel()
	c := newTrio(t, func(_ int, cfg *Config) { cfg.NonvoterPatience = 5 * time.Second })
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	var replicas []*Node
	for _, id := range []string{"r1", "r2"} {
		cfg := c.joinerConfig(t, id)
		cfg.JoinNonvoter = true
		n := open(t, cfg, &counter{})
		ready(t, n)
		replicas = append(replicas, n)
	}
	shut(t, replicas[0])
	eventually(t, "r1 removed", func() bool { return !c.nodes[lead].knows("r1") })
	if !c.nodes[lead].knows("r2") || len(c.nodes[lead].Status().Members) != 4 {
		t.Errorf("got members %+v, want the voters and r2", c.nodes[lead].Status().Members)
	}
}

// A node that joins has answered no heartbeat yet. It is not down, however long the leader has led.
func TestAJoiningNodeIsNotLetGo(t *testing.T) {
	t.Parallel()
	var n1 *Node
	stays := make(chan bool, 1)
	cfg := testConfig(t)
	cfg.Listen, cfg.HeartbeatTimeout, cfg.NonvoterPatience = freeAddress(t), 200*time.Millisecond, time.Hour
	cfg.Joined = func(p Peer) {
		n1.leadsSince.Store(time.Now().Add(-2 * time.Hour).UnixMilli())
		n1.removeLostReplicas(t.Context())
		stays <- n1.knows(p.ID)
	}
	n1 = open(t, cfg, &counter{})
	ready(t, n1)
	next := testConfig(t)
	next.NodeID, next.Listen, next.Join = "n2", freeAddress(t), []string{cfg.Listen}
	open(t, next, &counter{})
	eventually(t, "n2 added", func() bool { return len(stays) > 0 })
	if !<-stays {
		t.Error("n2 was removed as soon as it was added")
	}
}

// A flag that is forgotten must not change the quorum. The operator gives the vote.
func TestAReplicaStaysOneWithoutItsFlag(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Listen, cfg.HeartbeatTimeout = freeAddress(t), 200*time.Millisecond
	n1 := open(t, cfg, &counter{})
	ready(t, n1)
	next := testConfig(t)
	next.NodeID, next.Listen, next.Join, next.JoinNonvoter = "r1", freeAddress(t), []string{cfg.Listen}, true
	r1 := open(t, next, &counter{})
	ready(t, r1)
	shut(t, r1)

	next.JoinNonvoter = false
	var log logBuffer
	r1, err := Open(next, &counter{}, zerologOf(&log))
	must(t, err)
	t.Cleanup(func() { shut(t, r1) })
	ready(t, r1)
	r1.checkMembership(t.Context()) // it would ask for the vote here, and wait for it
	if voter, said := votes(n1, "r1"), log.contains("stays without a vote"); voter || !said {
		t.Fatalf("got a vote %t and a warning %t, want only the warning", voter, said)
	}
	eventually(t, "a vote by Join", func() bool {
		return n1.Join(t.Context(), Peer{ID: "r1", Address: next.Listen}, true) == nil && votes(n1, "r1")
	})
}

// A joiner gets its vote only when it would use it: a leader that needs that vote and
// steps down could never lead again.
func TestNoVoteBeforeTheJoinerHasApplied(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Listen = freeAddress(t)
	n1 := open(t, cfg, &counter{})
	ready(t, n1)
	propose(t, n1, "a")
	next := testConfig(t)
	next.NodeID, next.Listen, next.Join = "n2", freeAddress(t), []string{cfg.Listen}
	m2 := &counter{async: true, held: make(chan struct{})}
	n2 := open(t, next, m2)
	eventually(t, "n2 a member", func() bool { return n1.knows("n2") })
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := n1.Join(ctx, Peer{ID: "n2", Address: next.Listen}, true); err == nil || votes(n1, "n2") {
		t.Errorf("got %v and a vote for a node that has applied nothing", err)
	}
	close(m2.held)
	eventually(t, "a vote for n2", func() bool { return votes(n1, "n2") })
	ready(t, n2)
}

// A change of membership holds only for the one that was looked at: a node that was
// removed meanwhile does not come back by it.
func TestChangeOfAnOldMembership(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	n := c.nodes[c.leader(t)]
	out := c.cfgs[(c.leader(t)+1)%3]
	seen := n.fsm.Configured()
	removeNode(t, n, out.NodeID)
	err := n.change(t.Context(), "add it", func() raft.Future {
		return n.raft.AddVoter(raft.ServerID(out.NodeID), raft.ServerAddress(out.Listen), seen, 0)
	})
	if seen == 0 || !errors.Is(err, logentry.ErrRetry) {
		t.Errorf("got %v for the membership of index %d, want another try", err, seen)
	}
}

// A node alone with a port grows into three, and the joiners get its snapshot
// since its log is cut.
func TestOneGrowsIntoThree(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Listen, cfg.HeartbeatTimeout = freeAddress(t), heartbeat
	cfg.SnapshotEntries, cfg.TrailingEntries, cfg.SnapshotInterval = 1, 2, time.Hour
	m1 := &counter{}
	n1 := open(t, cfg, m1)
	ready(t, n1)
	for range 2 {
		propose(t, n1, strings.Split("abcdefghijklmnop", "")...)
		must(t, n1.Snapshot(t.Context()))
	}
	join := func(id string) (Config, *Node, *counter) {
		next := testConfig(t)
		next.NodeID, next.Listen, next.HeartbeatTimeout, next.Join = id, freeAddress(t), cfg.HeartbeatTimeout, []string{cfg.Listen}
		m := &counter{}
		n := open(t, next, m)
		eventually(t, "a vote for "+id, func() bool { return votes(n1, id) })
		return next, n, m
	}
	_, n2, m2 := join("n2")
	cfg3, n3, m3 := join("n3")
	ready(t, n3) // what it writes while the snapshot arrives would be in doubt
	last := propose(t, n3, "x")
	caughtUp(t, n2, m2, last.Index, m1.digest())
	caughtUp(t, n3, m3, last.Index, m1.digest())
	if m3.restores != 2 {
		t.Errorf("got %d restores, want 2: the empty state, then the snapshot", m3.restores)
	}
	// It comes back with the same settings: it has joined already.
	shut(t, n3)
	last = propose(t, n2, "y")
	m3 = &counter{}
	n3 = open(t, cfg3, m3)
	caughtUp(t, n3, m3, last.Index, m1.digest())
	// And at another address.
	shut(t, n3)
	cfg3.Listen = freeAddress(t)
	m3 = &counter{}
	n3 = open(t, cfg3, m3)
	eventually(t, "the new address", func() bool {
		s, _ := n1.server("n3")
		return string(s.Address) == cfg3.Listen
	})
	last = propose(t, n3, "z")
	caughtUp(t, n3, m3, last.Index, m1.digest())
}

func TestJoinRefuses(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	n := c.nodes[lead]
	alone := testConfig(t)
	alone.NodeID, alone.Listen = "n4", freeAddress(t)
	foreign := open(t, alone, &counter{}) // it has founded a cluster of its own
	tests := map[string]struct {
		peer Peer
		kind decision.Kind
		want string
	}{
		"another cluster's": {Peer{ID: "n4", Address: alone.Listen}, decision.KindConflict, "it belongs to another cluster"},
		"no node there":     {Peer{ID: "n5", Address: freeAddress(t)}, decision.KindUnavailable, "cannot be reached"},
		"another node":      {Peer{ID: "n5", Address: c.cfgs[(lead+1)%3].Listen}, decision.KindConflict, "it is another node"},
		"no address":        {Peer{ID: "n5", Address: "x"}, decision.KindBadRequest, "must be host:port"},
		"no id":             {Peer{ID: "", Address: alone.Listen}, decision.KindBadRequest, "must be 1 to 64"},
	}
	for name, test := range tests {
		err := c.nodes[(lead+1)%3].Join(t.Context(), test.peer, true)
		if decision.KindOf(err) != test.kind || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want kind %v and %q", name, err, test.kind, test.want)
		}
	}
	if got := len(n.Status().Members); got != 3 {
		t.Errorf("got %d members, want 3", got)
	}
	if err := foreign.Remove(t.Context(), "n4"); decision.KindOf(err) != decision.KindUnavailable && decision.KindOf(err) != decision.KindConflict {
		t.Errorf("got %v, want the last voter refused", err)
	}
}

// A peer that was away for longer than Raft's back-off grows gets entries as soon
// as it is heard.
func TestAbsenceCostsNoWait(t *testing.T) {
	t.Parallel()
	f := newFabric()
	c := newTrio(t, nil)
	for i := range c.cfgs {
		c.cfgs[i].Transport = f.listen(t, c.cfgs[i].NodeID, c.cfgs[i].Listen)
	}
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	away := (lead + 1) % 3
	f.isolate(c.cfgs[away].NodeID, c.cfgs[0].Peers, true)
	until := time.Now().Add(5050 * time.Millisecond) // Raft's next try would be 5.12 s away
	for time.Now().Before(until) {
		propose(t, c.nodes[lead], "a")
	}
	f.isolate(c.cfgs[away].NodeID, c.cfgs[0].Peers, false)
	start := time.Now()
	last := propose(t, c.nodes[lead], "b")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, c.nodes[away].WaitApplied(ctx, last.Index))
	if took := time.Since(start); took > 4*time.Second {
		t.Errorf("got entries %v after the network was mended, want them at once", took)
	}
}

// With one of three down, the removal of another would stop the writes, and take effect later.
func TestRemovalKeepsTheQuorum(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	c.leader(t)
	c.introduced(t)
	c.stop(t, 2)
	lead := c.nodes[c.leader(t)]
	for _, id := range []string{"n1", "n2"} {
		eventually(t, "a refusal that names n3", func() bool {
			err := lead.Remove(t.Context(), id)
			if got := len(lead.voters()); got != 3 {
				t.Fatalf("got %d voters and %v, want %s to stay", got, err, id)
			}
			return err != nil && strings.Contains(err.Error(), "not ready: n3")
		})
	}
	propose(t, lead, "goes on")
	removeNode(t, lead, "n3")
}

// Raft drops a member at once, and the roster when that is committed.
func TestARemovalUnderWayIsRepeated(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	n := open(t, cfg, &counter{})
	ready(t, n)
	n.fsm.Roster().Configure([]string{cfg.NodeID, "leaving"})
	if err := n.leadRemove(t.Context(), "leaving"); decision.KindOf(err) != decision.KindUnavailable {
		t.Errorf("got %v, want a request to try again", err)
	}
}
