package machine

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/idempotency"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/wire"
)

// applyRecord records the outcomes of one request, each by itself.
func (m *Machine) applyRecord(ctx *entryContext, h *command.Header, r *wire.Reader) any {
	t := m.tenants[h.Tenant]
	if t == nil {
		return &reply{err: decision.Errorf(decision.KindNotFound, "tenant %q does not exist", h.Tenant)}
	}
	// They are read to where the actors get them from; what is not recorded makes room.
	all, recorded := command.ReadRecord(r, t.batch, nil)
	if err := r.Close(); err != nil {
		return &reply{err: &decision.Error{Kind: decision.KindInternal, Op: "engine.Apply", Msg: "the outcomes cannot be read", Err: err}}
	}
	if err := waits(&t.Move, h.Kind, ctx.steady); err != nil {
		return &reply{err: err}
	}
	if len(t.batch) == 0 {
		ctx.tenants = append(ctx.tenants, t)
	}
	outcomes := all[len(t.batch):]
	results := make([]OutcomeResult, len(outcomes))
	n := 0
	for i := range outcomes {
		if results[i] = m.recordOne(ctx, h, t, &outcomes[i], &recorded[i]); results[i].Err != nil || results[i].Duplicate {
			continue
		}
		if n < i {
			outcomes[n] = outcomes[i]
		}
		n++
	}
	t.batch = all[:len(t.batch)+n]
	return &reply{value: results}
}

func (m *Machine) recordOne(ctx *entryContext, h *command.Header, t *tenantRuntime, o *decision.Outcome, rec *command.Recorded) OutcomeResult {
	var key idempotency.Key
	if o.IdempotencyKey != "" {
		key = idempotency.KeyOf(t.KeyNumber(), idempotency.Outcome, o.IdempotencyKey)
		first, err := m.Answers.Find(t.Ordinal, key, rec.Fingerprint, ctx.steady)
		if err != nil {
			return OutcomeResult{Err: err}
		}
		if first != nil {
			return OutcomeResult{ID: first.ID, Classification: first.Class, At: first.RecordedFor, Duplicate: true}
		}
	}
	class, impression, ok := m.Catalogue.ResolveOutcome(t.ID, o.Type)
	if !ok {
		return OutcomeResult{Err: errUnknownOutcome(o.Type)}
	}
	if o.CustomerID == "" && !o.Joined || m.Erasures.HasJoined(t.ID, o, func() decision.Time { return m.silenceWindow(t, o) }) {
		return OutcomeResult{Err: pending.ErrNoDecision(o)}
	}
	o.Class, o.ByContact = class, m.Catalogue.Settings().Level >= offers.LevelDelays
	if impression && o.Joined && m.local.Pending != nil && m.followsImpressions() {
		m.local.Pending.Show(t.Ordinal, t.ID, o)
	}
	if level := m.Catalogue.Settings().Level; o.Provisional {
		if pending.Keyed(o.DecisionID) && m.Labels.CountsAgain(t.Ordinal, o, ctx.at, level) {
			return OutcomeResult{Duplicate: true}
		}
		o.Earlier = m.Labels.BeforeSilence(t.Ordinal, o, level)
		m.count(ctx, t, o, false)
		return OutcomeResult{} // nothing happened that the history could have
	}
	awaited := false
	if o.Original != nil {
		if !m.rejoin(ctx, t, o, impression) {
			return OutcomeResult{Duplicate: true}
		}
	} else if o.DecisionID != "" {
		o.Earlier = m.Labels.Add(t.Ordinal, o, ctx.at, m.Catalogue.Settings().Level)
		if m.repeatsSilence(h, o) {
			return OutcomeResult{Duplicate: true}
		}
		awaited = m.answered(ctx, t, o)
	}
	m.Labels.Show(t.Ordinal, o, impression, m.Catalogue.Settings().Level)
	ctx.batch.Record(t.Ordinal, o, []byte(rec.Encoded), impression)
	m.count(ctx, t, o, impression)
	if !awaited {
		m.join(t, o)
	}
	if o.IdempotencyKey != "" {
		m.Answers.Add(&idempotency.Answer{
			Key: key, Tenant: t.Ordinal, Fingerprint: rec.Fingerprint, At: ctx.steady,
			ID: o.ID, Class: class, RecordedFor: decision.Time(o.At),
		})
	}
	return OutcomeResult{ID: o.ID, Classification: class, At: decision.Time(o.At)}
}

// rejoin puts an outcome in the place of the one that it repeats; false if that has happened before.
func (m *Machine) rejoin(ctx *entryContext, t *tenantRuntime, o *decision.Outcome, impression bool) bool {
	recorded, level := o.AsRecorded(), m.Catalogue.Settings().Level
	o.Class, o.Before, o.Earlier, o.Shown = recorded.Class, recorded.Before, recorded.Earlier, recorded.Shown
	first := m.Labels.Rejoin(t.Ordinal, o, ctx.at, level)
	if first {
		m.Offers.Undo(t.ID, &recorded, impression, level)
		if mr := t.models[recorded.ModelID]; mr != nil && o.InOutage { // its silence will not count
			if positive, ok := monitor.Response(mr.spec, &recorded, level); ok {
				m.Monitor.Unrespond(t.ID, mr.ID, decision.Time(o.At), ctx.at, positive)
			}
		}
		if o.InOutage && catalogue.Labels(&recorded) && o.ImportID == "" { // the undo of an import does this
			m.Catalogue.EachTrial(t.ID, &recorded, func(experimentID, variant string) {
				m.Trials.Unanswer(t.ID, experimentID, variant, o)
			})
		}
	} else if recorded.Family == "" {
		o.Earlier = nil // they may be those of another family
	}
	m.answered(ctx, t, o)
	return first
}

// repeatsSilence reports whether a node sends a silence that is recorded already, as it does after a
// write in doubt. An idempotency key for each silence would take the memory of the clients' keys.
func (m *Machine) repeatsSilence(h *command.Header, o *decision.Outcome) bool {
	return o.Type == decision.NoResponse && h.KeyID == "" && m.Catalogue.Settings().Level >= labels.LevelOneSilence &&
		slices.Contains(o.Earlier, decision.OutcomeKind{Type: o.Type, Class: o.Class})
}

func errUnknownOutcome(key string) error {
	return decision.Invalid("outcome", "want the key of an outcome type, got %q", key)
}

func (m *Machine) followsImpressions() bool {
	return m.Catalogue.Settings().Level >= pending.LevelShown
}

// OutcomeInput is one outcome as a client sent it.
type OutcomeInput struct {
	decision.Outcome
	// Fingerprint identifies the content for the idempotency key: a hash of the
	// fields as sent, so that a defaulted time does not change it.
	Fingerprint uint64
}

// OutcomeResult is what became of one outcome.
type OutcomeResult struct {
	Err            error // nil when recorded or a duplicate
	ID             decision.InteractionID
	Classification decision.Classification
	At             decision.Time
	Duplicate      bool
}
