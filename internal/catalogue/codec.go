package catalogue

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/stored"
)

// Capture is the catalogue without its experiments as of one log index. Its entities
// are shared with the live catalogue, which replaces but never changes them.
type Capture struct{ doc document }

// document is the catalogue's form in a snapshot: everything in a fixed order,
// so that equal catalogues give equal bytes.
type document struct {
	Settings    Settings         `json:"settings"`
	LastOrdinal uint32           `json:"lastOrdinal"`
	Sequence    uint64           `json:"sequence"`
	Tenants     []tenantDocument `json:"tenants"`
	Audit       *audit.Document  `json:"audit,omitempty"`
	Lead        uint64           `json:"lead,omitempty"`
}

type tenantDocument struct {
	ID        string        `json:"id"`
	Name      string        `json:"name"`
	CreatedAt decision.Time `json:"createdAt"`
	Sandbox
	Move             Move             `json:"move,omitempty"`
	Origin           Origin           `json:"origin,omitempty"`
	FormerDeletedAt  decision.Time    `json:"formerDeletedAt,omitempty" since:"11"`
	Ordinal          uint32           `json:"ordinal"`
	Sequence         uint64           `json:"sequence"`
	Keys             []keyDocument    `json:"keys"`
	OutcomeTypes     []typeDocument   `json:"outcomeTypes"`
	Models           []*modelDocument `json:"models"`
	Families         []familyDocument `json:"families,omitempty"`
	RegistryRequests []decision.Time  `json:"registryRequests,omitempty"`
	Audit            *audit.Document  `json:"audit,omitempty"`

	DecisionLogs []decisionLogDocument `json:"decisionLogs,omitempty"`
	Warehouse    *sourceDocument       `json:"warehouse,omitempty"`

	captured []*ModelRecord // in any order; Encode makes Models of them
}

type keyDocument struct {
	Key      Key     `json:"key"`
	Hash     KeyHash `json:"hash"`
	Sequence uint64  `json:"sequence"`
}

type typeDocument struct {
	Type     OutcomeType `json:"type"`
	Sequence uint64      `json:"sequence"`
}

type modelDocument struct {
	Model     *Model            `json:"model"`
	Revision  uint64            `json:"revision"`
	Sequence  uint64            `json:"sequence"`
	Versions  []Version         `json:"versions"`
	Promotion RegistryPromotion `json:"promotion"`
	Lineage   Lineage           `json:"lineage,omitzero"`
	Replaced  decision.Time     `json:"replaced,omitzero"`
	Pauses    []Pause           `json:"pauses,omitempty"`
}

// sortedTenants returns the tenants by ordinal.
func (c *Catalogue) sortedTenants() []*tenant {
	return slices.SortedFunc(maps.Values(c.tenants), func(a, b *tenant) int { return cmp.Compare(a.Ordinal, b.Ordinal) })
}

// AllTenants returns the tenants by ordinal.
func (c *Catalogue) AllTenants() []Tenant {
	all := make([]Tenant, 0, len(c.tenants))
	for _, t := range c.sortedTenants() {
		all = append(all, t.Tenant)
	}
	return all
}

// Capture returns the present state. It copies references only.
func (c *Catalogue) Capture() *Capture {
	doc := document{Settings: c.settings, LastOrdinal: c.lastOrdinal, Sequence: c.sequence, Tenants: []tenantDocument{}, Audit: c.audit.Document(), Lead: c.Lead}
	for _, t := range c.sortedTenants() {
		doc.Tenants = append(doc.Tenants, t.document())
	}
	return &Capture{doc}
}

func (t *tenant) document() tenantDocument {
	d := tenantDocument{ID: t.ID, Name: t.Name, CreatedAt: t.CreatedAt, Sandbox: t.Sandbox, Move: t.Move, Origin: t.Origin, FormerDeletedAt: t.FormerDeletedAt, Ordinal: t.Ordinal, Sequence: t.sequence}
	for _, k := range slices.SortedFunc(maps.Values(t.keys), func(a, b *keyRecord) int { return strings.Compare(a.ID, b.ID) }) {
		d.Keys = append(d.Keys, keyDocument{k.Key, k.hash, k.sequence})
	}
	for _, o := range slices.SortedFunc(maps.Values(t.outcomeTypes), func(a, b *typeRecord) int { return strings.Compare(a.Key, b.Key) }) {
		if o.OutcomeType == noResponse {
			continue // builds that do not know it have the same form
		}
		d.OutcomeTypes = append(d.OutcomeTypes, typeDocument{o.OutcomeType, o.sequence})
	}
	d.captured = slices.AppendSeq(make([]*ModelRecord, 0, len(t.models)), maps.Values(t.models))
	d.Families, d.RegistryRequests, d.Audit = t.familyDocuments(), slices.Clone(t.requests), t.audit.Document()
	d.DecisionLogs = t.decisionLogDocuments()
	d.Warehouse = t.warehouse()
	return d
}

