package engine

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
)

func imported(importID string, all ...machine.OutcomeInput) []machine.OutcomeInput {
	all = slices.Clone(all)
	for i := range all {
		all[i].ImportID = importID
		all[i].IdempotencyKey = fmt.Sprint(importID, i)
	}
	return all
}

// An import that is undone is in no list, no summary and no training, after a restart from
// the log and from a snapshot too; what else was recorded stays, and the import can be sent
// again with the same keys.
func TestUndoImport(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(70)...)
	learner, trained, bystander := n.model("learner", decision.OnlineLearner), n.model("trained", decision.Scorecard), n.model("bystander", decision.Scorecard)
	before, summaries := n.count(), n.digest().Summaries["t1"]
	byOffer := func(n *node) [3]uint64 {
		all := n.Machine.Offers.Report("t1", offers.Query{Days: 1}, now()).Total
		return [3]uint64{uint64(all.Impressions), uint64(all.Responses), uint64(all.Positives)}
	}
	answers := byOffer(n)
	n.record(imported("july", mixed(50)...)...)
	n.record(imported("august", outcome("click", "c1", "o1"))...)
	n.train(trained.ID)

	n.newTenant("t2")
	other := n.w()
	other.Principal.TenantID = "t2"
	if _, _, err := n.Outcomes.UndoImport(n.ctx, other, "july"); decision.KindOf(err) != decision.KindNotFound {
		t.Errorf("another tenant's import: %v, want that it is not found", err)
	}
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "june"); decision.KindOf(err) != decision.KindNotFound {
		t.Errorf("an unknown import: %v, want that it is not found", err)
	}
	done, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july")
	want := []machine.UndoneModel{{ID: learner.ID, Key: "learner"}, {ID: trained.ID, Key: "trained"}}
	if err != nil || done.Outcomes != 50 || !done.Complete || !slices.Equal(done.ModelsToTrain, want) {
		t.Errorf("UndoImport() = %+v, %v, want 50 outcomes that %v learned from (and not %s)", done, err, want, bystander.ID)
	}
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july"); decision.KindOf(err) != decision.KindNotFound {
		t.Errorf("again: %v, want that nothing is left", err)
	}
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "august"); err != nil {
		t.Error(err)
	}
	gone := func(when string) {
		t.Helper()
		all, err := n.Outcomes.Interactions(n.ctx, n.tenant, outcomes.HistoryFilter{}, core.Page{Limit: 100})
		if err != nil || all.Total != before || len(all.Items) != int(before) {
			t.Errorf("%s: the history has %d interactions and shows %d, %v, want %d", when, all.Total, len(all.Items), err, before)
		}
		if got := n.digest().Summaries["t1"]; got != summaries {
			t.Errorf("%s: the summaries are not those from before the import", when)
		}
		if got := byOffer(n); got != answers {
			t.Errorf("%s: the offers' answers are %+v, want %+v", when, got, answers)
		}
	}
	gone("at once")
	n = n.restart(t)
	gone("after a restart from the log")
	n.snapshot()
	n = n.restart(t)
	gone("after a restart from a snapshot")
	logs, err := n.Notifications.AuditLogs(n.ctx, n.tenant, notifications.AuditFilter{EntityType: "import"}, 1, 10)
	if err != nil || len(logs.Logs) != 2 || logs.Logs[1].EntityID != "july" || string(logs.Logs[1].After) != `{"complete":true,"outcomes":50}` {
		t.Errorf("the audit log has %+v, %v, want july and august", logs, err)
	}
	for i, r := range n.record(imported("july", mixed(20)...)...) {
		if r.Duplicate {
			t.Fatalf("outcome %d of the corrected import is taken for a duplicate", i)
		}
	}
	if got := n.count(); got != before+20 {
		t.Errorf("there are %d interactions with the corrected import, want %d", got, before+20)
	}
}

// A request that ends half way leaves whole outcomes: what it took back is out of history
// and summaries, the rest is in both. After a restart the next request goes on.
func TestUndoImportGoesOn(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(outcome("click", "c0", "o0"))
	load := repeat(1000, outcome("click", "c0", "o0"))
	for i := range load {
		load[i].ImportID = "july"
	}
	for range 3 {
		n.record(load...)
	}
	check := func(n *node, left uint32) {
		t.Helper()
		s, err := n.Outcomes.Summaries(n.tenant, "c0")
		if err != nil || len(s) != 1 || s[0].Positives != left+1 || n.count() != int64(left)+1 {
			t.Errorf("the summary is %+v, %v, and there are %d interactions, want %d of the import and one", s, err, n.count(), left)
		}
	}
	w := n.w()
	one, _, err := core.Do[machine.UndoneImport](n.ctx, n.Engine.Core, w.Header(command.KindUndoImport), command.UndoImport{ImportID: "july"})
	if err != nil || one.Complete || one.Outcomes < 1 || one.Outcomes >= 3000 {
		t.Fatalf("the first command gave %+v, %v, want a part", one, err)
	}
	left := uint32(3000 - one.Outcomes)
	check(n, left)
	n = n.restart(t)
	check(n, left)
	rest, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july")
	if err != nil || rest.Outcomes != int(left) || !rest.Complete {
		t.Errorf("the second request gave %+v, %v, want the %d that were left", rest, err, left)
	}
	check(n, 0)
}

