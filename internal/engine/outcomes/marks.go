package outcomes

import (
	"sync"

	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
)

// marks finds the family of a lost decision by the mark in its id.
type marks struct {
	mu       sync.Mutex
	changes  uint64            // of models, before families was made
	families map[mark]string   // empty where several have the mark
	models   map[mark][]string // their ids
}

type mark struct {
	tenantID string
	bits     uint16
}

// family returns the one family of a tenant that has a mark, else "".
func (m *marks) family(d *machine.Directory, tenantID string, bits uint16) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.update(d)
	return m.families[mark{tenantID, bits}]
}

// modelsOf returns the ids of the models that have a family's mark. They must not be changed.
func (m *marks) modelsOf(d *machine.Directory, tenantID, family string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.update(d)
	return m.models[mark{tenantID, pending.Mark(family)}]
}

// update looks at all models if one has changed.
func (m *marks) update(d *machine.Directory) {
	if changes := d.ModelChanges(); changes != m.changes {
		m.changes, m.families, m.models = changes, map[mark]string{}, map[mark][]string{}
		for _, mr := range d.Models().All() {
			family := mr.Record().Family
			key := mark{mr.TenantID, pending.Mark(family)}
			if other, taken := m.families[key]; taken && other != family {
				family = ""
			}
			m.families[key], m.models[key] = family, append(m.models[key], mr.ID)
		}
	}
}
