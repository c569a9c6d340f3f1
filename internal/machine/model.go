package machine

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

var modelCommands = []declared{
	on(command.KindCreateModel, applyCreateModel, audits("create", auditedModels, func(c command.CreateModel) string { return c.ID }).with(auditExtras{details: creationDetails})).growing(),
	on(command.KindImportModel, applyImportModel, audits("import", auditedModels, func(c command.ImportModel) string { return c.ID }).with(auditExtras{details: importDetails})).growing(),
	on(command.KindUpdateModel, applyUpdateModel, audits("update", auditedModels, func(c command.UpdateModel) string { return c.ID }).with(auditExtras{details: updateDetails, endsExperiments: true})),
	on(command.KindDeleteModel, applyDeleteModel, audits("delete", auditedModels, func(c command.DeleteModel) string { return c.ID }).with(auditExtras{endsExperiments: true})),
	on(command.KindInstallTraining, applyInstallTraining, audits("train", auditedModels, func(c command.InstallTraining) string { return c.ID })),
	on(command.KindResetLearning, applyResetLearning, audits("reset-learning", auditedModels, func(c command.ModelRef) string { return c.ID })),
	on(command.KindResetInput, applyResetInput, audits("reset-input", auditedModels, func(c command.ResetInput) string { return c.ID }).with(auditExtras{details: inputDetails})),
	on(command.KindRestoreVersion, applyRestoreVersion, audits("restore", auditedModels, func(c command.RestoreVersion) string { return c.ID }).with(auditExtras{details: restoreDetails})),
	on(command.KindAdapt, applyAdapt, audits("reset-offer", auditedModels, func(c command.Adapt) string { return c.ID }).with(auditExtras{details: adaptationDetails})),
	on(command.KindUpgradeModel, applyUpgradeModel, audits("upgrade", auditedModels, func(c command.UpgradeModel) string { return c.NewID }).
		with(auditExtras{details: upgradeDetails, experiment: func(c any) string { return c.(command.UpgradeModel).ExperimentID }})).growing(),
	on(command.KindTransition, applyTransition, audits("transition", auditedModels, func(c command.Transition) string { return c.ID }).
		with(auditExtras{details: transitionDetails, claimed: func(c any) string { return c.(command.Transition).Transition.Actor }, also: displaced, endsExperiments: true})).staying(),
}

// The history of metrics has the metrics as its newest, and the entry has the time.
var auditedModels = &auditedEntity{"algorithmModel", viewModel, []string{"metricsHistory", "updatedAt"}}

// withoutState returns the fields of a model but its state. The proposer has loaded that, and
// the model's actor does; once more here would hold up the log for as long. Should the actor
// fail, as it may where the proposer was another build, the model is faulted and no other.
func withoutState(f catalogue.ModelFields) *catalogue.ModelFields {
	f.ModelState = nil
	return &f
}

// applyCreateModel checks again what the proposer checked: it may have been
// another build.
func applyCreateModel(m *Machine, ctx *entryContext, tenant string, c command.CreateModel) (*catalogue.Model, error) {
	if err := modelconfig.CheckCreate(withoutState(c.Fields)); err != nil {
		return nil, err
	}
	spec, err := modelconfig.SpecOf(modelconfig.ModelOf(&c.Fields))
	if err != nil {
		return nil, err
	}
	rec, err := m.Catalogue.CreateModel(tenant, c.ID, &c.Fields, ctx.at)
	if err != nil {
		return nil, err
	}
	initial := actors.Initial{ID: rec.ID, Spec: &spec, JSON: stateOf(&c.Fields), Index: ctx.index, At: m.evidenceTime(ctx)}
	if c.Evidence != nil {
		initial.EvidenceState, initial.Since = c.Evidence, m.since(ctx, m.tenants[tenant], c.Through)
	}
	m.Directory.put(m.start(rec, initial))
	return &rec.Model, nil
}

// stateOf returns the state that the fields bring, nil when they bring none.
func stateOf(f *catalogue.ModelFields) []byte {
	if modelconfig.Absent(f.ModelState) {
		return nil
	}
	return f.ModelState
}

// start gives a model its actor. The caller updates the directory.
func (m *Machine) start(rec *catalogue.ModelRecord, b actors.Initial) *Model {
	mr := m.spawn(rec, b)
	m.tenants[rec.TenantID].models[rec.ID] = mr
	return mr
}

// spawn is start without the model's tenant. Several goroutines may call it while nothing is applied.
func (m *Machine) spawn(rec *catalogue.ModelRecord, b actors.Initial) *Model {
	t := m.tenants[rec.TenantID]
	b.Evidence, b.Spec.Family, b.Account = modelconfig.EvidenceOf(&rec.Model, b.Spec), rec.Family, m.Shares.Account(t.Owner())
	mr := &Model{ID: rec.ID, TenantID: rec.TenantID, Ordinal: t.Ordinal, Actor: m.actors.Spawn(b), track: m.track(t.Owner(), rec), directory: &m.Directory}
	if of := m.tenants[t.SandboxOf]; of != nil && t.IsSandboxOf(of.Tenant) {
		mr.owner = of.Ordinal
	}
	mr.set(rec, b.Spec, &b.Evidence)
	return mr
}

