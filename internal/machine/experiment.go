package machine

import (
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/scoring"
	"github.com/praetor-engine/praetor/internal/wire"
)

var experimentCommands = []declared{
	on(command.KindCreateExperiment, applyCreateExperiment, audits("create", auditedExperiments, func(c command.CreateExperiment) string { return c.ID })).growing().staying(),
	on(command.KindUpdateExperiment, applyUpdateExperiment, audits("update", auditedExperiments, func(c command.UpdateExperiment) string { return c.ID })),
	on(command.KindDeleteExperiment, applyDeleteExperiment, audits("delete", auditedExperiments, func(c command.ExperimentRef) string { return c.ID })),
	on(command.KindAssignCustomers, applyAssignCustomers, unaudited("who a customer's variant is follows from the experiment")),
	on(command.KindPromoteChallenger, applyPromoteChallenger, audits("promote", auditedExperiments, func(c command.PromoteChallenger) string { return c.ID }).
		with(auditExtras{claimed: func(c any) string { return c.(command.PromoteChallenger).Transition.Actor }})),
}

var auditedExperiments = &auditedEntity{"experiment", viewExperiment, []string{"updatedAt"}}

func applyCreateExperiment(m *Machine, ctx *entryContext, tenant string, c command.CreateExperiment) (*catalogue.Experiment, error) {
	x, err := m.Catalogue.CreateExperiment(tenant, c.ID, &c.Definition, c.StartedAt, ctx.at)
	if err != nil {
		return nil, err
	}
	m.refreshExperiments()
	return x, nil
}

func applyUpdateExperiment(m *Machine, ctx *entryContext, tenant string, c command.UpdateExperiment) (*catalogue.Experiment, error) {
	x, err := m.Catalogue.UpdateExperiment(tenant, c.ID, c.Fields, ctx.at)
	if err != nil {
		return nil, err
	}
	m.refreshChampions()
	return x, nil
}

func applyDeleteExperiment(m *Machine, _ *entryContext, tenant string, c command.ExperimentRef) (Nothing, error) {
	defer m.refreshChampions()
	return Nothing{}, m.Catalogue.DeleteExperiment(tenant, c.ID)
}

func applyAssignCustomers(m *Machine, ctx *entryContext, tenant string, c command.AssignCustomers) (Nothing, error) {
	r := wire.NewReader(string(c.Customers))
	hashes := experiment.ReadHashes(&r)
	if err := r.Close(); err != nil {
		return Nothing{}, &decision.Error{Kind: decision.KindInternal, Op: "engine.Apply", Msg: "the customers cannot be read", Err: err}
	}
	m.Catalogue.AssignCustomers(tenant, c.ID, c.Revision, hashes, ctx.at, c.Decisions...)
	m.refreshExperiments()
	return Nothing{}, nil
}

// endExperiments completes the experiments that a change of the tenant's models
// leaves nothing to compare. The caller publishes it, with the champions.
func (m *Machine) endExperiments(ctx *entryContext, tenant string) {
	m.Catalogue.EndExperiments(tenant, ctx.at)
}

// checkUnused is an error for a model that a running experiment uses.
func (m *Machine) checkUnused(tenant, modelID string) error {
	id := m.Catalogue.UsedBy(tenant, modelID)
	if id == "" {
		return nil
	}
	return decision.Errorf(decision.KindConflict, "the running experiment %q uses the model; force=true deletes it and completes the experiment", id)
}

// experiments are the active experiments, immutable and replaced whole.
type experiments struct {
	byID     map[string]*Experiment
	byFamily map[familyKey]*Experiment
}

// Experiment is one split of an active experiment in this process. All its
// fields may be used by any goroutine.
type Experiment struct {
	scoring.Experiment
	// before is the runtime that this one goes on from, if that may have customers
	// whom the other nodes do not know. The reporter takes it.
	before atomic.Pointer[Experiment]
}

// TakePrevious returns the runtime that this one goes on from, once.
func (x *Experiment) TakePrevious() *Experiment { return x.before.Swap(nil) }

// refreshExperiments publishes the active experiments as the catalogue has them.
func (m *Machine) refreshExperiments() {
	old := m.Directory.experiments.Load()
	next := &experiments{byID: map[string]*Experiment{}, byFamily: map[familyKey]*Experiment{}}
	m.Catalogue.EachActive(func(x catalogue.ActiveExperiment) {
		rt := m.experiment(x, old)
		next.byID[x.ID] = rt
		next.byFamily[familyKey{x.TenantID, x.Family}] = rt
	})
	m.Directory.silent.Share(m.Catalogue, func(tenant, id string) *learn.Spec { return m.tenants[tenant].models[id].spec })
	m.Directory.experiments.Store(next)
}

// experiment returns the runtime that there is for the experiment, or a new
// one that goes on from it.
func (m *Machine) experiment(x catalogue.ActiveExperiment, old *experiments) *Experiment {
	rt := &Experiment{Experiment: scoring.Experiment{ActiveExperiment: x, Decisions: make(experiment.DecisionCounters, len(x.Plan.Variants))}}
	models := m.tenants[x.TenantID].models
	for _, v := range x.Plan.Variants {
		rt.Models = append(rt.Models, models[v.ModelID])
	}
	var had *Experiment
	if old != nil {
		had = old.byID[x.ID]
	}
	if had == nil || had.TenantID != x.TenantID {
		rt.Seen, rt.Shadow = &experiment.Seen{}, scoring.NewShadowStats(nil, x.Plan)
		return rt
	}
	const champion = 1
	if had.ActiveExperiment == x && had.Models[champion] == rt.Models[champion] {
		return had
	}
	rt.Seen, rt.Shadow = had.Seen, scoring.NewShadowStats(had.Shadow, x.Plan)
	if had.Revision == x.Revision && len(had.Decisions) == len(rt.Decisions) {
		rt.Decisions = had.Decisions
	}
	if !had.Fresh.Empty() || had.before.Load() != nil {
		rt.before.Store(had)
	}
	return rt
}

// Experiment finds an active experiment by its id, nil when it is not active.
func (d *Directory) Experiment(id string) *scoring.Experiment {
	if x := d.Experiments()[id]; x != nil {
		return &x.Experiment
	}
	return nil
}

func viewExperiment(m *Machine, tenant, id string) (string, any) {
	x, err := m.Catalogue.Experiment(tenant, id)
	if err != nil {
		return "", nil
	}
	return x.Name, x
}
