package machine

import (
	"maps"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/logsetting"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/part"
	"github.com/praetor-engine/praetor/internal/scoring"
	"github.com/praetor-engine/praetor/internal/vault"
)

// Directory is what every request looks up: keys and models. Its maps are
// immutable and replaced whole when a key or a tenant comes or goes, so looking
// up takes no lock; what changes often hangs behind a pointer of the entry.
type Directory struct {
	Readers    modelconfig.Readers
	principals atomic.Pointer[map[catalogue.KeyHash]*catalogue.Principal]
	level      atomic.Uint32
	pepper     atomic.Pointer[vault.Pepper]
	foreign    atomic.Pointer[map[string]*vault.Pepper] // of tenants that came from another cluster
	models     atomic.Pointer[Models]
	tenants    atomic.Pointer[map[string]catalogue.Tenant]
	champions  atomic.Pointer[map[familyKey]*Model]
	silent     modelconfig.SilentFamilies
	changes    atomic.Uint64 // of models, see ModelChanges
	audits     sync.Map      // of auditChain, by tenant; "" is the operator

	experiments   atomic.Pointer[experiments]
	optimizations atomic.Pointer[map[string]*Optimization]
	decisionLogs  atomic.Pointer[logsetting.Table] // nil: nothing is logged
	events        sync.Map                         // of event.View, by tenant
	parts         atomic.Pointer[[]part.Part]
}

// modelKey names a model of a tenant by its key, which never changes.
type modelKey struct{ tenantID, key string }

// familyKey names a family of a tenant.
type familyKey struct{ tenantID, family string }

// Model is a model in this process: its actor and its metadata.
type Model struct {
	ID       string
	TenantID string
	Ordinal  uint32 // of the tenant
	owner    uint32 // see scoring.Model
	Actor    *actors.Model
	current  atomic.Pointer[catalogue.ModelRecord]
	learns   bool           // of the apply goroutine: outcomes concern it
	spec     *learn.Spec    // the same
	track    *monitor.Track // of the scores that are served

	directory *Directory // that the model is in
}

// Record returns what the catalogue has of the model.
func (mr *Model) Record() *catalogue.ModelRecord { return mr.current.Load() }

// replace publishes another record of the model.
func (mr *Model) replace(rec *catalogue.ModelRecord) {
	mr.current.Store(rec)
	mr.Actor.Hold(rec.Bytes())
	mr.directory.changes.Add(1)
}

func (mr *Model) set(rec *catalogue.ModelRecord, spec *learn.Spec, counts *evidence.Config) {
	mr.replace(rec)
	mr.directory.silent.Count(mr.TenantID, spec, 1) // first, so that a family that stays is never missing
	mr.directory.silent.Count(mr.TenantID, mr.spec, -1)
	mr.directory.Readers.Remove(mr.TenantID, mr.ID, mr.spec)
	mr.directory.Readers.Add(mr.TenantID, mr.ID, spec, counts)
	mr.spec = spec
	_, known := types.Of(spec.Type)
	mr.learns = known && counts.Counts()
}

// load returns a published map, nil before there is one.
func load[K comparable, V any](p *atomic.Pointer[map[K]V]) map[K]V {
	if all := p.Load(); all != nil {
		return *all
	}
	return nil
}

// Models returns the models of all tenants.
func (d *Directory) Models() *Models { return d.models.Load() }

// ModelChanges rises with every change of what the catalogue has of a model. Who looks for
// such changes need not look at all models to find that there are none.
func (d *Directory) ModelChanges() uint64 { return d.changes.Load() }

// SilentFamilies returns the families whose silent decisions some model learns from.
func (d *Directory) SilentFamilies() *modelconfig.SilentFamilies { return &d.silent }

// Tenants returns the tenants by id. The map is immutable, as are the others that the
// directory returns.
func (d *Directory) Tenants() map[string]catalogue.Tenant { return load(&d.tenants) }

