package catalogue

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
)

// The entities are immutable once they are in the catalogue: a change puts a
// changed copy in their place, so a reader may keep what it was given. Their
// JSON is the API's.

// Tenant is one customer of the engine; nothing of one tenant is visible to
// another.
type Tenant struct {
	ID        string        `json:"id"`
	Name      string        `json:"name"`
	CreatedAt decision.Time `json:"createdAt"`
	Sandbox
	Move
	// Ordinal numbers the tenants for the history's keys; never used again.
	Ordinal uint32 `json:"-"`
	Origin  Origin `json:"-"`
	// FormerDeletedAt is when the tenant that had its id before was deleted; 0: none is known.
	// Older files under that id are not its own.
	FormerDeletedAt decision.Time `json:"-"`
}

// LevelFormer is the level of the log from which a new tenant gets its FormerDeletedAt.
const LevelFormer = 11

// IsSandboxOf reports whether t is a sandbox of a tenant. A tenant that is younger than the sandbox only has the same id.
func (t Tenant) IsSandboxOf(of Tenant) bool {
	return t.SandboxOf != "" && t.SandboxOf == of.ID && of.Ordinal < t.Ordinal
}

// Owner returns the tenant whose share of a node this one uses: itself, unless it is a sandbox.
func (t Tenant) Owner() string { return cmp.Or(t.SandboxOf, t.ID) }

// Sandbox is what only a tenant has that is there to try things out.
type Sandbox struct {
	SandboxOf string        `json:"sandboxOf,omitempty"` // the tenant that made it
	ExpiresAt decision.Time `json:"expiresAt,omitempty"` // when it is deleted
	// MadeBy is the id of the API key that made it; empty: the operator, or not known.
	MadeBy string `json:"madeBy,omitempty" since:"10"`
}

// LevelMadeBy is the level of the log from which a sandbox knows the key that made it.
const LevelMadeBy = 10

// Key is an API key without its secret.
type Key struct {
	ID        string        `json:"id"`
	Name      string        `json:"name"`
	Role      string        `json:"role"`
	Prefix    string        `json:"prefix"` // the first characters of the key, to tell keys apart
	CreatedAt decision.Time `json:"createdAt"`
	ExpiresAt decision.Time `json:"expiresAt"`
	*KeyScope               // nil: everything that the role permits
}

// KeyKind starts the id of every API key. The names that stand for one in the log, such as
// "operator", do not start with it.
const KeyKind = "key"

// KeyScope is what a key is limited to: the models of some families, and some
// optimizations. Its methods permit everything to a key without one.
type KeyScope struct {
	Families      []string `json:"families,omitempty"`
	Optimizations []string `json:"optimizations,omitempty"` // their ids
}

// OutcomeType says what an outcome key means.
type OutcomeType = api.OutcomeType

// HasFamily reports whether the key may use the models of a family.
func (s *KeyScope) HasFamily(name string) bool { return s == nil || slices.Contains(s.Families, name) }

// HasOptimization reports whether the key may use an optimization.
func (s *KeyScope) HasOptimization(id string) bool {
	return s == nil || slices.Contains(s.Optimizations, id)
}

// Model is a model's metadata; its learned state lives in its actor.
type Model = api.ModelData

// Version is one entry of a model's version history.
type Version = api.Version

// The reasons of a version.
const (
	ReasonTrain   = "train"
	ReasonReset   = "reset"
	ReasonEvolve  = "evolve"
	ReasonRestore = "restore"
)

var reasons = []string{ReasonTrain, ReasonReset, ReasonEvolve, ReasonRestore}

// ModelFields are the fields of a model that a client sets. On an update a nil
// field stays as it is.
type ModelFields struct {
	Key                 *string             `json:"key,omitempty"`       // create only
	ModelType           *decision.ModelType `json:"modelType,omitempty"` // create only
	Name                *string             `json:"name,omitempty"`
	Description         *string             `json:"description,omitempty"`
	Status              *decision.Status    `json:"status,omitempty"`
	Config              json.RawMessage     `json:"config,omitempty"`
	TargetField         *string             `json:"targetField,omitempty"`
	TargetSchemaKey     *string             `json:"targetSchemaKey,omitempty"`
	Predictors          json.RawMessage     `json:"predictors,omitempty"`
	Metrics             json.RawMessage     `json:"metrics,omitempty"`
	MetricsHistory      []json.RawMessage   `json:"metricsHistory,omitempty"` // create only
	ModelState          json.RawMessage     `json:"modelState,omitempty"`
	LearningConfig      json.RawMessage     `json:"learningConfig,omitempty"`
	OutcomeWeights      json.RawMessage     `json:"outcomeWeights,omitempty"` // JSON null sets it back to null
	InteractionFeatures json.RawMessage     `json:"interactionFeatures,omitempty"`
	EvolutionConfig     json.RawMessage     `json:"evolutionConfig,omitempty"`
	Family              *string             `json:"family,omitempty"`
}
