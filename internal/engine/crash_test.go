package engine

import (
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// everyTenthAccepts makes decisions at a time. Nobody says no. In an experiment it asks the family.
func (n *node) everyTenthAccepts(m *catalogue.Model, decisions int, at decision.Time) {
	n.t.Helper()
	var accepted []machine.OutcomeInput
	for i := range decisions {
		r := scoring.Request{ModelID: m.ID, DecisionID: n.decisionID(), CustomerID: fmt.Sprint("c", i), At: at, Row: number("age", 38), Offers: []scoring.Offer{travel}}
		if n.Machine.Directory.Running(n.tenant, m.Family) != nil {
			r.ModelID, r.Family = "", m.Family
		}
		a := n.answer(r)
		if i%10 == 0 {
			accepted = append(accepted, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: strings.Clone(a.DecisionID), Type: "accept", At: int64(at)}})
		}
	}
	n.record(accepted...)
}

// killed is a restart without what a node writes of its decisions when it stops.
func (n *node) killed(t testing.TB) *node {
	t.Helper()
	progress := filepath.Join(n.dir, "pending.progress")
	running, _ := os.ReadFile(progress)
	n.stop()
	if err := os.RemoveAll(filepath.Join(n.dir, "pending")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(progress, running, 0o600); err != nil {
		t.Fatal(err)
	}
	return start(t, n.dir, n.options...)
}

// recovered is a restart from what may be an older copy: the later answers to its decisions are lost.
func (n *node) recovered(t testing.TB) *node {
	t.Helper()
	n.stop()
	must(Recover(n.dir, false, zerolog.Nop()))
	return start(t, n.dir, n.options...)
}

// A crash loses the silence of the open decisions, so a training leaves out their acceptances
// too. A planned restart loses nothing.
func TestTrainingAfterACrash(t *testing.T) { withBothIDs(t, testTrainingAfterACrash) }

func testTrainingAfterACrash(t *testing.T, clientIDs bool) {
	for _, c := range []struct {
		name  string
		again func(*node, testing.TB) *node
		rows  int
	}{{"crash", (*node).killed, 1000}, {"recovery", (*node).recovered, 1000}, {"restart", (*node).restart, 2600}} {
		n := fresh(t, quick).naming(clientIDs)
		m := n.model("m", decision.ContextualBandit)
		n.everyTenthAccepts(m, 1600, now())
		n = c.again(n, t).naming(clientIDs)
		n.everyTenthAccepts(m, 1000, now()+3000)
		later := now() + 2*learn.DefaultRewardWindow
		n.Outcomes.RecordSilence(n.ctx, later)
		n.snapshot()
		n = n.restart(t)
		n.Training.Clock = func() time.Time { return time.UnixMilli(int64(later)) }
		rows, got := n.train(m.ID).SampleCount, n.expects(m.ID)
		t.Logf("%s: %d rows, the model expects %.3f", c.name, rows, got)
		if rows != c.rows || math.Abs(got-0.1) > 0.05 {
			t.Errorf("%s: a training of %d rows expects %.3f, want %d and 0.1", c.name, rows, got, c.rows)
		}
	}
}

// Of the decisions that a crash lost, an experiment has the acceptances alone.
func TestAnExperimentAfterACrash(t *testing.T) { withBothIDs(t, testAnExperimentAfterACrash) }

func testAnExperimentAfterACrash(t *testing.T, clientIDs bool) {
	n := fresh(t, quick).naming(clientIDs)
	m := n.model("m", decision.ContextualBandit)
	x := n.experiment(definition("e", "active", m.ID, 100, n.model("other", decision.ContextualBandit, "family", `"`+m.Family+`"`).ID, 0))
	n.everyTenthAccepts(m, 200, now())
	n = n.killed(t).naming(clientIDs)
	n.Outcomes.RecordSilence(n.ctx, now())
	n.everyTenthAccepts(m, 300, now()+2000)
	later := now() + 2*learn.DefaultRewardWindow
	n.Outcomes.RecordSilence(n.ctx, later)
	if v := n.resultsAt(x.ID, later).Variants[0]; v.Samples != 300 || v.Positives != 30 {
		t.Errorf("got %d successes of %d, want 30 of the 300 decisions after the crash", v.Positives, v.Samples)
	}
}

func TestAnExperimentWhileANodeStaysAway(t *testing.T) {
	t.Parallel()
	n, others := leader(t, trio(t))
	m := n.model("m", decision.ContextualBandit)
	x := n.experiment(definition("e", "active", m.ID, 100, n.model("other", decision.ContextualBandit, "family", `"`+m.Family+`"`).ID, 0))
	if err := others[0].Barrier(n.ctx); err != nil {
		t.Fatal(err)
	}
	others[0].everyTenthAccepts(m, 200, now())
	first, second := outcomes.NewAbsences(n.Outcomes), outcomes.NewAbsences(n.Outcomes)
	first.Look(n.ctx, now())
	second.Look(n.ctx, now())
	others[0].stop()
	later := now() + 2*learn.DefaultRewardWindow
	check := func(when string, positives, samples uint64) {
		t.Helper()
		if v := n.resultsAt(x.ID, later).Variants[0]; v.Samples != samples || v.Positives != positives {
			t.Errorf("%s: got %d successes of %d, want %d of %d", when, v.Positives, v.Samples, positives, samples)
		}
	}
	first.Look(n.ctx, now()+60_000)
	check("while it may be a restart", 20, 20)
	first.Look(n.ctx, now()+200_000)
	n.everyTenthAccepts(m, 300, now()+2000)
	second.Look(n.ctx, now()+300_000) // as the next leader would
	n.Outcomes.RecordSilence(n.ctx, later)
	check("at the end", 30, 300)
}

// Answers to the lost decisions go on after the crash. A client's id does not show that its decision was lost.
func TestTrainingLeavesOutAnswersAfterACrash(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick).naming(true)
	m := n.model("m", decision.ContextualBandit)
	n.everyTenthAccepts(m, 100, now())
	n = n.killed(t).naming(true)
	var late []machine.OutcomeInput
	for i := range 30 {
		o := outcome("accept", fmt.Sprint("c", i), travel.ID)
		o.DecisionID, o.ModelID, o.At = n.decisionID(), m.ID, int64(now()+60_000)
		late = append(late, o)
	}
	n.record(late...)
	n.Outcomes.RecordSilence(n.ctx, now())
	n.wantOnlyNewRows(m, now()+3000)
}

