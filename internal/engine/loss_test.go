package engine

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
)

func (n *node) losses() []loss.Loss {
	return machine.Part[*loss.List](&n.Machine.Directory).Of(n.tenant)
}

// wantOnlyNewRows makes 300 decisions, ends all windows, and wants a training to have these alone.
func (n *node) wantOnlyNewRows(model *catalogue.Model, at decision.Time) {
	n.t.Helper()
	n.everyTenthAccepts(model, 300, at)
	later := now() + 2*learn.DefaultRewardWindow
	n.Outcomes.RecordSilence(n.ctx, later)
	n.Training.Clock = func() time.Time { return time.UnixMilli(int64(later)) }
	if rows := n.train(model.ID).SampleCount; rows != 300 {
		n.t.Errorf("a training has %d rows, want the 300 decisions after the loss", rows)
	}
}

// A backup has the acceptances of open decisions, and nobody records their silence.
func TestARestoreLosesOpenDecisions(t *testing.T) {
	t.Parallel()
	withBothIDs(t, testARestoreLosesOpenDecisions)
}

func testARestoreLosesOpenDecisions(t *testing.T, clientIDs bool) {
	t.Parallel()
	old := fresh(t).naming(clientIDs)
	m := old.model("m", decision.ContextualBandit)
	x := old.experiment(definition("e", "active", m.ID, 50, old.model("other", decision.ContextualBandit, "family", `"`+m.Family+`"`).ID, 50))
	old.everyTenthAccepts(m, 200, now())
	dir := filepath.Join(t.TempDir(), "restored")
	must(cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "fresh"}, bytes.NewReader(old.backup())))
	n := start(t, dir, func(c *Config) { c.Cluster.NodeID = "fresh" }).naming(clientIDs)
	n.tenant = old.tenant
	n.wantOnlyNewRows(m, now()+3000)
	v := n.resultsAt(x.ID, now()+2*learn.DefaultRewardWindow).Variants
	if successes, samples := v[0].Positives+v[1].Positives, v[0].Samples+v[1].Samples; successes != 30 || samples != 300 {
		t.Errorf("the experiment has %d successes of %d, want 30 of 300", successes, samples)
	}
	n = n.restart(t)
	n.Outcomes.RecordSilence(n.ctx, now())
	if got := n.losses(); len(got) != 1 {
		t.Errorf("after a restart: got the losses %v, want one", got)
	}
}

// decidedAtAFollower is a cluster in which a follower has 200 open decisions.
func decidedAtAFollower(t *testing.T, change ...func(*Config)) (lead, follower *node, model *catalogue.Model) {
	lead, others := leader(t, trio(t, change...))
	lead.tenant, others[0].tenant = "t1", "t1"
	model = lead.model("m", decision.ContextualBandit)
	if err := others[0].Barrier(lead.ctx); err != nil {
		t.Fatal(err)
	}
	others[0].everyTenthAccepts(model, 200, now())
	if err := lead.Barrier(lead.ctx); err != nil {
		t.Fatal(err)
	}
	return lead, others[0], model
}

func TestARemovedNodeLosesOpenDecisions(t *testing.T) {
	t.Parallel()
	n, gone, model := decidedAtAFollower(t)
	first, second := outcomes.NewAbsences(n.Outcomes), outcomes.NewAbsences(n.Outcomes)
	first.Look(n.ctx, now())
	second.Look(n.ctx, now())
	gone.stop()
	first.Look(n.ctx, now())
	if got := n.losses(); len(got) != 0 {
		t.Errorf("a member that may come back: got the losses %v, want none", got)
	}
	patiently(t, n, "remove", func() error { return n.RemoveNode(n.ctx, gone.NodeID) })
	first.Look(n.ctx, now()+2*learn.DefaultRewardWindow) // what was open when it stopped counts, not now
	next := now() + 3*learn.DefaultRewardWindow
	second.Look(n.ctx, next) // as the next leader would
	if got := n.losses(); slices.ContainsFunc(got, func(l loss.Loss) bool { return l.Started == next }) {
		t.Errorf("got the losses %v, want no second report", got)
	}
	n.wantOnlyNewRows(model, now())
}

