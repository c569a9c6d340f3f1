package warehouses

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
	"github.com/praetor-engine/praetor/internal/warehouse"
)

// TestReading is what a training of an optimization would read.
type TestReading struct {
	ID, Name string
	Reading  *attribution.Reading // nil: see Problem
	Problem  error
}

// readAll reads the source for each live optimization of a tenant, the newest first.
func (s *Warehouses) readAll(ctx context.Context, tenant string, source warehouse.Source) []TestReading {
	var live []*machine.Optimization
	for _, rt := range s.Machine.Directory.Optimizations() {
		if rt.TenantID == tenant && rt.Record().Status == optimization.Live {
			live = append(live, rt)
		}
	}
	slices.SortFunc(live, func(a, b *machine.Optimization) int {
		return cmp.Or(cmp.Compare(b.Record().CreatedAt, a.Record().CreatedAt), cmp.Compare(a.ID, b.ID))
	})
	all := make([]TestReading, len(live))
	for i, rt := range live {
		all[i] = TestReading{ID: rt.ID, Name: rt.Record().Name}
		all[i].Reading, all[i].Problem = s.read(ctx, rt, source)
	}
	return all
}

// read reads for one test at a time: tests do not wait for the workers that bound the memory of trainings.
func (s *Warehouses) read(ctx context.Context, rt *machine.Optimization, source warehouse.Source) (*attribution.Reading, error) {
	select {
	case s.testing <- struct{}{}:
		defer func() { <-s.testing }()
	case <-ctx.Done():
	}
	if ctx.Err() == nil {
		table, err := source.Observations(ctx, Request(rt, time.Now().UnixMilli()))
		if err == nil {
			return &table.Reading, nil
		}
		if ctx.Err() == nil {
			return nil, err
		}
	}
	return nil, warehouse.Fault(warehouse.ReasonTimeout, nil, "the rows were not read in the %s of a test; a training has more time, and reports the same", testTimeout)
}
