// Package optimizations has the optimizations of /api/v2: their definitions and models, what
// visitors are served, and their results.
package optimizations

import (
	"context"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/warehouses"
)

// Optimizations has the optimizations of a cluster.
type Optimizations struct {
	*core.Core
	Served     *Exposures // by this node
	jobs       *jobs.Jobs
	warehouses *warehouses.Warehouses
}

// New returns the optimizations of a node; their models learn also from the warehouses.
func New(on *core.Core, jobs *jobs.Jobs, from *warehouses.Warehouses) *Optimizations {
	served := newExposures(func(ctx context.Context, b []byte) (cluster.Result, error) {
		return on.Propose(ctx, command.KindRecordEvents, "", b) // of several tenants: see Expose
	})
	return &Optimizations{Core: on, Served: served, jobs: jobs, warehouses: from}
}
