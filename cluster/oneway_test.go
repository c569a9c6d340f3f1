package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// wiredTrio starts three nodes on a network that can be cut, and returns when all are ready.
func wiredTrio(t *testing.T) (c *trio, f *fabric, lead int) {
	f, c = newFabric(), newTrio(t, nil)
	for i := range c.cfgs {
		c.cfgs[i].maxLag = time.Second
		c.cfgs[i].Transport = f.listen(t, c.cfgs[i].NodeID, c.cfgs[i].Listen)
	}
	c.start(t, 0, 1, 2)
	for _, n := range c.nodes {
		ready(t, n)
	}
	return c, f, c.leader(t)
}

// Both followers hear the leader and can connect to nobody. They notice it without a write.
// Neither could win an election, so neither offers to lead.
func TestFollowersThatCannotConnect(t *testing.T) {
	t.Parallel()
	c, f, lead := wiredTrio(t)
	followers := []*Node{c.nodes[(lead+1)%3], c.nodes[(lead+2)%3]}
	block := func(blocked bool) {
		for _, n := range followers {
			for _, to := range c.cfgs {
				f.refuse(n.cfg.NodeID, to.NodeID, blocked)
			}
		}
	}
	block(true)
	for _, n := range followers {
		eventually(t, "a follower that says why it takes no writes", func() bool {
			return strings.Contains(n.Status().Problem, "cannot connect to it")
		})
		if err := n.Serving(); err != nil {
			t.Errorf("got %v, want scores to go on", err)
		}
		eventually(t, "a refusal to let it lead", func() bool {
			return strings.Contains(fmt.Sprint(c.nodes[lead].leadTransfer(t.Context(), n.cfg.NodeID)), "cannot lead now")
		})
	}
	block(false)
	for _, n := range followers {
		ready(t, n)
		proposeUntil(t, n, "after")
	}
}

func TestLeaderThatNobodyCanConnectToStepsDown(t *testing.T) {
	t.Parallel()
	c, f, lead := wiredTrio(t)
	a, b := c.nodes[(lead+1)%3], c.nodes[(lead+2)%3]
	for _, n := range []*Node{a, b} {
		f.refuse(n.cfg.NodeID, c.cfgs[lead].NodeID, true)
	}
	eventually(t, "another leader", func() bool { return a.IsLeader() || b.IsLeader() })
	for _, n := range []*Node{a, b} {
		ready(t, n)
		proposeUntil(t, n, "after")
	}
}

func TestAFollowerThatGetsOnlyHeartbeats(t *testing.T) {
	t.Parallel()
	c, f, lead := wiredTrio(t)
	n := c.nodes[(lead+1)%3]
	f.narrow.Store(n.cfg.NodeID)
	proposeUntil(t, c.nodes[lead], strings.Repeat("x", 3000))
	eventually(t, "a follower that says so", func() bool { return errors.Is(n.Ready(), errLag) && n.Outdated() })
	must(t, n.Serving())
	f.narrow.Store("")
	eventually(t, "a follower that has caught up", func() bool { return n.Ready() == nil && !n.Outdated() })
}
