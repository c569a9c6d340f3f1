package machine

import (
	"errors"
	"fmt"
	"strings"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/state"
)

// A tenant moves to another cluster as what a snapshot has of it: the sections, with this tenant
// alone in them, and its entries in the history's database. state.ExportTenant reads them from a
// snapshot. There each piece is a command; when all are there, the tenant is restored from them
// as a node is from a snapshot.
//
// Ids of interactions and events are places in the log that made them. The other log may be
// younger: its positions leap ahead (catalogue.Catalogue.Lead), so that ids stay as they are.

var moveCommands = []declared{
	on(command.KindMoveTenant, applyMoveTenant, audits("move", auditedTenants, func(c command.MoveTenant) string { return c.ID })),
	{kind: command.KindImportTenant, apply: applyImportTenant, audit: unaudited("the tenant has an entry when it is complete"), growth: Growth{Grows: true}},
	on(command.KindLeap, applyLeap, unaudited("changes nothing that exists")),
}

// applyLeap leaves out positions, as after a recovery.
func applyLeap(m *Machine, _ *entryContext, _ string, c command.Leap) (Nothing, error) {
	m.Catalogue.Lead += c.By
	return Nothing{}, nil
}

// ReasonMoves refines the refusal of a write that waits for its tenant to move.
const ReasonMoves = "tenant_moves"

// waits is the error of a write that comes while the tenant is between two clusters.
func waits(m *catalogue.Move, kind command.Kind, steady decision.Time) error {
	changesPast := kind == command.KindEraseCustomer || kind == command.KindUndoImport
	if at := m.At(steady); at == catalogue.Home || at == catalogue.Copying && !changesPast {
		return nil
	}
	return &decision.Error{Kind: decision.KindUnavailable, Reason: ReasonMoves, Msg: "the tenant is moving to another cluster, which takes writes in a moment; nothing was written, try again"}
}

func applyMoveTenant(m *Machine, ctx *entryContext, _ string, c command.MoveTenant) (catalogue.Tenant, error) {
	var err error
	t := m.tenants[c.ID]
	switch {
	case c.To == catalogue.Arriving:
		_, err = applyCreateTenant(m, ctx, "", command.CreateTenant{ID: c.ID, Name: c.ID})
		if t = m.tenants[c.ID]; err != nil {
			return catalogue.Tenant{}, err
		}
	case t == nil:
		return catalogue.Tenant{}, decision.Errorf(decision.KindNotFound, "tenant %q does not exist", c.ID)
	default:
		if err := t.CheckStep(c.To, c.Attempt, ctx.steady); err != nil {
			return t.Tenant, err
		}
	}
	if c.To == catalogue.Entering {
		return m.adopt(ctx, t, c.MaxDrop)
	}
	move := t.Step(c.To, c.Attempt, ctx.at, m.Catalogue.Settings().Level)
	if c.Lease > 0 {
		move.Until = ctx.steady + c.Lease
	}
	if t.Tenant, err = m.Catalogue.SetMove(c.ID, move); err == nil {
		m.refreshTenants()
	}
	return t.Tenant, err
}

// levelMoveRaises is the level from which the pieces of a tenant raise the level of the settings to theirs.
const levelMoveRaises = 13

// applyImportTenant takes pieces of a tenant: after "id" or "id/attempt", and the position up to
// which its log was when they were read. Without an attempt the first make the tenant.
func applyImportTenant(m *Machine, ctx *entryContext, h *command.Header, payload string) (any, error) {
	id, position, pieces, err := state.ReadPieces(payload)
	if err != nil {
		return nil, decision.Errorf(decision.KindBadRequest, "the pieces of a tenant cannot be read: %v", err)
	}
	id, attempt, _ := strings.Cut(id, "/")
	t := m.tenants[id]
	switch {
	case t == nil && attempt == "":
		if _, err := applyMoveTenant(m, ctx, "", command.MoveTenant{ID: id, To: catalogue.Arriving}); err != nil {
			return nil, err
		}
		t = m.tenants[id]
	case t == nil || t.Attempt != attempt:
		return nil, decision.Errorf(decision.KindConflict, "another move of tenant %q has taken over, or this one was undone", id)
	case t.Place != catalogue.Arriving:
		return nil, decision.Errorf(decision.KindConflict, "tenant %q exists already", id)
	}
	// The tenant may have state of the command's level, which the rules of a lower level would damage.
	// The command has ended the rollback window already, so the settings need not wait for its end.
	if s := m.Catalogue.Settings(); h.Level >= levelMoveRaises && s.Level < h.Level {
		s.Level = h.Level
		m.Catalogue.SetSettings(s)
		m.refreshSettings()
		m.refreshExperiments()
	}
	if position > ctx.index {
		m.Catalogue.Lead += position - ctx.index
	}
	for _, p := range pieces {
		if p.Section != "" {
			ctx.batch.PutState(t.Ordinal, p.Section, p.Number, []byte(p.Value))
		} else if err := ctx.batch.Import(t.Ordinal, p.Key, p.Value); err != nil {
			return nil, err // the tenant is incomplete, as it was
		}
	}
	return Nothing{}, nil
}

