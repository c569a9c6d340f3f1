// Package catalogue is the replicated registry as a pure state machine: tenants,
// keys, outcome types, models with their versions, families and champions. It knows
// no log, no clock and no actor: every change is a method whose arguments carry the
// time and the ids.
//
// One goroutine changes it. Reads of the published maps need the lock of the
// caller; the entities themselves are immutable.
package catalogue

import (
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/decision"
)

// KeyHash is the HMAC-SHA-256 of a raw API key under the pepper.
type KeyHash [32]byte

// Settings are what every node must agree on; they are set by a command.
type Settings struct {
	// Pepper is the secret under which key hashes are made, in hexadecimal.
	Pepper string `json:"pepper"`
	// MaxHistoryRows bounds the interactions stored per tenant.
	MaxHistoryRows int64 `json:"maxHistoryRows"`
	// MaxHistoryDays bounds the age of interactions, in days.
	MaxHistoryDays int64 `json:"maxHistoryDays"`
	// MaxSummaryCustomers bounds the customers with summaries per tenant.
	MaxSummaryCustomers int64 `json:"maxSummaryCustomers"`
	// MaxAnswerBytes bounds the memory of the answers stored for idempotency keys.
	MaxAnswerBytes int64 `json:"maxAnswerBytes"`
	// MaxModels bounds the models of each tenant, 0 the default.
	MaxModels int64 `json:"maxModels,omitempty"`
	// MaxAuditEntries bounds the entries stored of each audit log, 0 the default.
	MaxAuditEntries int64 `json:"maxAuditEntries,omitempty"`
	// MaxAuditDays bounds their age in days, 0 the default.
	MaxAuditDays int64 `json:"maxAuditDays,omitempty"`
	// Level is the level of builds that all members had when it was set. What applying
	// a command does differently in a later level begins when it is reached.
	Level uint8 `json:"level,omitempty"`
}

// Lowers reports whether settings keep less than others.
func (s *Settings) Lowers(than *Settings) bool {
	is, was := s.auditBounds(), than.auditBounds()
	return s.MaxHistoryRows < than.MaxHistoryRows || s.MaxHistoryDays < than.MaxHistoryDays ||
		s.MaxSummaryCustomers < than.MaxSummaryCustomers || is.Entries < was.Entries || is.Age < was.Age
}

// Keep takes from other settings what decides how much is stored.
func (s *Settings) Keep(other *Settings) {
	s.MaxHistoryRows, s.MaxHistoryDays, s.MaxSummaryCustomers = other.MaxHistoryRows, other.MaxHistoryDays, other.MaxSummaryCustomers
	s.MaxAuditEntries, s.MaxAuditDays = other.MaxAuditEntries, other.MaxAuditDays
}

// Principal is the owner of a key.
type Principal struct {
	Hash      KeyHash
	TenantID  string
	KeyID     string
	KeyName   string
	Role      decision.Role
	ExpiresAt decision.Time
	Scope     *KeyScope // nil: everything that the role permits
}

// Catalogue is the registry's state.
type Catalogue struct {
	// Lead is by how much the positions of what is recorded run ahead of the log's index: tenants
	// that moved in brought greater ones, or a recovery left some out.
	Lead uint64

	settings    Settings
	tenants     map[string]*tenant
	lastOrdinal uint32    // of the newest tenant
	sequence    uint64    // numbers entities in the order of their making
	audit       audit.Log // the operator's
}

// tenant is one tenant's part.
type tenant struct {
	Tenant
	keys         map[string]*keyRecord
	outcomeTypes map[string]*typeRecord
	models       map[string]*ModelRecord
	modelKeys    map[string]string // model key → id
	families     map[string]*family
	experiments  map[string]*experimentRecord
	active       []*experimentRecord // the active ones, oldest first
	requests     []decision.Time     // to the registry, in its window; oldest first
	audit        audit.Log
	decisionLogs map[DecisionLogOf]DecisionLog
	connection   *connectionRecord        // nil: none
	metrics      map[string]*metricRecord // of the warehouse
	sequence     uint64
}

type keyRecord struct {
	Key
	hash     KeyHash
	sequence uint64
}

type typeRecord struct {
	OutcomeType
	class      decision.Classification
	impression bool
	sequence   uint64
}

// New returns an empty catalogue.
func New() *Catalogue {
	return &Catalogue{tenants: map[string]*tenant{}, audit: audit.NewLog("")}
}

// Settings returns the replicated settings.
func (c *Catalogue) Settings() Settings { return c.settings }

// SetSettings replaces the settings; a pepper, once set, stays.
func (c *Catalogue) SetSettings(s Settings) {
	if c.settings.Pepper != "" {
		s.Pepper = c.settings.Pepper
	}
	c.settings = s
}

