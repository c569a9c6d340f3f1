// Package outcomes records what customers did: it joins outcomes to their decisions, and
// reads, undoes and erases what was recorded.
package outcomes

import (
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/experiments"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/pending"
)

// Outcomes has the recorded outcomes of a cluster.
type Outcomes struct {
	*core.Core
	Silent        atomic.Uint64 // decisions of this node that nobody answered
	Counted       atomic.Uint64 // decisions of this node whose silence counted provisionally
	UnknownModels atomic.Uint64 // outcomes that got the UnknownFamily
	Lost          atomic.Uint64 // outcomes of decisions that no node remembered
	registry      *registry.Registry
	experiments   *experiments.Experiments
	pending       *pending.Store // the decisions of this node that wait for their outcomes
	progress      *pending.Progress
	decisions     *decisionlog.Log
	marks         marks
	start         start
	refusals      refusals
}

// New returns what records outcomes on a node.
func New(on *core.Core, models *registry.Registry, tests *experiments.Experiments, remembered *pending.Store, progress *pending.Progress, decisions *decisionlog.Log) *Outcomes {
	return &Outcomes{
		Core: on, registry: models, experiments: tests, pending: remembered, progress: progress, decisions: decisions,
		refusals: refusals{graces: map[uint32]grace{}, needs: map[string]need{}},
	}
}
