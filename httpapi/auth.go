package httpapi

import (
	"bytes"
	"context"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// access says who may use a route. The zero value is no declaration, and a
// route without one keeps the server from starting.
type access uint8

const (
	undeclared access = iota
	public            // no key at all
	scorer            // service, and from viewer on: scores and serves
	recorder          // service, and from editor on: records outcomes
	viewer
	editor
	admin
	operator
)

// accessRoles has the least role of a person for each access.
var accessRoles = [...]decision.Role{
	public: decision.RoleNone, scorer: decision.RoleViewer, recorder: decision.RoleEditor, viewer: decision.RoleViewer,
	editor: decision.RoleEditor, admin: decision.RoleAdmin, operator: decision.RoleOperator,
}

// service reports whether applications have the access.
func (a access) service() bool { return a == scorer || a == recorder }

// permits reports whether a role has the access.
func (a access) permits(r decision.Role) bool {
	return r >= accessRoles[a] || r == decision.RoleService && a.service()
}

// String names the access as openapi.yaml's x-role does.
func (a access) String() string {
	switch {
	case a == public:
		return "public"
	case a.service():
		return decision.RoleService.String() + " or " + accessRoles[a].String()
	}
	return accessRoles[a].String()
}

// credential returns the key that a request carries, empty when there is none.
func credential(h *fasthttp.RequestHeader) []byte {
	if auth := h.PeekCanonical(headerAuthorization); len(auth) > 0 {
		scheme, key, _ := bytes.Cut(auth, []byte{' '})
		if equalFold(scheme, "bearer") {
			return bytes.TrimSpace(key)
		}
		return nil
	}
	return h.PeekCanonical(headerAPIKey)
}

// The answers to a missing and to an unknown key; what is wrong with a key is
// nobody's business.
var (
	errNoKey  = decision.Errorf(decision.KindUnauthorized, "a key is required: send Authorization: Bearer <key> or X-API-Key: <key>")
	errBadKey = decision.Errorf(decision.KindUnauthorized, "the key is unknown, expired or revoked")
)

// authorise finds out who asks, checks the role that the matched route wants,
// and finds the tenant: a tenant's key is of its tenant whatever X-Tenant-Id
// says, the operator's key acts in the tenant that the header names.
func (rq *request) authorise(h *fasthttp.RequestHeader) error {
	if rq.route.access == public {
		return nil
	}
	key := credential(h)
	if len(key) == 0 {
		rq.origin = append(rq.origin[:0], h.Peek("Origin")...)
		return rq.authorisePublic()
	}
	p, ok := rq.server.gate.Authenticate(key)
	if !ok && rq.catchUp(h.PeekCanonical(headerMinIndex)) {
		p, ok = rq.server.gate.Authenticate(key)
	}
	if !ok {
		if err := rq.server.gate.Ready(); err != nil {
			return &decision.Error{Kind: decision.KindUnavailable, Msg: "this node does not know the key, and is not ready: it may not know it yet", Err: err}
		}
		rq.server.wrongKey(rq, key)
		return errBadKey
	}
	if want := rq.route.access; !want.permits(p.Role) {
		return decision.Errorf(decision.KindForbidden, "this needs the role %s, the key has %s", want, p.Role)
	}
	rq.principal = p
	if p.Role != decision.RoleOperator {
		return nil
	}
	tenant := h.PeekCanonical(headerTenant)
	switch {
	case len(tenant) > 0:
		id := string(tenant)
		if err := rq.findTenant(id); err != nil {
			return err
		}
		rq.principal.TenantID = id
	case !rq.route.tenantless:
		return decision.Invalid("X-Tenant-Id", "the operator's key needs this header here: the tenant to act in")
	}
	return nil
}

// apiKeyPrefix begins every key of a tenant. Those are random; the operator's is
// somebody's choice, and may be tried.
var apiKeyPrefix = []byte("prk_")

// wrongKey logs that somebody may try to find the operator's key, and has the answer
// wait.
func (s *Server) wrongKey(rq *request, key []byte) {
	if bytes.HasPrefix(key, apiKeyPrefix) {
		return
	}
	s.strangers.Warn().Str("requestId", rq.id).Stringer("from", rq.conn.RemoteAddr()).Msg("a wrong operator's key was refused")
	select {
	case <-time.After(s.cfg.WrongKeyDelay):
	case <-rq.ctx.Done():
	}
}

// checkScope refuses a request of a limited key unless it is about what the key is
// limited to. Lists, histories and settings are about all of the tenant.
func (rq *request) checkScope() error {
	scope, rt := rq.principal.Scope, rq.route
	if scope == nil || rt.scoped {
		return nil
	}
	permitted := false
	switch {
	case rt.model:
		family, ok := rq.server.engine.Registry.FamilyOf(rq.tenant(), rq.about)
		permitted = !ok || scope.HasFamily(family) // what is not there is 404
	case rt.family:
		permitted = scope.HasFamily(rq.param())
	case rt.optimization:
		permitted = scope.HasOptimization(rq.about)
	}
	if !permitted {
		return core.ErrScope
	}
	return nil
}

// authorisePublic lets a request without a key in where the route's optimization is
// open to that, as a viewer of its tenant. Where the body names the optimization the
// handler decides, see bestVariant.
func (rq *request) authorisePublic() error {
	if !rq.route.open {
		return errNoKey
	}
	rq.keyless = true
	if rq.about == "" {
		return nil
	}
	tenant, ok := rq.server.publicTenant(rq.about)
	if !ok {
		return errNoKey
	}
	rq.principal = publicPrincipal(tenant)
	rq.permitOrigin(rq.about)
	return nil
}

// catchUp waits for the index that the request names when this node has not
// applied it yet, and reports whether it did: a key that was just made at another
// node is known here from then on. What anybody can have wait here is one
// connection of their own, for MinIndexWait.
func (rq *request) catchUp(minIndex []byte) bool {
	g := rq.server.gate
	index, err := rq.server.logIndex(minIndex)
	if err != nil || g.AppliedIndex() >= index {
		return false
	}
	ctx, cancel := context.WithTimeout(rq.ctx, rq.server.cfg.MinIndexWait)
	defer cancel()
	return g.WaitApplied(ctx, index) == nil
}

// findTenant finds the tenant that the operator names. A node that lags behind
// catches up before it denies one.
func (rq *request) findTenant(id string) error {
	g := rq.server.gate
	if g.TenantExists(id) {
		return nil
	}
	if err := rq.barrier(); err != nil {
		return err
	}
	if g.TenantExists(id) {
		return nil
	}
	return decision.Errorf(decision.KindNotFound, "no tenant %q", clip(id))
}
