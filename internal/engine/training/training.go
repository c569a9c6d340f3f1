// Package training trains models, when they are asked for or due, and moves them up the
// ladder of types.
package training

import (
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/mlclient"
)

// Training trains the models of the registry.
type Training struct {
	*core.Core
	registry *registry.Registry
	jobs     *jobs.Jobs
	worker   *mlclient.Client // grows the trees of gradient boosted models
	lakes    *lakes.Lakes
	silence  AskSilence
	reports  reports
	// Clock says which reward windows are over; tests have another one.
	Clock func() time.Time
}

// AskSilence returns the open decisions without a label that a source may learn from.
type AskSilence func(context.Context, *core.Source) (core.Silence, error)

// New returns what trains on a node.
func New(on *core.Core, models *registry.Registry, jobs *jobs.Jobs, worker *mlclient.Client, lakes *lakes.Lakes, silence AskSilence) *Training {
	return &Training{Core: on, registry: models, jobs: jobs, worker: worker, lakes: lakes, silence: silence, reports: newReports(), Clock: time.Now}
}
