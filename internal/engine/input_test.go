package engine

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
)

// A model that a wrong value spoilt forgets that input alone and goes on with the
// others.
func TestOneInputIsReset(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	for _, kind := range []decision.ModelType{decision.Bayesian, decision.OnlineLearner, decision.LogisticRegression} {
		m := n.model("m-"+string(kind), kind, "learningConfig", `{"autoLearn":true}`)
		n.record(mixed(300)...)
		n.train(m.ID)
		before, has := n.state(m.ID), func(field string) bool { return strings.Contains(n.state(m.ID), `"`+field) }
		if !has("x") || !has("offer.id") {
			t.Fatalf("%s: state %.200s, want x and offer.id in it", kind, before)
		}
		got, _, err := n.Registry.ResetInput(n.ctx, n.w(), m.ID, "x")
		if err != nil || got.Version != 3 || got.TrainingSamples == 0 {
			t.Fatalf("%s: ResetInput() = %+v, %v, want version 3 with its training", kind, got, err)
		}
		if has(`x"`) || !has("offer.id") {
			t.Errorf("%s: state after the reset %.300s, want offer.id alone", kind, n.state(m.ID))
		}
		_, _, err = n.Registry.ResetInput(n.ctx, n.w(), m.ID, "x")
		wantError(t, "a second reset of "+string(kind), err, decision.KindNotFound, "")
		if e := n.audits("t1", notifications.AuditFilter{})[0]; e.Action != "reset-input" || !strings.Contains(string(e.After), `"input":"x"`) {
			t.Errorf("%s: audit entry %+v", kind, e)
		}
		n.record(mixed(20)...)
		if learns := kind != decision.LogisticRegression; has(`x"`) != learns {
			t.Errorf("%s: x is learned anew: %v, want %v", kind, !learns, learns)
		}
		if _, _, err := n.Registry.RestoreVersion(n.ctx, n.w(), m.ID, 2); err != nil || n.state(m.ID) != before {
			t.Errorf("%s: the version before the reset is not restored: %v", kind, err)
		}
	}
	bandit := n.model("b", decision.ThompsonBandit)
	_, _, err := n.Registry.ResetInput(n.ctx, n.w(), bandit.ID, "x")
	wantError(t, "ResetInput() of a bandit", err, decision.KindBadRequest, "")
}
