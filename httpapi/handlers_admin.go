package httpapi

import (
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

func (s *Server) listKeys(rq *request) error {
	return answerList(rq, s.engine.Access.Keys)
}

// identity answers any valid key with who it is.
func (s *Server) identity(rq *request) error {
	return rq.answer(s.engine.Access.Identity(&rq.principal))
}

func (s *Server) createKey(rq *request) error {
	var name, role string
	var expires decision.Time
	var scope catalogue.KeyScope
	d := &rq.decoder
	// Unknown fields are ignored, but these would leave the key without its limit.
	misspelt := func() {
		d.wrongf("is not a known field: a key is limited by families, optimizations and expiresAt")
		d.Skip()
	}
	if err := rq.form(fields{
		"family": misspelt, "optimization": misspelt, "scope": misspelt, "scopes": misspelt, "expires": misspelt, "expires_at": misspelt, "expiresIn": misspelt,
		"Families": misspelt, "familyIds": misspelt, "Optimizations": misspelt, "ExpiresAt": misspelt, "expiresat": misspelt, "ttl": misspelt,
		"name": set(&name, d.name),
		"role": set(&role, oneOf(d, "service", "viewer", "editor", "admin")),
		"expiresAt": d.unlessNull(func() {
			at, ok := d.time()
			if ok && at <= s.clusterTime() {
				d.wrongf("must be in the future, got %s", at)
			}
			expires = at
		}),
		"families":      d.unlessNull(func() { scope.Families = items(d, maxScopeNames, d.name) }),
		"optimizations": d.unlessNull(func() { scope.Optimizations = items(d, maxScopeNames, d.name) }),
	}, "name", "role"); err != nil {
		return err
	}
	limited := &scope
	if scope.Families == nil && scope.Optimizations == nil {
		limited = nil
	}
	return rq.created(s.engine.Access.CreateKey(rq.ctx, rq.write(), name, role, expires, limited))
}

// maxScopeNames bounds a list of what a key is limited to.
const maxScopeNames = 100

// revokeKey answers without a body, so a header points to what outlives the key.
func (s *Server) revokeKey(rq *request) error {
	receipt, err := s.engine.Access.RevokeKey(rq.ctx, rq.write(), rq.param())
	if err == nil {
		rq.link = "</api/v1/api-keys/" + rq.param() + `/made>; rel="related"`
	}
	return rq.replyDeleted(receipt, err)
}

func (s *Server) madeByKey(rq *request) error {
	return rq.answer(s.engine.Notifications.MadeBy(rq.ctx, rq.tenant(), rq.param(), s.clusterTime()))
}

func (s *Server) listTenants(rq *request) error {
	p, err := rq.page()
	if err != nil {
		return err
	}
	l, err := s.engine.Access.Tenants(p)
	if err != nil {
		return err
	}
	return replyList(rq, p, l)
}

func (s *Server) createTenant(rq *request) error {
	var id, name string
	if err := rq.form(fields{"id": set(&id, rq.name), "name": set(&name, rq.name)}, "name"); err != nil {
		return err
	}
	return rq.created(s.engine.Access.CreateTenant(rq.ctx, rq.write(), id, name))
}

func (s *Server) deleteTenant(rq *request) error {
	if rq.query.Has("attempt") {
		attempt, err := rq.queryText("attempt")
		if err != nil {
			return err
		}
		return rq.replyDeleted(s.engine.Cells.Discard(rq.ctx, rq.write(), rq.param(), attempt))
	}
	return rq.replyDeleted(s.engine.Access.DeleteTenant(rq.ctx, rq.write(), rq.param()))
}

// createSandbox makes a tenant to try things out in, and its key.
func (s *Server) createSandbox(rq *request) error {
	if err := rq.noFields(); err != nil {
		return err
	}
	return rq.created(s.engine.Access.CreateSandbox(rq.ctx, rq.write()))
}

func (s *Server) listSandboxes(rq *request) error {
	return answerList(rq, s.engine.Access.Sandboxes)
}

func (s *Server) deleteSandbox(rq *request) error {
	return rq.replyDeleted(s.engine.Access.DeleteSandbox(rq.ctx, rq.write(), rq.param()))
}
