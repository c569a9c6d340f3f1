package core

import (
	"context"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/trace"
)

// MaxCommandBytes is the size of the largest command that the log takes.
const MaxCommandBytes = cluster.MaxCommandBytes

// Propose puts an encoded command of a tenant, or of "", into the log, unless it needs memory
// that runs short.
func (c *Core) Propose(ctx context.Context, kind command.Kind, tenant string, b []byte) (cluster.Result, error) {
	if err := c.Memory.admit(kind, tenant, int64(len(b))); err != nil {
		return cluster.Result{}, err
	}
	end := trace.Step(ctx, "log")
	result, err := c.Node.Propose(ctx, b)
	end(err)
	return result, err
}

// Do proposes a command and returns its value, which is of the type T that its
// applier gives; see Answer.
func Do[T any](ctx context.Context, c *Core, h *command.Header, payload any) (v T, receipt Receipt, err error) {
	b, err := command.Encode(h, payload)
	if err != nil {
		return v, receipt, err
	}
	leave, err := c.admitChange(ctx, h, len(b))
	if err != nil {
		return v, receipt, err
	}
	defer leave()
	result, err := c.Propose(ctx, h.Kind, h.Tenant, b)
	if err != nil {
		return v, receipt, err
	}
	receipt.Index = result.Index
	v, receipt.Replayed, err = machine.Answer[T](result.Value)
	return v, receipt, err
}
