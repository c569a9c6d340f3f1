package machine

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/erasure"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/idempotency"
)

// The types of the API that this package fills.
type (
	UndoneImport = api.UndoneImport
	UndoneModel  = api.ModelName
)

var undoCommands = []declared{
	on(command.KindUndoImport, applyUndoImport, audits("undo", auditedImports, func(c command.UndoImport) string { return c.ImportID }).
		with(auditExtras{details: undoDetails, omits: func(c, result any) bool { return c.(command.UndoImport).Undone > 0 && !result.(UndoneImport).Complete }})),
}

// An import is no more than a name that outcomes have.
var auditedImports = &auditedEntity{"import", nil, nil}

func applyUndoImport(m *Machine, ctx *entryContext, tenant string, c command.UndoImport) (UndoneImport, error) {
	t := m.tenants[tenant]
	if t == nil {
		return UndoneImport{}, decision.Errorf(decision.KindNotFound, "tenant %q does not exist", tenant)
	}
	done, level := UndoneImport{ImportID: c.ImportID}, m.Catalogue.Settings().Level
	learned, found := map[string]UndoneModel{}, false
	impression := func(outcomeType string) bool {
		_, impression, _ := m.Catalogue.ResolveOutcome(tenant, outcomeType)
		return impression
	}
	counted := catalogue.FindImport(m.Catalogue, tenant, c.ImportID)
	var silences []actors.UndoneAnswer
	rules := history.UndoRules{Exact: level >= command.LevelUndo, Sized: level >= command.LevelSizedUndo}
	more := ctx.batch.UndoImport(t.Ordinal, c.ImportID, rules, impression, func(o *decision.Outcome, recorded int64) {
		if found = true; o.Original == nil {
			done.Outcomes++
		}
		m.forgetKey(ctx, t, o)
		if catalogue.Labels(o) && o.Original == nil && !o.InOutage {
			counted.EachTrial(o, func(experimentID, variant string) {
				m.Trials.Unanswer(t.ID, experimentID, variant, o)
			})
		}
		for id, mr := range t.models {
			if _, known := learned[id]; !known && mr.learned(o, decision.Time(recorded)) {
				learned[id] = UndoneModel{ID: id, Key: mr.Record().Key}
			}
		}
		if m.Labels.Rejoined(t.Ordinal, o) {
			return // its rejoin counts in its place, and is of the import too
		}
		m.Offers.Undo(t.ID, o, impression(o.Type), level)
		if last, others := m.Labels.Remove(t.Ordinal, o); level >= command.LevelUndo {
			open := last && m.reopen(ctx, t, o, counted)
			if last {
				m.Labels.SetReopened(t.Ordinal, o, open, level)
			}
			if others {
				done.DecisionsWithOtherAnswers++
			} else if last && !open {
				done.DecisionsLost++
			}
			if o.Counted != nil {
				silences = append(silences, actors.UndoneAnswer{Outcome: o.Clone(), Open: open})
			}
		}
	})
	if !found && c.Undone == 0 {
		return done, decision.Errorf(decision.KindNotFound,
			"there are no outcomes of an import %q: it has another name, it is undone, or its outcomes are no longer in the history", c.ImportID)
	}
	// The first command takes the whole import out of the evidence, the last what came meanwhile.
	if at, whole := m.evidenceTime(ctx), c.Undone == 0 || !more; at != 0 && (whole || len(silences) > 0) {
		for _, mr := range t.models {
			mr.Actor.Send(&actors.UndoImport{Index: ctx.index, ImportID: c.ImportID, At: at, Answers: silences, Pending: ctx.pending})
		}
	}
	for _, model := range learned {
		done.ModelsToTrain = append(done.ModelsToTrain, model)
	}
	slices.SortFunc(done.ModelsToTrain, func(a, b UndoneModel) int { return cmp.Compare(a.ID, b.ID) })
	if done.Complete = !more; !done.Complete {
		return done, nil
	}
	counted.Undo()
	m.noteErasure(ctx, erasure.Import, tenant, c.ImportID)
	if m.local.Decisions != nil {
		m.local.Decisions.UndoImport(tenant, c.ImportID, decision.InteractionID{Index: ctx.index})
	}
	return done, m.removeCopies(ctx, tenant, "", c.ImportID)
}

// undoDetails are what the audit log has of an import that is undone: of a request that
// takes many commands, the first and the last have an entry.
func undoDetails(c, result any) any {
	done := result.(UndoneImport)
	return struct {
		Outcomes int  `json:"outcomes"` // taken back by the request so far
		Complete bool `json:"complete"`
	}{c.(command.UndoImport).Undone + done.Outcomes, done.Complete}
}

// forgetKey lets an outcome that was taken back come again with its idempotency key.
func (m *Machine) forgetKey(ctx *entryContext, t *tenantRuntime, o *decision.Outcome) {
	if o.IdempotencyKey != "" {
		m.Answers.Forget(t.Ordinal, idempotency.KeyOf(t.KeyNumber(), idempotency.Outcome, o.IdempotencyKey), o.ID, ctx.steady)
	}
}

// reopen lets a decision whose last answer was taken back end in silence, and counts its provisional
// silence again. It returns false if that is too late.
func (m *Machine) reopen(ctx *entryContext, t *tenantRuntime, o *decision.Outcome, counted catalogue.Import) bool {
	decided, joined := o.DecidedAt()
	if window := m.silenceWindow(t, o); joined && window != 0 && ctx.at >= decided+window {
		return false
	}
	if m.local.Pending != nil {
		m.local.Pending.Unlabel(t.Ordinal, t.ID, o)
	}
	if o.Counted == nil || o.InOutage {
		return true
	}
	silence := o.Unanswered()
	m.Offers.Record(t.ID, &silence, false, ctx.at, m.Catalogue.Settings().Level)
	again := func(experimentID, variant string) {
		m.Trials.Answer(t.ID, experimentID, variant, &silence, ctx.at, m.Catalogue.Settings().Level)
	}
	if o.Answered() { // another import brought the label, so this one may be in no experiment
		m.Catalogue.EachTrial(t.ID, &silence, again)
	} else {
		counted.EachTrial(o, again)
	}
	return true
}

// reopenLocal opens this node's decisions whose answers were undone in entries that a snapshot replaces.
func (m *Machine) reopenLocal() {
	if m.local.Pending == nil {
		return
	}
	m.local.Pending.UnlabelFunc(func(tenant uint32, tenantID, family, id string) bool {
		left, reopened := m.Labels.Reopened(tenant, family, id)
		t := m.tenants[tenantID]
		return reopened && t != nil && !m.labelled(t, family, &decision.Outcome{Class: decision.Neutral, Earlier: left})
	})
}

// learned reports whether the model learned from an outcome when it came, or in a training
// since.
func (mr *Model) learned(o *decision.Outcome, recorded decision.Time) bool {
	trained := mr.Record().LastTrainedAt
	if !mr.learns && (trained == 0 || trained < recorded) {
		return false
	}
	_, _, labelled := mr.spec.Label(o)
	return labelled && mr.spec.Admits(mr.ID, o)
}
