package outcomes

import (
	"context"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/pending"
)

// Absences notices nodes that stay away. They record no silence, so experiments would count the
// successes of their decisions alone. Every node looks, so that a new leader knows since when the old
// one is away. It belongs to one goroutine.
type Absences struct {
	outcomes *Outcomes
	nodes    map[string]*presence // also those that were removed from the cluster
}

type presence struct {
	seen     decision.Time
	reported map[string]bool // the experiments, since then
}

// In milliseconds.
const (
	minAbsence   = 10_000 // a shorter one may be a slow answer
	timeToReport = 30_000
	maxAbsence   = 24 * 60 * 60 * 1000 // above the patience of the longest window
)

// patience is how long an experiment can wait for a node: it counts a decision no sooner than a
// sixteenth of the window after the window's end (experiment.Tally).
func patience(window decision.Time) decision.Time { return max(window/16-timeToReport, minAbsence) }

// NewAbsences returns one that has seen no node yet.
func NewAbsences(s *Outcomes) *Absences { return &Absences{s, map[string]*presence{}} }

// Look asks the other nodes whether they are there. The leader reports those that are away too long.
func (a *Absences) Look(ctx context.Context, now decision.Time) {
	s := a.outcomes
	if len(s.Machine.Directory.Experiments()) == 0 || !s.Machine.Directory.SilentFamilies().Any() {
		clear(a.nodes)
		return
	}
	question := pending.AppendQuestions([]byte{AskDecisions}, 0, "", nil)
	for _, member := range s.Node.Status().Members {
		if member.ID == s.NodeID {
			continue
		}
		if _, err := s.Node.AskMember(ctx, member.ID, question); err == nil {
			a.nodes[member.ID] = &presence{now, map[string]bool{}}
		}
	}
	for node, p := range a.nodes {
		if away := now - p.seen; away > maxAbsence {
			delete(a.nodes, node)
		} else if away >= minAbsence && s.Leads() && s.hasLevel(loss.LevelAbsence) {
			a.report(ctx, node, p, away)
		}
	}
}

func (a *Absences) report(ctx context.Context, node string, p *presence, away decision.Time) {
	s := a.outcomes
	for id, x := range s.Machine.Directory.Experiments() {
		if p.reported[id] || a.canWait(x, away) {
			continue
		}
		if _, _, err := core.Do[machine.Nothing](ctx, s.Core, &command.Header{Kind: loss.KindAbsence}, loss.Absence{ExperimentID: id, Since: p.seen}); err != nil {
			s.Log.Debug().Err(err).Str("node", node).Msg("the absence of a node waits to be recorded")
			return
		}
		p.reported[id] = true
		s.Log.Warn().Str("node", node).Str("experiment", id).Msg("a node stays away; the experiment leaves out the decisions that were open")
	}
}

func (a *Absences) canWait(x *machine.Experiment, away decision.Time) bool {
	d := &a.outcomes.Machine.Directory
	for _, v := range x.Plan.Variants {
		if mr := d.Models().Get(v.ModelID); mr != nil && away >= patience(d.SilentFamilies().Window(mr.ID, mr.Actor.Published().Spec)) {
			return !d.SilentFamilies().Has(x.TenantID, x.Family)
		}
	}
	return true
}
