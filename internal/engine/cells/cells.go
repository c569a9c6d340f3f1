// Package cells moves tenants from one cluster to another. What a tenant has is read from a
// snapshot of a node, since snapshots have everything; there each piece goes into the log.
// docs/cells.md has the order of the steps.
package cells

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Cells moves tenants.
type Cells struct {
	*core.Core
	pending  *pending.Store
	progress *pending.Progress
	dir      string        // of the node's data
	maxDrop  float64       // see command.MoveTenant
	one      chan struct{} // full during an export
}

// leftovers are directories of exports.
const leftovers = "moving-"

// New returns what moves tenants. It removes what a crash left of an export.
func New(on *core.Core, remembered *pending.Store, progress *pending.Progress, dataDir string, maxDrop float64) *Cells {
	all, _ := filepath.Glob(filepath.Join(dataDir, leftovers+"*")) // the pattern is in order
	for _, dir := range all {
		if err := os.RemoveAll(dir); err != nil {
			on.Log.Warn().Err(err).Msg("the files of an export are left over")
		}
	}
	return &Cells{Core: on, pending: remembered, progress: progress, dir: dataDir, maxDrop: maxDrop, one: make(chan struct{}, 1)}
}

// MaxLease bounds how long a tenant waits for who moves it.
const MaxLease = time.Hour

// Move says where a tenant is. With a lease it is at home again after that, if nobody moves it on.
// Arriving makes the tenant, empty.
func (s *Cells) Move(ctx context.Context, w core.Write, id, attempt string, to catalogue.Place, lease time.Duration) (catalogue.Tenant, core.Receipt, error) {
	if to == catalogue.Arriving {
		if attempt == "" || lease != 0 {
			return catalogue.Tenant{}, core.Receipt{}, decision.Invalid("place", "arriving needs an attempt, and takes no lease")
		}
		var p decision.Problems
		if core.CheckTenantID(&p, id); p.Err() != nil {
			return catalogue.Tenant{}, core.Receipt{}, p.Err()
		}
	}
	w.Principal.TenantID = ""
	c := command.MoveTenant{ID: id, To: to, Lease: decision.Time(lease.Milliseconds()), Attempt: attempt}
	if to == catalogue.Entering {
		c.MaxDrop = s.maxDrop
	}
	return core.Do[catalogue.Tenant](ctx, s.Core, w.Header(command.KindMoveTenant), c)
}

// Discard deletes a tenant if it is a copy that the attempt brought or left behind.
func (s *Cells) Discard(ctx context.Context, w core.Write, id, attempt string) (core.Receipt, error) {
	w.Principal.TenantID = ""
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindDeleteTenant), command.DeleteTenant{ID: id, IfCopy: true, Attempt: attempt})
	return receipt, err
}

// exportWait is how long an export waits for the one before. That of an attempt which was taken
// over ends with its next piece.
const exportWait = 3 * time.Second

// Reserve comes before Export: a node has the disk and the memory for one at a time.
func (s *Cells) Reserve(ctx context.Context) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, exportWait)
	defer cancel()
	select {
	case s.one <- struct{}{}:
		return func() { <-s.one }, nil
	case <-ctx.Done():
		return nil, decision.Errorf(decision.KindUnavailable, "another move reads a tenant from this node; try again when it has ended")
	}
}

// Export calls write with the pieces of a tenant: all of them, or only the interactions that were
// recorded after a position. A piece begins with the position of its snapshot, a uvarint.
func (s *Cells) Export(ctx context.Context, id string, after uint64, onlyRows bool, write func(pieces []byte) error) (err error) {
	src, err := s.Node.Latest(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	dir, err := os.MkdirTemp(s.dir, leftovers)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return state.ExportTenant(ctx, src, dir, id, after, onlyRows, write)
}

// Import takes pieces of a tenant. Without an attempt the first make a tenant that nobody can use yet.
func (s *Cells) Import(ctx context.Context, w core.Write, id, attempt string, pieces []byte) (core.Receipt, error) {
	var p decision.Problems
	if core.CheckTenantID(&p, id); p.Err() != nil {
		return core.Receipt{}, p.Err()
	}
	w.Principal.TenantID = ""
	h := w.Header(command.KindImportTenant)
	h.Level = command.LevelMoves
	if attempt != "" {
		id += "/" + attempt
	}
	b := append(wire.AppendString(command.AppendHeader(nil, h), id), pieces...)
	result, err := s.Propose(ctx, h.Kind, h.Tenant, b)
	if err != nil {
		return core.Receipt{}, err
	}
	_, _, err = machine.Answer[machine.Nothing](result.Value)
	return core.Receipt{Index: result.Index}, err
}