// retire ends a model's actor and drops its versions.
func (m *Machine) retire(ctx *entryContext, t *tenantRuntime, id string) {
	mr := t.models[id]
	delete(t.models, id)
	t.guests, t.audience = nil, nil // they would hold its memory until the next outcome
	m.Directory.Models().remove(id)
	m.Directory.changes.Add(1)
	m.Directory.silent.Count(t.ID, mr.spec, -1)
	m.Directory.Readers.Remove(t.ID, mr.ID, mr.spec)
	for _, s := range m.Monitor.Drop(t.ID, id, ctx.at) {
		ctx.alerts = append(ctx.alerts, closedAlert(s))
	}
	if m.local.Recorder != nil {
		m.local.Recorder.Forget(id)
	}
	mr.Actor.Stop(ctx.pending)
	ctx.batch.DeleteStates(t.Ordinal, id)
}

// applyUpdateModel checks again what the proposer checked: another update may
// have come between.
func applyUpdateModel(m *Machine, ctx *entryContext, tenant string, c command.UpdateModel) (*catalogue.Model, error) {
	_, mr, err := m.runtime(tenant, c.ID)
	if err != nil {
		return nil, err
	}
	old := &mr.Record().Model
	if err := modelconfig.CheckUpdate(old, withoutState(c.Fields)); err != nil {
		return nil, err
	}
	next := catalogue.With(old, &c.Fields)
	spec, err := modelconfig.SpecOf(next)
	if err != nil {
		return nil, err
	}
	var learner learn.Learner
	if stateOf(&c.Fields) == nil && !actors.SameLearner(*mr.spec, spec) {
		// A faulted model has no state to go on with.
		if learned := <-mr.Actor.Capture(); learned.Fault == nil {
			if learner, err = modelconfig.Load(next, learned.State); err != nil {
				return nil, err
			}
		}
	}
	rec, err := m.Catalogue.UpdateModel(tenant, c.ID, &c.Fields, cmp.Or(c.By, DefaultActor), c.Demote, ctx.at)
	if err != nil {
		return nil, err
	}
	m.endExperiments(ctx, tenant)
	defer m.refreshChampions()
	if !c.Fields.Relearns() && rec.Family == old.Family {
		mr.replace(rec)
		return &rec.Model, nil
	}
	counts := modelconfig.EvidenceOf(&rec.Model, &spec)
	modelconfig.ChangeWindow(m.Catalogue, c.ID, mr.spec.Reward.Window, spec.Reward.Window, ctx.at)
	mr.set(rec, &spec, &counts)
	if c.Fields.Relearns() {
		m.Monitor.Renew(tenant, c.ID, ctx.at)
	}
	mr.Actor.Send(&actors.Configure{Index: ctx.index, Spec: &spec, Evidence: counts, JSON: stateOf(&c.Fields), Learner: learner, At: m.evidenceTime(ctx), Pending: ctx.pending})
	return &rec.Model, nil
}

func applyDeleteModel(m *Machine, ctx *entryContext, tenant string, c command.DeleteModel) (Nothing, error) {
	if !c.Force {
		if err := m.checkUnused(tenant, c.ID); err != nil {
			return Nothing{}, err
		}
	}
	if _, err := m.Catalogue.DeleteModel(tenant, c.ID, cmp.Or(c.By, DefaultActor), ctx.at); err != nil {
		return Nothing{}, err
	}
	m.endExperiments(ctx, tenant)
	m.refreshChampions()
	m.retire(ctx, m.tenants[tenant], c.ID)
	return Nothing{}, nil
}

func applyInstallTraining(m *Machine, ctx *entryContext, tenant string, c command.InstallTraining) (*catalogue.Model, error) {
	t, mr, err := m.runtime(tenant, c.ID)
	if err = cmp.Or(err, m.Erasures.CheckTraining(tenant, c.Began)); err != nil {
		return nil, err
	}
	old := mr.Record()
	rec, err := m.Catalogue.InstallTraining(tenant, c.ID, c.Revision, c.Metrics, c.SampleCount, ctx.at)
	if err != nil {
		return nil, err
	}
	m.keepUnkept(ctx, t, mr, old)
	mr.replace(rec)
	m.Monitor.Renew(tenant, c.ID, ctx.at)
	if c.State == nil {
		m.keep(ctx, t, mr, rec.Version)
	} else {
		ctx.batch.PutState(t.Ordinal, c.ID, rec.Version, c.State)
		mr.Actor.Send(&actors.Install{
			Index: ctx.index, State: c.State, Since: m.since(ctx, t, c.Through), TrainedAt: int64(ctx.at), Rules: m.rules(), At: m.evidenceTime(ctx), Pending: ctx.pending,
		})
	}
	m.dropOldVersions(ctx, t, old, rec)
	return &rec.Model, nil
}

