package catalogue

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// MaxFamilyHistory bounds a family's history; beyond it the oldest events go.
const MaxFamilyHistory = 100

// family is a family with at least one member: the last one takes it, and its
// history, along.
type family struct {
	name     string
	champion string            // its id; empty: there is none
	members  []string          // their ids
	history  []api.FamilyEvent // oldest first; replaced, never changed
	sequence uint64            // of its founding
}

// The changes of status that a family's history holds.
const (
	ChangeTransition = "transition" // asked for at the registry
	ChangeDisplaced  = "displaced"  // a champion whose place another took
	ChangeJoined     = "joined"     // a champion that came from another family
	ChangeLeft       = "left"       // a champion that went to another family
	ChangeDeleted    = "deleted"    // a champion that was deleted
)

// Families lists a tenant's families, the newest first.
func (c *Catalogue) Families(tenantID string, after uint64, limit int) (items []api.Family, sequences []uint64, total int, err error) {
	t, err := c.tenant(tenantID)
	if err != nil {
		return nil, nil, 0, err
	}
	found, sequences, total := page(t.families, after, limit, func(f *family) (*family, uint64) { return f, f.sequence })
	for _, f := range found {
		items = append(items, t.view(f))
	}
	return items, sequences, total, nil
}

// Family returns a family with its history.
func (c *Catalogue) Family(tenantID, name string) (api.Family, error) {
	t, err := c.tenant(tenantID)
	if err != nil {
		return api.Family{}, err
	}
	f := t.families[name]
	if f == nil {
		return api.Family{}, decision.Errorf(decision.KindNotFound, "family %q does not exist", name)
	}
	d := t.view(f)
	d.History = append([]api.FamilyEvent{}, f.history...)
	slices.Reverse(d.History)
	return d, nil
}

func (t *tenant) view(f *family) api.Family {
	v := api.Family{Family: f.name, Members: make([]api.FamilyMember, 0, len(f.members))}
	for _, m := range t.membersOf(f) {
		v.Members = append(v.Members, api.FamilyMember{ModelID: m.ID, Key: m.Key, Name: m.Name, ModelType: m.ModelType, RegistryStatus: m.RegistryStatus})
		if m.ID == f.champion {
			v.Champion = &api.Champion{
				ModelID: m.ID, Key: m.Key, Name: m.Name, ModelType: m.ModelType, Status: m.Status, Version: m.Version,
				PromotedAt: m.Promotion.At, PromotedBy: m.Promotion.By, MetricsAtPromotion: m.Promotion.Metrics,
			}
		}
	}
	return v
}

// membersOf returns a family's models, the newest first.
func (t *tenant) membersOf(f *family) []*ModelRecord {
	all := make([]*ModelRecord, 0, len(f.members))
	for _, id := range f.members {
		all = append(all, t.models[id])
	}
	slices.SortFunc(all, func(a, b *ModelRecord) int { return cmp.Compare(b.Sequence, a.Sequence) })
	return all
}

// EachChampion calls f with the champion of every family that has one. For a family without, the
// champion of its newest paused experiment stands in: it answered until the pause.
func (c *Catalogue) EachChampion(f func(tenantID, family, modelID string)) {
	for _, t := range c.tenants {
		for _, fam := range t.families {
			if fam.champion != "" {
				f(t.ID, fam.name, fam.champion)
			}
		}
		paused := map[string]*experimentRecord{}
		for _, x := range t.experiments {
			if other := paused[x.Family]; x.Status == experiment.StatusPaused && t.champion(x.Family) == "" && (other == nil || other.sequence < x.sequence) {
				paused[x.Family] = x
			}
		}
		for name, x := range paused {
			f(t.ID, name, x.ChampionModelID)
		}
	}
}

// Members returns the ids of a family's models, valid until the next change, and that of its
// champion, empty when there is none.
func (c *Catalogue) Members(tenantID, name string) (ids []string, champion string) {
	if t := c.tenants[tenantID]; t != nil && t.families[name] != nil {
		return t.families[name].members, t.champion(name)
	}
	return nil, ""
}

// champion returns the id of a family's champion, empty when there is none.
func (t *tenant) champion(name string) string {
	if f := t.families[name]; f != nil {
		return f.champion
	}
	return ""
}

