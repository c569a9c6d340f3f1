package machine

import (
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/monitor"
)

var monitorCommands = []declared{
	on(command.KindObserve, applyObserve, unaudited("counts what models did")),
	on(command.KindDrifted, applyDrifted, unaudited("counts what models did")),
}

// track returns where the scores of a model are recorded; nil: nowhere.
func (m *Machine) track(owner string, rec *catalogue.ModelRecord) *monitor.Track {
	if m.local.Recorder == nil {
		return nil
	}
	return m.local.Recorder.Track(owner, rec.TenantID, rec.ID)
}

// countForModel counts an outcome for the model that it names.
func (m *Machine) countForModel(ctx *entryContext, t *tenantRuntime, o *decision.Outcome) {
	if mr := t.models[o.ModelID]; mr != nil {
		if positive, ok := monitor.Response(mr.spec, o, m.Catalogue.Settings().Level); ok {
			m.Monitor.Respond(mr.TenantID, mr.ID, decision.Time(o.At), ctx.at, positive, o.Type == decision.NoResponse)
			m.Monitor.Changed(mr.TenantID, mr.ID, mr.spec, o, ctx.at, positive)
			if o.Counted != nil && o.Counted.OfferID != o.OfferID && m.followsImpressions() && !o.Follows(m.Catalogue.ImpressionTypes(t.ID)) {
				m.Monitor.Unshown(mr.TenantID, mr.ID, decision.Time(o.At), ctx.at, positive)
			}
		}
	}
}

// join joins an outcome to the score that it followed, where this node served that.
func (m *Machine) join(t *tenantRuntime, o *decision.Outcome) {
	if m.local.Recorder == nil || o.InOutage {
		return
	}
	m.local.Recorder.Join(t.ID, o, m.silenceWindow(t, o), func(model string) (positive, ok bool) {
		mr := t.models[model]
		if mr == nil {
			return false, false
		}
		return monitor.Response(mr.spec, o, m.Catalogue.Settings().Level)
	})
}

// applyObserve adds what a node learned to what all know. What is about a model
// that is gone is dropped.
func applyObserve(m *Machine, ctx *entryContext, _ string, c command.ServedScores) (Nothing, error) {
	for i := range c.Deltas {
		d := &c.Deltas[i]
		if t := m.tenants[d.Tenant]; t == nil || t.models[d.Model] == nil {
			continue
		}
		if err := m.Monitor.Add(d, ctx.at); err != nil {
			m.log.Error().Err(err).Str("model", d.Model).Msg("what a node learned of served scores is not in order and was dropped")
		}
	}
	return Nothing{}, nil
}

func applyDrifted(m *Machine, ctx *entryContext, tenant string, c command.Drifted) (Nothing, error) {
	if _, _, err := m.runtime(tenant, c.ID); err != nil {
		return Nothing{}, err
	}
	m.Monitor.Drifted(tenant, c.ID, c.Drifts, ctx.at)
	return Nothing{}, nil
}
