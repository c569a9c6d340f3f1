package outcomes

import (
	"sync"

	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
)

// marks finds the family of a lost decision by the mark in its id.
type marks struct {
	mu       sync.Mutex
	changes  uint64          // of models, before families was made
	families map[mark]string // empty where several have the mark
}

type mark struct {
	tenantID string
	bits     uint16
}

// family returns the one family of a tenant that has a mark, else "". The first call after
// a change of models looks at all of them.
func (m *marks) family(d *machine.Directory, tenantID string, bits uint16) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if changes := d.ModelChanges(); changes != m.changes {
		m.changes, m.families = changes, map[mark]string{}
		for _, mr := range d.Models().All() {
			family := mr.Record().Family
			key := mark{mr.TenantID, pending.Mark(family)}
			if other, taken := m.families[key]; taken && other != family {
				family = ""
			}
			m.families[key] = family
		}
	}
	return m.families[mark{tenantID, bits}]
}
