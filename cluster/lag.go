package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Heartbeats are small, and have no commit index. So a follower can hear its leader for ever and get no
// entries: on a link that drops large packets, or that is too slow.

// defaultMaxLag is how long a follower may lack an entry that a majority has.
const defaultMaxLag = 15 * time.Second

// watchLag asks the leader what is committed, and expects to have that in its log after maxLag.
// A majority has it already, so only a minority can lag.
func (n *Node) watchLag() {
	ctx, cancel := n.untilStop()
	defer cancel()
	var committed [3]uint64 // at the last looks, the oldest first
	for n.pause(cmp.Or(n.cfg.maxLag, defaultMaxLag) / time.Duration(len(committed))) {
		late := n.raft.LastIndex() < committed[0]
		newest := &committed[copy(committed[:], committed[1:])]
		if id, address := n.Leader(); id != "" && id != n.cfg.NodeID {
			ask, cancel := context.WithTimeout(ctx, peersTimeout)
			*newest = max(*newest, n.peer(ask, Member{ID: id, Address: address}).CommitIndex)
			cancel()
		}
		if late {
			n.lagsUntil.Store(*newest)
		}
	}
}

// lags says that entries came too late, and that this node has not caught up since. Every answer asks it.
func (n *Node) lags() bool { return n.AppliedIndex() < n.lagsUntil.Load() }

var errLag = decision.Errorf(decision.KindUnavailable, "this node hears the leader, but its entries arrive late or never: check the bandwidth and the MTU between them")
