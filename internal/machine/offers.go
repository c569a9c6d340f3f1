package machine

import (
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/monitor"
)

var offerCommands = []declared{
	on(command.KindNameOffers, applyNameOffers, unaudited("has what rankings say anyway")),
}

// count counts an outcome for its offer, its model and the experiments that it belongs to. Where
// the silence of its decision counted before, an answer takes its place.
func (m *Machine) count(ctx *entryContext, t *tenantRuntime, o *decision.Outcome, impression bool) {
	if o.InOutage {
		return
	}
	m.Catalogue.CountOutcome(t.ID, o, m.silenceWindow(t, o), ctx.at)
	if !o.Joined && o.DecisionID != "" {
		m.countLate(ctx, t, o)
	}
	if o.CountedAlready(m.followsImpressions()) {
		return
	}
	if o.Counted != nil {
		m.uncount(ctx, t, o)
	}
	if o.Original == nil || o.Original.ModelID == "" {
		m.countForModel(ctx, t, o)
	}
	if o.Provisional && (o.Answered() || m.Labels.AnsweredEarly(t.Ordinal, o)) {
		return // it is silent only for models that give the answer no weight
	}
	m.Offers.Record(t.ID, o, impression, ctx.at, m.Catalogue.Settings().Level)
	if catalogue.Labels(o) && o.Original == nil {
		m.Catalogue.EachTrial(t.ID, o, func(experimentID, variant string) {
			m.Trials.Answer(t.ID, experimentID, variant, o, ctx.at, m.Catalogue.Settings().Level)
		})
	}
}

func (m *Machine) countLate(ctx *entryContext, t *tenantRuntime, o *decision.Outcome) {
	window := func(id string) (decision.Time, bool) {
		return m.Directory.silent.Window(id, t.models[id].spec), m.Directory.silent.Has(t.ID, t.models[id].spec.Family)
	}
	m.survey(t)
	u := catalogue.Unjoined{Outcome: o, First: m.Labels.First(t.Ordinal, o), Now: ctx.at, EarlierFamily: m.Labels.Family(t.Ordinal, o, t.families, m.Catalogue.Settings().Level)}
	if id := u.CountLate(m.Catalogue, t.ID, window); id != "" {
		m.Monitor.Late(t.ID, t.models[id].ID, ctx.at) // the outcome's own text is part of the log entry
	}
}

// uncount takes back the silence of a decision, in the figures for which the outcome is its answer.
func (m *Machine) uncount(ctx *entryContext, t *tenantRuntime, o *decision.Outcome) {
	silence, answers := o.Silence(), catalogue.Labels(o)
	if answers {
		m.Offers.Undo(t.ID, &silence, false, m.Catalogue.Settings().Level)
		m.Catalogue.EachTrial(t.ID, &silence, func(experimentID, variant string) {
			m.Trials.Unanswer(t.ID, experimentID, variant, &silence)
		})
	}
	mr, level := t.models[o.ModelID], m.Catalogue.Settings().Level
	if mr != nil && level >= labels.Level {
		_, answers = monitor.Response(mr.spec, o, level)
	}
	if answers && mr != nil && monitor.CountsSilence(mr.spec, level) {
		m.Monitor.Unrespond(mr.TenantID, mr.ID, decision.Time(silence.At), ctx.at, false)
	}
}

// silenceWindow returns the reward window of an outcome's decision where its silence would be
// recorded, else 0.
func (m *Machine) silenceWindow(t *tenantRuntime, o *decision.Outcome) decision.Time {
	if mr := t.models[o.ModelID]; mr != nil && m.Directory.silent.Has(t.ID, mr.spec.Family) {
		return m.Directory.silent.Window(mr.ID, mr.spec)
	}
	return 0
}

func applyNameOffers(m *Machine, _ *entryContext, tenant string, c command.NameOffers) (Nothing, error) {
	m.Offers.Rename(tenant, c.Names)
	return Nothing{}, nil
}
