package app

import (
	"context"
	"errors"
	"regexp"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// bootstrapKeyForm is what the engine's own keys look like, with at least as many random
// characters as make guessing hopeless.
var bootstrapKeyForm = regexp.MustCompile(`^prk_[A-Za-z0-9_-]{32,124}$`)

// bootstrapKey returns the key of the first tenant, empty when none is to be made.
func (c *Config) bootstrapKey() (string, error) {
	keys, err := ReadSecrets("first tenant's key", c.BootstrapKey, c.BootstrapKeyFile)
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

// preparing holds /readyz back until the node has tried once to make the first key: scripts wait
// for the one, and then use the other. A node that cannot write is not held back for longer.
func (a *App) preparing() error {
	if a.keyPending.Load() {
		return decision.Errorf(decision.KindUnavailable, "it is making the first tenant's key")
	}
	return nil
}

// bootstrapInterval is how often a node without a leader tries again.
const bootstrapInterval = 250 * time.Millisecond

// bootstrap makes the first tenant and its admin's key once the cluster takes writes. A
// tenant that has a key already stays as it is, and what was withdrawn does not return.
func (a *App) bootstrap(ctx context.Context, key string) {
	tenant := a.config.BootstrapTenant
	defer a.keyPending.Store(false)
	for {
		made, serving := false, a.engine.Serving() == nil
		why, err := a.engine.BootstrapWithdrawn(ctx, tenant, key)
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
		if serving {
			a.keyPending.Store(false)
		}
		select {
		case <-time.After(bootstrapInterval):
		case <-ctx.Done():
		}
	}
}