// Optimizations returns the optimizations of all tenants by id.
func (d *Directory) Optimizations() map[string]*Optimization { return load(&d.optimizations) }

// Principals returns the owners of all keys by the keys' hashes.
func (d *Directory) Principals() map[catalogue.KeyHash]*catalogue.Principal {
	return load(&d.principals)
}

// Champions returns how many families have a champion.
func (d *Directory) Champions() int { return len(load(&d.champions)) }

// Experiments returns the active experiments of all tenants by id.
func (d *Directory) Experiments() map[string]*Experiment {
	if all := d.experiments.Load(); all != nil {
		return all.byID
	}
	return nil
}

// Level returns the level of the settings.
func (d *Directory) Level() uint8 { return uint8(d.level.Load()) }

// Pepper returns what makes the hashes of keys, nil before the cluster has settings.
func (d *Directory) Pepper() *vault.Pepper { return d.pepper.Load() }

// PepperOf returns what makes the hashes of a tenant's keys.
func (d *Directory) PepperOf(tenant string) *vault.Pepper {
	if p := load(&d.foreign)[tenant]; p != nil {
		return p
	}
	return d.Pepper()
}

// Principal finds the owner of a raw key, nil for none.
func (d *Directory) Principal(raw []byte) *catalogue.Principal {
	own, all := d.Pepper(), d.Principals()
	if own == nil {
		return nil
	}
	if p := all[own.Hash(raw)]; p != nil {
		return p
	}
	for _, foreign := range load(&d.foreign) {
		if p := all[foreign.Hash(raw)]; p != nil {
			return p
		}
	}
	return nil
}

// Events returns a tenant's events.
func (d *Directory) Events(tenant string) event.View {
	if v, ok := d.events.Load(tenant); ok {
		return v.(event.View)
	}
	return event.View{}
}

// Find finds a tenant's model; a model of another tenant is not found.
func (d *Directory) Find(tenantID, id string) (*Model, error) {
	if mr := d.Models().Get(id); mr != nil && mr.TenantID == tenantID {
		return mr, nil
	}
	return nil, decision.Errorf(decision.KindNotFound, "algorithm model %q does not exist", id)
}

// findChampion finds the champion of a tenant's family.
func (d *Directory) findChampion(tenantID, family string) (*Model, error) {
	if mr := load(&d.champions)[familyKey{tenantID, family}]; mr != nil {
		return mr, nil
	}
	return nil, decision.Errorf(decision.KindNotFound, "family %q has no champion", family)
}

// put adds a model.
func (d *Directory) put(mr *Model) {
	if d.Models() == nil {
		d.models.Store(new(Models))
	}
	d.Models().put(mr)
	d.changes.Add(1)
}

// replaceModels publishes other models. The silent families of the old ones count until then.
func (d *Directory) replaceModels(next *Models) {
	for _, mr := range d.models.Swap(next).All() {
		d.silent.Count(mr.TenantID, mr.spec, -1)
	}
}

// refill replaces what a map has. A key that stays is never missing.
func refill[V any](m *sync.Map, next map[string]V) {
	for key, v := range next {
		m.Store(key, v)
	}
	for key := range m.Range {
		if _, stays := next[key.(string)]; !stays {
			m.Delete(key)
		}
	}
}

// replaced returns a copy of a map with another value of a key, without the key for nil.
func replaced[V any](old map[string]*V, id string, v *V) map[string]*V {
	next := make(map[string]*V, len(old)+1)
	maps.Copy(next, old)
	if next[id] = v; v == nil {
		delete(next, id)
	}
	return next
}

// ModelID returns the id of a tenant's model that is named by its id or its key, and
// any other name as it is. It does not allocate.
func (d *Directory) ModelID(tenantID, name string) string {
	if d.Models().Get(name) != nil {
		return name
	}
	if id, ok := d.Models().ID(tenantID, name); ok {
		return id
	}
	return name
}

