package machine

import (
	"fmt"
	"sync/atomic"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/optimization"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/internal/wire"
	"github.com/praetor-engine/praetor/snapshot"
)

var optimizationCommands = []declared{
	on(command.KindCreateOptimization, applyCreateOptimization, audits("create", auditedOptimizations, func(c command.CreateOptimization) string { return c.ID })).growing().staying(),
	on(command.KindUpdateOptimization, applyUpdateOptimization, audits("update", auditedOptimizations, func(c command.UpdateOptimization) string { return c.ID })).staying(),
	on(command.KindForgetVisitors, applyForgetVisitors, audits("forget-visitors", auditedOptimizations, func(c command.ForgetVisitors) string { return c.ID })),
	on(command.KindCreateOptimizationModel, applyCreateOptimizationModel, audits("create", auditedOptimizationModels, func(c command.CreateOptimizationModel) string { return c.ModelID })),
	on(command.KindDeleteOptimizationModel, applyDeleteOptimizationModel, audits("delete", auditedOptimizationModels, func(c command.ModelRef) string { return c.ID })),
	on(command.KindBeginOptimizationTraining, applyBeginOptimizationTraining, unaudited("a training has an entry when its result is there")),
	on(command.KindEndOptimizationTraining, applyEndOptimizationTraining, unaudited("a training has an entry when its result is there")),
	on(command.KindInstallOptimizationTraining, applyInstallOptimizationTraining, audits("train", auditedOptimizationModels, func(c command.InstallOptimizationTraining) string { return c.ModelID })),
	{kind: command.KindRecordEvents, apply: applyRecordEvents, audit: unaudited("what visitors do is no change of anybody's"), growth: Growth{Grows: true}},
}

var (
	auditedOptimizations = &auditedEntity{"optimization", viewOptimization, []string{"updatedAt", "periods"}}
	// Without a training's marks.
	auditedOptimizationModels = &auditedEntity{"optimizationModel", viewOptimizationModel, []string{"updatedAt", "run", "runAt", "node", "before"}}
)

// Optimization finds a tenant's optimization; another tenant's is not found.
// It takes no lock and does not allocate.
func (d *Directory) Optimization(tenantID, id string) (*Optimization, error) {
	if rt := d.Optimizations()[id]; rt != nil && rt.TenantID == tenantID {
		return rt, nil
	}
	return nil, optimization.NotFound(id)
}

// Optimization is an optimization in this process: its actor and what the
// registry has of it.
type Optimization struct {
	ID       string
	TenantID string
	Plan     *optimization.Plan
	Actor    *actors.Optimization
	current  atomic.Pointer[OptimizationDetail]
	batch    []optimization.Event // of the apply goroutine: what the entry brings
}

// Record returns what the registry has of the optimization.
func (rt *Optimization) Record() *OptimizationDetail { return rt.current.Load() }

// OptimizationDetail is an optimization with its newest model.
type OptimizationDetail struct {
	*optimization.Optimization
	Model *optimization.Model `json:"model"`
}

// refreshOptimization publishes an optimization as the registry has it.
func (m *Machine) refreshOptimization(o *optimization.Optimization) *OptimizationDetail {
	d := &OptimizationDetail{o, m.Optimizations.Current(o)}
	m.serving[o.Sequence].current.Store(d)
	return d
}

// startOptimization gives an optimization its actor. The directory is the caller's
// to tell.
func (m *Machine) startOptimization(o *optimization.Optimization, b actors.OptimizationInitial) (*Optimization, error) {
	plan, err := o.Plan()
	if err != nil {
		return nil, err
	}
	b.ID, b.Plan, b.Account = o.ID, plan, m.Shares.Account(m.tenants[o.TenantID].Owner())
	rt := &Optimization{ID: o.ID, TenantID: o.TenantID, Plan: plan, Actor: m.actors.SpawnOptimization(b)}
	m.serving[o.Sequence] = rt
	m.refreshOptimization(o)
	return rt, nil
}

// putOptimization adds (or with nil removes) an optimization.
func (d *Directory) putOptimization(id string, rt *Optimization) {
	next := replaced(d.Optimizations(), id, rt)
	d.optimizations.Store(&next)
}

// applyCreateOptimization checks again what the proposer checked: it may have been
// another build.
func applyCreateOptimization(m *Machine, ctx *entryContext, tenant string, c command.CreateOptimization) (*OptimizationDetail, error) {
	if _, err := c.Definition.Plan(); err != nil {
		return nil, err
	}
	o, err := m.Optimizations.Create(tenant, c.ID, c.ModelID, &c.Definition, ctx.at)
	if err != nil {
		return nil, err
	}
	rt, err := m.startOptimization(o, actors.OptimizationInitial{})
	if err != nil {
		return nil, err // of a definition that was found valid above
	}
	m.Directory.putOptimization(o.ID, rt)
	return rt.Record(), nil
}

