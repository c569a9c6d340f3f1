package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// No model of the family learns silence, so none is recorded, and a training cannot count it.
func TestATrainingWarnsOfSilenceThatIsNotRecorded(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	s := shop{node: n, decider: n.model("decider", decision.Scorecard, "family", `"f"`).ID}
	deaf := s.model("deaf", decision.LogisticRegression, "config", `{"epochs":3000}`, "family", `"f"`).ID
	s.record(mixed(300)...)
	if got := s.train(deaf).Metrics.Warnings; len(got) != 0 {
		t.Errorf("outcomes without decisions: got the warnings %q", got)
	}
	ids := s.visits(100)
	s.report(ids[:15], "accept", "a")
	s.report(ids[15:20], "dismiss", "a")
	s.Outcomes.RecordSilence(s.ctx, now()+2*oneHour)
	if got := s.train(deaf).Metrics.Warnings; len(got) != 1 || !strings.Contains(got[0], "20 reported answers") {
		t.Errorf("got the warnings %q, want one of 20 reported answers", got)
	}
}

// pastVisits makes a decision a second, from some time ago on. One in 10 is accepted, and one in
// dismissEvery of the others is reported as refused. Their silence is recorded if a model learns it.
func (s shop) pastVisits(count int, ago decision.Time, dismissEvery int) {
	window := func(length string) {
		change := with(s.t, catalogue.ModelFields{}, "learningConfig", `{"reward":{"window":"`+length+`"}}`)
		if _, _, err := s.Registry.UpdateModel(s.ctx, s.w(), s.decider, change); err != nil {
			s.t.Fatal(err)
		}
	}
	window("48h") // or the node may end a decision before its answer
	defer window("1h")
	var accepted, dismissed []string
	for i := range count {
		at := now() - ago + decision.Time(i)*1000
		a := s.answer(scoring.Request{ModelID: s.decider, CustomerID: fmt.Sprint("c", i), At: at, Row: number("age", 38), Offers: []scoring.Offer{{ID: "a"}}})
		if id := strings.Clone(a.DecisionID); i%10 == 0 {
			accepted = append(accepted, id)
		} else if i/10%dismissEvery == 0 {
			dismissed = append(dismissed, id)
		}
	}
	s.report(accepted, "accept", "a")
	s.report(dismissed, "dismiss", "a")
	s.Outcomes.RecordSilence(s.ctx, now()+48*oneHour)
}

// A champion that ignores silence has served. Then a challenger that learns it joins the family.
func TestTrainingAfterSilenceIsSwitchedOn(t *testing.T) {
	t.Parallel()
	f := func(dismissEvery, wantRows int, wantWarning string) {
		t.Helper()
		n := fresh(t, quick)
		s := shop{node: n, decider: n.model("decider", decision.Scorecard, "family", `"f"`).ID}
		s.pastVisits(400, 3*oneHour, dismissEvery)
		m := n.model("m", decision.LogisticRegression, "family", `"f"`, "learningConfig", `{"reward":{"silence":"negative"}}`)
		if got := strings.Join(s.train(m.ID).Metrics.Warnings, "\n"); !strings.Contains(got, "when silence was not recorded") {
			t.Errorf("one in %d refusals is reported: a training at once has the warnings %q, want one of silence", dismissEvery, got)
		}
		s.pastVisits(200, oneHour/6, dismissEvery)
		src, rows, successes := s.source(m, now()+2*oneHour), 0, 0
		if err := src.Scan(s.ctx, func(ex *learn.Example) error {
			if rows++; ex.Positive {
				successes++
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		var metrics learn.Metrics
		src.Describe(&metrics)
		got := strings.Join(metrics.Warnings, "\n")
		if rows != wantRows || successes != wantRows/10 || !strings.Contains(got, wantWarning) || wantWarning == "" && got != "" {
			t.Errorf("one in %d refusals is reported: got %d successes in %d rows and the warnings %q, want a tenth of %d and %q", dismissEvery, successes, rows, got, wantRows, wantWarning)
		}
	}
	f(10, 200, "left out 76 answers")
	f(1, 600, "")
}

func TestATrainingNamesAttributesThatItCannotLearn(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	all := mixed(300)
	for i := range all {
		all[i].Attributes = append(number("age>=65", float64(i%2)), all[i].Attributes...)
	}
	n.record(all...)
	for kind, want := range map[decision.ModelType]bool{decision.Bayesian: true, decision.ThompsonBandit: false} {
		if got := strings.Join(n.train(n.model(string(kind), kind).ID).Metrics.Warnings, "\n"); strings.Contains(got, `["age>=65"]`) != want {
			t.Errorf("%s: got the warnings %q, want one of the name: %v", kind, got, want)
		}
	}
}