func (c *Catalogue) next() uint64 {
	c.sequence++
	return c.sequence
}

func (c *Catalogue) tenant(id string) (*tenant, error) {
	t, ok := c.tenants[id]
	if !ok {
		return nil, decision.Errorf(decision.KindNotFound, "tenant %q does not exist", id)
	}
	return t, nil
}

// Tenant returns a tenant.
func (c *Catalogue) Tenant(id string) (Tenant, bool) {
	t, ok := c.tenants[id]
	if !ok {
		return Tenant{}, false
	}
	return t.Tenant, true
}

// MaxSandboxes is how many sandboxes a tenant may have.
const MaxSandboxes = 20

// CreateSandbox makes a tenant that is a sandbox of another one.
func (c *Catalogue) CreateSandbox(id, name string, s Sandbox, at decision.Time) (Tenant, error) {
	of, err := c.tenant(s.SandboxOf)
	if err != nil {
		return Tenant{}, err
	}
	if of.SandboxOf != "" {
		return Tenant{}, decision.Errorf(decision.KindConflict, "tenant %q is a sandbox itself", of.ID)
	}
	n := 0
	for _, t := range c.tenants {
		if t.SandboxOf == of.ID {
			n++
		}
	}
	if n >= MaxSandboxes {
		return Tenant{}, decision.Errorf(decision.KindConflict, "there are %d sandboxes already, and there may be no more; delete some (praetor sandbox list, praetor sandbox delete), or wait until they expire", MaxSandboxes)
	}
	if _, err := c.CreateTenant(id, name, at, 0); err != nil {
		return Tenant{}, err
	}
	c.tenants[id].Sandbox = s
	return c.tenants[id].Tenant, nil
}

// CreateTenant makes a tenant with the system's outcome types. former is when a tenant with its id
// was deleted, or 0.
func (c *Catalogue) CreateTenant(id, name string, at, former decision.Time) (Tenant, error) {
	if _, ok := c.tenants[id]; ok {
		return Tenant{}, decision.Errorf(decision.KindConflict, "tenant %q exists already", id)
	}
	c.lastOrdinal++
	t := &tenant{
		Tenant:       Tenant{ID: id, Name: name, CreatedAt: at, Ordinal: c.lastOrdinal},
		keys:         map[string]*keyRecord{},
		outcomeTypes: map[string]*typeRecord{},
		models:       map[string]*ModelRecord{},
		modelKeys:    map[string]string{},
		families:     map[string]*family{},
		audit:        audit.NewLog(id),
		sequence:     c.next(),
	}
	if c.settings.Level >= LevelFormer {
		t.FormerDeletedAt = former
	}
	t.putOutcomeType(noResponse, t.sequence)
	for _, s := range systemOutcomeTypes {
		t.putOutcomeType(s, c.next())
	}
	c.tenants[id] = t
	return t.Tenant, nil
}

// DeleteTenant removes a tenant with everything it has; it returns the tenant
// and its models, whose actors and history the caller must drop.
func (c *Catalogue) DeleteTenant(id string) (Tenant, []*ModelRecord, error) {
	t, err := c.tenant(id)
	if err != nil {
		return Tenant{}, nil, err
	}
	delete(c.tenants, id)
	return t.Tenant, t.sortedModels(), nil
}

// Tenants lists the sandboxes of a tenant, or with an empty id all tenants.
func (c *Catalogue) Tenants(sandboxesOf string, after uint64, limit int) (items []Tenant, sequences []uint64, total int) {
	all := c.tenants
	if sandboxesOf != "" {
		all = map[string]*tenant{}
		for id, t := range c.tenants {
			if t.SandboxOf == sandboxesOf && c.parent(&t.Tenant) != nil {
				all[id] = t
			}
		}
	}
	return page(all, after, limit, func(t *tenant) (Tenant, uint64) { return t.Tenant, t.sequence })
}

// page returns up to limit entities made before the sequence number after (0 =
// from the newest), newest first, with their sequence numbers.
func page[R, T any](all map[string]R, after uint64, limit int, view func(R) (T, uint64)) (items []T, sequences []uint64, total int) {
	type numbered struct {
		item     T
		sequence uint64
	}
	rows := make([]numbered, 0, len(all))
	for _, r := range all {
		item, sequence := view(r)
		if after == 0 || sequence < after {
			rows = append(rows, numbered{item, sequence})
		}
	}
	slices.SortFunc(rows, func(a, b numbered) int {
		if a.sequence > b.sequence {
			return -1
		}
		return 1 // sequence numbers are never equal
	})
	for _, r := range rows[:min(limit, len(rows))] {
		items, sequences = append(items, r.item), append(sequences, r.sequence)
	}
	return items, sequences, len(all)
}