func applyUpdateOptimization(m *Machine, ctx *entryContext, tenant string, c command.UpdateOptimization) (*OptimizationDetail, error) {
	if err := c.Patch.Check(); err != nil {
		return nil, err
	}
	o, err := m.Optimizations.Patch(tenant, c.ID, &c.Patch, ctx.at, m.Catalogue.Settings().Level >= command.LevelPeriods)
	if err != nil {
		return nil, err
	}
	return m.refreshOptimization(o), nil
}

func applyForgetVisitors(m *Machine, ctx *entryContext, tenant string, c command.ForgetVisitors) (Nothing, error) {
	o, err := m.Optimizations.Optimization(tenant, c.ID)
	if err == nil {
		m.serving[o.Sequence].Actor.Send(&actors.ForgetVisitors{Index: ctx.index, Storing: command.StoringOfErased(m.Catalogue.Settings().Level), All: true, Pending: ctx.pending})
	}
	return Nothing{}, err
}

func applyCreateOptimizationModel(m *Machine, ctx *entryContext, tenant string, c command.CreateOptimizationModel) (*OptimizationDetail, error) {
	o, _, err := m.Optimizations.CreateModel(tenant, c.ID, c.ModelID, ctx.at)
	if err != nil {
		return nil, err
	}
	m.serving[o.Sequence].Actor.Send(&actors.ForgetTrained{Index: ctx.index, Pending: ctx.pending})
	return m.refreshOptimization(o), nil
}

func applyDeleteOptimizationModel(m *Machine, ctx *entryContext, tenant string, c command.ModelRef) (*optimization.Model, error) {
	model, err := m.Optimizations.DeleteModel(tenant, c.ID, ctx.at)
	if err != nil {
		return nil, err
	}
	rt := m.modelChanged(tenant, model)
	rt.Actor.Send(&actors.ForgetTrained{Index: ctx.index, Pending: ctx.pending})
	return model, nil
}

// modelChanged publishes an optimization whose model was changed.
func (m *Machine) modelChanged(tenant string, model *optimization.Model) *Optimization {
	o, err := m.Optimizations.Optimization(tenant, model.OptimizationID)
	if err != nil {
		m.halt(err, "model %s has no optimization", model.ID) // the registry is broken
	}
	m.refreshOptimization(o)
	return m.serving[o.Sequence]
}

// BegunTraining is a training that may go on: the model as it then was, and what was
// observed by then.
//
// The answer to an idempotency key has neither: nobody goes on from there.
type BegunTraining struct {
	Model    *optimization.Model        `json:"-"`
	Observed <-chan actors.Observations `json:"-"`
}

func applyBeginOptimizationTraining(m *Machine, ctx *entryContext, tenant string, c command.BeginOptimizationTraining) (*BegunTraining, error) {
	model, err := m.Optimizations.Begin(tenant, c.ModelID, ctx.index, c.Node, ctx.at)
	if err != nil {
		return nil, err
	}
	observed := make(chan actors.Observations, 1)
	m.modelChanged(tenant, model).Actor.Send(&actors.MarkObservations{
		Index: ctx.index, At: int64(ctx.at), Reply: observed, Pending: ctx.pending,
	})
	return &BegunTraining{model, observed}, nil
}

func applyEndOptimizationTraining(m *Machine, ctx *entryContext, tenant string, c command.EndOptimizationTraining) (*optimization.Model, error) {
	model, err := m.Optimizations.End(tenant, c.ModelID, c.Run, c.Problem, ctx.at)
	if err == nil {
		m.modelChanged(tenant, model)
	}
	return model, err
}

func applyInstallOptimizationTraining(m *Machine, ctx *entryContext, tenant string, c command.InstallOptimizationTraining) (*optimization.Model, error) {
	model, err := m.Optimizations.Install(tenant, c.ModelID, c.Run, &c.Summary, ctx.at)
	if err != nil {
		return nil, err
	}
	m.modelChanged(tenant, model).Actor.Send(&actors.InstallTrained{
		Index: ctx.index, State: string(c.State), Arms: c.Arms, Pending: ctx.pending,
	})
	return model, nil
}

