package outcomes

import (
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/pending"
)

// Outages notices that this node takes no writes. It refuses answers then, and would record the silence
// of their decisions later. See "An outage of writes" in internal/pending/DESIGN.md. It belongs to one goroutine.
type Outages struct {
	outcomes *Outcomes
	last     pending.Moment // when the node last took writes; zero: it does not decide yet
	marks    bool           // the outage is long enough to mark decisions
}

// OutageInterval is how often Outages.Look is called.
const OutageInterval = 100 * time.Millisecond

// grace says that no window which ended after since is closed before until. Both are steady times.
type grace struct{ since, until decision.Time }

// NewOutages returns one that goes on with the outage in which the node was stopped, if any.
func NewOutages(s *Outcomes) *Outages {
	o := s.progress.Outage()
	if o.Since != 0 {
		s.pending.BeginOutage(s.pending.Now().Steady())
	}
	return &Outages{outcomes: s, last: pending.Moment{At: o.Since}, marks: o.Since != 0}
}

// Look notes whether the node takes writes.
func (w *Outages) Look(now pending.Moment, writes bool) {
	s := w.outcomes
	length := now.Steady() - w.last.Steady()
	if w.marks || !writes && w.last.At != 0 {
		s.extendGrace(w.last.Steady(), now.Steady(), min(length, loss.MaxGrace))
	}
	switch {
	case writes && w.marks:
		s.pending.EndOutage()
		s.progress.NoteOutage(pending.Outage{Since: w.last.At, Until: w.last.At + max(length, core.MinAbsence)})
		w.last, w.marks = now, false
	case writes, w.last.At == 0 && s.Serving() == nil:
		w.last = now
	case !w.marks && w.last.At != 0 && length >= core.MinAbsence && s.Level() >= command.LevelOutage:
		s.progress.NoteOutage(pending.Outage{Since: w.last.At})
		s.pending.BeginOutage(w.last.Steady())
		w.marks = true
	}
}

func (s *Outcomes) extendGrace(since, now, by decision.Time) {
	next := grace{since, now + by}
	if g := s.grace.Load(); g != nil && g.until > now {
		next = grace{g.since, max(g.until, next.until)}
	}
	s.grace.Store(&next)
}

// closing returns the steady time until which reward windows are to be closed now.
func (s *Outcomes) closing(now decision.Time) decision.Time {
	if g := s.grace.Load(); g != nil && now < g.until {
		return min(now, g.since)
	}
	return now
}

// reportOutage replicates the last outage, for trainings: the decisions before it have lost their slow
// answers. It reports false while there is one that lasts or is not in the log.
func (s *Outcomes) reportOutage(ctx context.Context) bool {
	o := s.progress.Outage()
	if o.Since == 0 {
		return true
	}
	if o.Until == 0 {
		return false
	}
	if s.Machine.Directory.SilentFamilies().Any() {
		// A node notices a moment late that it has no leader.
		lost := loss.Loss{Node: decision.NodeNumber(s.NodeID), Through: o.Since - loss.Lag, Started: o.Since, Outage: o.Until - o.Since}
		if _, _, err := core.Do[machine.Nothing](ctx, s.Core, &command.Header{Kind: loss.KindReport}, lost); err != nil {
			s.Log.Debug().Err(err).Msg("an outage of writes waits to be recorded")
			return false
		}
		s.Log.Warn().Stringer("since", o.Since).Stringer("until", o.Until).
			Msg("this node took no writes, so answers may be missing; where silence is a negative, models, experiments and the figures of offers leave out its decisions of that time")
	}
	s.progress.ForgetOutage(o)
	return true
}
