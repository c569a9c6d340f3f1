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
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/testenv"
)

// All nodes come back at other addresses: those in the log lead nowhere, and no
// leader can write the new ones until one is elected by what the nodes were given.
func TestAllAddressesChange(t *testing.T) {
	if testenv.Race { // startStopReplication of hashicorp/raft 1.7.3 replaces the peer while updateLastAppended reads its id without the lock; both have the same id
		t.Skip("Raft itself has a race when addresses change")
	}
	t.Parallel()
	for name, joined := range map[string]bool{"with --peers": false, "with --join": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newTrio(t, nil)
			c.start(t, 0, 1, 2)
			lead := c.leader(t)
			propose(t, c.nodes[lead], "a")
			var peers []Peer
			for i := range 3 {
				c.kill(t, i)
				peers = append(peers, Peer{ID: c.cfgs[i].NodeID, Address: freeAddress(t)})
			}
			for i := range 3 {
				cfg := &c.cfgs[i]
				cfg.Listen, cfg.Peers = peers[i].Address, peers
				if joined {
					cfg.Peers, cfg.Join = nil, []string{peers[(i+1)%3].Address, peers[(i+2)%3].Address}
				}
			}
			c.start(t, 0, 1, 2)
			lead = c.leader(t)
			for i, p := range peers {
				eventually(t, fmt.Sprintf("the new address of %s in the log", p.ID), func() bool {
					s, _ := c.nodes[lead].server(p.ID)
					return string(s.Address) == p.Address
				})
				propose(t, c.nodes[i], "b")
			}
			c.quiesce(t)
		})
	}
}

// A machine that was copied with its data does not take the place of the original, and says why.
func TestCopyOfANodeIsRefused(t *testing.T) {
	t.Parallel()
	for name, leads := range map[string]bool{"of a follower": false, "of the leader": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testCopyIsRefused(t, leads)
		})
	}
}

func testCopyIsRefused(t *testing.T, leads bool) {
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	c.agree(t, propose(t, c.nodes[lead], "a").Index)
	i := (lead + 1) % 3
	c.stop(t, i)
	cfg := c.cfgs[i]
	cfg.DataDir = filepath.Join(t.TempDir(), "copy")
	must(t, os.CopyFS(cfg.DataDir, os.DirFS(c.cfgs[i].DataDir)))
	c.start(t, i)
	ready(t, c.nodes[i])
	if leads {
		eventually(t, "the original to lead", func() bool {
			return c.nodes[i].IsLeader() || c.nodes[i].TransferLeadership(t.Context(), cfg.NodeID) == nil && c.nodes[i].IsLeader()
		})
	}
	cfg.Listen, cfg.Peers = freeAddress(t), nil
	var log logBuffer
	second, err := Open(cfg, &counter{}, zerologOf(&log))
	must(t, err)
	eventually(t, "the copy to stop", func() bool { return second.Err() != nil })
	shut(t, second)
	if _, err := Open(cfg, &counter{}, zerologOf(&log)); err == nil || !strings.Contains(err.Error(), "refused-copy") {
		t.Fatalf("its next start: got %v, want it refused", err)
	}
	eventually(t, "the reason in the log of the copy", func() bool { return log.contains("two processes run as node " + cfg.NodeID) })
	if s, _ := c.nodes[lead].server(cfg.NodeID); string(s.Address) != c.cfgs[i].Listen {
		t.Errorf("the log has %s for %s, want the original at %s", s.Address, cfg.NodeID, c.cfgs[i].Listen)
	}
	propose(t, c.nodes[i], "b")
}

// A copy that the leader cannot reach yet would get the address, and the original would then be refused.
func TestARunningNodeKeepsItsAddress(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	original := c.cfgs[(lead+1)%3]
	eventually(t, "a refusal that may be tried again", func() bool { // a busy original may not answer in time
		return decision.KindOf(c.nodes[lead].checkMove(t.Context(), original.NodeID, original.Listen, "127.0.0.1:1")) == decision.KindUnavailable
	})
}

// A copy of the leader that gives the others the original's address would win an election: they
// take it for the leader that they know.
func TestCopyWithTheAddressOfTheLeaderStops(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	c.agree(t, propose(t, c.nodes[lead], "a").Index)
	cfg := c.cfgs[lead]
	cfg.DataDir = filepath.Join(t.TempDir(), "copy")
	must(t, os.CopyFS(cfg.DataDir, os.DirFS(c.cfgs[lead].DataDir)))
	cfg.Listen, cfg.Advertise = freeAddress(t), cfg.Listen
	second, err := Open(cfg, &counter{}, zerologOf(new(logBuffer)))
	must(t, err)
	defer shut(t, second)
	<-second.Failed()
	if err := second.Err(); err == nil || !strings.Contains(err.Error(), "another process runs as node "+cfg.NodeID) {
		t.Errorf("the copy stopped for %v", err)
	}
	propose(t, c.nodes[lead], "b")
}

// Nodes that have their data need no --peers: they listen where the log has them.
func TestRestartWithoutPeers(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	c.agree(t, propose(t, c.nodes[c.leader(t)], "a").Index)
	for i := range 3 {
		c.kill(t, i)
		c.cfgs[i].Listen, c.cfgs[i].Peers = "", nil
	}
	c.start(t, 0, 1, 2)
	c.agree(t, propose(t, c.nodes[c.leader(t)], "b").Index)
}

// One that has nothing yet must not found a cluster of its own instead.
func TestEmptyMemberWithoutPeersIsRefused(t *testing.T) {
	c := newTrio(t, nil)
	c.start(t, 0)
	c.stop(t, 0)
	cfg := c.cfgs[0]
	cfg.Listen, cfg.Peers = "", nil
	if _, err := Open(cfg, &counter{}, testLog(t)); err == nil || !strings.Contains(err.Error(), "--peers or --join") {
		t.Errorf("got %v, want it to ask for its peers", err)
	}
}

// Founders that all lose their disks ask only their --peers before they found a new cluster.
func TestVotersOutsideThePeersAreReported(t *testing.T) {
	from := datadir.Start{Last: 1, Membership: raft.Configuration{Servers: []raft.Server{
		{ID: "n1", Address: "a:1"}, {ID: "n2", Address: "b:1"}, {ID: "replica", Address: "c:1", Suffrage: raft.Nonvoter},
	}}}
	all := []Peer{{ID: "n1", Address: "a:1"}, {ID: "n2", Address: "b:1"}}
	for peers, want := range []bool{true, true, false} {
		var log strings.Builder
		cfg := Config{NodeID: "n1", Listen: "a:1", Peers: all[:peers]}
		must(t, cfg.checkPeers(&from, zerolog.New(&log)))
		if got := strings.Contains(log.String(), "not in --peers"); got != want {
			t.Errorf("%d peers: got the log %q, want a warning %t", peers, log.String(), want)
		}
	}
}
