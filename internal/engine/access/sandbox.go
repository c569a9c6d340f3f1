package access

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// The types of the API that this package fills.
type (
	Sandbox = api.Sandbox
)

// A sandbox is a tenant of its own: whatever happens in it, nothing of the tenant that
// made it is read, taught or counted. It is deleted after a day, or when the key that made it ends.

// sandboxLife is how long a sandbox lives.
const sandboxLife = decision.Time(24 * time.Hour / time.Millisecond)

// Each sandbox leaves two entries in the operator's audit log, which drops its oldest. So a tenant may make
// sandboxBurst at a node, and then one in each sandboxInterval.
const (
	sandboxBurst    = 200
	sandboxInterval = 30 * time.Second
)

type sandboxPace struct {
	mu   sync.Mutex
	paid map[string]time.Time // when a tenant has its whole burst again
}

// add counts n sandboxes of a tenant, and reports whether it may make another.
func (p *sandboxPace) add(tenant string, n time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(p.paid, func(_ string, at time.Time) bool { return at.Before(now) })
	debt := max(p.paid[tenant].Sub(now), 0) + n*sandboxInterval
	p.paid[tenant] = now.Add(debt)
	return debt <= (sandboxBurst-1)*sandboxInterval
}

// CreateSandbox makes a sandbox of the principal's tenant.
func (s *Access) CreateSandbox(ctx context.Context, w core.Write) (Sandbox, core.Receipt, error) {
	of, err := s.Machine.Directory.Tenant(w.Principal.TenantID)
	if err != nil {
		return Sandbox{}, core.Receipt{}, err
	}
	if !s.pace.add(of.ID, 0) {
		return Sandbox{}, core.Receipt{}, decision.Errorf(decision.KindRateLimited, "this tenant has made too many sandboxes; it may make one every %v", sandboxInterval)
	}
	sandbox := catalogue.Sandbox{SandboxOf: of.ID, ExpiresAt: catalogue.FirstEnd(decision.Time(s.Node.Now())+sandboxLife, w.Principal.ExpiresAt)}
	s.Machine.RLock()
	if s.Machine.Catalogue.Settings().Level >= catalogue.LevelMadeBy {
		sandbox.MadeBy = w.Principal.KeyID
	}
	s.Machine.RUnlock()
	h := keyHeader(&w, command.KindCreateTenant)
	h.Tenant = ""
	if h.IdempotencyKey != "" { // the keys of all tenants meet there
		h.IdempotencyKey = "sandbox/" + of.ID + "/" + h.IdempotencyKey
	}
	t, receipt, err := core.Do[catalogue.Tenant](ctx, s.Core, h, command.CreateTenant{
		ID: core.NewID("sandbox"), Name: "Sandbox of " + of.Name, Sandbox: sandbox,
	})
	if err != nil {
		return Sandbox{}, receipt, err
	}
	if !receipt.Replayed {
		s.pace.add(of.ID, 1)
	}
	if err := s.WaitApplied(ctx, receipt.Index); err != nil {
		return Sandbox{}, receipt, err
	}
	w.Principal.TenantID = t.ID
	key, receipt, err := s.CreateKey(ctx, w, "sandbox", decision.RoleAdmin.String(), t.ExpiresAt, nil)
	if err != nil {
		return Sandbox{}, receipt, err
	}
	return Sandbox{TenantID: t.ID, Key: key.Raw, ExpiresAt: t.ExpiresAt}, receipt, nil
}

// SandboxOf returns the tenant that made a sandbox, and "" for any other tenant.
func (s *Access) SandboxOf(id string) string { return s.Machine.Directory.Tenants()[id].SandboxOf }

// Sandboxes lists the sandboxes of a tenant.
func (s *Access) Sandboxes(of string, page core.Page) (core.List[catalogue.Tenant], error) {
	return core.ListOf(s.Core, page, func(c *catalogue.Catalogue, after uint64, limit int) ([]catalogue.Tenant, []uint64, int, error) {
		items, sequences, total := c.Tenants(of, after, limit)
		return items, sequences, total, nil
	})
}

// DeleteSandbox deletes a sandbox of the principal's tenant, or the one that the
// principal is in.
func (s *Access) DeleteSandbox(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	t, err := s.Machine.Directory.Tenant(id)
	if own := w.Principal.TenantID; err != nil || t.SandboxOf == "" || t.SandboxOf != own && t.ID != own {
		return core.Receipt{}, decision.Errorf(decision.KindNotFound, "sandbox %q does not exist", id)
	}
	// Its key would be stored among the operator's, for all tenants. The id of a sandbox never
	// returns, so a repetition is harmless without it.
	w.IdempotencyKey, w.Fingerprint = "", 0
	return s.DeleteTenant(ctx, w, id)
}

// EndSandboxes deletes the sandboxes that are over.
func (s *Access) EndSandboxes(ctx context.Context, now decision.Time) {
	for id, t := range s.Machine.Directory.Tenants() {
		if t.SandboxOf == "" || now < t.ExpiresAt && !s.orphaned(&t) {
			continue
		}
		if _, err := s.DeleteTenant(ctx, core.Write{}, id); err != nil {
			s.Log.Warn().Err(err).Str("tenant", id).Msg("a sandbox that is over could not be deleted; the next look tries again")
		}
	}
}

func (s *Access) orphaned(sandbox *catalogue.Tenant) bool {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	return sandbox.Orphaned(s.Machine.Catalogue)
}