func TestARecoveryLosesTheOpenDecisionsOfTheOthers(t *testing.T) {
	t.Parallel()
	left, _, model := decidedAtAFollower(t)
	left.stop()
	must(Recover(left.dir, false, zerolog.Nop()))
	n := start(t, left.dir, func(c *Config) { c.Cluster.NodeID = left.NodeID })
	n.tenant = left.tenant
	n.wantOnlyNewRows(model, now()+3000)
}

// again starts a stopped member at its address.
func (n *node) again(t *testing.T) *node {
	t.Helper()
	port := must(cluster.ListenTCP(n.config.Cluster.Transport.Addr().String()))
	next := start(t, n.dir, append(n.options, func(c *Config) { c.Cluster.Transport = port })...)
	next.tenant = n.tenant
	return next
}

// The decisions in an older copy of a data directory have ended since, or counted.
func TestAnOlderCopyCountsNoSilenceAgain(t *testing.T) {
	t.Parallel()
	lead, n, _ := decidedAtAFollower(t)
	n.stop()
	older := filepath.Join(t.TempDir(), "older")
	if err := os.CopyFS(older, os.DirFS(n.dir)); err != nil {
		t.Fatal(err)
	}
	end := func() bool {
		n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow/2)
		n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
		return n.local.pending.Stats().Decisions == 0
	}
	n = n.again(t)
	until(t, n.ctx, end)
	if got := n.Outcomes.Silent.Load(); got != 180 || len(n.losses()) != 0 {
		t.Fatalf("after a restart: got %d silent decisions and the losses %v, want 180 and none", got, n.losses())
	}
	applied := n.Node.AppliedIndex()
	until(t, n.ctx, func() bool { return lead.Node.Status().Marks[n.NodeID].Index >= applied })
	n.stop()
	n.dir = older
	n = n.again(t)
	until(t, n.ctx, end)
	if got := n.Outcomes.Silent.Load() + n.Outcomes.Counted.Load(); got != 0 || len(n.losses()) != 1 {
		t.Errorf("the older copy: got %d silences and the losses %v, want no silence and one loss", got, n.losses())
	}
}

// A node with a full disk or without memory still answers the others, but it records no silence.
func TestARemovedNodeThatTookNoWrites(t *testing.T) {
	t.Parallel()
	n, gone, _ := decidedAtAFollower(t, memoryByHand)
	absences, before := outcomes.NewAbsences(n.Outcomes), now()
	absences.Look(n.ctx, before)
	gone.Memory.Full.Store(true)
	later := before + 2*learn.DefaultRewardWindow
	absences.Look(n.ctx, later)
	gone.stop()
	patiently(t, n, "remove", func() error { return n.RemoveNode(n.ctx, gone.NodeID) })
	absences.Look(n.ctx, later)
	if got := n.losses(); len(got) == 0 || slices.ContainsFunc(got, func(l loss.Loss) bool { return l.Through > now() }) {
		t.Errorf("got the losses %v, want them from %v, when the node last took writes", got, before)
	}
}

func TestARestartedNodeKnowsSinceWhenAnotherIsAway(t *testing.T) {
	t.Parallel()
	n, gone, _ := decidedAtAFollower(t)
	id, before := gone.decisionID(), outcomes.NewAbsences(n.Outcomes)
	before.Look(n.ctx, now())
	gone.stop()
	before.Look(n.ctx, now())
	restarted, later := outcomes.NewAbsences(n.Outcomes), now()+2*learn.DefaultRewardWindow
	restarted.Look(n.ctx, later)
	if got := n.LossOf(gone.NodeID, later).Through; got > now() {
		t.Errorf("its silence counts as recorded through %v, after its stop", got)
	}
	n.record(machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, CustomerID: "c", Type: "accept"}})
	if got := n.Outcomes.Lost.Load(); got != 0 {
		t.Errorf("%d outcomes count as too late while their node is away", got)
	}
}