// Tenant finds a tenant.
func (d *Directory) Tenant(id string) (catalogue.Tenant, error) {
	if t, ok := d.Tenants()[id]; ok {
		return t, nil
	}
	return catalogue.Tenant{}, decision.Errorf(decision.KindNotFound, "tenant %q does not exist", id)
}

// clear forgets everything but the settings.
func (d *Directory) clear() {
	d.principals.Store(nil)
	d.replaceModels(nil)
	d.champions.Store(nil)
	d.experiments.Store(nil)
	d.optimizations.Store(nil)
	d.decisionLogs.Store(nil)
	d.tenants.Store(nil)
	d.audits.Clear()
	d.events.Clear()
}

func (m *Machine) refreshTenants() {
	next := make(map[string]catalogue.Tenant, len(m.tenants))
	for id, t := range m.tenants {
		next[id] = t.Tenant
	}
	m.Directory.tenants.Store(&next)
	m.ShareAnswers()
}

// refreshChampions publishes who is champion, the experiments that this may have
// ended, and which decisions are logged, as the catalogue has it.
func (m *Machine) refreshChampions() {
	next := map[familyKey]*Model{}
	m.Catalogue.EachChampion(func(tenantID, family, modelID string) {
		next[familyKey{tenantID, family}] = m.tenants[tenantID].models[modelID]
	})
	m.Directory.champions.Store(&next)
	m.refreshExperiments()
	m.refreshDecisionLogs()
}

// refreshSettings publishes the level and the pepper. A pepper that was there stays when the settings have none.
func (m *Machine) refreshSettings() {
	settings := m.Catalogue.Settings()
	m.Directory.level.Store(uint32(settings.Level))
	m.ShareAnswers()
	if p := vault.NewPepper(settings.Pepper); p != nil {
		m.Directory.pepper.Store(p)
	}
}

func (m *Machine) refreshKeys() {
	principals, foreign := m.Catalogue.Principals(), map[string]*vault.Pepper{}
	for _, t := range m.tenants {
		if t.Origin.Pepper != "" {
			foreign[t.ID] = vault.NewPepper(t.Origin.Pepper)
		}
	}
	m.Directory.foreign.Store(&foreign)
	m.Directory.principals.Store(&principals)
}

// Model finds a tenant's model for scoring.
func (d *Directory) Model(tenant, id string) (scoring.Source, error) {
	return sourceOf(d.Find(tenant, id))
}

// Champion finds the champion of a family for scoring.
func (d *Directory) Champion(tenant, family string) (scoring.Source, error) {
	return sourceOf(d.findChampion(tenant, family))
}

func sourceOf(mr *Model, err error) (scoring.Source, error) {
	if err != nil {
		return nil, err
	}
	return mr, nil
}

// Running finds the active experiment of a tenant's family, nil when there is none.
func (d *Directory) Running(tenant, family string) *scoring.Experiment {
	all := d.experiments.Load()
	if all == nil || len(all.byFamily) == 0 {
		return nil
	}
	if x := all.byFamily[familyKey{tenant, family}]; x != nil {
		return &x.Experiment
	}
	return nil
}

// Scorable returns the model as it is published now. It takes no lock and does not
// allocate.
func (mr *Model) Scorable() (scoring.Model, error) {
	rec := mr.Record()
	m := &rec.Model
	if !m.Status.Scores() {
		return scoring.Model{}, decision.Errorf(decision.KindConflict, "the model is %s; only draft and active models score", m.Status)
	}
	p := mr.Actor.Published()
	if p.Fault != nil {
		return scoring.Model{}, p.Fault.Err()
	}
	return scoring.Model{
		Model: m, TenantID: mr.TenantID, Ordinal: mr.Ordinal, Owner: mr.owner, View: p.View, Spec: p.Spec, Evidence: p.Evidence,
		Track: mr.track, Log: mr.directory.decisionLogs.Load().Decisions(rec), Window: mr.directory.silent.Window(mr.ID, p.Spec),
	}, nil
}
