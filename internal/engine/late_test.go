package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Every third customer of the champion buys at once, every second of the challenger after the window.
func TestLateAnswersAreShown(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		n := fresh(t, quick).naming(clientIDs)
		a, b := n.windowed("a", decision.ContextualBandit, "f", "1h"), n.windowed("b", decision.ContextualBandit, "f", "1h")
		since := fmt.Appendf(nil, `{"startedAt":%q,`, now()-3*oneHour)
		x := n.experiment(append(since, definition("e", "active", a.ID, 50, b.ID, 50)[1:]...))
		var quick, slow []machine.OutcomeInput
		for i := range 240 {
			customer := fmt.Sprint("c", i)
			of, err := n.Experiments.Assignment(n.tenant, x.ID, customer, now())
			if err != nil {
				t.Fatal(err)
			}
			id := n.answer(scoring.Request{ModelID: of.ModelID, DecisionID: n.decisionID(), CustomerID: customer, Offers: []scoring.Offer{travel}}).DecisionID
			o := machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: strings.Clone(id), CustomerID: customer, Type: "accept", ConversionValue: 10, HasValue: true}}
			if of.ModelID == a.ID && i%3 == 0 {
				quick = append(quick, o)
			} else if of.ModelID == b.ID && i%2 == 0 {
				slow = append(slow, o)
			}
		}
		n.record(quick...)
		n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
		challenger := func() *api.VariantResult { return &n.resultsAt(x.ID, now()+3*oneHour).Variants[1] }
		if got := challenger().Verdict(); got != "worse" {
			t.Fatalf("before the late answers: got %q, want worse", got)
		}
		n.record(slices.Concat(slow, slow)...) // with retries
		v, late := challenger(), uint64(len(slow))
		rate := float64(late) / float64(v.Samples)
		want := api.LateAnswers{Answers: late, Positives: late, Value: 10 * float64(late), Rate: rate, Mean: 10 * float64(late) / float64(v.Samples), Warning: true}
		if v.Late == nil || *v.Late != want || v.Positives != 0 || v.Anytime.Conclusive || v.Value.Anytime.Conclusive {
			t.Errorf("got %q with %+v, want no verdict and %+v", v.Verdict(), v.Late, want)
		}
		monitoring.NewWatcher(n.Monitoring).Look(n.ctx, now())
		for model, want := range map[string]uint64{a.ID: 0, b.ID: late} {
			r, err := n.Monitoring.Report(n.tenant, model, 7, now())
			alerts := slices.ContainsFunc(r.Alerts, func(a monitor.AlertRecord) bool { return a.Name == monitor.RuleLate })
			if err != nil || r.Total.LatePositives != want || alerts != (want > 0) {
				t.Errorf("got %d late yeses of a model and the alerts %+v, %v, want %d", r.Total.LatePositives, r.Alerts, err, want)
			}
		}
	})
}

func TestALateAnswerThatNamesNoModel(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		n := fresh(t, quick).naming(clientIDs)
		a, b := n.windowed("a", decision.ContextualBandit, "f", "1h"), n.windowed("b", decision.ContextualBandit, "g", "1h")
		id := strings.Clone(n.answer(scoring.Request{ModelID: a.ID, DecisionID: n.decisionID(), CustomerID: "c", Offers: []scoring.Offer{travel}}).DecisionID)
		n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
		n.record(machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, CustomerID: "c", Type: "accept"}})
		for model, want := range map[string]uint64{a.ID: 1, b.ID: 0} {
			if r, err := n.Monitoring.Report(n.tenant, model, 7, now()); err != nil || r.Total.LatePositives != want {
				t.Errorf("got %d late yeses, %v, want %d", r.Total.LatePositives, err, want)
			}
		}
	})
}

// Without silence nothing is recorded of a decision before its answer.
func TestAForgottenDecisionIsNoSample(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick).naming(true)
	a, b := n.windowed("a", decision.EpsilonGreedy, "f", "1h"), n.windowed("b", decision.EpsilonGreedy, "f", "1h")
	earlier, _ := n.decide(a.ID, "c", travel)
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	x := n.experiment(definition("e", "active", a.ID, 100, b.ID, 0))
	n.variant("c")
	accept := func(id, importID string, want uint64) {
		t.Helper()
		n.record(machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, CustomerID: "c", ModelID: a.ID, ImportID: importID, Type: "accept"}})
		if got := n.results(x.ID).Variants[0].Samples; got != want {
			t.Errorf("after %s: got %d samples, want %d", id, got, want)
		}
	}
	accept("elsewhere", "", 1)
	id, _ := n.decide(a.ID, "c", travel)
	accept(id, "", 2)
	accept(earlier, "", 2)
	accept("imported", "import", 3)
}

func TestAYesAfterANoIsALateAnswer(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	s := newShop(n)
	x := n.experiment(definition("e", "active", s.decider, 100, s.learner, 0))
	var ids []string
	for _, customer := range []string{"c1", "c2", "c3"} {
		a := n.answer(scoring.Request{Family: "f", CustomerID: customer, At: now(), Offers: []scoring.Offer{{ID: "a"}, {ID: "b"}}})
		ids = append(ids, strings.Clone(a.DecisionID))
	}
	s.report(ids, "dismiss", "a")
	s.report(ids[:2], "accept", "b", "b")
	if v := n.resultsAt(x.ID, now()+2*oneHour).Variants[0]; v.Samples != 3 || v.Positives != 0 || v.Late == nil || v.Late.Positives != 2 {
		t.Errorf("got %+v with %+v, want three noes and two late yeses", v, v.Late)
	}
}
