package cells

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/pending"
)

// The copy of a tenant has the answers to its open decisions, and the losses that were known then.
// The decisions come later. So their last piece has all losses, as a JSON array of lost.
const lossesBegin = '[' // no decision begins with it

// lost is a loss on its way to the other cluster.
type lost struct {
	loss.Loss
	NodeID string `json:"nodeId,omitempty"` // empty: it is not a member any more
}

// unreported returns the loss of a node's last crash, if the log does not have it yet.
func unreported(p *pending.Progress) (all []loss.Loss) {
	p.Report(func(through, started decision.Time, _ map[uint32]decision.Time) bool {
		all = []loss.Loss{{Through: through, Started: started}}
		return false
	})
	return all
}

// unreportedAt asks a member for that loss. An older build does not know the question.
func (s *Cells) unreportedAt(ctx context.Context, member string) (all []loss.Loss, err error) {
	if member == s.NodeID {
		return unreported(s.progress), nil
	}
	if s.Level() < loss.LevelMoved {
		return nil, nil
	}
	answer, err := s.ask(ctx, member, []byte{core.AskLost})
	if err == nil {
		err = json.Unmarshal(answer, &all)
	}
	return all, err
}

// writeLosses writes the losses that the members have named, and those in the log. It reads the log
// last, so it does not miss a loss that a member reports in between.
func (s *Cells) writeLosses(ctx context.Context, id string, named []loss.Loss, write func([]byte) error) error {
	if err := s.Barrier(ctx); err != nil { // the tenant can still leave a cluster without a majority
		s.Log.Warn().Err(err).Str("tenant", id).Msg("a tenant that moves may not learn of the latest losses of decisions")
	}
	t, err := s.Machine.Directory.Tenant(id)
	if err != nil {
		return err
	}
	members := s.members()
	var all []lost
	for _, l := range append(named, core.Part[*loss.List](s.Core).Of(id)...) {
		if t.WaitsSince != 0 { // no node could record the tenant's silence since then
			l.Through = min(l.Through, t.WaitsSince-loss.Lag)
		}
		all = append(all, lost{l, members[l.Node]})
	}
	if len(all) == 0 {
		return nil
	}
	piece, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return write(piece)
}

// takeLosses replicates the losses that a tenant does not have yet, and returns them.
func (s *Cells) takeLosses(ctx context.Context, id string, piece []byte) (taken []api.LostDecisions, err error) {
	var all []lost
	if err := json.Unmarshal(piece, &all); err != nil {
		return nil, decision.Errorf(decision.KindBadRequest, "the losses of decisions cannot be read: %v", err)
	}
	if err := s.Barrier(ctx); err != nil {
		return nil, err
	}
	known := core.Part[*loss.List](s.Core).Of(id)
	for _, l := range all {
		if slices.ContainsFunc(known, func(k loss.Loss) bool { return k.Node == l.Node && k.Started == l.Started }) {
			continue
		}
		l.TenantID = id
		if _, _, err := core.Do[machine.Nothing](ctx, s.Core, &command.Header{Kind: loss.KindReport, Level: loss.LevelMoved}, l.Loss); err != nil {
			return nil, err
		}
		s.Log.Warn().Str("tenant", id).Str("member", l.NodeID).Stringer("at", l.Through).
			Msg("a tenant comes without the pending decisions of a node of its old cluster; experiments and trainings of models that learn from silence leave them out")
		known, taken = append(known, l.Loss), append(taken, api.LostDecisions{NodeID: l.NodeID, OpenAt: l.Through})
	}
	return taken, nil
}

// reportFull replicates that members had no room for decisions of a piece, and returns the losses that are new.
func (s *Cells) reportFull(ctx context.Context, id string, members []string, piece []pending.Moved) (taken []api.LostDecisions, err error) {
	now := s.pending.Now().At
	firstEnd, newest := now, decision.Time(0)
	for i := range piece {
		firstEnd, newest = min(firstEnd, piece[i].At+piece[i].Window), max(newest, piece[i].At)
	}
	for _, member := range members {
		l := loss.Loss{Node: decision.NodeNumber(member), TenantID: id, Through: firstEnd - loss.Lag, Started: max(now, newest), Members: s.MemberNumbers()}
		if slices.ContainsFunc(core.Part[*loss.List](s.Core).Of(id), func(k loss.Loss) bool {
			return k.Node == l.Node && k.TenantID == id && k.Outage == 0 && k.Through < firstEnd && k.Started >= newest
		}) {
			continue
		}
		if _, _, err := core.Do[machine.Nothing](ctx, s.Core, &command.Header{Kind: loss.KindReport, Level: loss.LevelMoved}, l); err != nil {
			return nil, err
		}
		s.Log.Warn().Str("tenant", id).Str("member", member).
			Msg("a node has no room for the pending decisions of a tenant that moves in (--decision-tenant-bytes, --decision-bytes); experiments and trainings of models that learn from silence leave them out")
		taken = append(taken, api.LostDecisions{NodeID: member, OpenAt: l.Through, NoRoom: true})
	}
	return taken, nil
}
