package cluster

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// requests are those of other nodes.
type requests struct{ node *Node }

// IsMember implements nodeport.Handler.
func (r requests) IsMember(id string) bool { return r.node.knows(id) }

// Append implements nodeport.Handler.
func (r requests) Append(ctx context.Context, peer string, entry []byte, timeout time.Duration, answer func(uint64, error)) {
	r.node.appendForward(ctx, peer, entry, timeout, answer)
}

// Handle implements nodeport.Handler.
func (r requests) Handle(ctx context.Context, op byte, payload []byte, peer string) ([]byte, error) {
	return r.node.handle(ctx, op, payload, peer)
}

// serve works for one connection until it ends.
func (n *Node) serve(c net.Conn, peer string) {
	err := nodeport.Serve(c, peer, requests{n})
	n.log.Debug().Err(err).Str("peer", peer).Msg("connection of a peer ended")
}

// appendForward appends an entry that another node proposed. answer is called once: with the
// index when the entry is committed, with KindUnavailable when it never entered the log.
func (n *Node) appendForward(ctx context.Context, peer string, entry []byte, timeout time.Duration, answer func(uint64, error)) {
	reply := func(err error) { answer(0, err) }
	h, err := logentry.Check(string(entry))
	size := int64(len(entry))
	switch term := n.raft.CurrentTerm(); {
	case err != nil:
		reply(decision.Errorf(decision.KindBadRequest, "entry of node %s: %v", peer, err))
		return
	case ctx.Err() != nil:
		return // nobody waits for the answer, and nothing was written
	case !n.knows(peer):
		reply(logentry.Retry(nil, "node %s is not a member of the cluster", peer))
		return
	case n.stalls.Load() > 0:
		reply(logentry.Retry(nil, "the disk with the log of node %s hangs", n.cfg.NodeID))
		return
	case !n.IsLeader() || h.ForTerm != term:
		reply(logentry.Retry(nil, "node %s does not lead in term %d", n.cfg.NodeID, h.ForTerm))
		return
	case h.Level > n.cfg.Level:
		reply(logentry.Unavailable(ReasonLevel, nil, "the write needs level %d, the leader's build has level %d; upgrade all nodes first", h.Level, n.cfg.Level))
		return
	case n.forwarded.Load()+size > int64(n.cfg.MaxPendingBytes):
		reply(logentry.Unavailable(ReasonOverloaded, nil, "the leader has %d bytes of other nodes' writes pending, at most %d are allowed; try again later", n.forwarded.Load(), n.cfg.MaxPendingBytes))
		return
	}
	future, err := n.appendTimed(entry, h.ForTerm, min(n.cfg.WriteTimeout, max(timeout, time.Millisecond)))
	if err != nil {
		reply(err)
		return
	}
	n.forwarded.Add(size)
	go func() {
		err := n.result(future)
		n.forwarded.Add(-size)
		if err == nil {
			answer(future.Index(), nil)
			return
		}
		reply(n.classify(err))
	}()
}

// handle works on any other request, from another node or this one.
func (n *Node) handle(ctx context.Context, op byte, payload []byte, peer string) ([]byte, error) {
	switch op {
	case nodeport.OpPing:
		return wire.AppendVarint(nil, n.clock.wall().UnixMilli()), nil
	case nodeport.OpStatus:
		return n.peerStatus().encode(), nil
	case nodeport.OpTerm:
		return wire.AppendUvarint(nil, n.raft.CurrentTerm()), nil
	case nodeport.OpReadMark:
		mark, err := n.marks.get(ctx)
		return wire.AppendUvarint(wire.AppendUvarint(nil, mark.term), mark.index), err
	case nodeport.OpAsk:
		return n.answer(ctx, payload, peer)
	case nodeport.OpWitness:
		n.noteCall(peer)
		err := n.hearNote(peer, payload)
		return n.noteFor(peer), err
	case nodeport.OpFound:
		return nil, n.answerFounder(payload, peer)
	case nodeport.OpJoin:
		j, err := decodeJoin(payload)
		if err != nil {
			return nil, decision.Errorf(decision.KindBadRequest, "join: %v", err)
		}
		// The joining node knows some member, which need not be the leader. It repeats the
		// request. So this node does not wait for a leader: two empty nodes would wait for
		// each other.
		if !n.IsLeader() && j.peer.ID == peer {
			return n.onceOnLeader(ctx, op, payload)
		}
		return nil, n.leadJoin(ctx, j)
	case nodeport.OpRemove:
		return nil, n.leadRemove(ctx, string(payload))
	case nodeport.OpTransfer:
		return nil, n.leadTransfer(ctx, string(payload))
	}
	return nil, decision.Errorf(decision.KindBadRequest, "got operation %d, which this build does not know; upgrade node %s", op, n.cfg.NodeID)
}

// onLeader has the leader work on a request that may be repeated. It waits while no leader is
// known.
func (n *Node) onLeader(ctx context.Context, op byte, payload []byte) ([]byte, error) {
	var waited time.Time
	for {
		reply, err := n.onceOnLeader(ctx, op, payload)
		if err == nil || !errors.Is(err, logentry.ErrRetry) {
			return reply, err
		}
		if waited.IsZero() {
			waited = time.Now()
		}
		if time.Since(waited) > n.cfg.LeaderWait {
			return nil, err
		}
		select {
		case <-n.leaderChanged():
		case <-time.After(commit.RetryPause):
		case <-ctx.Done():
			return nil, err
		case <-n.stop:
			return nil, err
		case <-n.failed:
			return nil, err
		}
	}
}

func (n *Node) onceOnLeader(ctx context.Context, op byte, payload []byte) ([]byte, error) {
	switch id, address := n.Leader(); {
	case id == "":
		return nil, logentry.Retry(nil, "no leader is known; nothing was done, try again")
	case id == n.cfg.NodeID:
		return n.handle(ctx, op, payload, n.cfg.NodeID)
	case n.links == nil:
		return nil, logentry.Retry(nil, "this node has no port to reach node %s", id)
	default:
		return n.links.Ask(ctx, id, address, op, payload)
	}
}
