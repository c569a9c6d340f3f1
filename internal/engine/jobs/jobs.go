// Package jobs runs trainings in the background, a few at a time, and knows those of all
// nodes.
package jobs

import "github.com/praetor-engine/praetor/internal/engine/core"

// Jobs are the jobs of all nodes, and the runner of this one.
type Jobs struct {
	*core.Core
	*Runner
}

// New returns the jobs of a node.
func New(on *core.Core, runner *Runner) *Jobs {
	runner.Owner = on.Owner
	runner.tenants = on.Machine.Directory.Tenants
	return &Jobs{Core: on, Runner: runner}
}