// Encode writes the registry as JSON. Models and families are sorted here and not by
// Capture, for which the log waits.
func (c *Capture) Encode(w io.Writer) error {
	doc := c.doc
	doc.Tenants = slices.Clone(doc.Tenants)
	for i := range doc.Tenants {
		d := &doc.Tenants[i]
		for _, m := range d.captured {
			d.Models = append(d.Models, &modelDocument{&m.Model, m.Revision, m.Sequence, m.Versions, m.Promotion, m.Lineage, m.Replaced, m.Pauses})
		}
		slices.SortFunc(d.Models, func(a, b *modelDocument) int { return strings.Compare(a.Model.ID, b.Model.ID) })
		d.Families = slices.Clone(d.Families)
		slices.SortFunc(d.Families, func(a, b familyDocument) int { return strings.Compare(a.Name, b.Name) })
	}
	return stored.Write(w, &doc)
}

// Restore reads a catalogue from what Encode wrote.
func Restore(registry []byte) (*Catalogue, error) {
	var doc document
	if err := stored.Unmarshal(registry, &doc); err != nil {
		return nil, fmt.Errorf("catalogue: read the registry: %w", err)
	}
	c := New()
	c.lastOrdinal, c.sequence, c.Lead = doc.LastOrdinal, doc.Sequence, doc.Lead
	c.SetSettings(doc.Settings)
	var err error
	if c.audit, err = doc.Audit.Log(""); err != nil {
		return nil, fmt.Errorf("catalogue: read the registry: %w", err)
	}
	for i := range doc.Tenants {
		t, err := doc.Tenants[i].tenant()
		if err == nil && c.tenants[t.ID] != nil {
			err = fmt.Errorf("it is duplicated")
		}
		if err == nil && i > 0 && t.Ordinal <= doc.Tenants[i-1].Ordinal {
			err = fmt.Errorf("its number %d is not above that of the one before", t.Ordinal)
		}
		if err != nil {
			return nil, fmt.Errorf("catalogue: read the registry: tenant %q: %w", doc.Tenants[i].ID, err)
		}
		c.tenants[t.ID] = t
	}
	return c, nil
}

// tenant makes the tenant, or says what in it cannot have come from Encode.
func (d *tenantDocument) tenant() (*tenant, error) {
	t := &tenant{
		Tenant:       Tenant{ID: d.ID, Name: d.Name, CreatedAt: d.CreatedAt, Sandbox: d.Sandbox, Move: d.Move, Origin: d.Origin, FormerDeletedAt: d.FormerDeletedAt, Ordinal: d.Ordinal},
		keys:         map[string]*keyRecord{},
		outcomeTypes: map[string]*typeRecord{},
		models:       make(map[string]*ModelRecord, len(d.Models)),
		modelKeys:    make(map[string]string, len(d.Models)),
		families:     make(map[string]*family, len(d.Families)),
		sequence:     d.Sequence,
	}
	for _, k := range d.Keys {
		t.keys[k.Key.ID] = &keyRecord{k.Key, k.Hash, k.Sequence}
	}
	t.putOutcomeType(noResponse, t.sequence)
	for _, o := range d.OutcomeTypes {
		t.putOutcomeType(o.Type, o.Sequence)
	}
	for _, m := range d.Models {
		if m == nil || m.Model == nil {
			return nil, fmt.Errorf("a model is empty")
		}
		if other, ok := t.modelKeys[m.Model.Key]; ok {
			return nil, fmt.Errorf("models %q and %q have one key", other, m.Model.ID)
		}
		t.models[m.Model.ID] = &ModelRecord{*m.Model, t.ID, m.Revision, m.Sequence, m.Versions, m.Promotion, m.Lineage, m.Replaced, m.Pauses}
		t.modelKeys[m.Model.Key] = m.Model.ID
	}
	if len(t.models) != len(d.Models) {
		return nil, fmt.Errorf("%d models have %d ids", len(d.Models), len(t.models))
	}
	if len(d.RegistryRequests) > RegistryRequests {
		return nil, fmt.Errorf("%d requests to the registry, want at most %d", len(d.RegistryRequests), RegistryRequests)
	}
	t.requests = d.RegistryRequests
	var err error
	if t.audit, err = d.Audit.Log(t.ID); err != nil {
		return nil, err
	}
	if err := t.restoreFamilies(d.Families); err != nil {
		return nil, err
	}
	t.restoreWarehouse(d.Warehouse)
	return t, t.restoreDecisionLogs(d.DecisionLogs)
}
