package access

import (
	"context"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// CreatedKey is a key just made; Raw is shown this once.
type CreatedKey struct {
	catalogue.Key
	Raw string `json:"key"`
}

// TenantExists reports whether there is such a tenant.
func (s *Access) TenantExists(id string) bool {
	_, err := s.Machine.Directory.Tenant(id)
	return err == nil
}

// CreateTenant makes a tenant; an empty id is chosen.
func (s *Access) CreateTenant(ctx context.Context, w core.Write, id, name string) (catalogue.Tenant, core.Receipt, error) {
	if id == "" {
		id = core.NewID("tenant")
	}
	var p decision.Problems
	core.CheckTenantID(&p, id)
	p.Length("name", name, 1, modelconfig.MaxNameLength)
	if err := p.Err(); err != nil {
		return catalogue.Tenant{}, core.Receipt{}, err
	}
	w.Principal.TenantID = ""
	return core.Do[catalogue.Tenant](ctx, s.Core, w.Header(command.KindCreateTenant), command.CreateTenant{ID: id, Name: name})
}

// DeleteTenant removes a tenant with everything it has.
func (s *Access) DeleteTenant(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	w.Principal.TenantID = ""
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindDeleteTenant), command.DeleteTenant{ID: id})
	return receipt, err
}

// Tenants lists the tenants.
func (s *Access) Tenants(page core.Page) (core.List[Tenant], error) {
	return core.ListOf(s.Core, page, func(c *catalogue.Catalogue, after uint64, limit int) ([]Tenant, []uint64, int, error) {
		tenants, sequences, total := c.Tenants("", after, limit)
		items := make([]Tenant, len(tenants))
		for i, t := range tenants {
			items[i].Tenant = t
			if t.SandboxOf == "" {
				items[i].MemoryBytes = s.Machine.Shares.Account(t.ID).Bytes()
			}
		}
		return items, sequences, total, nil
	})
}

// Tenant is a tenant as the operator's list shows it.
type Tenant struct {
	catalogue.Tenant
	MemoryBytes int64 `json:"memoryBytes,omitempty"` // with its sandboxes, on this node
}

// maxScope bounds the families and the optimizations that a key is limited to.
const maxScope = 100

// CreateKey makes an API key; its raw form is in the answer and nowhere else. scope is
// what it is limited to, nil for nothing. It expires at the latest with the key that makes it.
func (s *Access) CreateKey(ctx context.Context, w core.Write, name, role string, expiresAt decision.Time, scope *catalogue.KeyScope) (CreatedKey, core.Receipt, error) {
	var p decision.Problems
	p.Length("name", name, 1, modelconfig.MaxNameLength)
	if _, ok := decision.ParseRole(role); !ok {
		p.Addf("role", "must be admin, editor, viewer or service, got %q", role)
	}
	if expiresAt != 0 && expiresAt <= decision.Time(s.Node.Now()) {
		p.Addf("expiresAt", "must be a time in the future, got %s", expiresAt)
	}
	if scope != nil {
		if n := len(scope.Families) + len(scope.Optimizations); n < 1 || n > maxScope {
			p.Addf("families", "must be 1 to %d with the optimizations, got %d", maxScope, n)
		}
	}
	if err := p.Err(); err != nil {
		return CreatedKey{}, core.Receipt{}, err
	}
	pepper := s.Machine.Directory.PepperOf(w.Principal.TenantID)
	if pepper == nil {
		return CreatedKey{}, core.Receipt{}, decision.Errorf(decision.KindUnavailable, "the cluster has no settings yet")
	}
	k := catalogue.Key{ID: core.NewID(catalogue.KeyKind), Name: name, Role: role, ExpiresAt: catalogue.FirstEnd(expiresAt, w.Principal.ExpiresAt), KeyScope: scope}
	raw := newRawKey(&w, k.ID)
	k.Prefix = raw[:len(ownPrefix(w.Principal.TenantID))+shownSecret]
	made, receipt, err := core.Do[catalogue.Key](ctx, s.Core, keyHeader(&w, command.KindCreateKey), command.CreateKey{Key: k, Hash: pepper.Hash([]byte(raw))})
	if err != nil {
		return CreatedKey{}, receipt, err
	}
	if receipt.Replayed { // the key that the first request made
		raw = newRawKey(&w, made.ID)
	}
	return CreatedKey{Key: made, Raw: raw}, receipt, nil
}

// Bootstrap makes a tenant with an admin's key that its caller chose, unless the tenant has
// a key already. Nodes that do it at the same time make one.
func (s *Access) Bootstrap(ctx context.Context, tenant, raw string) (made bool, err error) {
	if err := s.Barrier(ctx); err != nil {
		return false, err
	}
	w := core.Write{Principal: core.Principal{Role: decision.RoleOperator, KeyName: "bootstrap"}, IdempotencyKey: "bootstrap-" + tenant}
	if !s.TenantExists(tenant) {
		if _, _, err := s.CreateTenant(ctx, w, tenant, tenant); err != nil && decision.KindOf(err) != decision.KindConflict {
			return false, err
		}
	}
	if keys, err := s.Keys(tenant, core.Page{Limit: 1}); err != nil || len(keys.Items) > 0 {
		return false, err
	}
	pepper := s.Machine.Directory.PepperOf(tenant)
	if pepper == nil {
		return false, decision.Errorf(decision.KindUnavailable, "the cluster has no settings yet")
	}
	w.Principal.TenantID = tenant
	k := catalogue.Key{ID: core.NewID(catalogue.KeyKind), Name: "bootstrap", Role: decision.RoleAdmin.String(), Prefix: raw[:len(keyPrefix)+shownSecret]}
	_, _, err = core.Do[catalogue.Key](ctx, s.Core, w.Header(command.KindCreateKey), command.CreateKey{Key: k, Hash: pepper.Hash([]byte(raw))})
	return err == nil, err
}

// RevokeKey removes an API key; it stops working on every node as soon as the
// command is applied there.
func (s *Access) RevokeKey(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindRevokeKey), command.RevokeKey{ID: id})
	return receipt, err
}

// Keys lists a tenant's API keys.
func (s *Access) Keys(tenant string, page core.Page) (core.List[catalogue.Key], error) {
	return core.ListOf(s.Core, page, func(c *catalogue.Catalogue, after uint64, limit int) ([]catalogue.Key, []uint64, int, error) {
		return c.Keys(tenant, after, limit)
	})
}
