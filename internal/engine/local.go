package engine

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/internal/engine/cells"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/state"
)

// The files of the pending decisions.
const (
	pendingName    = "pending"
	progressEnding = ".progress"
)

// localState is what a node has of its own. The log drives it and other nodes ask it, so it is
// there before the log is opened.
type localState struct {
	history     *history.Store
	machine     *machine.Machine
	checker     *core.Checker
	feed        *notifications.Feed
	jobs        *jobs.Runner
	recorder    *monitor.Recorder // of the scores that this node serves; nil: they are not monitored
	decisions   *decisionlog.Log
	pending     *pending.Store
	pendingFile string // has them while the node is stopped
	progress    *pending.Progress
	faults      faultCounter
	opened      atomic.Pointer[core.Core] // nil until the log is open
}

func openLocal(config *Config, log zerolog.Logger) (*localState, error) {
	// The log holds the pepper of the keys' hashes: nobody else reads here.
	if err := durable.MkdirAll(config.Cluster.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("engine: data directory: %w", err)
	}
	options := history.DefaultOptions()
	options.Logger, options.CustomersInMemory = log, config.CustomersInMemory
	options.FitDisk(cluster.DiskReserve(config.Cluster.DataDir))
	options.Limits = state.HistoryLimits(config.settings(""))
	store, err := history.Open(filepath.Join(config.Cluster.DataDir, "history"), options)
	if err != nil {
		return nil, fmt.Errorf("engine: open the history: %w", err)
	}
	remember := config.Pending
	remember.Node = config.Cluster.NodeID
	waiting, logging := pending.New(remember), config.decisionLog(log)
	logging.Now = func() decision.Time { return waiting.Now().At }
	decisions, err := decisionlog.Open(logging)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("engine: open the log of decisions: %w", err), store.Close())
	}
	l := &localState{
		history: store, decisions: decisions, checker: core.NewChecker(config.Cluster.NodeID, log), feed: notifications.NewFeed(),
		jobs: jobs.NewRunner(config.TrainWorkers), pending: waiting, pendingFile: filepath.Join(config.Cluster.DataDir, pendingName),
	}
	l.jobs.Timeout = config.TrainTimeout
	if err = l.pending.Load(l.pendingFile); err != nil {
		log.Warn().Err(err).Msg("decisions from before the restart are lost; their outcomes are recorded, and models that learn from silence do not learn them")
	}
	if l.progress, err = pending.OpenProgress(l.pendingFile+progressEnding, waiting.Now().Steady(), err == nil); err != nil {
		log.Warn().Err(err).Msg("cannot note that the node runs; after a crash, trainings may not know which decisions it lost")
	}
	if config.MonitorScores > 0 {
		l.recorder = monitor.NewRecorder(config.MonitorScores, config.MonitorWindow.Milliseconds())
	}
	l.machine = machine.New(store, actors.NewSystem(log, l.faults.add), log, machine.Options{
		Checker: l.checker, Decisions: decisions, Recorder: l.recorder, Pending: l.pending, Changed: l.feed.Notify,
	})
	return l, nil
}

// core is what the use cases need, once the log is open.
func (l *localState) core(config *Config, node *cluster.Node, log zerolog.Logger) *core.Core {
	l.checker.Open(node)
	several := func() bool {
		return len(config.Cluster.Peers) > 1 || len(config.Cluster.Join) > 0 || len(node.Status().Members) > 1
	}
	c := &core.Core{
		NodeID: config.Cluster.NodeID, Version: config.Cluster.Version, Log: log, Node: node, Machine: l.machine,
		Memory: core.NewMemory(config.MaxMemory, l.machine), Checker: l.checker, LostMembers: cluster.LostMembers(config.Cluster.DataDir),
		Credentials: core.NewCredentials(config.Credentials, config.Cluster.DataDir, several, log),
	}
	l.opened.Store(c)
	return c
}

// answer answers another node.
func (l *localState) answer(_ context.Context, question []byte) ([]byte, error) {
	if string(question) == outcomes.AskPresence {
		if c := l.opened.Load(); c != nil {
			return nil, c.TakesWrites()
		}
		return nil, decision.Errorf(decision.KindUnavailable, "the node is starting")
	}
	if len(question) > 0 {
		switch question[0] {
		case core.AskDecisions:
			return l.pending.Answer(string(question[1:]))
		case core.AskMoving, core.AskTake, core.AskLost:
			return cells.Answer(l.pending, l.progress, question)
		case core.AskSilent:
			return outcomes.AnswerSilent(l.pending, l.progress, question)
		}
	}
	return l.jobs.Answer(question)
}

func (l *localState) close() error {
	l.decisions.Close()
	err := l.pending.Save(l.pendingFile)
	if err == nil {
		err = l.progress.Saved()
	}
	return errors.Join(err, l.machine.Close())
}
