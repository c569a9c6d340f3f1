package outcomes

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
)

// start is how far a node has dealt with the decisions from before its start.
type start struct {
	resume  sync.Once
	checked atomic.Bool // see checkCopy
	unload  sync.Once
	tried   atomic.Bool // see reportLossesFirst
	try     sync.Once
	members atomic.Bool // those that a restore or a recovery left behind are reported
}

// resume reports whether the silence of the decisions from before the start can be counted. The node
// must be ready: it then knows the cluster's time, whatever its own clock said at the start.
func (s *Outcomes) resume() bool {
	s.start.resume.Do(func() { s.pending.Resume(decision.Time(s.Node.Now())) })
	return s.checkCopy()
}

// checkCopy forgets the decisions from an older copy of the data directory: their silence may have
// counted since. It reports false while it is not known whether the directory is such a copy.
func (s *Outcomes) checkCopy() bool {
	if !s.progress.Resumed() || s.start.checked.Load() {
		return true
	}
	old, known := s.Node.StartedOld()
	if !known {
		return false
	}
	s.start.unload.Do(func() {
		if old {
			s.pending.Unload()
			s.progress.Lose()
		}
		s.start.checked.Store(true)
	})
	return true
}

// reportLossesFirst tries once to report losses before this node's first outcome. That outcome would
// make an experiment count the acceptances whose windows ended while the cluster was down.
func (s *Outcomes) reportLossesFirst(ctx context.Context) {
	if s.start.tried.Load() || s.Ready() != nil {
		return
	}
	s.start.try.Do(func() {
		s.reportLosses(ctx)
		s.start.tried.Store(true)
	})
}

// markLost sets SilenceLost. An answer after its window needs a reported loss for that: it may be of an
// imported history, which has its noes. So does one with a client's id, which may be of another system.
func (s *Outcomes) markLost(ctx context.Context, tenantID string, outcomes []Input, now decision.Time) {
	d := &s.Machine.Directory
	var losses []loss.Loss
	read := false
	for i := range outcomes {
		o := &outcomes[i].Outcome
		if o.SilenceLost = false; o.Joined || o.DecisionID == "" || o.Family == "" || !d.SilentFamilies().Has(tenantID, o.Family) {
			continue
		}
		if !read {
			s.reportLossesFirst(ctx)
			losses, read = loss.AsOf(machine.Part[*loss.List](d).Of(tenantID), now), true
			losses = slices.DeleteFunc(losses, func(l loss.Loss) bool { return l.Outage != 0 }) // it loses no silence
		}
		if id, own := decision.ParseDecisionID(o.DecisionID); own {
			window := s.windowOf(tenantID, o)
			o.SilenceLost = now < decision.Time(id.Seconds)*1000+1000+window || loss.Has(losses, o, window)
		} else if o.ImportID == "" {
			o.SilenceLost = loss.Follows(losses, decision.Time(o.At), s.windowOf(tenantID, o))
		}
	}
}

// windowOf returns the reward window of the model that an outcome names, else the longest of its family.
func (s *Outcomes) windowOf(tenantID string, o *decision.Outcome) (window decision.Time) {
	d, ids := &s.Machine.Directory, []string{o.ModelID}
	if o.ModelID == "" {
		ids = s.marks.modelsOf(d, tenantID, o.Family)
	}
	for _, id := range ids {
		if mr := d.Models().Get(id); mr != nil {
			window = max(window, d.SilentFamilies().Window(id, mr.Actor.Published().Spec))
		}
	}
	return window
}

// reportLosses replicates which decisions were lost before the start: those of this node, and those
// of the members that a restore or a recovery left behind. The node must be ready.
func (s *Outcomes) reportLosses(ctx context.Context) {
	s.progress.Report(func(through, started decision.Time, tenants map[uint32]decision.Time) bool {
		started += s.pending.Now().Steps // the clock may have been wrong at the start
		for tenant, through := range tenants {
			if id, ok := s.tenantID(tenant); ok && !s.reportLoss(ctx, s.NodeID, id, through-loss.Lag, started) {
				return false
			}
		}
		return s.reportLoss(ctx, s.NodeID, "", through, started)
	})
	for _, l := range machine.Part[*loss.List](&s.Machine.Directory).Corrections(decision.NodeNumber(s.NodeID), decision.Time(s.Node.Now())) {
		s.reportLoss(ctx, s.NodeID, l.TenantID, l.Through, l.Started)
	}
	if s.start.members.Load() {
		return
	}
	lost, err := s.LostMembers.Read()
	for _, id := range lost.IDs { // all founders of a restored cluster report the same, which counts once
		if at := decision.Time(lost.At); !s.reportLoss(ctx, id, "", at-loss.Lag, at) {
			return
		}
	}
	if err == nil {
		err = s.LostMembers.Forget()
	}
	if err != nil {
		s.Log.Warn().Err(err).Msg("trainings may not know which decisions a restore or a recovery lost")
	}
	s.start.members.Store(true)
}

// reportLoss replicates that a node lost decisions of a tenant, or of all, and reports whether that is done. It waits for the
// cluster's level: the command would end the time in which an upgrade can be rolled back.
func (s *Outcomes) reportLoss(ctx context.Context, node, tenantID string, through, started decision.Time) bool {
	if !s.Machine.Directory.SilentFamilies().Any() || tenantID != "" && s.Level() < loss.LevelMoved {
		return true
	}
	if s.Level() < loss.Level {
		return false
	}
	lost := loss.Loss{Node: decision.NodeNumber(node), TenantID: tenantID, Through: through, Started: started, Members: s.MemberNumbers()}
	if s.Level() >= command.LevelOutage {
		lost.Reported = decision.Time(s.Node.Now())
	}
	h := &command.Header{Kind: loss.KindReport}
	if tenantID != "" {
		h.Level = loss.LevelMoved
	}
	if _, _, err := core.Do[machine.Nothing](ctx, s.Core, h, lost); err != nil {
		s.Log.Debug().Err(err).Msg("the loss of decisions waits to be recorded")
		return false
	}
	line := s.Log.Warn().Str("member", node).Stringer("at", through)
	if tenantID != "" {
		line = line.Str("tenant", tenantID)
	}
	line.Msg("a node lost its pending decisions; experiments and trainings of models that learn from silence leave them out")
	return true
}
