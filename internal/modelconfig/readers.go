package modelconfig

import (
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Readers lists the models that learn from the attributes of each outcome as it comes, or score
// them for blend. It is safe from any goroutine.
type Readers struct {
	mu      sync.RWMutex
	tenants map[string]map[string][]string // ids by family; "" has those that learn from several
}

// Add adds a model, if it is a reader.
func (r *Readers) Add(tenant, id string, spec *learn.Spec, counts *evidence.Config) {
	if reads(spec) || counts.Blends() {
		r.list(tenant, id, spec, true)
	}
}

// Remove removes a model. spec is the one that it was added with, or nil.
func (r *Readers) Remove(tenant, id string, spec *learn.Spec) {
	if spec != nil {
		r.list(tenant, id, spec, false)
	}
}

func (r *Readers) list(tenant, id string, spec *learn.Spec, listed bool) {
	family := spec.Family
	if len(spec.Filter.Families) > 0 {
		family = ""
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	families := r.tenants[tenant]
	ids := slices.DeleteFunc(families[family], func(other string) bool { return other == id })
	if listed {
		ids = append(ids, id)
	}
	switch {
	case len(ids) == 0:
		if delete(families, family); len(families) == 0 {
			delete(r.tenants, tenant)
		}
	case r.tenants == nil:
		r.tenants = map[string]map[string][]string{tenant: {family: ids}}
	case families == nil:
		r.tenants[tenant] = map[string][]string{family: ids}
	default:
		families[family] = ids
	}
}

func reads(s *learn.Spec) bool {
	return s.Type == decision.ContextualBandit || s.Type == decision.OnlineLearner || s.Type == decision.Bayesian && s.AutoLearn
}

// Each calls f for the models that may learn from an outcome of a family; without one, for all.
func (r *Readers) Each(tenant, family string, f func(id string)) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	each := func(ids []string) {
		for _, id := range ids {
			f(id)
		}
	}
	families := r.tenants[tenant]
	if family != "" {
		each(families[family])
		each(families[""])
		return
	}
	for _, ids := range families {
		each(ids)
	}
}
