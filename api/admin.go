package api

import (
	"time"
)

// LostDecisions are the pending decisions of one node that did not move with their tenant.
type LostDecisions struct {
	NodeID string `json:"nodeId,omitempty"` // in the old cluster; empty: it was removed
	OpenAt Time   `json:"openAt"`           // those that were open then, or made later
	NoRoom bool   `json:"noRoom,omitempty"` // the node is of the new cluster, and had no memory for some
}

// MoveLosses is what a cluster has learned that a tenant comes without.
type MoveLosses struct {
	LostDecisions []LostDecisions `json:"lostDecisions"`
}

// Tenant is one customer of the engine.
type Tenant struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	CreatedAt Time   `json:"createdAt"`
	// Of a sandbox: the tenant that made it, when it is deleted, and the id of the key that made it.
	SandboxOf string `json:"sandboxOf,omitempty"`
	ExpiresAt Time   `json:"expiresAt,omitempty"`
	MadeBy    string `json:"madeBy,omitempty"`
	// Of one that moves between two clusters: copying, leaving, left, arriving or entering, and
	// until when it waits to be moved on.
	Place string `json:"place,omitempty"`
	Until Time   `json:"until,omitempty"`
	// WaitsSince is when its writes began to wait, in the cluster that it leaves.
	WaitsSince Time `json:"waitsSince,omitempty"`
	// Attempt names the last attempt to move it.
	Attempt string `json:"attempt,omitempty"`
	// MemoryBytes estimates its memory with its sandboxes; only the list of tenants has it.
	MemoryBytes int64 `json:"memoryBytes,omitempty"`
}

// Sandbox is a sandbox with the key to it, which is shown this once.
type Sandbox struct {
	TenantID  string `json:"tenantId"`
	Key       string `json:"key"` // an admin's
	ExpiresAt Time   `json:"expiresAt"`
}

// NewKey says which key to make.
type NewKey struct {
	Name      string    `json:"name"`
	Role      string    `json:"role"`
	ExpiresAt time.Time `json:"expiresAt,omitzero"` // zero: never
	// What to limit the key to; both empty: nothing.
	Families      []string `json:"families,omitempty"`
	Optimizations []string `json:"optimizations,omitempty"`
}

// ImportStatus is what a recorder may know of an import.
type ImportStatus struct {
	ImportID string `json:"importId"`
	// Repeatable: the idempotency keys of its outcomes are remembered for another hour. If not,
	// outcomes that are sent again count twice.
	Repeatable bool `json:"repeatable"`
}

// UndoneImport is what a request to undo an import did.
type UndoneImport struct {
	ImportID string `json:"importId"`
	Outcomes int    `json:"outcomes"` // taken back by this request
	// Complete: none are left. If not, the same request is to be sent again.
	Complete bool `json:"complete"`
	// ModelsToTrain are those that learned from the outcomes: that stays until they are
	// trained again, or reset.
	ModelsToTrain []ModelName `json:"modelsToTrain"`
	// DecisionsLost had their only answer from the import, and their reward windows are over. They
	// get no silence any more, so rates lack them.
	DecisionsLost int `json:"decisionsLost,omitempty"`
	// DecisionsWithOtherAnswers had their first answer from the import, and a later one from elsewhere.
	// That one does not become the label, and they get no silence, so rates lack them too.
	DecisionsWithOtherAnswers int `json:"decisionsWithOtherAnswers,omitempty"`
}

// ModelName names a model that learned from an import.
type ModelName struct {
	ID  string `json:"id"`
	Key string `json:"key"`
}

// OutcomeType says what an outcome key means.
type OutcomeType struct {
	Key            string `json:"key"`
	Name           string `json:"name"`
	Classification string `json:"classification"` // positive, negative or neutral
	Category       string `json:"category"`       // impression or response
	IsSystem       bool   `json:"isSystem"`
}

// Key is an API key.
type Key struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Role      string `json:"role"`   // admin, editor, viewer or service
	Prefix    string `json:"prefix"` // the first characters, to tell keys apart
	CreatedAt Time   `json:"createdAt"`
	ExpiresAt Time   `json:"expiresAt"` // 0: never
	// What the key is limited to; both empty: nothing.
	Families      []string `json:"families,omitempty"`
	Optimizations []string `json:"optimizations,omitempty"` // their ids
	// Secret is the key itself; the server shows it once, when it makes the key.
	Secret string `json:"key,omitempty"`
}

// MadeByKey is what a key made and what outlives it, oldest first. It includes what the keys that
// it made have made, also those that are revoked.
type MadeByKey struct {
	Keys     []Made `json:"keys"`     // that are valid
	Webhooks []Made `json:"webhooks"` // also those that it only changed
	// Complete is false if the audit log is younger than the key, or there are too many keys to list.
	Complete bool `json:"complete"`
}

// Made is a key or a webhook, with the audit log's last entry of a change to it by one of these keys.
type Made struct {
	ID     string `json:"id"`
	Name   string `json:"name"`   // of a webhook: its host
	Action string `json:"action"` // create or update
	KeyID  string `json:"keyId"`  // the key that did it
	At     Time   `json:"at"`
}

// Identity is what a key may know of itself and of the node that it asks.
type Identity struct {
	TenantID      *string  `json:"tenantId"` // nil: the operator without a selected tenant
	TenantName    *string  `json:"tenantName"`
	Role          string   `json:"role"`
	KeyName       string   `json:"keyName"`
	Families      []string `json:"families,omitempty"` // see Key
	Optimizations []string `json:"optimizations,omitempty"`
	ExpiresAt     Time     `json:"expiresAt"` // 0: never
	Sandbox       bool     `json:"sandbox"`   // the tenant is for trying things out
	Node          string   `json:"node"`
	Version       string   `json:"version"` // of the node's build
}
