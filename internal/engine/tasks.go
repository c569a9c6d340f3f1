package engine

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/engine/training"
)

// task is something that a node does at an interval, the first time after one. Each task
// has a goroutine of its own: one that waits for the log holds up no other.
type task struct {
	name     string // of its metrics
	interval time.Duration
	leader   bool // only while the node leads and takes writes
	// begin returns what to do. A leader's task begins again, and so forgets what it
	// remembered, after an interval at which the node did not lead.
	begin func() work

	runs  atomic.Uint64
	nanos atomic.Int64 // spent running
}

type work = func(ctx context.Context, now time.Time)

// TaskStats are what a task did since the start of this process.
type TaskStats struct {
	Name    string
	Runs    uint64
	Seconds float64 // that they took
}

// run does the task until ctx ends.
func (t *task) run(ctx context.Context, on *core.Core) {
	tick := time.NewTicker(t.interval)
	defer tick.Stop()
	var do work
	for {
		select {
		case now := <-tick.C:
			if t.leader && (!on.Leads() || on.Ready() != nil) {
				do = nil
				continue
			}
			if do == nil {
				do = t.begin()
			}
			begin := time.Now()
			if !t.try(ctx, on, do, now) {
				do = nil
			}
			t.nanos.Add(int64(time.Since(begin)))
			t.runs.Add(1)
		case <-ctx.Done():
			return
		}
	}
}

// try does the task once. A panic, of one model's learner say, ends this run and not the node.
func (t *task) try(ctx context.Context, on *core.Core, do work, now time.Time) (ok bool) {
	defer func() {
		if p := recover(); p != nil {
			on.Log.Error().Str("task", t.name).Str("panic", fmt.Sprint(p)).Bytes("stack", debug.Stack()).Msg("a periodic task panicked; it begins again at its next time")
		}
	}()
	do(ctx, now)
	return true
}

// periodicTasks has what this node does at an interval. The settings and the digests have loops of their own.
func (e *Engine) periodicTasks() []*task {
	always := func(do work) func() work { return func() work { return do } }
	at := func(do func(context.Context, decision.Time)) func() work {
		return always(func(ctx context.Context, _ time.Time) { do(ctx, e.DecisionTime().At) })
	}
	steady := func(do func(context.Context, decision.Time)) func() work {
		return always(func(ctx context.Context, _ time.Time) { do(ctx, e.DecisionTime().Steady()) })
	}
	outages := outcomes.NewOutages(e.Outcomes)
	return []*task{
		{name: "retrain", interval: 10 * time.Second, leader: true, begin: func() work { return training.NewRetrainer(e.Training).Look }},
		{name: "evolve", interval: time.Second, leader: true, begin: func() work { return training.NewEvolver(e.Training).Look }},
		{name: "promote_winners", interval: 10 * time.Second, leader: true, begin: at(e.Experiments.PromoteWinners)},
		{name: "measure_drifts", interval: time.Minute, leader: true, begin: at(e.Monitoring.MeasureDrifts)},
		{name: "alerts", interval: e.config.MonitorInterval, leader: true, begin: func() work {
			look := monitoring.NewWatcher(e.Monitoring).Look
			return func(ctx context.Context, now time.Time) { look(ctx, decision.TimeOf(now)) }
		}},
		{name: "end_sandboxes", interval: time.Minute, leader: true, begin: at(e.Access.EndSandboxes)},
		{name: "step_down_if_damaged", interval: time.Minute, leader: true, begin: always(func(ctx context.Context, _ time.Time) { e.stepDownIfDamaged(ctx) })},
		{name: "cancel_trainings", interval: time.Second, begin: always(func(context.Context, time.Time) { e.Jobs.CancelOrphans() })},
		{name: "train_optimizations", interval: 5 * time.Second, begin: func() work { return optimizations.NewTrainer(e.Optimizations).Look }},
		// What this node replicates of what it served. Until then a change of an experiment's
		// split, or an outcome, at another node does not know whom this one assigned.
		{name: "replicate_assignments", interval: 500 * time.Millisecond, begin: at(e.Experiments.Reporter.Report)},
		{name: "replicate_scores", interval: e.config.MonitorInterval, begin: at(e.Monitoring.Scores.Replicate)},
		{name: "replicate_offer_names", interval: time.Second, begin: at(e.Monitoring.OfferNames.Replicate)},
		{name: "count_silence", interval: outcomes.CountInterval, begin: steady(outcomes.NotAfterAPause(e.Outcomes.CountSilence))},
		{name: "silence", interval: time.Second, begin: steady(e.Outcomes.RecordSilence)},
		{name: "outages", interval: outcomes.OutageInterval, begin: always(func(context.Context, time.Time) { outages.Look(e.DecisionTime(), e.TakesWrites() == nil) })},
		{name: "disk", interval: time.Second, begin: always(func(context.Context, time.Time) {
			s := e.Node.Status()
			e.WatchDisk(s.DiskBytes, s.DiskFree)
			margin, log := core.DiskMargin(s.DiskBytes), e.local.decisions // it stops before outcomes do
			log.StopGrowing(s.DiskFree < margin*5/4 && log.SharesDisk(e.config.Cluster.DataDir), int64(margin/4))
		})},
		{name: "absent_nodes", interval: 2 * time.Second, begin: at(outcomes.NewAbsences(e.Outcomes).Look)},
		{name: "lake", interval: min(time.Second, e.config.Lake.Every), leader: true, begin: func() work { return lakes.NewWriter(e.Lakes).Look }},
		{name: "lake_decisions", interval: e.config.Lake.Every, begin: always(func(ctx context.Context, _ time.Time) { e.Lakes.ShipDecisions(ctx) })},
		{name: "memory", interval: e.config.MemoryInterval, begin: at(func(context.Context, decision.Time) { e.Memory.Watch(e.Log) })},
	}
}
