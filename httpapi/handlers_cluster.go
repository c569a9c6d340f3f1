package httpapi

import (
	"context"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

func (s *Server) clusterStatus(rq *request) error {
	if rq.principal.Role != decision.RoleOperator && s.gate.SandboxOf(rq.tenant()) != "" { // any editor can have its admin's key
		return decision.Errorf(decision.KindForbidden, "the key of a sandbox cannot read the cluster; this needs an admin of a tenant")
	}
	return rq.reply(fasthttp.StatusOK, s.engine.ClusterStatus(rq.ctx))
}

// nodeBody reads the body of a change of the cluster.
func (rq *request) nodeBody(withAddress bool) (id, address string, voter bool, err error) {
	voter = true
	all := fields{"id": set(&id, rq.name)}
	var need []string
	if withAddress {
		all["address"], all["voter"], need = set(&address, rq.name), set(&voter, rq.boolean), []string{"id", "address"}
	}
	err = rq.form(all, need...)
	return id, address, voter, err
}

// membershipTime is how long a change of the members may take: a node that joins
// gets its vote when it has caught up.
const membershipTime = 5 * time.Minute

// changeCluster makes a change, notes it in the operator's audit log, and answers with
// what became of the cluster.
func (s *Server) changeCluster(rq *request, o engine.Operation, change func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(rq.ctx, membershipTime)
	defer cancel()
	if err := change(ctx); err != nil {
		return err
	}
	s.awaitLeader(ctx)
	s.note(rq, o)
	return rq.reply(fasthttp.StatusOK, s.engine.ClusterStatus(ctx))
}

// A change of the members or of the leader is over when a leader is known again;
// leaderWait is how long an answer waits for that.
const (
	leaderWait = 3 * time.Second
	leaderPoll = 10 * time.Millisecond
)

func (s *Server) awaitLeader(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaderWait)
	defer cancel()
	tick := time.NewTicker(leaderPoll)
	defer tick.Stop()
	for s.gate.Stale() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// note writes into the operator's audit log what was done, and by whom.
func (s *Server) note(rq *request, o engine.Operation) {
	s.engine.Note(rq.ctx, core.Write{Principal: rq.principal, RequestID: strings.Clone(rq.id)}, o)
}

func (s *Server) joinNode(rq *request) error {
	id, address, voter, err := rq.nodeBody(true)
	if err != nil {
		return err
	}
	o := engine.Operation{Action: engine.OperationJoin, Node: id, Address: address}
	return s.changeCluster(rq, o, func(ctx context.Context) error { return s.engine.JoinNode(ctx, id, address, voter) })
}

func (s *Server) removeNode(rq *request) error {
	id, _, _, err := rq.nodeBody(false)
	if err != nil {
		return err
	}
	if id == "" {
		return decision.Invalid("id", "is required")
	}
	o := engine.Operation{Action: engine.OperationRemove, Node: id}
	return s.changeCluster(rq, o, func(ctx context.Context) error { return s.engine.RemoveNode(ctx, id) })
}

func (s *Server) transferLeadership(rq *request) error {
	id, _, _, err := rq.nodeBody(false)
	if err != nil {
		return err
	}
	o := engine.Operation{Action: engine.OperationTransfer, Node: id}
	return s.changeCluster(rq, o, func(ctx context.Context) error { return s.engine.TransferLeadership(ctx, id) })
}

// snapshotAnswer says which part of the log a snapshot holds at least.
type snapshotAnswer struct {
	AppliedIndex uint64 `json:"appliedIndex"`
}

func (s *Server) takeDigest(rq *request) error {
	if err := rq.noFields(); err != nil {
		return err
	}
	return rq.answer(s.engine.Digest(rq.ctx))
}

func (s *Server) takeSnapshot(rq *request) error {
	if err := rq.noFields(); err != nil {
		return err
	}
	index := s.engine.AppliedIndex()
	if err := s.engine.TakeSnapshot(rq.ctx); err != nil {
		return err
	}
	return rq.reply(fasthttp.StatusOK, snapshotAnswer{AppliedIndex: index})
}

func (s *Server) backup(rq *request) error {
	b, err := s.engine.Backup(rq.ctx)
	if err != nil {
		return err
	}
	s.note(rq, engine.Operation{Action: engine.OperationBackup, Index: b.Index})
	rq.contentType, rq.appliedIndex, rq.replySize = mediaBytes, b.Index, int(b.Size)
	rq.replyStream, rq.stale = &longAnswer{rq, b}, b.Stale
	return nil
}