func applyResetLearning(m *Machine, ctx *entryContext, tenant string, c command.ModelRef) (*catalogue.Model, error) {
	t, mr, err := m.runtime(tenant, c.ID)
	if err != nil {
		return nil, err
	}
	old := mr.Record()
	if err := modelconfig.Resettable(&old.Model); err != nil {
		return nil, err
	}
	rec, err := m.Catalogue.ResetLearning(tenant, c.ID, ctx.at)
	if err != nil {
		return nil, err
	}
	m.keep(ctx, t, mr, old.Version)
	mr.replace(rec)
	m.Monitor.Renew(tenant, c.ID, ctx.at)
	mr.Actor.Send(&actors.Reset{Index: ctx.index, At: m.evidenceTime(ctx), Pending: ctx.pending})
	m.keep(ctx, t, mr, rec.Version)
	m.dropOldVersions(ctx, t, old, rec)
	return &rec.Model, nil
}

func applyRestoreVersion(m *Machine, ctx *entryContext, tenant string, c command.RestoreVersion) (*catalogue.Model, error) {
	t, mr, err := m.runtime(tenant, c.ID)
	if err != nil {
		return nil, err
	}
	state, err := m.kept(t, c.ID, c.Version)
	if err != nil {
		return nil, err
	}
	old := mr.Record()
	if _, err := modelconfig.Load(&old.Model, state); err != nil {
		return nil, err
	}
	rec, err := m.Catalogue.RestoreVersion(tenant, c.ID, c.Version, ctx.at)
	if err != nil {
		return nil, err
	}
	m.keepUnkept(ctx, t, mr, old)
	mr.replace(rec)
	m.Monitor.Renew(tenant, c.ID, ctx.at)
	ctx.batch.PutState(t.Ordinal, c.ID, rec.Version, state)
	mr.Actor.Send(&actors.Install{Index: ctx.index, State: state, At: m.evidenceTime(ctx), Pending: ctx.pending})
	m.dropOldVersions(ctx, t, old, rec)
	return &rec.Model, nil
}

// applyImportModel checks again what the proposer checked.
func applyImportModel(m *Machine, ctx *entryContext, tenant string, c command.ImportModel) (*catalogue.Model, error) {
	f := &c.Model.Fields
	if err := modelconfig.CheckCreate(withoutState(*f)); err != nil {
		return nil, err
	}
	spec, err := modelconfig.SpecOf(modelconfig.ModelOf(f))
	if err != nil {
		return nil, err
	}
	if len(c.States) != len(c.Model.Versions) {
		return nil, decision.Errorf(decision.KindInternal, "%d states for %d versions", len(c.States), len(c.Model.Versions))
	}
	rec, err := m.Catalogue.ImportModel(tenant, c.ID, &c.Model, ctx.at)
	if err != nil {
		return nil, err
	}
	m.Directory.put(m.start(rec, actors.Initial{ID: rec.ID, Spec: &spec, JSON: stateOf(f), State: c.State, Index: ctx.index, At: m.evidenceTime(ctx)}))
	for i, v := range rec.Versions {
		if c.States[i] != nil {
			ctx.batch.PutState(m.tenants[tenant].Ordinal, rec.ID, v.Version, c.States[i])
		}
	}
	return &rec.Model, nil
}

func viewModel(m *Machine, tenant, id string) (string, any) {
	rec, err := m.Catalogue.Model(tenant, id)
	if err != nil {
		return "", nil
	}
	shown := modelconfig.Shown(&rec.Model)
	return rec.Name, &shown
}

// A state that a client brings is told by its hash.
type stateSum struct {
	ModelState *audit.Sum `json:"modelState,omitempty"`
}

func stateDetails(f *catalogue.ModelFields) stateSum {
	if modelconfig.Absent(f.ModelState) {
		return stateSum{}
	}
	return stateSum{audit.SumOf(f.ModelState)}
}

func creationDetails(c, _ any) any { f := c.(command.CreateModel).Fields; return stateDetails(&f) }

func importDetails(c, _ any) any { f := c.(command.ImportModel).Model.Fields; return stateDetails(&f) }

// updateDetails names the fields that were set: a new secret shows as no other.
func updateDetails(c, _ any) any {
	f := c.(command.UpdateModel).Fields
	return struct {
		stateSum
		FieldsSet []string `json:"fieldsSet"`
	}{stateDetails(&f), fieldsSet(&f)}
}

func fieldsSet(f *catalogue.ModelFields) (names []string) {
	for name, field := range audit.Members(f) {
		if field.Set {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func restoreDetails(c, _ any) any {
	return event.RestoreDetails{Version: c.(command.RestoreVersion).Version}
}

func (m *Machine) rules() actors.Rules {
	level := m.Catalogue.Settings().Level
	return actors.Rules{
		Bounded: level >= command.LevelBounded, OfferNumbers: level >= command.LevelOfferNumbers, Smooth: level >= command.LevelSmooth,
		Terms: level >= command.LevelTerms, LateNumbers: level >= command.LevelLateNumbers, CrossHash: level >= command.LevelCrossHash,
	}
}
