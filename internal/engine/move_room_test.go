package engine

import (
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/part/loss"
)

// The answers to open decisions have moved already. So a sample of these decisions would lack only noes.
func TestMovedDecisionsAreNotSampled(t *testing.T) {
	t.Parallel()
	from, to := fresh(t), trioOf(t, nil, func(c *Config) { c.Pending.TenantBytes = 5 << 20 })[0]
	accepts := from.wideDecisions(100)
	from.leave(to)
	if lost := from.handOver(to); len(lost) != 0 {
		t.Errorf("got losses of the nodes %q, want none", lost)
	}
	to.place(catalogue.Home)
	to.record(accepts...)
}

func TestMovedDecisionsWithoutRoomAreALoss(t *testing.T) {
	t.Parallel()
	for _, asked := range []int{0, 1} {
		from, to := trio(t)[0], trioOf(t, nil, func(c *Config) { c.Pending.TenantBytes = 1 << 20 })
		accepts := from.wideDecisions(100)
		from.leave(to[asked])
		if lost := from.handOver(to[asked]); !slices.Equal(lost, []string{"n1"}) {
			t.Errorf("got losses of the nodes %q, want one of n1", lost)
		}
		losses := core.Part[*loss.List](to[asked].Core).Of(from.tenant)
		for i := range accepts {
			if !loss.Has(losses, &accepts[i].Outcome, learn.DefaultRewardWindow) {
				t.Fatalf("decision %d is in none of the losses %+v", i, losses)
			}
		}
	}
}
