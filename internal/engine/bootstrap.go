package engine

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
)

// BootstrapWithdrawn says why a tenant without keys must not get this one, "" if it may.
// Only the audit logs remember a tenant that was deleted and a key that was revoked.
func (e *Engine) BootstrapWithdrawn(ctx context.Context, tenant, key string) (why string, err error) {
	if err := e.Access.Barrier(ctx); err != nil {
		return "", err
	}
	exists := e.Access.TenantExists(tenant)
	if exists {
		if keys, err := e.Access.Keys(tenant, core.Page{Limit: 1}); err != nil || len(keys.Items) > 0 {
			return "", err
		}
	}
	deleted, err := e.Notifications.AuditLogs(ctx, "", notifications.AuditFilter{EntityType: "tenant", EntityID: tenant, Action: "delete"}, 1, 1)
	if deleted.Total > 0 {
		return "its tenant was deleted, or moved to another cluster", nil
	}
	if err != nil || !exists {
		return "", err
	}
	for page := 1; ; page++ {
		revoked, err := e.Notifications.AuditLogs(ctx, tenant, notifications.AuditFilter{EntityType: "apiKey", Action: "revoke"}, page, 100)
		if err != nil || len(revoked.Logs) == 0 {
			return "", err
		}
		for _, entry := range revoked.Logs {
			var was struct{ Prefix string }
			if json.Unmarshal(entry.Before, &was) == nil && was.Prefix != "" && strings.HasPrefix(key, was.Prefix) {
				return "a key that begins like it was revoked; choose a new one", nil
			}
		}
	}
}
