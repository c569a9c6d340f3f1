package machine

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/snapshot"
)

// machineCapture is the machine as of one log index.
type machineCapture struct {
	parts        []state.Captured
	history      *history.Capture
	models       []state.CapturedModel
	observations []state.CapturedModel
}

// Capture posts a marker into every mailbox and takes the rest by reference:
// the order of the mailboxes makes the cut exact, and nothing waits.
func (m *Machine) Capture(uint64) (cluster.Capture, error) {
	past, err := m.History.Capture()
	if err != nil {
		return nil, err
	}
	return &machineCapture{
		parts: m.State.Capture(), history: past,
		models: m.captureModels(), observations: m.captureOptimizations((*actors.Optimization).Capture),
	}, nil
}

// captureModels posts a marker into every mailbox.
func (m *Machine) captureModels() []state.CapturedModel {
	var all []state.CapturedModel
	for _, t := range m.tenants {
		for _, mr := range t.models {
			all = append(all, state.CapturedModel{ID: mr.ID, State: mr.Actor.Mark()})
		}
	}
	return all
}

// Persist writes the snapshot. The history's checkpoint may hold more than the
// cut and never less.
func (c *machineCapture) Persist(w *snapshot.Writer) error {
	for _, p := range c.parts {
		if err := p.Save(w); err != nil {
			return fmt.Errorf("engine: snapshot section %s: %w", p.Name, err)
		}
	}
	for _, s := range []struct {
		name  string
		write func(io.Writer) error
	}{
		{state.SectionModels, func(w io.Writer) error { return state.WriteModels(w, c.models) }},
		{state.SectionObservations, func(w io.Writer) error { return state.WriteModels(w, c.observations) }},
		{state.SectionSummaries, c.history.Encode},
	} {
		if err := state.WriteSection(w, s.name, s.write); err != nil {
			return fmt.Errorf("engine: snapshot section %s: %w", s.name, err)
		}
	}
	dir, err := w.Dir(state.DirHistory)
	if err != nil {
		return err
	}
	w.Check(c.history.CheckFile)
	return c.history.Checkpoint(dir)
}

// Release gives the capture's memory back.
func (c *machineCapture) Release() { c.history.Release() }

// Restore replaces everything by the snapshot, or by nothing without one. Until
// a model's new actor is there, scores come from what its old one published
// last. The directory is never empty in between: background work reads it.
func (m *Machine) Restore(src *snapshot.Source) error {
	m.stopActors()
	next, applied := state.New(m.Monitor), m.History.Applied()
	if src == nil {
		m.Monitor.Replace(nil)
		m.replaceState(next)
		m.Directory.clear()
		m.lead.Store(0)
		return m.History.Restore("", nil)
	}
	if err := state.RestoreHistory(m.History, src); err != nil {
		return fmt.Errorf("engine: restore the history: %w", err)
	}
	if err := next.RestoreFrom(src); err != nil {
		return err
	}
	var arriving []uint32
	for _, t := range next.Catalogue.AllTenants() {
		if t.Place == catalogue.Arriving {
			arriving = append(arriving, t.Ordinal)
		}
	}
	if err := m.History.DropLater(arriving); err != nil {
		return err
	}
	m.replaceState(next)
	m.Unjoined.Store(m.History.Applied())
	m.eraseLocal("", m.Erasures.After(applied)...)
	models, err := state.ReadSection(src, state.SectionModels)
	if err != nil {
		return err
	}
	if err := m.restoreModels(models, src.Manifest().Index); err != nil {
		return fmt.Errorf("engine: restore the models: %w", err)
	}
	if err := m.restoreOptimizations(src); err != nil {
		return fmt.Errorf("engine: restore the optimizations: %w", err)
	}
	m.reopenLocal()
	m.refreshKeys()
	m.refreshAudits()
	m.refreshEvents()
	m.refreshSettings()
	m.lead.Store(m.Catalogue.Lead) // last: it lets reads through that waited for an index
	return nil
}

// replaceState shows readers another state at once.
func (m *Machine) replaceState(next state.State) {
	m.mu.Lock()
	m.State, m.commands = next, commands(next.Own)
	m.mu.Unlock()
	m.Directory.parts.Store(&next.Own)
}

// Encoded returns what a snapshot has of a part; nil for a part that there is not.
func (m *Machine) Encoded(name string) ([]byte, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.State.Encoded(name)
}

// stopActors ends every actor after what was sent to it before.
func (m *Machine) stopActors() {
	pending := actors.NewPending()
	for _, t := range m.tenants {
		for _, mr := range t.models {
			m.Directory.Readers.Remove(t.ID, mr.ID, mr.spec)
			mr.Actor.Stop(pending)
		}
	}
	for _, rt := range m.serving {
		rt.Actor.Stop(pending)
	}
	pending.Done()
	<-pending.Passed()
	m.tenants, m.serving = map[string]*tenantRuntime{}, map[uint64]*Optimization{}
}

// restoreModels gives every model of the catalogue its actor with its state, as of a log index.
func (m *Machine) restoreModels(s string, index uint64) error {
	initials, err := state.ReadModels(s)
	if err != nil {
		return err
	}
	for _, t := range m.Catalogue.AllTenants() {
		m.tenants[t.ID] = &tenantRuntime{Tenant: t, models: map[string]*Model{}}
	}
	m.refreshTenants() // before their models decide: a decision of an unknown tenant is dropped
	records := m.Catalogue.AllModels()
	restored := make([]*Model, len(records))
	errs := make([]error, runtime.GOMAXPROCS(0)) // of as many goroutines: there may be 100 000 models
	var group sync.WaitGroup
	for worker := range errs {
		group.Go(func() {
			for i := worker; i < len(records) && errs[worker] == nil; i += len(errs) {
				restored[i], errs[worker] = m.restoreModel(records[i], initials, index)
			}
		})
	}
	group.Wait()
	models := new(Models)
	for _, mr := range restored {
		if mr != nil { // with an error there may be others, whose actors must be stopped
			m.tenants[mr.TenantID].models[mr.ID] = mr
			models.put(mr)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	m.Directory.replaceModels(models)
	m.Directory.changes.Add(1)
	m.refreshChampions()
	return nil
}

// restoreModel starts a model. One whose configuration or state cannot be loaded is faulted,
// and the node goes on with the others.
func (m *Machine) restoreModel(rec *catalogue.ModelRecord, initials map[string]actors.Initial, index uint64) (*Model, error) {
	b, ok := initials[rec.ID]
	if !ok {
		return nil, fmt.Errorf("model %s has no state in the snapshot", rec.ID)
	}
	spec, err := modelconfig.SpecOf(&rec.Model)
	if err != nil && b.Fault == nil {
		b.Fault = &actors.Fault{Index: index, Reason: "its configuration cannot be loaded: " + err.Error()}
	}
	b.Spec, b.Index, b.Restored = &spec, index, true
	mr := m.spawn(rec, b)
	if f := mr.Actor.Published().Fault; f != nil && b.State != nil {
		m.log.Error().Str("tenant", rec.TenantID).Str("model", rec.ID).Str("reason", f.Reason).
			Msg("the model's stored state cannot be loaded: the model is out of service until it is reset, trained or restored to an earlier version")
	}
	return mr, nil
}
