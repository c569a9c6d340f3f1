package engine

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/monitor"
)

// A challenger that the registry would not promote is refused at the start, not when it has won.
func TestAutoPromoteRefusesADraft(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	champion, challenger := n.rivals()
	n.stand(challenger.ID, decision.RegistryDraft)
	automatic := func(status string) json.RawMessage {
		return bytes.Replace(definition("e", status, champion.ID, 50, challenger.ID, 50), []byte("{"), []byte(`{"autoPromote":true,`), 1)
	}
	_, _, err := n.Experiments.Create(n.ctx, n.w(), automatic("active"))
	wantError(t, "active at once", err, decision.KindBadRequest, "challengers[0].modelId")
	x := n.experiment(automatic("draft"))
	_, _, err = n.Experiments.Update(n.ctx, n.w(), x.ID, json.RawMessage(`{"status":"active"}`))
	wantError(t, "started later", err, decision.KindBadRequest, "challengers[0].modelId")
	n.stand(challenger.ID, decision.RegistryChallenger)
	n.alter(x.ID, `{"status":"active"}`)
}

// The champion's training had an AUC of 0.85 on old data, the challenger's 0.70 on new data.
func TestAStaleChampionDoesNotHoldBackAWinner(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		served map[string]uint32 // of 100 yeses of a model, those with a higher score than its noes
		held   string
	}{
		"better in the experiment": {map[string]uint32{"one": 10, "two": 40}, ""},
		"equal in the experiment":  {map[string]uint32{"one": 40, "two": 40}, "0.700 against 0.700 in this experiment"},
		"not known":                {nil, "0.700 against the champion's 0.850"},
	} {
		n := fresh(t)
		champion, challenger := n.rivals()
		for m, metrics := range map[*catalogue.Model]string{champion: `{"auc":0.85,"logLoss":0.3}`, challenger: `{"auc":0.7,"logLoss":0.5}`} {
			if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), m.ID, catalogue.ModelFields{Metrics: json.RawMessage(metrics)}); err != nil {
				t.Fatal(err)
			}
		}
		x := n.won(champion, challenger, "")
		tomorrow := now() + 25*oneHour
		for _, m := range []*catalogue.Model{champion, challenger} {
			if high, ok := c.served[m.Key]; ok {
				d := monitor.Delta{Tenant: n.tenant, Model: m.ID, Day: int32(decision.DateOf(tomorrow)), Negatives: monitor.Counts{{50, 300}}, Positives: monitor.Counts{{50, 100 - high}, {60, high}}}
				if err := n.Machine.Monitor.Add(&d, tomorrow); err != nil {
					t.Fatal(err)
				}
			}
		}
		n.Experiments.PromoteWinners(n.ctx, tomorrow)
		if got := n.get(challenger.ID).RegistryStatus; (got == decision.RegistryChampion) != (c.held == "") {
			t.Errorf("%s: the challenger is %s", name, got)
		}
		if got := n.resultsAt(x.ID, tomorrow).Variants[1].HeldBack; c.held == "" && got != nil || c.held != "" && (len(got) != 1 || !strings.Contains(got[0].Message, c.held)) {
			t.Errorf("%s: held back by %+v, want %q", name, got, c.held)
		}
	}
}

// The samples of a challenger that was reset are of a model that does not exist any more.
func TestAResetChallengerHasNotWon(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	champion, _ := n.rivals()
	challenger := n.model("three", decision.Bayesian, "family", `"f"`)
	n.stand(challenger.ID, decision.RegistryChallenger)
	x := n.won(champion, challenger, "")
	if _, _, err := n.Registry.ResetLearning(n.ctx, n.w(), challenger.ID); err != nil {
		t.Fatal(err)
	}
	tomorrow := now() + 25*oneHour
	v := n.resultsAt(x.ID, tomorrow).Variants[1]
	if v.Verdict() != "it or the champion was reset or replaced" || v.Anytime.Conclusive || len(v.HeldBack) != 1 || v.HeldBack[0].Reason != "reset" {
		t.Errorf("got %q, held back by %+v, want no verdict", v.Verdict(), v.HeldBack)
	}
	if n.Experiments.PromoteWinners(n.ctx, tomorrow); n.get(challenger.ID).RegistryStatus == decision.RegistryChampion {
		t.Error("the empty model was promoted")
	}
}

// The same holds for a model that was replaced by hand, on either side.
func TestAReplacedModelWithdrawsTheVerdict(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, model, field, value string
		withdrawn                 bool
	}{
		{"state of the challenger", "three", "modelState", `{"bias":1,"weights":{}}`, true},
		{"card of the champion", "one", "config", `{"baseScore":7}`, true},
		{"setting of a training", "three", "config", `{"epochs":7}`, false},
	} {
		n := fresh(t)
		champion, _ := n.rivals()
		challenger := n.model("three", decision.LogisticRegression, "family", `"f"`)
		n.stand(challenger.ID, decision.RegistryChallenger)
		x := n.won(champion, challenger, "")
		if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), n.Registry.ModelID(n.tenant, c.model), with(t, catalogue.ModelFields{}, c.field, c.value)); err != nil {
			t.Fatal(err)
		}
		r := n.resultsAt(x.ID, now()+25*oneHour)
		if v := r.Variants[1]; (v.ResetAt != 0) != c.withdrawn || v.Anytime.Conclusive == c.withdrawn || (r.Winner == nil) != c.withdrawn {
			t.Errorf("%s: got %q, held back by %+v, want withdrawn %v", c.name, v.Verdict(), v.HeldBack, c.withdrawn)
		}
	}
}