// section joins the parts of a section that was brought in pieces.
func (m *Machine) section(t *tenantRuntime, name string) (string, error) {
	var b strings.Builder
	for n := uint64(1); ; n++ {
		part, err := m.History.State(t.Ordinal, name, n)
		if decision.KindOf(err) == decision.KindNotFound {
			return b.String(), nil
		}
		if err != nil {
			m.halt(err, "cannot read a piece of tenant %s", t.ID)
		}
		b.Write(part)
	}
}

// adopt makes the tenant of its pieces.
func (m *Machine) adopt(ctx *entryContext, t *tenantRuntime, maxDrop float64) (catalogue.Tenant, error) {
	read := func(name string) (string, error) { return m.section(t, name) }
	others := state.New(monitor.NewStore())
	if err := others.Restore(read); err != nil {
		return t.Tenant, incomplete(err)
	}
	initials, err := m.initials(read, state.SectionModels)
	observed, otherErr := m.initials(read, state.SectionObservations)
	if err = errors.Join(err, otherErr); err != nil {
		return t.Tenant, incomplete(err)
	}
	if _, ok := others.Catalogue.Tenant(t.ID); !ok {
		return t.Tenant, incomplete(fmt.Errorf("the registry does not have it"))
	}
	for _, rec := range others.Catalogue.AllModels() {
		b, ok := initials[rec.ID]
		if !ok || m.Directory.Models().Get(rec.ID) != nil {
			return t.Tenant, incomplete(fmt.Errorf("model %s has no state, or is here already", rec.ID))
		}
		spec, err := modelconfig.SpecOf(&rec.Model)
		if err != nil {
			return t.Tenant, incomplete(fmt.Errorf("model %s: %w", rec.ID, err))
		}
		b.Spec = &spec
		initials[rec.ID] = b
	}
	for _, o := range others.Optimizations.All() {
		if _, ok := observed[o.ID]; !ok || m.Directory.Optimizations()[o.ID] != nil {
			return t.Tenant, incomplete(fmt.Errorf("optimization %s has no state, or is here already", o.ID))
		}
	}
	summaries, _ := read(state.SectionSummaries) // as above: an error would have ended the process
	if err := ctx.batch.Adopt(t.Ordinal, strings.NewReader(summaries), m.Admit(&others, ctx.steady, maxDrop)); err != nil {
		return t.Tenant, incomplete(err)
	}
	t.Tenant = m.State.Adopt(&others, t.ID, catalogue.Move{Place: catalogue.Entering, Attempt: t.Attempt})
	return t.Tenant, m.begin(ctx, t, initials, observed)
}

func incomplete(err error) error {
	if refused := (*decision.Error)(nil); errors.As(err, &refused) && refused.Reason == ReasonDropsTooMuch {
		return err
	}
	return &decision.Error{Kind: decision.KindConflict, Msg: "the tenant is not complete: " + err.Error(), Err: err}
}

func (m *Machine) initials(read func(string) (string, error), name string) (map[string]actors.Initial, error) {
	form, err := read(name)
	if err != nil {
		return nil, err
	}
	return state.ReadModels(form)
}

// begin gives what a tenant brought its actors, and shows it to readers.
func (m *Machine) begin(ctx *entryContext, t *tenantRuntime, initials, observed map[string]actors.Initial) error {
	for _, rec := range m.Catalogue.AllModels() {
		if rec.TenantID == t.ID {
			m.Directory.put(m.start(rec, initials[rec.ID]))
		}
	}
	for _, o := range m.Optimizations.Optimizations(t.ID) {
		rt, err := m.startOptimization(o, actors.OptimizationInitial{State: observed[o.ID].State, Fault: observed[o.ID].Fault})
		if err != nil {
			return err
		}
		m.Directory.putOptimization(o.ID, rt)
	}
	m.refreshTenants()
	m.refreshKeys()
	m.refreshChampions()
	m.publish(ctx, m.Own...)
	chain, events := AuditChain{t.Ordinal, m.Catalogue.AuditChain(t.ID)}, m.Events.View(t.ID)
	ctx.batch.OnCommit(func() {
		m.Directory.audits.Store(t.ID, chain)
		m.Directory.events.Store(t.ID, events)
		m.local.Changed(t.ID)
	})
	return nil
}
