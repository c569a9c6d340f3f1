package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Raft needs only the leader's connections to its followers. A write at a follower needs a
// connection in the other direction, which a firewall can block alone.

const (
	// dialPatience is how long a follower must hear a leader to which it cannot connect. A leader
	// that is dead or paused is not heard, and a follower that was paused connects at its next attempt.
	dialPatience = time.Second
	// callPatience is how long a leader may be without a call of a voter; each calls at every memberPoll.
	callPatience = 3 * time.Second
)

// oneWay is what a node knows about connections from followers to the leader.
type oneWay struct {
	blocked atomic.Pointer[error] // why this node cannot connect to the leader; nil: it can
	called  atomic.Int64          // the last call of a voter, by the monotonic clock
}

// watchLeaderLink holds the connection that writes are forwarded on, and notes when there is none.
// Only a connection ends that state, another leader does not.
func (n *Node) watchLeaderLink() {
	var failing string  // the leader to which the last attempt failed
	var since time.Time // the end of the first of these attempts
	for n.pause(memberPoll) {
		id, address := n.Leader()
		if id == "" {
			failing = ""
			continue
		}
		heard := n.raft.LastContact() // before the attempt: after it, this may be of the next leader
		var err error
		if id != n.cfg.NodeID {
			_, err = n.links.To(id, address)
		}
		switch {
		case err == nil:
			failing = ""
			if n.oneWay.blocked.Swap(nil) != nil {
				n.log.Info().Msg("writes of this node reach the leader again")
			}
		case id != failing:
			failing, since = id, time.Now()
		case heard.Sub(since) >= dialPatience:
			var problem error = decision.Errorf(decision.KindUnavailable, "this node hears the leader and cannot connect to it: %v", err)
			if n.oneWay.blocked.Swap(&problem) == nil {
				n.log.Error().Err(err).Str("leader", id).
					Msg("this node hears the leader and cannot connect to it: it takes no writes; check the firewall and the route to the leader's node port")
			}
		}
	}
}

// checkLeaderLink returns why this node cannot forward writes to the leader.
func (n *Node) checkLeaderLink() error {
	if problem := n.oneWay.blocked.Load(); problem != nil && !n.IsLeader() {
		return *problem
	}
	return nil
}

// couldSucceed says that this node lacks only a connection to the leader, and could be elected:
// most voters have just answered it with their clocks.
func (n *Node) couldSucceed() bool {
	problem := n.checkLeaderLink()
	return problem != nil && errors.Is(n.Ready(), problem) && n.clock.agreed.Load() != 0 && !n.clock.wrong.Load()
}

// noteCall notes that a member can connect to this node.
func (n *Node) noteCall(peer string) {
	if s, ok := n.server(peer); ok && s.Suffrage == raft.Voter {
		n.oneWay.called.Store(n.clock.monotonic())
	}
}

// watchCalls has a leader step down when no voter connects to it. This node reaches its successor
// and goes on calling it, so the successor does not step down for the same reason.
func (n *Node) watchCalls() {
	ctx, cancel := n.untilStop()
	defer cancel()
	for n.pause(memberPoll) {
		if !n.IsLeader() || len(n.voters()) < 3 || millis(n.clock.monotonic()-n.oneWay.called.Load()) < callPatience {
			continue
		}
		for _, p := range n.Peers(ctx) {
			if p.Voter && p.Successor {
				n.stepDownFor(ctx, p.ID)
				break
			}
		}
	}
}

func (n *Node) stepDownFor(ctx context.Context, successor string) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.LeaderWait)
	defer cancel()
	err := n.leadTransfer(ctx, successor)
	n.log.Warn().Err(err).Str("to", successor).Msg("no voter can connect to the node port of this leader: stepping down; check its firewall")
	n.pause(stepDownPause)
}
