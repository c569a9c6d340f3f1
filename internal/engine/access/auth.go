package access

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// keyPrefix starts every raw API key, so that one that leaked is recognised.
const keyPrefix = "prk_"

// ownPrefix starts the raw keys of a tenant and no others, as ids have no capitals: a proxy
// before several clusters finds the tenant's by it.
func ownPrefix(tenantID string) string { return keyPrefix + tenantID + "_K" }

// shownSecret is how many characters behind its prefix the listing of a key shows.
const shownSecret = 4

// operator recognises the operator's keys by their hashes.
type operator [][sha256.Size]byte

func newOperator(keys ...string) (o operator) {
	for _, key := range keys {
		if key != "" {
			o = append(o, sha256.Sum256([]byte(key)))
		}
	}
	return o
}

func (o operator) is(raw []byte) bool {
	sum, found := sha256.Sum256(raw), 0
	for i := range o {
		found |= subtle.ConstantTimeCompare(sum[:], o[i][:])
	}
	return found == 1
}

// Authenticate finds the principal of a raw key; ok is false for an unknown,
// revoked or expired one. Keys are found by their hash, so the time it takes
// tells nothing about any key's characters.
func (s *Access) Authenticate(raw []byte) (p core.Principal, ok bool) {
	d := &s.Machine.Directory
	if found := d.Principal(raw); found != nil {
		if s.expired(found) {
			return core.Principal{}, false
		}
		return core.Principal{TenantID: found.TenantID, KeyID: found.KeyID, KeyHash: found.Hash, KeyName: found.KeyName, Role: found.Role, Scope: found.Scope, ExpiresAt: found.ExpiresAt}, true
	}
	if s.operator.is(raw) {
		return core.Principal{Role: decision.RoleOperator, KeyName: "operator"}, true
	}
	return core.Principal{}, false
}

func (s *Access) expired(k *catalogue.Principal) bool {
	return k.ExpiresAt != 0 && decision.Time(s.Node.Now()) >= k.ExpiresAt
}

// Identity describes a principal and the node that it asks.
func (s *Access) Identity(p *core.Principal) (api.Identity, error) {
	me := api.Identity{
		Role: p.Role.String(), KeyName: p.KeyName, ExpiresAt: p.ExpiresAt,
		Node: s.NodeID, Version: s.Version,
	}
	if p.Scope != nil {
		me.Families, me.Optimizations = p.Scope.Families, p.Scope.Optimizations
	}
	if p.TenantID == "" {
		return me, nil
	}
	t, err := s.Machine.Directory.Tenant(p.TenantID)
	if err != nil {
		return api.Identity{}, err
	}
	me.TenantID, me.TenantName, me.Sandbox = &t.ID, &t.Name, t.SandboxOf != ""
	return me, nil
}

// newRawKey makes the raw key with an id: a prefix and 256 bits. They are random, unless the request
// has an idempotency key: then its repetition must show the same key, which is stored nowhere. The id
// is part of it because an idempotency key may be used again once its answer is forgotten.
func newRawKey(w *core.Write, id string) string {
	secret := make([]byte, sha256.Size)
	_, _ = rand.Read(secret) // never fails since Go 1.24
	if w.IdempotencyKey != "" {
		secret = derive(w, "api-key "+id)
	}
	return ownPrefix(w.Principal.TenantID) + base64.RawURLEncoding.EncodeToString(secret)
}

// keyHeader is the header of a command that leads to a new key. The log gets a hash in place of the
// idempotency key, so that even the caller's key and the log together do not give the new key.
//
// Builds before level 13 store the idempotency key itself and derive another secret. Neither build
// finds the other's answer, so a repetition there makes a second key and never shows a wrong one.
func keyHeader(w *core.Write, kind command.Kind) *command.Header {
	h := w.Header(kind)
	if h.IdempotencyKey != "" {
		h.IdempotencyKey = base64.RawURLEncoding.EncodeToString(derive(w, "idempotency-key"))
	}
	return h
}

// derive returns 256 bits for a purpose, from the two things that only the caller has: its raw key
// and the idempotency key.
func derive(w *core.Write, purpose string) []byte {
	mac := hmac.New(sha256.New, []byte(w.Credential))
	_, _ = mac.Write([]byte(purpose + "\x00" + w.IdempotencyKey))
	return mac.Sum(nil)
}

// Holds reports whether a principal that was authenticated before still is one: its
// key was not revoked and has not expired, its tenant is there. It is one lookup, and
// does not allocate.
func (s *Access) Holds(p *core.Principal) bool {
	if p.Role == decision.RoleOperator {
		return p.TenantID == "" || s.TenantExists(p.TenantID)
	}
	k := s.Machine.Directory.Principals()[p.KeyHash]
	return k != nil && k.KeyID == p.KeyID && !s.expired(k)
}