// The bounds of a tenant's API keys, from a level of the log on. Ordinary keys are made on a full
// node too, and every change of keys walks those of all tenants.
const (
	maxKeys        = 10_000
	maxSandboxKeys = 100
	levelMaxKeys   = 17
)

// CreateKey makes an API key.
func (c *Catalogue) CreateKey(tenantID string, k Key, hash KeyHash, at decision.Time) (Key, error) {
	t, err := c.tenant(tenantID)
	if err != nil {
		return Key{}, err
	}
	if _, ok := t.keys[k.ID]; ok {
		return Key{}, decision.Errorf(decision.KindConflict, "key %q exists already", k.ID)
	}
	if n := len(t.keys); c.settings.Level >= levelMaxKeys && (n >= maxKeys || t.SandboxOf != "" && n >= maxSandboxKeys) {
		return Key{}, decision.Errorf(decision.KindConflict, "there are %d API keys already, and there may be no more; revoke some, expired ones count too", n)
	}
	k.CreatedAt = at
	t.keys[k.ID] = &keyRecord{Key: k, hash: hash, sequence: c.next()}
	return k, nil
}

// RevokeKey removes an API key.
func (c *Catalogue) RevokeKey(tenantID, id string) error {
	t, err := c.tenant(tenantID)
	if err != nil {
		return err
	}
	if _, ok := t.keys[id]; !ok {
		return decision.Errorf(decision.KindNotFound, "API key %q does not exist", id)
	}
	delete(t.keys, id)
	return nil
}

// Keys lists a tenant's API keys.
func (c *Catalogue) Keys(tenantID string, after uint64, limit int) (items []Key, sequences []uint64, total int, err error) {
	t, err := c.tenant(tenantID)
	if err != nil {
		return nil, nil, 0, err
	}
	items, sequences, total = page(t.keys, after, limit, func(k *keyRecord) (Key, uint64) { return k.Key, k.sequence })
	return items, sequences, total, nil
}

// Key returns a tenant's key.
func (c *Catalogue) Key(tenantID, id string) (Key, bool) {
	if t := c.tenants[tenantID]; t != nil && t.keys[id] != nil {
		return t.keys[id].Key, true
	}
	return Key{}, false
}

// Orphaned reports whether a sandbox has lost the tenant or the key that made it.
func (t *Tenant) Orphaned(c *Catalogue) bool {
	if t.SandboxOf == "" {
		return false
	}
	of := c.parent(t)
	return of == nil || t.MadeBy != "" && of.keys[t.MadeBy] == nil
}

// KeyLives reports whether an API key is accepted at a time, as by Principals. It is looked for in
// the tenant first, then in all: commands about sandboxes are not of their key's tenant.
func KeyLives(c *Catalogue, tenantID, id string, at decision.Time) bool {
	lives := func(t *tenant) bool {
		k := t.keys[id]
		if k == nil || t.Orphaned(c) {
			return false
		}
		end := FirstEnd(k.ExpiresAt, t.ExpiresAt)
		return end == 0 || at < end
	}
	if t := c.tenants[tenantID]; t != nil && lives(t) {
		return true
	}
	for _, t := range c.tenants {
		if lives(t) {
			return true
		}
	}
	return false
}

// parent returns the tenant that made a sandbox, nil if it was deleted.
func (c *Catalogue) parent(sandbox *Tenant) *tenant {
	if of := c.tenants[sandbox.SandboxOf]; of != nil && sandbox.IsSandboxOf(of.Tenant) {
		return of
	}
	return nil
}

// Principals returns the owner of every key by its hash. The keys of a sandbox end with it, also
// before it is deleted.
func (c *Catalogue) Principals() map[KeyHash]*Principal {
	all := map[KeyHash]*Principal{}
	for _, t := range c.tenants {
		if t.Orphaned(c) {
			continue
		}
		for _, k := range t.keys {
			role, _ := decision.ParseRole(k.Role)
			all[k.hash] = &Principal{Hash: k.hash, TenantID: t.ID, KeyID: k.ID, KeyName: k.Name, Role: role, ExpiresAt: FirstEnd(k.ExpiresAt, t.ExpiresAt), Scope: k.KeyScope}
		}
	}
	return all
}

// FirstEnd returns the earlier of two times of expiry; 0 is never.
func FirstEnd(a, b decision.Time) decision.Time {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

func (t *tenant) sortedModels() []*ModelRecord {
	all := make([]*ModelRecord, 0, len(t.models))
	for _, m := range t.models {
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b *ModelRecord) int { return strings.Compare(a.ID, b.ID) })
	return all
}
