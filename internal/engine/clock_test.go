package engine

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// A clock that is 500 days ahead, on the leader of three nodes or on a node alone,
// drops no interaction and no audit entry, lets no idempotency key count twice, and
// does not hold up the registry, neither then nor when it is right again.
func TestAWrongClockLosesNothing(t *testing.T) {
	t.Parallel()
	for _, several := range []bool{true, false} {
		t.Run(map[bool]string{true: "leader of three", false: "alone"}[several], func(t *testing.T) {
			var ahead [3]atomic.Int64
			i := 0
			withClock := func(c *Config) {
				a := &ahead[i]
				i++
				c.Cluster.Clock = func() time.Time { return time.Now().Add(time.Duration(a.Load())) }
				c.Limits.MaxAuditDays = 400
			}
			var nodes []*node
			if several {
				nodes = trio(t, withClock)
			} else {
				nodes = []*node{fresh(t, withClock)}
			}
			lead, _ := leader(t, nodes)
			respond := func(key string) machine.OutcomeResult {
				t.Helper()
				in := machine.OutcomeInput{Fingerprint: 1}
				in.CustomerID, in.OfferID, in.Type, in.IdempotencyKey = "c", "o", "click", key
				return nodes[0].record(in)[0]
			}
			const outcomes = 20
			for i := range outcomes {
				respond(fmt.Sprint("key ", i))
			}
			audited := lead.Machine.Catalogue.AuditChain("t1")

			check := func(when string) {
				t.Helper()
				for i := range outcomes {
					if !respond(fmt.Sprint("key ", i)).Duplicate {
						t.Errorf("%s: key %d counts twice", when, i)
					}
				}
				respond("another " + when)
				h, err := nodes[0].Machine.History.Stats()
				if err != nil || h.DroppedRows != 0 || h.Rows < outcomes {
					t.Errorf("%s: got %d interactions, %d dropped, %v, want all", when, h.Rows, h.DroppedRows, err)
				}
				if c := lead.Machine.Catalogue.AuditChain("t1"); c.Dropped != 0 || c.Length < audited.Length {
					t.Errorf("%s: got %d audit entries dropped of %d, want none", when, c.Dropped, c.Length)
				}
			}
			for k, n := range nodes {
				if n == lead {
					ahead[k].Store(int64(500 * 24 * time.Hour))
				}
			}
			check("ahead")
			if !several { // it starts with the wrong clock, and follows it
				i = 0
				lead.stop()
				lead = start(t, lead.dir, withClock)
				nodes[0] = lead
				check("started ahead")
			}
			for k := range ahead {
				ahead[k].Store(0)
			}
			check("right again")
		})
	}
}

// A node alone follows its clock. Its windows do not: none ends by a step forward, and decisions
// with a date in the future hold up no silence.
func TestAStepOfTheClockMovesNoWindow(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	n := fresh(t, func(c *Config) {
		c.Cluster.Clock = func() time.Time { return time.Now().Add(time.Duration(ahead.Load()) * time.Millisecond) }
	})
	set := func(to decision.Time) {
		ahead.Store(int64(to))
		until(t, n.ctx, func() bool { off := n.DecisionTime().Steps - to; return max(off, -off) < oneHour })
	}
	m := n.model("m", decision.ContextualBandit)
	decide := func() (id string) {
		for i := range 100 {
			at := n.DecisionTime()
			id = n.answer(scoring.Request{ModelID: m.ID, CustomerID: fmt.Sprint("c", i), At: at.At, Steps: at.Steps, Offers: []scoring.Offer{travel}}).DecisionID
		}
		return strings.Clone(id)
	}
	before := decide()
	set(24 * oneHour)
	decide()
	set(0) // the tasks have run meanwhile
	decide()
	if joined, silent := n.respond(before, "accept").Joined, n.Outcomes.Silent.Load(); !joined || silent != 0 {
		t.Errorf("after the steps: joined %v, %d decisions silent, want an answer joined and none silent", joined, silent)
	}
	n.Outcomes.RecordSilence(n.ctx, n.DecisionTime().Steady()+oneHour)
	if got := n.Outcomes.Silent.Load(); got != 299 {
		t.Errorf("a window later %d decisions are silent, want 299", got)
	}
}

// The decisions of an older build, or of a node alone, may have dates in the future.
func TestDecisionsFromTheFutureEndAWindowAfterTheStart(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.ContextualBandit)
	n.everyTenthAccepts(m, 100, now()+23*oneHour)
	n.stop()
	n = start(t, n.dir)
	n.Outcomes.RecordSilence(n.ctx, n.DecisionTime().Steady()+oneHour)
	if got := n.Outcomes.Silent.Load(); got != 90 {
		t.Errorf("%d decisions are silent, want 90", got)
	}
}

// The lease of a move is a steady time. Every standstill of a cluster leaves that behind the date.
func TestTheLeaseOfAMoveAfterAStandstill(t *testing.T) {
	t.Parallel()
	n := fresh(t, func(c *Config) { c.Cluster.Clock = func() time.Time { return time.Now().Add(-24 * time.Hour) } })
	m := n.model("m", decision.ContextualBandit)
	n.stop()
	n = start(t, n.dir)
	must2(n.Cells.Move(n.ctx, core.Write{}, n.tenant, "a", catalogue.Copying, time.Hour))
	if got := n.Stats().TenantsMoving; got != 1 {
		t.Errorf("got %d tenants that move, want 1", got)
	}
	n.everyTenthAccepts(m, 300, now())
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	if got := n.Outcomes.Counted.Load(); got != 0 {
		t.Errorf("the silence of %d decisions counted during the copy, want none", got)
	}
}
