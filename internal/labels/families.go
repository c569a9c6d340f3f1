package labels

import "github.com/praetor-engine/praetor/internal/decision"

// levelFamily is the level of the log from which a late answer without a family counts for that of its decision.
const levelFamily = 22

// Families finds the name of a family by the hash that a decision is remembered with.
type Families map[uint32]string

// Add adds a family. The order of the calls does not matter, also where two have the same hash.
func (f *Families) Add(name string) {
	if *f == nil {
		*f = Families{}
	}
	hash := familyOf(&decision.Outcome{Family: name})
	(*f)[hash] = max((*f)[hash], name)
}

// Family returns the family of an outcome's decision, "" if it is not remembered or not among the known ones.
func (m *Memory) Family(tenantNumber uint32, o *decision.Outcome, known Families, level uint8) string {
	if t := m.tenants[tenantNumber]; t != nil && level >= levelFamily {
		if a, _ := t.find(o); a != nil {
			return known[a.family]
		}
	}
	return ""
}
