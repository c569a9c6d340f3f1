package app

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
)

// bootstrapKeyForm is what the engine's own keys look like, with at least as many random
// characters as make guessing hopeless.
var bootstrapKeyForm = regexp.MustCompile(`^prk_[A-Za-z0-9_-]{32,124}$`)

// bootstrapKey returns the key of the first tenant, empty when none is to be made.
func (c *Config) bootstrapKey() (string, error) {
	keys, err := readSecrets("first tenant's key", c.BootstrapKey, c.BootstrapKeyFile)
	if err != nil || len(keys) == 0 {
		return "", err
	}
	if len(keys) > 1 || !bootstrapKeyForm.MatchString(keys[0]) {
		return "", errors.New(`first tenant's key: must be one line, "prk_" and 32 to 124 characters of A–Z, a–z, 0–9, _ and -: echo "prk_$(openssl rand -hex 24)"`)
	}
	if c.BootstrapTenant == "" {
		return "", errors.New("--bootstrap-tenant: must not be empty")
	}
	return keys[0], nil
}

// bootstrapInterval is how often a node without a leader tries again.
const bootstrapInterval = time.Second

// bootstrap makes the first tenant and its admin's key once the cluster takes writes. A
// tenant that has a key already stays as it is, and what was withdrawn does not return.
func (a *App) bootstrap(ctx context.Context, key string) {
	tenant := a.config.BootstrapTenant
	for {
		made := false
		why, err := a.withdrawn(ctx, tenant, key)
		if why != "" {
			a.log.Info().Str("tenant", tenant).Msg("the bootstrap key is not made: " + why)
		} else if err == nil {
			made, err = a.engine.Access.Bootstrap(ctx, tenant, key)
		}
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			if made {
				a.log.Info().Str("tenant", tenant).Msg("the first tenant and its admin's key are made")
			}
			return
		case decision.KindOf(err) != decision.KindUnavailable && decision.KindOf(err) != decision.KindIndeterminate:
			a.log.Error().Err(err).Str("tenant", tenant).Msg("the first tenant cannot be made")
			return
		}
		select {
		case <-time.After(bootstrapInterval):
		case <-ctx.Done():
		}
	}
}

// withdrawn says why a tenant without keys must not get this one, "" if it may. Only the
// audit logs remember a tenant that was deleted and a key that was revoked.
func (a *App) withdrawn(ctx context.Context, tenant, key string) (why string, err error) {
	access, logs := a.engine.Access, a.engine.Notifications
	if err := access.Barrier(ctx); err != nil {
		return "", err
	}
	exists := access.TenantExists(tenant)
	if exists {
		if keys, err := access.Keys(tenant, core.Page{Limit: 1}); err != nil || len(keys.Items) > 0 {
			return "", err
		}
	}
	deleted, err := logs.AuditLogs(ctx, "", notifications.AuditFilter{EntityType: "tenant", EntityID: tenant, Action: "delete"}, 1, 1)
	if deleted.Total > 0 {
		return "its tenant was deleted, or moved to another cluster", nil
	}
	if err != nil || !exists {
		return "", err
	}
	for page := 1; ; page++ {
		revoked, err := logs.AuditLogs(ctx, tenant, notifications.AuditFilter{EntityType: "apiKey", Action: "revoke"}, page, 100)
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
