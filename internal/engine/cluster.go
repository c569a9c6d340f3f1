package engine

import (
	"context"
	"encoding/json"
	"io"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/certificate"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Load is what a node does.
type Load = api.Load

// ClusterStatus returns the cluster as its members describe themselves. It takes
// about a second at most: a member that does not answer is not waited for.
func (e *Engine) ClusterStatus(ctx context.Context) api.ClusterStatus {
	s := e.Node.Status()
	out := api.ClusterStatus{Leader: s.LeaderID, Term: s.Term, AppliedIndex: s.AppliedIndex, LogLevel: e.Node.Level(), Nodes: []api.NodeStatus{}}
	for _, p := range e.Node.Peers(ctx) {
		n := api.NodeStatus{ID: p.ID, Address: p.Address, Role: "nonvoter"}
		switch {
		case p.Leader:
			n.Role = "leader"
		case p.Voter:
			n.Role = "voter"
		}
		if p.Err != nil {
			n.Problem = "it does not answer: " + p.Err.Error()
		} else {
			contact := p.LastContact.Milliseconds()
			n.AppliedIndex, n.LastContactMs, n.Version, n.Level = &p.AppliedIndex, &contact, p.Version, p.Level
			n.Healthy, n.Problem = p.Ready, p.Problem
			_ = json.Unmarshal(p.Detail, &n.NodeDetail) // an older build has none
			if n.Diverged {
				n.Healthy, n.Problem = false, "its state differs from that of most nodes: it is out of service"
			}
		}
		if p.ID == s.NodeID { // the engine knows more of its own node than the log does
			if err := e.TakesWrites(); err != nil {
				n.Healthy, n.Problem = false, decision.Message(err)
			}
		}
		out.Nodes = append(out.Nodes, n)
	}
	return out
}

// Describe returns what the other members get to know of this node, which has this load.
func (e *Engine) Describe(l api.Load) api.NodeDetail {
	s := e.Node.Status()
	l.DiskBytes, l.DiskFreeBytes, l.LeaderChanges = s.DiskBytes, s.DiskFree, s.LeaderChanges
	d := api.NodeDetail{Load: &l, ClockSkewMs: s.ClockSkew.Milliseconds(), NoMajority: e.Checker.NoMajority.Load()}
	d.Diverged, d.HistoryDamaged = e.Checker.Err() != nil, e.Machine.History.Damaged()
	if at := e.upgraded.Load(); at > 0 && e.Node.IsLeader() && e.Node.Level() < command.Level {
		d.RollbackUntil = time.UnixMilli(at).Add(e.config.RollbackWindow).UTC().Truncate(time.Second)
	}
	return d
}

// Certificates are those of the node port; nil: it has none.
func (e *Engine) Certificates() *certificate.Source { return e.Node.Certificates() }

// JoinNode makes a running node a member, with a vote when it has caught up, or
// without one.
func (e *Engine) JoinNode(ctx context.Context, id, address string, voter bool) error {
	return e.Node.Join(ctx, cluster.Peer{ID: id, Address: address}, voter)
}

// RemoveNode takes a node out of the cluster for ever.
func (e *Engine) RemoveNode(ctx context.Context, id string) error { return e.Node.Remove(ctx, id) }

// TransferLeadership hands the leadership to a voter, to the most current one
// without an id.
func (e *Engine) TransferLeadership(ctx context.Context, id string) error {
	return e.Node.TransferLeadership(ctx, id)
}

// stepDownIfDamaged transfers the leadership if this node's history is damaged, and says whether
// it did. Only the leader writes the periodic backups and sends snapshots to followers.
func (e *Engine) stepDownIfDamaged(ctx context.Context) bool {
	if !e.Machine.History.Damaged() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for _, n := range e.ClusterStatus(ctx).Nodes {
		if !fitToLead(&n) {
			continue
		}
		err := e.TransferLeadership(ctx, n.ID)
		e.Log.Warn().Err(err).Str("to", n.ID).Msg("the history of this node is damaged: stepping down, so that backups go on")
		if err == nil {
			return true
		}
	}
	return false
}

// maxLeaderSkew is how far a clock may be off before its leader steps down (logtime.MaxSkew).
const maxLeaderSkew = time.Minute

// fitToLead says whether a member can take the leadership, and would not step down itself.
func fitToLead(n *api.NodeStatus) bool {
	skew := time.Duration(n.ClockSkewMs) * time.Millisecond
	return n.Role == "voter" && n.Healthy && !n.HistoryDamaged && skew.Abs() <= maxLeaderSkew
}

// Backup is everything that a node has applied, as one stream of bytes.
type Backup struct {
	io.ReadCloser
	Index uint64 // of the last log entry in it
	Size  int64  // bytes of the stream
	Stale bool   // it may lack writes that were acknowledged before: the node knew no leader
}

// Backup takes a snapshot with everything that was acknowledged, and returns it; the caller
// closes it. Without a leader it has what this node has, which may be the last copy.
// cluster.RestoreBackup makes a data directory of it.
func (e *Engine) Backup(ctx context.Context) (Backup, error) {
	behind := e.Node.Barrier(ctx)
	if behind != nil && !e.Stale() {
		return Backup{}, behind
	}
	s, err := e.Node.Backup(ctx)
	if err != nil {
		return Backup{}, err
	}
	return Backup{ReadCloser: s, Index: s.Source().Manifest().Index, Size: s.Size(), Stale: behind != nil}, nil
}