// applyRecordEvents gives the events to the optimizations that they concern. Those
// of a tenant's request are answered with what became of each, by the actors, before
// the entry is visible.
func applyRecordEvents(m *Machine, ctx *entryContext, h *command.Header, payload string) (any, error) {
	r := wire.NewReader(payload)
	events := optimization.ReadEvents(&r, int64(ctx.at))
	if err := r.Close(); err != nil {
		return nil, &decision.Error{Kind: decision.KindInternal, Op: "engine.Apply", Msg: "the events cannot be read", Err: err}
	}
	var touched []*Optimization
	give := func(rt *Optimization, e *optimization.Event) {
		if len(rt.batch) == 0 {
			touched = append(touched, rt)
		}
		rt.batch = append(rt.batch, *e)
	}
	outcomes := []*optimization.Outcome(nil)
	places := []int(nil)
	for i := range events {
		e := &events[i]
		for _, rt := range m.concerned(h.Tenant, e) {
			if h.Tenant != "" {
				e.Outcome = new(optimization.Outcome)
				outcomes, places = append(outcomes, e.Outcome), append(places, i)
			}
			give(rt, e)
		}
	}
	level := m.Catalogue.Settings().Level
	for _, rt := range touched {
		rt.Actor.Send(&actors.RecordEvents{
			Index: ctx.index, At: int64(ctx.at), Periods: rt.Record().Periods, Events: rt.batch, Pending: ctx.pending,
			Storing: command.Storing(level), Trims: level >= command.LevelTrim,
		})
		rt.batch = nil
	}
	if h.Tenant == "" {
		return Nothing{}, nil
	}
	return &RecordedEvents{len(events), outcomes, places}, nil
}

// RecordedEvents is the result of a request's events. The outcomes are the actors'
// to write until the entry is visible.
type RecordedEvents struct {
	events   int
	outcomes []*optimization.Outcome
	places   []int // of the event of each outcome
}

// ByEvent returns the result of each event: of one that concerned several
// optimizations the best.
func (r *RecordedEvents) ByEvent() []optimization.Outcome {
	all := make([]optimization.Outcome, r.events)
	for i, o := range r.outcomes {
		all[r.places[i]] = max(all[r.places[i]], *o)
	}
	return all
}

// concerned returns the optimizations that an event is for: of a tenant, if there is
// one.
func (m *Machine) concerned(tenant string, e *optimization.Event) []*Optimization {
	if e.Sequence != 0 {
		if rt := m.serving[e.Sequence]; rt != nil && (tenant == "" || rt.TenantID == tenant) {
			return []*Optimization{rt}
		}
		return nil
	}
	var all []*Optimization
	for _, o := range m.Optimizations.Rewarded(tenant, e.Name) {
		all = append(all, m.serving[o.Sequence])
	}
	return all
}

// stopOptimizations ends the actors of a deleted tenant's.
func (m *Machine) stopOptimizations(ctx *entryContext, tenant string) {
	for _, o := range m.Optimizations.Optimizations(tenant) {
		m.serving[o.Sequence].Actor.Stop(ctx.pending)
		delete(m.serving, o.Sequence)
		m.Directory.putOptimization(o.ID, nil)
	}
}

// captureOptimizations asks every optimization for its state or for a fingerprint.
func (m *Machine) captureOptimizations(what func(*actors.Optimization) <-chan actors.Captured) []state.CapturedModel {
	var all []state.CapturedModel
	for _, rt := range m.serving {
		captured := what(rt.Actor)
		all = append(all, state.CapturedModel{ID: rt.ID, State: func() <-chan actors.Captured { return captured }})
	}
	return all
}

// restoreOptimizations gives every optimization of a snapshot its actor with its
// state.
func (m *Machine) restoreOptimizations(src *snapshot.Source) error {
	states, err := state.ReadSection(src, state.SectionObservations)
	if err != nil {
		return err
	}
	initials, err := state.ReadModels(states)
	if err != nil {
		return err
	}
	next := map[string]*Optimization{}
	for _, o := range m.Optimizations.All() {
		b, ok := initials[o.ID]
		if !ok {
			return fmt.Errorf("optimization %s has no state in the snapshot", o.ID)
		}
		rt, err := m.startOptimization(o, actors.OptimizationInitial{State: b.State, Fault: b.Fault})
		if err != nil {
			return fmt.Errorf("optimization %s: %w", o.ID, err)
		}
		if f := rt.Actor.Published().Fault; f != nil && b.Fault == nil {
			m.log.Error().Str("tenant", o.TenantID).Str("optimization", o.ID).Str("reason", f.Reason).
				Msg("the optimization's stored state cannot be loaded: it is out of service until what it learned is reset")
		}
		next[o.ID] = rt
	}
	m.Directory.optimizations.Store(&next)
	return nil
}

func viewOptimization(m *Machine, tenant, id string) (string, any) {
	o, err := m.Optimizations.Optimization(tenant, id)
	if err != nil {
		return "", nil
	}
	return o.Name, o
}

func viewOptimizationModel(m *Machine, tenant, id string) (string, any) {
	model, err := m.Optimizations.Model(tenant, id)
	if err != nil {
		return "", nil
	}
	name := ""
	if o, err := m.Optimizations.Optimization(tenant, model.OptimizationID); err == nil {
		name = o.Name
	}
	return name, model
}
