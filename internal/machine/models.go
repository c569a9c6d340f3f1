package machine

import (
	"iter"
	"sync"
)

// Models are the models of all tenants, by id and by key. One comes or goes without a copy of
// the others: there may be 100 000. Its methods take no lock, do not allocate, and may be
// called of nil, which has none.
type Models struct {
	byID  sync.Map // of *Model
	byKey sync.Map // of *Model, by modelKey
}

// Get returns a model, nil where there is none.
func (m *Models) Get(id string) *Model {
	if m == nil {
		return nil
	}
	mr, _ := m.byID.Load(id)
	found, _ := mr.(*Model)
	return found
}

// ID returns the id of a tenant's model that has the key.
func (m *Models) ID(tenantID, key string) (id string, ok bool) {
	if m == nil {
		return "", false
	}
	if found, ok := m.byKey.Load(modelKey{tenantID, key}); ok {
		return found.(*Model).ID, true
	}
	return "", false
}

// All ranges over the models by id.
func (m *Models) All() iter.Seq2[string, *Model] {
	return func(yield func(string, *Model) bool) {
		if m != nil {
			m.byID.Range(func(id, mr any) bool { return yield(id.(string), mr.(*Model)) })
		}
	}
}

// put adds a model.
func (m *Models) put(mr *Model) {
	m.byID.Store(mr.ID, mr)
	m.byKey.Store(modelKey{mr.TenantID, mr.Record().Key}, mr)
}

// remove removes a model.
func (m *Models) remove(id string) {
	if mr := m.Get(id); mr != nil {
		m.byID.Delete(id)
		m.byKey.Delete(modelKey{mr.TenantID, mr.Record().Key})
	}
}
