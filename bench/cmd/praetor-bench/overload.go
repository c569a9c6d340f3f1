package main

import (
	"context"

	"github.com/praetor-engine/praetor/bench"
	"github.com/praetor-engine/praetor/bench/overload"
	"github.com/praetor-engine/praetor/bench/results"
)

type overloadCommand struct {
	common
	overload.Plan `embed:""`
}

// Run measures.
func (c *overloadCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) {
		return overload.Run(ctx, []string{o.Self, bench.EngineCommand}, o.Dir, c.Plan, o.Duration, o.Progress)
	})
}