// The command that takes the last outcome back completes the undo, also if it is full. Otherwise a
// request that ends with it leaves the copies in lake and decision log, and the next finds no import.
func TestAFullCommandCompletesAnUndo(t *testing.T) {
	t.Parallel()
	for _, level := range []uint8{command.LevelUndo - 1, command.LevelUndo} {
		n := fresh(t, quick)
		n.applyAtLevel(level)
		n.record(imported("july", repeat(500, outcome("click", "c0", "o0"))...)...)
		w := n.w()
		one, _, err := core.Do[machine.UndoneImport](n.ctx, n.Engine.Core, w.Header(command.KindUndoImport), command.UndoImport{ImportID: "july"})
		if want := level >= command.LevelUndo; err != nil || one.Outcomes != 500 || one.Complete != want {
			t.Errorf("level %d: got %+v, %v, want 500 outcomes and complete: %v", level, one, err, want)
		}
	}
}

// Every node takes the same outcomes back, whichever is asked.
func TestUndoImportOnEveryNode(t *testing.T) {
	t.Parallel()
	nodes := trio(t)
	_, followers := leader(t, nodes)
	nodes[0].record(mixed(50)...)
	_, _, err := nodes[0].Outcomes.Respond(nodes[0].ctx, nodes[0].w(), now(), imported("july", mixed(700)...), nil)
	if err != nil {
		t.Fatal(err)
	}
	done, receipt, err := followers[0].Outcomes.UndoImport(followers[0].ctx, followers[0].w(), "july")
	if err != nil || done.Outcomes != 700 {
		t.Fatalf("UndoImport() = %+v, %v, want 700 outcomes", done, err)
	}
	for i, n := range nodes {
		if err := n.WaitApplied(n.ctx, receipt.Index); err != nil {
			t.Fatal(err)
		}
		if got := n.count(); got != 50 {
			t.Errorf("node %d has %d interactions, want 50", i, got)
		}
	}
}

func TestAnImportIsRepeatableWhileItsKeysLast(t *testing.T) {
	t.Parallel()
	n := fresh(t, func(c *Config) { c.Limits.MaxAnswerBytes = 16 << 10 }) // 100 keys
	check := func(when, want string) {
		t.Helper()
		found, err := n.Outcomes.Import(n.tenant, "july")
		got := fmt.Sprint(found.Repeatable)
		if decision.KindOf(err) == decision.KindNotFound {
			got = "none"
		} else if err != nil {
			t.Fatal(err)
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", when, got, want)
		}
	}
	check("before", "none")
	n.record(imported("july", mixed(50)...)...)
	check("at once", "true")
	n.record(imported("august", mixed(70)...)...)
	check("with some keys forgotten", "false")
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july"); err != nil {
		t.Fatal(err)
	}
	check("undone", "none")
	n.record(imported("july", mixed(50)...)...)
	check("sent again", "true")
}

// A wrong file answers decisions of an experiment, some of them after their silence has counted.
func TestUndoTakesAnImportOutOfAnExperiment(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	a, b := n.windowed("a", decision.ContextualBandit, "f", "1h"), n.windowed("b", decision.ContextualBandit, "f", "1h")
	x := n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
	var yeses []machine.OutcomeInput
	for i := range 100 {
		id := strings.Clone(n.answer(scoring.Request{Family: "f", CustomerID: fmt.Sprint("c", i), Offers: []scoring.Offer{travel}}).DecisionID)
		yeses = append(yeses, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "accept", ConversionValue: 5, HasValue: true}})
	}
	n.record(imported("wrong", yeses[:35]...)...)
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	n.record(imported("wrong too", yeses[35:70]...)...)
	n.record(imported("right", yeses[90:]...)...)
	n.snapshot()
	n = n.restart(t)
	for _, name := range []string{"wrong", "wrong too"} {
		if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), name); err != nil {
			t.Fatal(err)
		}
	}
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	var whole, days [2]uint64
	value := 0.0
	for _, v := range n.resultsAt(x.ID, now()+3*oneHour).Variants {
		whole[0], whole[1], value = whole[0]+v.Positives, whole[1]+v.Samples, value+v.Value.Mean*float64(v.Samples)
	}
	for _, d := range n.Experiments.ResultsByDay(n.tenant, x.ID) {
		for _, v := range d.Variants {
			days[0], days[1] = days[0]+uint64(v.Positives), days[1]+uint64(v.Samples)
		}
	}
	if want := [2]uint64{10, 100}; whole != want || days != want || math.Abs(value-50) > 1e-9 {
		t.Errorf("got the yeses and samples %v, by day %v, and the value %v, want %v and 50", whole, days, value, want)
	}
}
