package machine

import (
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
)

// flush sends what the entry recorded so far to the models that may learn from it.
func (m *Machine) flush(ctx *entryContext) {
	for _, t := range ctx.tenants {
		batch := t.batch[t.sent:]
		if len(batch) == 0 {
			continue
		}
		t.sent = len(t.batch)
		var families []string
		for i := range batch {
			if i == 0 || batch[i].Family != batch[i-1].Family {
				families = append(families, batch[i].Family)
			}
			if r := batch[i].Original; r != nil && r.Whole && r.Family == "" { // it taught every family
				families = append(families, "")
			}
		}
		slices.Sort(families)
		for _, mr := range m.audience(t, slices.Compact(families)...) {
			if mr.learns {
				since, trained := mr.Record().StateSince()
				mr.Actor.Send(&actors.Observe{Index: ctx.index, Outcomes: batch, Since: int64(since), Trained: trained, Rules: m.rules(), AnyWindow: m.Catalogue.Settings().Level >= catalogue.LevelOneWindow, ByOffer: m.followsImpressions(), NewOffers: m.Catalogue.Settings().Level >= command.LevelNewOffers, At: m.evidenceTime(ctx), Returns: m.Catalogue.Settings().Level >= evidence.LevelClock, Pending: ctx.pending})
			}
		}
	}
}

// audience returns the models that may learn from outcomes of different families, each
// once. So an outcome costs what its family costs, however many others the tenant has. An
// outcome without a family is for all. The list holds until the next call.
func (m *Machine) audience(t *tenantRuntime, families ...string) []*Model {
	m.survey(t)
	if slices.Contains(families, "") {
		t.audience = slices.AppendSeq(t.audience[:0], maps.Values(t.models))
		return t.audience
	}
	t.audience = append(t.audience[:0], t.guests...)
	for _, family := range families {
		members, _ := m.Catalogue.Members(t.ID, family)
		for _, id := range members {
			if mr := t.models[id]; !mr.guest() {
				t.audience = append(t.audience, mr)
			}
		}
	}
	return t.audience
}

func (mr *Model) guest() bool { return len(mr.spec.Filter.Families) > 0 }

// survey finds a tenant's guests and families, and what its outcomes cost, when models have changed.
func (m *Machine) survey(t *tenantRuntime) {
	if t.surveyed == m.Directory.ModelChanges() {
		return
	}
	t.surveyed, t.guests, t.families, t.audience = m.Directory.ModelChanges(), nil, nil, nil
	learners, largest := 0, 0
	for _, mr := range t.models {
		t.families.Add(mr.spec.Family)
		if mr.guest() {
			t.guests = append(t.guests, mr)
		}
		if mr.learns {
			learners++
			members, _ := m.Catalogue.Members(t.ID, mr.spec.Family)
			largest = max(largest, len(members))
		}
	}
	m.Shares.Of(t.ID).SetLearners(learners, largest+len(t.guests))
}

// answered marks the decision of an outcome, where this node made it, as one whose silence
// means nothing any more: when the outcome was a label for every model that learns from
// silence. It reports whether this node is to rejoin the outcome.
func (m *Machine) answered(ctx *entryContext, t *tenantRuntime, o *decision.Outcome) (awaited bool) {
	if m.local.Pending == nil || o.Type == decision.NoResponse {
		return false
	}
	m.survey(t) // now, and not under the lock of Label, which rankings need
	m.local.Pending.Label(t.Ordinal, t.ID, o.DecisionID, ctx.at, o.Class == decision.Positive, func(family string) bool {
		if !o.Means(family) {
			return false
		}
		if o.MayRejoin(m.Catalogue.Settings().Level) && m.Directory.silent.Has(t.ID, family) {
			m.Unjoined.Store(ctx.index)
			if awaited = m.Catalogue.Settings().Level >= command.LevelRejoin; awaited && o.Family == "" && o.Class == decision.Neutral {
				return false // its earlier outcomes may be those of another family: the rejoin knows
			}
		}
		return m.labelled(t, family, o)
	})
	return awaited
}

// labelled reports whether, with an outcome, a family's decision has a label for all who wait for its silence.
func (m *Machine) labelled(t *tenantRuntime, family string, o *decision.Outcome) bool {
	for _, mr := range m.audience(t, family) {
		if mr.spec.LearnsSilence(family) && !mr.spec.Labelled(o) {
			return false
		}
	}
	return !m.Directory.silent.Awaits(t.ID, family, o)
}
