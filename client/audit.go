package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"github.com/praetor-engine/praetor/api"
)

const auditPath = "/api/v1/audit-logs"

// AuditOptions ask for a page of the audit log; empty fields permit all.
type AuditOptions struct {
	EntityType, EntityID, Action string
	Page                         int // from 1; 0 is the first
	Limit                        int // 1–100; 0 is the server's default, 50
}

// List lists the audit log of the key's tenant, or with the operator's key
// and no tenant the log of what is no tenant's.
func (c *Audit) List(ctx context.Context, o AuditOptions, opts ...Option) (api.AuditPage, error) {
	query := url.Values{}
	for name, v := range map[string]string{"entityType": o.EntityType, "entityId": o.EntityID, "action": o.Action} {
		if v != "" {
			query.Set(name, v)
		}
	}
	for name, n := range map[string]int{"page": o.Page, "limit": o.Limit} {
		if n != 0 {
			query.Set(name, strconv.Itoa(n))
		}
	}
	return result[api.AuditPage](ctx, c, call{method: http.MethodGet, path: auditPath, query: query, safe: true}, opts)
}

// Verify has the server check every entry it keeps.
func (c *Audit) Verify(ctx context.Context, opts ...Option) (api.AuditVerification, error) {
	return result[api.AuditVerification](ctx, c, call{method: http.MethodGet, path: auditPath + "/verify", safe: true}, opts)
}

// Export copies the whole audit log to w, oldest entry first, as ndjson or
// csv. An error means that what w got is not complete.
func (c *Audit) Export(ctx context.Context, format string, w io.Writer, opts ...Option) error {
	return c.download(ctx, call{method: http.MethodGet, path: auditPath + "/export", query: url.Values{"format": {format}}, safe: true, minIndex: c.written.Load()}, opts, w)
}