// join makes a model a member of its family, which it founds when there is none.
// The caller has seen to it that there is room for a champion.
func (c *Catalogue) join(t *tenant, m *ModelRecord) *family {
	f := t.families[m.Family]
	if f == nil {
		f = &family{name: m.Family, sequence: c.next()}
		t.families[m.Family] = f
	}
	f.members = append(f.members, m.ID)
	if m.RegistryStatus == decision.RegistryChampion {
		f.champion = m.ID
	}
	return f
}

// leave ends a model's membership; a family without members is no more.
func (t *tenant) leave(m *ModelRecord, change, by string, at decision.Time) {
	f := t.families[m.Family]
	f.members = slices.DeleteFunc(f.members, func(id string) bool { return id == m.ID })
	if f.champion == m.ID {
		f.champion = ""
		f.note(m, change, m.RegistryStatus, by, at)
	}
	if len(f.members) == 0 {
		delete(t.families, f.name)
		delete(t.decisionLogs, DecisionLogOf{Family: f.name})
	}
}

// move takes a model from the family of old to its own. A champion stays one,
// and is refused where there is one already; nothing is changed then.
func (c *Catalogue) move(t *tenant, old, m *ModelRecord, by string, at decision.Time) error {
	champion := m.RegistryStatus == decision.RegistryChampion
	if other := t.champion(m.Family); champion && other != "" {
		return decision.Errorf(decision.KindConflict, "family %q has a champion already: model %q", m.Family, other)
	}
	t.leave(old, ChangeLeft, by, at)
	if f := c.join(t, m); champion {
		f.note(m, ChangeJoined, m.RegistryStatus, by, at)
	}
	return nil
}

// note adds an event to the history: m is the model as it is now.
func (f *family) note(m *ModelRecord, change string, previous decision.RegistryStatus, by string, at decision.Time) {
	e := api.FamilyEvent{
		At: at, Change: change, ModelID: m.ID, ModelKey: m.Key,
		PreviousStatus: previous, NewStatus: m.RegistryStatus, Actor: by,
	}
	f.history = last(append(slices.Clip(f.history), e), MaxFamilyHistory)
}

// familyDocument is what a snapshot holds of a family besides its members, which
// name it.
type familyDocument struct {
	Name     string            `json:"name"`
	Sequence uint64            `json:"sequence"`
	History  []api.FamilyEvent `json:"history,omitempty"`
}

// familyDocuments returns the families in any order.
func (t *tenant) familyDocuments() (all []familyDocument) {
	all = slices.Grow(all, len(t.families))
	for _, f := range t.families {
		all = append(all, familyDocument{f.name, f.sequence, f.history})
	}
	return all
}

// restoreFamilies makes the families of the models that are there, or says what
// cannot have come from a catalogue: above all, two champions of one family.
func (t *tenant) restoreFamilies(documents []familyDocument) error {
	for _, d := range documents {
		if t.families[d.Name] != nil {
			return fmt.Errorf("family %q is duplicated", d.Name)
		}
		if len(d.History) > MaxFamilyHistory {
			return fmt.Errorf("family %q has %d events, want at most %d", d.Name, len(d.History), MaxFamilyHistory)
		}
		t.families[d.Name] = &family{name: d.Name, history: d.History, sequence: d.Sequence}
	}
	for _, m := range t.sortedModels() {
		f := t.families[m.Family]
		switch {
		case f != nil:
		case len(documents) > 0:
			return fmt.Errorf("model %q is of family %q, which is not there", m.ID, m.Family)
		default: // written before families were
			f = &family{name: m.Family, sequence: m.Sequence}
			t.families[m.Family] = f
		}
		f.members = append(f.members, m.ID)
		if m.RegistryStatus != decision.RegistryChampion {
			continue
		}
		if f.champion != "" {
			return fmt.Errorf("family %q has two champions, models %q and %q", f.name, f.champion, m.ID)
		}
		f.champion = m.ID
	}
	for _, f := range t.families {
		if len(f.members) == 0 {
			return fmt.Errorf("family %q has no member", f.name)
		}
	}
	return nil
}
