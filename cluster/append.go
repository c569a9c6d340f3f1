package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// theLog is the log as the group commit sees it.
type theLog struct{ node *Node }

// Open implements the group commit's log.
func (l theLog) Open() bool { return !l.node.Stale() && l.node.stalls.Load() == 0 }

// Append implements the group commit's log.
func (l theLog) Append(entry []byte, finished commit.Finish) {
	start := time.Now()
	l.node.append(entry, func(index uint64, results []any, err error) {
		if err == nil {
			l.node.commits.Add(time.Since(start))
		}
		finished(index, results, err)
	})
}

// append appends an entry: here when this node leads, else through the leader.
func (n *Node) append(entry []byte, finished commit.Finish) {
	term := n.raft.CurrentTerm()
	id, address := n.Leader()
	if id == "" || n.raft.CurrentTerm() != term {
		finished(0, nil, logentry.Retry(nil, "no leader is known; nothing was written, try again"))
		return
	}
	seq, err := n.unconfirmed.Add(term, finished)
	if err != nil {
		finished(0, nil, err)
		return
	}
	n.unconfirmed.Stamp(entry, term, seq)
	switch {
	case id == n.cfg.NodeID:
		n.appendLocal(entry, term, seq)
	case n.links == nil:
		n.unconfirmed.Refuse(seq, logentry.Retry(nil, "node %s leads, and this node has no port to reach it", id))
	default:
		n.appendRemote(id, address, entry, term, seq)
	}
}

// appendLocal appends to this node's own log. The apply answers the proposal, unless the append
// fails.
func (n *Node) appendLocal(entry []byte, term, seq uint64) {
	future, err := n.appendTimed(entry, term, n.cfg.WriteTimeout)
	if err != nil {
		n.unconfirmed.Refuse(seq, err)
		return
	}
	go func() {
		if err := n.result(future); err != nil {
			n.notAppended(seq, n.classify(err))
		}
	}()
}

// appendRemote sends an entry to the leader.
func (n *Node) appendRemote(id, address string, entry []byte, term, seq uint64) {
	conn, err := n.links.To(id, address)
	if err != nil {
		n.unconfirmed.Refuse(seq, logentry.Retry(err, "the leader %s at %s cannot be reached; nothing was written", id, address))
		return
	}
	_, err = conn.Send(nodeport.OpPropose, n.cfg.WriteTimeout, entry, func(reply []byte, err error) {
		if err != nil {
			n.notAppended(seq, err)
			return
		}
		r := wire.NewReader(string(reply))
		if index := r.Uvarint(); r.Close() == nil {
			n.hint(term, index)
		}
	})
	switch {
	case overloaded(err):
		n.unconfirmed.Refuse(seq, err)
	case err != nil:
		n.unconfirmed.Refuse(seq, logentry.Retry(err, "the leader %s at %s cannot be reached; nothing was written", id, address))
	}
}

// notAppended ends an entry of this node that certainly was not appended. Of any other the log
// will show what happened to it.
func (n *Node) notAppended(seq uint64, err error) {
	switch decision.KindOf(err) {
	case decision.KindUnavailable, decision.KindBadRequest:
		n.unconfirmed.Refuse(seq, err)
	default:
		n.unconfirmed.Doubt(seq, err)
	}
}

// sync appends an entry without commands and waits for it.
func (n *Node) sync(ctx context.Context) (index uint64, err error) {
	index, _, err = n.appendAndWait(ctx, logentry.Encode(nil, logentry.Header{}))
	return index, err
}

// appendAndWait appends one entry without the queue.
func (n *Node) appendAndWait(ctx context.Context, entry []byte) (uint64, []any, error) {
	type outcome struct {
		index   uint64
		results []any
		err     error
	}
	done := make(chan outcome, 1)
	n.append(entry, func(index uint64, results []any, err error) { done <- outcome{index, results, err} })
	select {
	case o := <-done:
		return o.index, o.results, o.err
	case <-ctx.Done():
		return 0, nil, logentry.Indeterminate(ctx.Err(), "the request ended before the log was reached")
	case <-n.stop:
		return 0, nil, logentry.Indeterminate(logentry.ErrStopped, "the node stopped before the log was reached")
	}
}

// overloaded says whether the other side refused an entry as one too many.
func overloaded(err error) bool {
	var e *decision.Error
	return errors.As(err, &e) && e.Kind == decision.KindUnavailable && e.Reason == ReasonOverloaded
}
