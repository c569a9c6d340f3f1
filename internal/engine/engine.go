// Package engine is one node. It puts the use cases of the packages below it together,
// and starts and stops them.
package engine

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine/access"
	"github.com/praetor-engine/praetor/internal/engine/cells"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/experiments"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/engine/training"
	"github.com/praetor-engine/praetor/internal/engine/warehouses"
	"github.com/praetor-engine/praetor/internal/mlclient"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Engine is one node: the use cases, each in a package of its own, and the life cycle.
type Engine struct {
	*core.Core
	Access        *access.Access
	Jobs          *jobs.Jobs
	Registry      *registry.Registry
	Training      *training.Training
	Monitoring    *monitoring.Monitoring
	Notifications *notifications.Notifications
	Experiments   *experiments.Experiments
	Outcomes      *outcomes.Outcomes
	Warehouses    *warehouses.Warehouses
	Optimizations *optimizations.Optimizations
	Lakes         *lakes.Lakes
	Cells         *cells.Cells

	config    Config
	local     *localState
	scoring   *scoring.Service
	endpoints *scoring.Endpoints
	outbound  *endpoint.Client // what calls other systems
	tasks     []*task
	dropWaits atomic.Bool        // lower limits wait, see Config.MaxDrop
	upgraded  atomic.Int64       // upgradeEnd in Unix milliseconds; not above 0: none
	stop      context.CancelFunc // of the background work
}

// Open starts an engine: it restores what its data directory holds, joins or
// makes its cluster, and returns while that catches up; Ready reports when it has.
func Open(config Config, log zerolog.Logger) (*Engine, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	worker, err := mlclient.New(config.Worker)
	if err != nil {
		return nil, fmt.Errorf("engine: the ML worker: %w", err)
	}
	outbound, err := endpoint.NewClient(config.Endpoints)
	if err != nil {
		return nil, fmt.Errorf("engine: outbound calls: %w", err)
	}
	dialer, err := endpoint.NewDialer(config.Endpoints)
	if err != nil {
		return nil, fmt.Errorf("engine: outbound connections: %w", err)
	}
	lake, err := lakes.Open(&config.Lake)
	if err != nil {
		return nil, err
	}
	if err := cluster.CheckDataDir(config.Cluster.DataDir, config.Cluster.NodeID); err != nil {
		return nil, err
	}
	l, err := openLocal(&config, log)
	if err != nil {
		return nil, err
	}
	joined := make(joins, maxJoins)
	c := config.clusterConfig()
	c.Answer, c.Joined, c.TimeAgreed = l.answer, joined.add, l.pending.SetClock
	node, err := cluster.Open(c, l.machine, log)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("engine: open the log: %w", err), l.close())
	}
	e := assemble(&config, l, l.core(&config, node, log), worker, outbound, dialer, lake)
	ctx, cancel := context.WithCancel(context.Background())
	e.stop = cancel
	for _, run := range [...]func(context.Context){
		e.replicateSettings, e.scoring.Run, e.Optimizations.Served.Run, e.Notifications.Deliverer.Run,
		func(ctx context.Context) { e.noteJoins(ctx, joined) },
		func(ctx context.Context) { e.Checker.Run(ctx, e.Core, config.CheckInterval) },
	} {
		e.Background.Go(func() { run(ctx) })
	}
	for _, t := range e.tasks {
		e.Background.Go(func() { t.run(ctx, e.Core) })
	}
	return e, nil
}

// assemble gives each use case what it needs of the others.
func assemble(config *Config, l *localState, on *core.Core, worker *mlclient.Client, outbound *endpoint.Client, dialer *endpoint.Dialer, lake objectstore.Store) *Engine {
	scorer := endpoint.NewScorer(outbound)
	scorer.Owner = on.Owner
	e := &Engine{Core: on, config: *config, local: l, outbound: outbound, endpoints: scoring.NewEndpoints(scorer, on.Log)}
	e.scoring = scoring.New(scoring.Config{
		Directory: &l.machine.Directory, History: l.history, Endpoints: e.endpoints, Decisions: l.decisions, Pending: l.pending, ShadowShare: config.ShadowShare,
	})
	e.Access = access.New(on, config.OperatorKey, config.SecondOperatorKey)
	e.Jobs = jobs.New(on, l.jobs)
	e.Registry = registry.New(on, scorer)
	e.Lakes = lakes.New(on, config.Lake, lake, l.decisions, config.MaxDrop)
	e.Experiments = experiments.New(on, e.scoring)
	e.Outcomes = outcomes.New(on, e.Registry, e.Experiments, l.pending, l.progress, l.decisions)
	e.Training = training.New(on, e.Registry, e.Jobs, worker, e.Lakes, e.Outcomes.OpenSilence)
	e.Monitoring = monitoring.New(on, e.Registry, e.Training, l.recorder)
	e.Notifications = notifications.New(on, l.feed, outbound)
	e.Warehouses = warehouses.New(on, config.Warehouse, dialer, config.Cluster.DataDir)
	e.Optimizations = optimizations.New(on, e.Jobs, e.Warehouses)
	e.Cells = cells.New(on, l.pending, l.progress, config.Cluster.DataDir, config.MaxDrop)
	e.tasks = e.periodicTasks()
	return e
}

// Close stops the trainings, hands leadership over, and closes what is open.
// ctx bounds the graceful part.
func (e *Engine) Close(ctx context.Context) error {
	e.stop()
	e.Background.Wait() // it may start trainings
	e.replicateLast(ctx)
	e.Lakes.ShipLast(ctx)
	e.Jobs.Close()
	e.outbound.Close()
	return errors.Join(e.Node.Close(ctx), e.local.close())
}

// replicateLast replicates what this node learned of its scores since the last time,
// unless it takes long.
func (e *Engine) replicateLast(ctx context.Context) {
	if e.Ready() != nil || e.Stale() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	e.Monitoring.Scores.Replicate(ctx, e.DecisionTime().At)
}

// TakeSnapshot takes a snapshot now.
func (e *Engine) TakeSnapshot(ctx context.Context) error { return e.Node.Snapshot(ctx) }

// Failed is closed when the node stopped by itself because going on could lose
// data; the process should close the engine and exit.
func (e *Engine) Failed() <-chan struct{} { return e.Node.Failed() }

// Err returns why the node stopped by itself, nil while it has not.
func (e *Engine) Err() error { return e.Node.Err() }
