package core

import (
	"context"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

// A change is a command with an audit entry. The log waits while the entry is made, which takes long
// for a large model even if little changes. So tenants take turns with their changes, except those of webhooks.

var changes = sync.OnceValue(machine.Audited)

// changeWait is how long a change waits for the earlier ones of its tenant.
const changeWait = 30 * time.Second

// admitChange waits for the turn of a command of so many bytes, if it is a tenant's change.
func (c *Core) admitChange(ctx context.Context, h *command.Header, bytes int) (leave func(), err error) {
	_, isChange := changes()[h.Kind]
	t, exists := c.Machine.Directory.Tenants()[h.Tenant]
	if !isChange || !exists || h.Kind == command.KindRevokeKey { // a revocation ends a flood
		return func() {}, nil
	}
	if needsDisk(h.Kind, bytes) {
		if err := c.CheckDisk(h.Tenant); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, changeWait)
	defer cancel()
	share, hadKey := c.Machine.Shares.Of(t.Owner()), c.hasKey(h)
	if err := share.EnterChange(ctx); err != nil {
		return nil, err
	}
	if hadKey && !c.hasKey(h) {
		share.LeaveChange()
		return nil, decision.Errorf(decision.KindUnauthorized, "the key was revoked while the request waited; nothing was written")
	}
	return share.LeaveChange, nil
}

func (c *Core) hasKey(h *command.Header) bool {
	c.Machine.RLock()
	defer c.Machine.RUnlock()
	_, found := c.Machine.Catalogue.Key(h.Tenant, h.KeyID)
	return found
}

// needsDisk reports whether a change may store much. A tenant can always delete, erase, pause and move away.
func needsDisk(kind command.Kind, bytes int) bool {
	switch changes()[kind].Action {
	case "restore", "reset-learning", "reset-offer", "reset-input", "train": // these store a version
		return true
	case "delete", "erase", "move":
		return false
	}
	return machine.GrowthOf(kind).Grows || bytes > smallCommand
}
