package engine

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// No model of the family learns silence, so none is recorded, and a training cannot count it.
func TestATrainingWarnsOfSilenceThatIsNotRecorded(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	s := shop{node: n, decider: n.model("decider", decision.Scorecard, "family", `"f"`).ID}
	deaf := s.model("deaf", decision.LogisticRegression, "family", `"f"`).ID
	s.record(mixed(60)...)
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
