package engine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
)

// place takes the node's tenant through steps of a move.
func (n *node) place(steps ...catalogue.Place) {
	n.t.Helper()
	for _, to := range steps {
		must2(n.Cells.Move(n.ctx, core.Write{}, n.tenant, "a", to, 0))
	}
}

// leave copies the tenant to another cluster, without its decisions.
func (n *node) leave(to *node) {
	n.t.Helper()
	to.tenant = n.tenant
	to.place(catalogue.Arriving)
	n.place(catalogue.Copying, catalogue.Leaving)
	if err := n.Cells.Export(n.ctx, n.tenant, 0, false, func(piece []byte) error {
		_, err := to.Cells.Import(to.ctx, core.Write{}, to.tenant, "a", piece)
		return err
	}); err != nil {
		n.t.Fatal(err)
	}
	to.place(catalogue.Entering)
	n.place(catalogue.Left)
}

// handOver copies the decisions, and returns the nodes of which the other cluster says that they lost some.
func (n *node) handOver(to *node) (nodes []string) {
	n.t.Helper()
	if err := n.Cells.Decisions(n.ctx, n.tenant, func(piece []byte) error {
		lost, err := to.Cells.TakeDecisions(to.ctx, to.tenant, piece)
		for _, l := range lost {
			nodes = append(nodes, l.NodeID)
		}
		return err
	}); err != nil {
		n.t.Fatal(err)
	}
	return nodes
}

// withOpenExperiment makes an experiment with 100 open decisions.
func (n *node) withOpenExperiment() (*catalogue.Model, *catalogue.Experiment) {
	n.t.Helper()
	m := n.model("m", decision.ContextualBandit)
	x := n.experiment(definition("e", "active", m.ID, 50, n.model("other", decision.ContextualBandit, "family", `"`+m.Family+`"`).ID, 50))
	n.everyTenthAccepts(m, 100, now())
	return m, x
}

// wantSamples wants that many decisions in an experiment when all windows have ended, every tenth a success.
func (n *node) wantSamples(x *catalogue.Experiment, want uint64) {
	n.t.Helper()
	v := n.resultsAt(x.ID, now()+2*learn.DefaultRewardWindow).Variants
	if successes, samples := v[0].Positives+v[1].Positives, v[0].Samples+v[1].Samples; successes != want/10 || samples != want {
		n.t.Errorf("the experiment of %s has %d successes of %d, want %d of %d", n.tenant, successes, samples, want/10, want)
	}
}

// The old cluster crashes after the tenant was copied. The new one has the acceptances of the open
// decisions, and nobody records their silence. Its other tenants have lost nothing.
func TestACrashDuringAMove(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		t.Parallel()
		from, to := fresh(t).naming(clientIDs), fresh(t).naming(clientIDs)
		_, neighbours := to.withOpenExperiment()
		from.newTenant("moving")
		from.tenant = "moving"
		m, x := from.withOpenExperiment()
		from.leave(to)
		from = from.killed(t)
		from.tenant = "moving"
		if lost := from.handOver(to); len(lost) != 1 || lost[0] != from.NodeID {
			t.Errorf("got losses of the nodes %q, want one of %s", lost, from.NodeID)
		}
		from.Outcomes.RecordSilence(from.ctx, now()) // now the loss is in its log
		if lost := from.handOver(to); len(lost) != 0 {
			t.Errorf("the second time: got losses of the nodes %q, want no new one", lost)
		}
		to.place(catalogue.Home)
		to.wantOnlyNewRows(m, now()+3000)
		to.wantSamples(x, 300)
		to.tenant = "t1"
		to.wantSamples(neighbours, 100)
		if got := to.losses(); len(got) != 0 {
			t.Errorf("another tenant has the losses %v, want none", got)
		}
	})
}

