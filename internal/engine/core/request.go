package core

import (
	"cmp"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

// Principal is who asks.
type Principal struct {
	TenantID string // empty for the operator without a selected tenant
	KeyID    string
	KeyHash  catalogue.KeyHash // finds the key again
	KeyName  string
	Role     decision.Role
	Scope    *catalogue.KeyScope // nil: everything that the role permits
	// ExpiresAt is when the key ends; 0: never.
	ExpiresAt decision.Time
}

// ID is what the log knows a principal by: its key, or what stands for one.
func (p *Principal) ID() string { return cmp.Or(p.KeyID, p.KeyName) }

// Actor names the principal for people: by its key.
func (p *Principal) Actor() string { return cmp.Or(p.KeyName, machine.DefaultActor) }

// Write is the context of a request that changes state.
type Write struct {
	Principal      Principal
	RequestID      string
	IdempotencyKey string // empty: none
	Fingerprint    uint64 // hash of method, path and body, for the idempotency key
	// Credential is the caller's raw key, only where the answer has a secret. It is never stored.
	Credential string
	// Budget takes memory for the time of the request, or refuses that; nil: there is no bound.
	Budget func(bytes int) error
}

// Take takes memory for what a write adds to its request, which may be far more than the body.
func (w *Write) Take(bytes int) error {
	if w.Budget == nil {
		return nil
	}
	return w.Budget(bytes)
}

// Receipt is the result of a write.
type Receipt struct {
	Index    uint64 // log index that holds it; a read that waits for it sees it
	Replayed bool   // the answer is the first answer to the same idempotency key
}

// Page asks for a part of a list.
type Page struct {
	Limit  int    // 1–100
	Cursor string // opaque; empty for the first page
}

// List is a part of a list, newest first.
type List[T any] struct {
	Items   []T
	Total   int64 // −1 where counting would need a full scan
	HasMore bool
	Cursor  string // empty when there is no more
}

// Header makes the header of a request's command.
func (w Write) Header(kind command.Kind) *command.Header {
	return &command.Header{
		Kind: kind, Tenant: w.Principal.TenantID, RequestID: w.RequestID, KeyID: w.Principal.ID(),
		IdempotencyKey: w.IdempotencyKey, Fingerprint: w.Fingerprint,
	}
}
