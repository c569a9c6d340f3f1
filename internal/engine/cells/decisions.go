package cells

import (
	"context"
	"encoding/json"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Answer answers another node.
func Answer(s *pending.Store, progress *pending.Progress, question []byte) ([]byte, error) {
	if question[0] == core.AskLost {
		return json.Marshal(unreported(progress))
	}
	r := wire.NewReader(string(question[1:]))
	if question[0] == core.AskMoving {
		part, id := r.Byte(), r.String()
		return s.AppendTenant(nil, id, int(part)), r.Close()
	}
	number, id := uint32(r.Uvarint()), r.String()
	if r.Err() != nil {
		return nil, r.Err()
	}
	all, err := pending.ReadMoved(r.Rest(), number, id)
	if err == nil {
		s.Take(all)
	}
	return nil, err
}

// Decisions calls write with the decisions of a tenant that wait for outcomes, on all nodes, and
// then with the losses of decisions. A node that does not answer is such a loss.
func (s *Cells) Decisions(ctx context.Context, id string, write func(piece []byte) error) error {
	var named []loss.Loss
	for _, member := range s.Node.Status().Members {
		losses, unanswered := s.unreportedAt(ctx, member.ID)
		for part := 0; part < pending.Parts && unanswered == nil; part++ {
			var all []byte
			if all, unanswered = s.decisionsAt(ctx, member.ID, id, part); unanswered == nil && len(all) > 0 {
				if err := write(all); err != nil {
					return err
				}
			}
		}
		if unanswered != nil {
			s.Log.Warn().Err(unanswered).Str("node", member.ID).Msg("a node does not answer; its decisions do not move with their tenant")
			losses = append(losses, s.LossOf(member.ID, s.pending.Now().At))
		}
		for _, l := range losses {
			l.Node = decision.NodeNumber(member.ID)
			named = append(named, l)
		}
	}
	return s.writeLosses(ctx, id, named, write)
}

func (s *Cells) decisionsAt(ctx context.Context, member, id string, part int) ([]byte, error) {
	if member == s.NodeID {
		return s.pending.AppendTenant(nil, id, part), nil
	}
	return s.Node.AskMember(ctx, member, wire.AppendString([]byte{core.AskMoving, byte(part)}, id))
}

// members returns the ids of the members by their numbers.
func (s *Cells) members() map[uint32]string {
	members := map[uint32]string{}
	for _, m := range s.Node.Status().Members {
		members[decision.NodeNumber(m.ID)] = m.ID
	}
	return members
}

// TakeDecisions takes a piece that Decisions wrote in another cluster. It returns the losses that are new here.
func (s *Cells) TakeDecisions(ctx context.Context, id string, piece []byte) ([]api.LostDecisions, error) {
	t, err := s.Machine.Directory.Tenant(id)
	if err != nil {
		return nil, err
	}
	if len(piece) > 0 && piece[0] == lossesBegin {
		return s.takeLosses(ctx, t.ID, piece)
	}
	return nil, s.take(ctx, &t, piece)
}

// take gives each decision to the node that its outcome will be looked for at: to the one that its
// id names, or it stays here.
func (s *Cells) take(ctx context.Context, t *catalogue.Tenant, decisions []byte) error {
	all, err := pending.ReadMoved(string(decisions), t.Ordinal, t.ID)
	if err != nil {
		return decision.Errorf(decision.KindBadRequest, "the decisions cannot be read: %v", err)
	}
	members := s.members()
	var own []pending.Moved
	others := map[string][]byte{}
	for i := range all {
		made, _ := decision.ParseDecisionID(all[i].ID)
		if to := members[made.Node]; to == "" || to == s.NodeID {
			own = append(own, all[i])
		} else {
			others[to] = all[i].Append(others[to])
		}
	}
	s.pending.Take(own)
	for member, b := range others {
		question := append(wire.AppendString(wire.AppendUvarint([]byte{core.AskTake}, uint64(t.Ordinal)), t.ID), b...)
		if _, err := s.Node.AskMember(ctx, member, question); err != nil {
			return err
		}
	}
	return nil
}