// In an outage a node ranks on and records no silence. After a crash in it, clients repeat their answers
// more than a reward window after the last silence.
func TestTrainingAfterACrashInAnOutage(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick).naming(true)
	m := n.model("m", decision.ContextualBandit)
	n.stop()
	stalled := binary.LittleEndian.AppendUint64(nil, uint64(now()-2*learn.DefaultRewardWindow))
	if err := os.WriteFile(filepath.Join(n.dir, "pending.progress"), append(stalled, 0), 0o600); err != nil {
		t.Fatal(err)
	}
	n = start(t, n.dir, n.options...).naming(true)
	var repeated []machine.OutcomeInput
	for i := range 30 {
		o := outcome("accept", fmt.Sprint("c", i), travel.ID)
		o.DecisionID, o.ModelID = n.decisionID(), m.ID
		repeated = append(repeated, o)
	}
	n.record(repeated...)
	n.Outcomes.RecordSilence(n.ctx, now())
	n.wantOnlyNewRows(m, now()+3000)
}

// The history has the acceptances of a node that is away, and gets their silence when it is back.
func TestTrainingWhileANodeIsAway(t *testing.T) {
	t.Parallel()
	n, away, m := decidedAtAFollower(t)
	away.stop()
	n.everyTenthAccepts(m, 300, now())
	later := now() + 2*learn.DefaultRewardWindow
	n.Outcomes.RecordSilence(n.ctx, later)
	n.Training.Clock = func() time.Time { return time.UnixMilli(int64(later)) }
	rows := 0
	for range 5 { // the node's own task has the real time, and may look between these steps
		absences := outcomes.NewAbsences(n.Outcomes)
		absences.Look(n.ctx, now())
		absences.Look(n.ctx, now()+60_000)
		if rows = n.train(m.ID).SampleCount; rows == 300 {
			return
		}
	}
	t.Errorf("a training has %d rows, want the 300 decisions of the node that is there", rows)
}

func TestReplayNamesTMPDIR(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", filepath.Join(dir, "absent"))
	if _, err := Replay(t.Context(), dir, zerolog.Nop()); err == nil || !strings.Contains(err.Error(), "set TMPDIR") {
		t.Errorf("got %v, want the advice to set TMPDIR", err)
	}
}
