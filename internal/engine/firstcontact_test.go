package engine

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/internal/scoring"
)

const negativesInput = `{"features":["negatives"]}`

// Half of the customers accept at the first contact, and a tenth of the others at the second.
func TestAFirstContactIsLearned(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.applyAtLevel(16)
	live := n.model("live", decision.Bayesian, "interactionFeatures", negativesInput, "learningConfig", `{"autoLearn":true}`)
	trained := n.model("trained", decision.LogisticRegression, "interactionFeatures", negativesInput)
	old := n.model("old", decision.LogisticRegression, "interactionFeatures", negativesInput, "learningConfig", `{"firstContact":"missing"}`)
	var all []machine.OutcomeInput
	answer := func(customer int, accepts bool) {
		o := outcome(map[bool]string{true: "accept", false: "dismiss"}[accepts], fmt.Sprint("c", customer), "o")
		o.Attributes, o.At = nil, int64(now()-oneHour)+int64(len(all))
		all = append(all, o)
	}
	for c := range 600 {
		if answer(c, c%2 == 0); c%2 == 1 {
			answer(c, c%20 == 1)
		}
	}
	n.record(append(all, outcome("dismiss", "tired", "o"))...)
	n.train(trained.ID)
	n.train(old.ID)
	n = n.restart(t)
	for _, m := range []*catalogue.Model{live, trained} {
		for customer, want := range map[string]float64{"new": 0.5, "": 0.5, "tired": 0.1} {
			one := n.answer(scoring.Request{ModelID: m.ID, CustomerID: customer, Offer: scoring.Offer{ID: "o"}}).Result.Score
			ranked := n.answer(scoring.Request{ModelID: m.ID, DecisionID: n.decisionID(), CustomerID: customer, Offers: named("o")}).Ranked[0]
			if math.Abs(one-want) > 0.06 || ranked.Score != one || ranked.HasHistory != (customer == "tired") {
				t.Errorf("%s, customer %q: score %.3f, ranked %+v, want about %.1f", m.Key, customer, one, ranked, want)
			}
		}
	}
	for _, m := range []*catalogue.Model{trained, old} {
		if metrics := string(n.get(m.ID).Metrics); strings.Contains(metrics, "firstContact") != (m == old) {
			t.Errorf("%s: got the metrics %s, want a warning for the old model alone", m.Key, metrics)
		}
	}
}

// What was learned or written for missing counts keeps them, until its owner says otherwise.
func TestWhichModelsCountAFirstContactAsZero(t *testing.T) {
	t.Parallel()
	const state = `{"bias":0,"weights":{"interaction.negatives":1}}`
	n := fresh(t)
	check := func(what string, m *catalogue.Model, want string) {
		t.Helper()
		if got := string(n.get(m.ID).LearningConfig); got != want {
			t.Errorf("%s: learningConfig = %s, want %s", what, got, want)
		}
	}
	update := func(m *catalogue.Model, f catalogue.ModelFields) *catalogue.Model {
		t.Helper()
		if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), m.ID, f); err != nil {
			t.Fatal(err)
		}
		return m
	}
	inputs := catalogue.ModelFields{InteractionFeatures: json.RawMessage(negativesInput)}
	learning := func(config string) catalogue.ModelFields {
		return catalogue.ModelFields{LearningConfig: json.RawMessage(config)}
	}
	const none, zero = `{}`, `{"firstContact":"zero"}`

	n.applyAtLevel(15)
	old := n.model("old", decision.LogisticRegression, "interactionFeatures", negativesInput)
	check("at level 15", old, none)
	n.applyAtLevel(16)
	check("an old model, sent again", update(old, inputs), none)
	check("an old model, switched", update(old, learning(zero)), zero)

	made := n.model("new", decision.LogisticRegression, "interactionFeatures", negativesInput)
	check("a new model", made, zero)
	check("another learningConfig", update(made, learning(`{"adaptive":"off"}`)), `{"adaptive":"off","firstContact":"zero"}`)
	check("switched back", update(made, learning(`{"firstContact":"missing"}`)), `{"firstContact":"missing"}`)

	plain := n.model("plain", decision.LogisticRegression)
	check("without counts", plain, none)
	check("its first count", update(plain, inputs), zero)

	check("with a state", n.model("given", decision.LogisticRegression, "modelState", state, "interactionFeatures", negativesInput), none)
	check("a state, then its count", update(n.model("later", decision.LogisticRegression, "modelState", state), inputs), none)
	check("a scorecard", n.model("card", decision.Scorecard, "config", halfCard, "interactionFeatures", negativesInput), none)
	export := `{"format":"praetor","formatVersion":1,"model":{"key":"x","name":"x","modelType":"bayesian","status":"draft","version":1,"interactionFeatures":` + negativesInput + `}}`
	brought, _, err := n.Registry.ImportModel(n.ctx, n.w(), registry.Import{Format: registry.FormatPraetor, Model: json.RawMessage(export)})
	if err != nil {
		t.Fatal(err)
	}
	check("an old export", brought, none)

	_, _, err = n.Registry.UpdateModel(n.ctx, n.w(), made.ID, learning(`{"firstContact":"0"}`))
	wantError(t, "another value", err, decision.KindBadRequest, "learningConfig.firstContact")
}

// An older node would ignore the key, and learn otherwise than its peers.
func TestFirstContactNeedsItsLevel(t *testing.T) {
	t.Parallel()
	backup, err := os.ReadFile(filepath.Join("testdata", "backup-1.praetor"))
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "data")
	if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	n := start(t, dir)
	n.applyAtLevel(command.LevelEvidence) // recalled evidence has a level of its own
	n.record(outcome("click", "c", "o"))
	n.model("without", decision.Bayesian, "interactionFeatures", negativesInput)
	if got := n.Node.Level(); got >= modelconfig.LevelFirstContact {
		t.Errorf("a model without the key raised the log to level %d", got)
	}
	n.model("with", decision.Bayesian, "learningConfig", `{"firstContact":"zero","adaptive":"blend"}`)
	if got := n.Node.Level(); got != modelconfig.LevelFirstContact {
		t.Errorf("got level %d, want %d", got, modelconfig.LevelFirstContact)
	}
}

// A history has neither rankings nor silence. A model that would miss contacts by that says so.
func TestATrainingWarnsOfContactsThatNoHistoryHas(t *testing.T) {
	t.Parallel()
	const silence, impressions = `{"reward":{"silence":"negative"}}`, `{"features":["impressions"]}`
	n := fresh(t)
	check := func(key, inputs, learning, want string) {
		t.Helper()
		m := n.model(key, decision.LogisticRegression, "interactionFeatures", inputs, "learningConfig", learning)
		n.train(m.ID)
		metrics := string(n.get(m.ID).Metrics)
		if !strings.Contains(metrics, want) || want == "" && strings.Contains(metrics, "send an impression") {
			t.Errorf("%s: got the metrics %s, want the warning %q", key, metrics, want)
		}
	}
	n.record(slices.DeleteFunc(mixed(80), func(o machine.OutcomeInput) bool { return o.Type == "impression" })...)
	check("answers", negativesInput, `{}`, "")
	check("no-impressions", impressions, `{}`, "has no impressions")
	check("silence", impressions, silence, "do not count silence")
	n.record(outcome("impression", "c", "o"))
	check("silence-and-impressions", impressions, silence, "")
	check("silence-and-negatives", negativesInput, silence, "do not count silence")
}
