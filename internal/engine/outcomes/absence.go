package outcomes

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/pending"
)

// Absences notices nodes that stay away, take no writes, or are removed. They record no silence, so experiments would
// count the successes of their decisions alone. Every node looks, so that a new leader knows since
// when the old one is away. It belongs to one goroutine.
type Absences struct {
	outcomes *Outcomes
	nodes    map[member]*presence     // also those that were removed, until their loss is reported
	stored   map[string]decision.Time // see pending.Progress.Absent
}

// member is a node with its data: an id can be removed and come back between two looks.
type member struct{ id, data string }

type presence struct {
	seen     decision.Time   // or the first look, if it never answered
	reported map[string]bool // the experiments, since then; nil: it never answered
}

// In milliseconds.
const (
	timeToReport = 30_000
	maxAbsence   = 24 * 60 * 60 * 1000 // above the patience of the longest window
)

// patience is how long an experiment can wait for a node: it counts a decision no sooner than a
// sixteenth of the window after the window's end (experiment.Tally).
func patience(window decision.Time) decision.Time {
	return max(window/16-timeToReport, core.MinAbsence)
}

// NewAbsences returns one that knows only which nodes were away before the start.
func NewAbsences(s *Outcomes) *Absences {
	return &Absences{s, map[member]*presence{}, s.progress.Absent()}
}

// Look asks the other nodes whether they are there. The leader reports those that are away too long,
// and the loss of those that were removed.
func (a *Absences) Look(ctx context.Context, now decision.Time) {
	s := a.outcomes
	if !s.Machine.Directory.SilentFamilies().Any() {
		clear(a.nodes)
		s.Looked(core.Presence{})
		return
	}
	if s.Node.Serving() != nil { // it may still apply removals of long ago
		return
	}
	present := a.ask(ctx, now)
	for node, p := range a.nodes {
		switch away := now - p.seen; {
		case !present[node]:
			if a.reported(node.id, p) || s.Leads() && s.reportLoss(ctx, node.id, "", p.seen-loss.Lag/2, now) {
				delete(a.nodes, node)
			}
		case p.reported != nil && away >= core.MinAbsence && away <= maxAbsence && s.Leads() && s.Level() >= loss.LevelAbsence:
			a.report(ctx, node.id, p, away)
		}
	}
}

// AskPresence is the question whether a node is there. One that takes no writes answers with an error.
// It has the form of a question for no decisions, which older builds answer too.
var AskPresence = string(pending.AppendQuestions([]byte{core.AskDecisions}, 0, "", nil))

// ask notes which of the other members answer, and returns them all.
func (a *Absences) ask(ctx context.Context, now decision.Time) map[member]bool {
	s, present := a.outcomes, map[member]bool{}
	status, seen, absent := s.Node.Status(), map[string]decision.Time{}, map[string]decision.Time{}
	for _, m := range status.Members {
		data := status.Marks[m.ID].Data
		if m.ID == s.NodeID || !data.Known() {
			continue
		}
		node := member{m.ID, data.String()}
		present[node] = true
		if _, err := s.Node.AskMember(ctx, m.ID, []byte(AskPresence)); err == nil {
			a.nodes[node] = &presence{now, map[string]bool{}}
		} else {
			key := node.id + "/" + node.data
			if a.nodes[node] == nil {
				a.nodes[node] = &presence{seen: min(cmp.Or(a.stored[key], now), now)}
			}
			absent[key] = a.nodes[node].seen
		}
		seen[m.ID] = a.nodes[node].seen
	}
	if !maps.Equal(absent, a.stored) && s.progress.SetAbsent(absent) == nil { // else at the next look
		a.stored = absent
	}
	s.Looked(core.Presence{At: now, Seen: seen})
	return present
}

// reported reports whether the log has a loss of a node from after it was seen.
func (a *Absences) reported(id string, p *presence) bool {
	return slices.ContainsFunc(machine.Part[*loss.List](&a.outcomes.Machine.Directory).Of(""), func(l loss.Loss) bool {
		return l.Node == decision.NodeNumber(id) && l.Outage == 0 && l.Started >= p.seen
	})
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
