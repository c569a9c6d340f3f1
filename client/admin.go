package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"github.com/praetor-engine/praetor/api"
)

const (
	tenantsPath = "/api/v1/tenants"
	keysPath    = "/api/v1/api-keys"
)

// Create makes a tenant; an empty id lets the server choose one. Operator
// only, as all calls about tenants.
func (c *Tenants) Create(ctx context.Context, id, name string, opts ...Option) (api.Tenant, error) {
	body := struct {
		ID   string `json:"id,omitempty"`
		Name string `json:"name"`
	}{id, name}
	return result[api.Tenant](ctx, c, call{method: http.MethodPost, path: tenantsPath, body: body}, opts)
}

// Delete deletes a tenant with everything that is its own.
func (c *Tenants) Delete(ctx context.Context, id string, opts ...Option) error {
	return c.do(ctx, call{method: http.MethodDelete, path: tenantsPath + "/" + url.PathEscape(id)}, opts, nil)
}

const sandboxesPath = "/api/v1/sandboxes"

// CreateSandbox makes a sandbox of the caller's tenant. Editors only.
func (c *Tenants) CreateSandbox(ctx context.Context, opts ...Option) (api.Sandbox, error) {
	return result[api.Sandbox](ctx, c, call{method: http.MethodPost, path: sandboxesPath}, opts)
}

// Sandboxes iterates over the sandboxes of the caller's tenant. Editors only.
func (c *Tenants) Sandboxes(ctx context.Context) iter.Seq2[api.Tenant, error] {
	return listable[api.Tenant]{c.conn, sandboxesPath}.All(ctx)
}

// DeleteSandbox deletes a sandbox with all that it has.
func (c *Tenants) DeleteSandbox(ctx context.Context, tenantID string, opts ...Option) error {
	return c.do(ctx, call{method: http.MethodDelete, path: sandboxesPath + "/" + url.PathEscape(tenantID)}, opts, nil)
}

// Me returns who the client's key is.
func (c *Client) Me(ctx context.Context, opts ...Option) (api.Identity, error) {
	return result[api.Identity](ctx, c, call{method: http.MethodGet, path: "/api/v1/me", safe: true}, opts)
}

// Create makes a key of the caller's tenant. Admin only, as all calls about
// keys.
func (c *Keys) Create(ctx context.Context, k api.NewKey, opts ...Option) (api.Key, error) {
	return result[api.Key](ctx, c, call{method: http.MethodPost, path: keysPath, body: k}, opts)
}

// Import says whether an import can be sent again. An import without outcomes is not found.
func (c *Client) Import(ctx context.Context, importID string, opts ...Option) (api.ImportStatus, error) {
	segment, query := freeID("importId", importID)
	if query == nil {
		query = url.Values{}
	}
	query.Set("consistency", "strong") // another client may have sent it, or undone it
	return result[api.ImportStatus](ctx, c, call{method: http.MethodGet, path: "/api/v1/imports/" + segment, query: query}, opts)
}

// UndoImport takes back some outcomes of an import, the oldest first. An import without
// outcomes is not found. The call is safe to repeat.
func (c *Client) UndoImport(ctx context.Context, importID string, opts ...Option) (api.UndoneImport, error) {
	segment, query := freeID("importId", importID)
	return result[api.UndoneImport](ctx, c, call{method: http.MethodDelete, path: "/api/v1/imports/" + segment, query: query, keyed: true}, opts)
}

// EraseCustomer removes everything that the engine knows of one customer.
func (c *Client) EraseCustomer(ctx context.Context, id string, opts ...Option) error {
	segment, query := freeID("customerId", id)
	return c.do(ctx, call{method: http.MethodDelete, path: "/api/v1/customers/" + segment, query: query}, opts, nil)
}

// freeID puts an id into the path, or into the query where the engine refuses it in a path.
func freeID(parameter, id string) (segment string, query url.Values) {
	if id == "." || id == ".." || strings.ContainsAny(id, `/\`) || strings.ContainsFunc(id, unicode.IsControl) {
		return "-", url.Values{parameter: {id}}
	}
	return url.PathEscape(id), nil
}

// Revoke ends a key at once.
func (c *Keys) Revoke(ctx context.Context, id string, opts ...Option) error {
	return c.do(ctx, call{method: http.MethodDelete, path: keysPath + "/" + url.PathEscape(id)}, opts, nil)
}

// Made lists the keys and webhooks that go back to a key and still exist. The key may be revoked.
func (c *Keys) Made(ctx context.Context, id string, opts ...Option) (api.MadeByKey, error) {
	return result[api.MadeByKey](ctx, c, call{method: http.MethodGet, path: keysPath + "/" + url.PathEscape(id) + "/made", safe: true}, opts)
}