// A loss from before the move is in the copy of the tenant, and takes no newer decisions.
func TestACrashBeforeAMove(t *testing.T) {
	t.Parallel()
	from, to := fresh(t), start(t, t.TempDir())
	from.model("earlier", decision.ContextualBandit, "family", `"earlier"`)
	from = from.killed(t)
	from.tenant = "t1"
	from.Outcomes.RecordSilence(from.ctx, now())
	_, x := from.withOpenExperiment()
	from.leave(to)
	if lost := from.handOver(to); len(lost) != 0 || len(to.losses()) != 1 {
		t.Errorf("got new losses of the nodes %q, and in all %v, want only the old one", lost, to.losses())
	}
	to.place(catalogue.Home)
	to.Outcomes.RecordSilence(to.ctx, now()+2*learn.DefaultRewardWindow)
	to.wantSamples(x, 100)
}

// The node was there for long after the tenant left, but could not record its silence any more.
func TestANodeIsDownDuringAMove(t *testing.T) {
	t.Parallel()
	to := start(t, t.TempDir())
	from, down, m := decidedAtAFollower(t)
	from.leave(to)
	outcomes.NewAbsences(from.Outcomes).Look(from.ctx, now()+2*learn.DefaultRewardWindow)
	down.stop()
	if lost := from.handOver(to); len(lost) != 1 || lost[0] != down.NodeID {
		t.Errorf("got losses of the nodes %q, want one of %s", lost, down.NodeID)
	}
	to.place(catalogue.Home)
	to.wantOnlyNewRows(m, now()+3000)
}

// The node that decided comes back when the tenant cannot write any more. The new cluster rejoins
// the answers of the time between, also after a restart, and none twice.
func TestRejoinsMoveWithTheirTenant(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		t.Parallel()
		from, to := fresh(t).naming(clientIDs), start(t, t.TempDir(), withNodeID("new"))
		g := from.beforeGap()
		from.Outcomes.RecordSilence(from.ctx, now())
		from.recordUnjoined(g.accepts[20:30]...)
		from.Outcomes.RecordSilence(from.ctx, now())
		from.recordUnjoined(g.accepts[30:40]...)
		from.leave(to)
		if clientIDs { // with the engine's ids the node has not looked yet
			from.Outcomes.RecordSilence(from.ctx, now())
		}
		to.Outcomes.RecordSilence(to.ctx, now())
		if lost := from.handOver(to); len(lost) != 0 {
			t.Errorf("got losses of the nodes %q, want none", lost)
		}
		to.Outcomes.RecordSilence(to.ctx, now())
		to = to.restart(t)
		to.place(catalogue.Home)
		to.record(g.accepts[40:]...)
		to.wantTruth(g)
	})
}

// Neither the node that has the decisions nor the one that gets them is the one that is asked.
func TestRejoinsMoveBetweenOtherNodes(t *testing.T) {
	t.Parallel()
	from, to := trio(t), trioOf(t, nil)
	g := from[0].beforeGap()
	from[0].Outcomes.RecordSilence(from[0].ctx, now())
	from[0].recordUnjoined(g.accepts[20:]...)
	from[0].leave(to[0])
	for _, n := range []*node{from[1], to[1]} {
		if err := n.Barrier(n.ctx); err != nil {
			t.Fatal(err)
		}
	}
	from[1].handOver(to[1])
	to[0].place(catalogue.Home)
	to[0].wantTruth(g)
}

func withNodeID(id string) func(*Config) { return func(c *Config) { c.Cluster.NodeID = id } }

// The ids of the decisions name a node of the old cluster, and a node with another id loses them. That
// stays known when the tenant moves back.
func TestACrashAfterAMove(t *testing.T) {
	t.Parallel()
	from, to, back := fresh(t), start(t, t.TempDir(), withNodeID("new")), start(t, t.TempDir())
	m := from.model("m", decision.ContextualBandit)
	from.everyTenthAccepts(m, 100, now())
	from.leave(to)
	from.handOver(to)
	to.place(catalogue.Home)
	to = to.killed(t)
	to.wantOnlyNewRows(m, now()+3000)
	to.leave(back)
	to.handOver(back)
	back.place(catalogue.Home)
	back.Training.Clock = to.Training.Clock
	if rows := back.train(m.ID).SampleCount; rows != 300 {
		t.Errorf("after the move back a training has %d rows, want 300", rows)
	}
}
