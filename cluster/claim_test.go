package cluster

import (
	"errors"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func refusedAsClaimed(err error) bool {
	var e *decision.Error
	return errors.As(err, &e) && e.Kind == decision.KindUnavailable && e.Reason == ReasonOtherCluster
}

// grown founds a cluster with data, lets n9 join, and stops the founders. n9 goes on calling them.
func grown(t *testing.T, founders []Config) (survivor *Node) {
	t.Helper()
	var nodes []*Node
	for _, cfg := range founders {
		nodes = append(nodes, open(t, cfg, &counter{}))
	}
	ready(t, nodes[0])
	propose(t, nodes[0], "a")
	cfg := testConfig(t)
	cfg.NodeID, cfg.Listen, cfg.Join = "n9", freeAddress(t), []string{founders[0].Listen}
	survivor = open(t, cfg, &counter{})
	eventually(t, "a vote for n9", func() bool { return votes(survivor, "n9") })
	ready(t, survivor)
	eventually(t, "the cluster's id at n9", func() bool { return survivor.Status().Cluster != "" })
	for _, n := range nodes {
		n.fail(errors.New("injected: the machine is lost"))
		shut(t, n)
	}
	return survivor
}

// Founders that lost their disks, and know no member with data, begin a second cluster. It takes
// no write once a member of the first has called, also when that member is stopped for a recovery.
func TestSecondClusterTakesNoWrites(t *testing.T) {
	t.Parallel()
	for name, founders := range map[string][]Config{"alone": {testConfig(t)}, "three": newTrio(t, nil).cfgs} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if len(founders) == 1 {
				founders[0].Listen = freeAddress(t)
			}
			survivor := grown(t, founders)
			var empty []*Node
			for _, cfg := range founders {
				cfg.DataDir = t.TempDir()
				empty = append(empty, open(t, cfg, &counter{}))
			}
			for _, n := range empty {
				eventually(t, "a node that is not ready, with the reason", func() bool { return refusedAsClaimed(n.Ready()) })
			}
			if s := survivor.Status(); s.Claimed || survivor.Serving() != nil {
				t.Errorf("got %+v, want the node with the data to serve", s)
			}
			shut(t, survivor)
			for _, n := range empty {
				if _, err := n.Propose(t.Context(), []byte("b")); !refusedAsClaimed(err) || !refusedAsClaimed(n.Serving()) || !n.Status().Claimed {
					t.Errorf("got %v for a write and %v for reads, want both refused", err, n.Serving())
				}
			}
		})
	}
}

// A node that is left over from before a restore or a recovery stops nothing, and is reported.
func TestClusterWithDataIsNotStoppedByAnOldNode(t *testing.T) {
	t.Parallel()
	for name, revive := range map[string]func(*testing.T, *Config){
		"recovered": func(t *testing.T, cfg *Config) {
			_, err := Recover(cfg.DataDir, false, firstCommand, testLog(t))
			must(t, err)
		},
		"restored": func(t *testing.T, cfg *Config) {
			n := open(t, testConfig(t), &counter{})
			propose(t, n, "a")
			backup, err := n.Backup(t.Context())
			must(t, err)
			defer backup.Close()
			cfg.DataDir = t.TempDir()
			_, err = RestoreBackup(Founders{DataDir: cfg.DataDir, NodeID: cfg.NodeID}, backup)
			must(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := testConfig(t)
			cfg.Listen = freeAddress(t)
			grown(t, []Config{cfg})
			revive(t, &cfg)
			n := open(t, cfg, &counter{})
			eventually(t, "a call of the old node", func() bool { return n.Status().Claimed })
			ready(t, n)
			propose(t, n, "b")
		})
	}
}

// The other founders come back after a recovery, and elect a leader. All have the same --peers.
func TestFoundersOfTwoClustersAreReported(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(t, 0, 1, 2)
	c.agree(t, propose(t, c.nodes[c.leader(t)], "a").Index)
	for i := range 3 {
		if c.nodes[i].Status().Claimed {
			t.Errorf("node %d of one cluster is claimed", i)
		}
		c.stop(t, i)
	}
	_, err := Recover(c.cfgs[2].DataDir, false, firstCommand, testLog(t))
	must(t, err)
	var nodes []*Node
	for _, cfg := range c.cfgs {
		nodes = append(nodes, open(t, cfg, &counter{}))
	}
	eventually(t, "a call of the old founders", func() bool { return nodes[2].Status().Claimed })
}

// A member claims others with the id of its cluster. It learns the id even if its own request to
// join got no answer.
func TestEveryMemberLearnsTheClustersID(t *testing.T) {
	t.Parallel()
	first, second := testConfig(t), testConfig(t)
	first.Listen = freeAddress(t)
	second.NodeID, second.Listen, second.Join = "n2", freeAddress(t), []string{freeAddress(t)}
	n1, n2 := open(t, first, &counter{}), open(t, second, &counter{})
	ready(t, n1)
	must(t, n1.Join(t.Context(), Peer{ID: "n2", Address: second.Listen}, true))
	eventually(t, "the cluster's id at n2", func() bool { return n2.Status().Cluster == n1.Status().Cluster })
}

func firstCommand(int64) ([]byte, uint8, error) { return []byte("first"), 0, nil }
