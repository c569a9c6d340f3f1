package modelconfig

import (
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/learn"
)

// SilentFamilies are the families whose silent decisions some model learns from. Any goroutine may
// ask; they are counted while models come, change and go, so that asking costs nothing.
type SilentFamilies struct {
	mu     sync.RWMutex
	models map[familyKey]int // how many learn from the family's silence
	rivals atomic.Pointer[rivals]
}

type familyKey struct{ tenantID, family string }

// Has reports whether a model learns from the silence of a family's decisions, or of a family
// that an experiment compares with it.
func (f *SilentFamilies) Has(tenantID, family string) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, other := range f.compared(tenantID, family) {
		if f.models[other] > 0 {
			return true
		}
	}
	return f.models[familyKey{tenantID, family}] > 0 || f.models[familyKey{tenantID, learn.AllFamilies}] > 0
}

// Any reports whether there is such a family.
func (f *SilentFamilies) Any() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return len(f.models) > 0
}

// AnyOf reports whether a tenant has such a family.
func (f *SilentFamilies) AnyOf(tenantID string) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for key := range f.models {
		if key.tenantID == tenantID {
			return true
		}
	}
	return false
}

// Count adds models with a spec, or removes them; nil has no family.
func (f *SilentFamilies) Count(tenantID string, spec *learn.Spec, models int) {
	if spec == nil || !spec.Reward.Silence {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.models == nil {
		f.models = map[familyKey]int{}
	}
	for _, family := range append([]string{spec.Family}, spec.Filter.Families...) {
		key := familyKey{tenantID, family}
		if f.models[key] += models; f.models[key] == 0 {
			delete(f.models, key)
		}
	}
}
