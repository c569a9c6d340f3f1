package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

var (
	travel   = scoring.Offer{ID: "travel", Attributes: decision.Row{{Name: "category", Kind: decision.Text, Text: "cards"}, {Name: "fee", Kind: decision.Number, Num: 95}}}
	cashback = scoring.Offer{ID: "cashback", Attributes: decision.Row{{Name: "category", Kind: decision.Text, Text: "cards"}, {Name: "fee", Kind: decision.Number}}}
)

// decide ranks offers for a customer of 38 years and returns the decision's id and the
// first offer.
func (n *node) decide(model, customer string, offers ...scoring.Offer) (id, first string) {
	n.t.Helper()
	a := n.answer(scoring.Request{ModelID: model, DecisionID: n.decisionID(), CustomerID: customer, Row: number("age", 38), Offers: offers})
	return strings.Clone(a.DecisionID), offers[a.Ranked[0].Index].ID
}

// respond records an outcome that names its decision and nothing else.
func (n *node) respond(decisionID, kind string) machine.OutcomeInput {
	n.t.Helper()
	all := []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: decisionID, Type: kind}}}
	n.record(all...)
	return all[0]
}

// newest returns the newest interaction.
func (n *node) newest() decision.Outcome {
	n.t.Helper()
	l, err := n.Outcomes.Interactions(n.ctx, n.tenant, outcomes.HistoryFilter{}, core.Page{Limit: 1})
	if err != nil || len(l.Items) != 1 {
		n.t.Fatalf("Interactions() = %+v, %v, want one", l, err)
	}
	return l.Items[0]
}

func TestAnOutcomeNeedsOnlyItsDecision(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.OnlineLearner)
	id, first := n.decide(m.ID, "C7", travel, cashback)
	before := n.state(m.ID)
	o := n.respond(id, "accept")
	if !o.Joined || o.CustomerID != "C7" || o.OfferID != first || o.ModelID != m.ID || o.Family != m.Family {
		t.Errorf("the outcome is %+v, want it joined to C7, %s and the model", o.Outcome, first)
	}
	if n.state(m.ID) == before {
		t.Error("the model did not learn")
	}
	row := n.newest()
	if age, fee := row.Attributes.Get("age"), row.OfferAttributes.Get("fee"); age == nil || age.Num != 38 || fee == nil {
		t.Errorf("the history has %+v, want the customer's attributes and the offer's apart", row)
	}

	// What the outcome says itself wins, and another of the offers may be named.
	id, first = n.decide(m.ID, "C8", travel, cashback)
	other := "travel"
	if first == other {
		other = "cashback"
	}
	in := machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "click", OfferID: other, Attributes: number("age", 39), OfferAttributes: number("fee", 1)}}
	n.record(in)
	row = n.newest()
	if row.CustomerID != "C8" || row.OfferID != other || row.Attributes.Get("age").Num != 39 || row.OfferAttributes.Get("fee").Num != 1 || row.OfferAttributes.Get("category") == nil {
		t.Errorf("the history has %+v, want what the outcome says over what the decision has", row)
	}
}

func TestOutcomesOfUnknownDecisions(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	silent := n.model("silent", decision.EpsilonGreedy, "learningConfig", `{"reward":{"silence":"negative"}}`)
	plain := n.model("plain", decision.EpsilonGreedy)
	lost := string(n.local.pending.NewID(nil, 1, "gone", now(), n.rng))
	results, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: lost, Type: "accept"}}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	wantError(t, "an outcome without a customer of a lost decision", results[0].Err, decision.KindNotFound, "")
	before := n.state(silent.ID)
	o := outcome("accept", "c", "o")
	o.DecisionID = lost
	n.record(o)
	if row := n.newest(); row.Joined || row.CustomerID != "c" {
		t.Errorf("the history has %+v, want what the outcome brought", row)
	}
	if n.state(silent.ID) != before {
		t.Error("a model that learns from silence learned the outcome of a lost decision, whose silence it would never have heard")
	}
	if !strings.Contains(n.state(plain.ID), `"totalReward":1`) {
		t.Errorf("the other model has %s, want the outcome learned as it came", n.state(plain.ID))
	}

	// A repeated outcome has its first answer, though its decision is gone.
	id, _ := n.decide(plain.ID, "C9", travel)
	in := []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: id, Type: "accept", IdempotencyKey: "k"}, Fingerprint: 5}}
	n.record(in...)
	n.forget()
	in = []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: id, Type: "accept", IdempotencyKey: "k"}, Fingerprint: 5}}
	if r := n.record(in...); !r[0].Duplicate || in[0].CustomerID != "C9" || in[0].OfferID != "travel" || !in[0].Joined {
		t.Errorf("the repeated outcome is answered with %+v and %+v, want the first answer", r[0], in[0].Outcome)
	}
	in = []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: id, Type: "accept", IdempotencyKey: "another"}, Fingerprint: 5}}
	results, _, _ = n.Outcomes.Respond(n.ctx, n.w(), now(), in, nil)
	wantError(t, "a new outcome of a decision that is gone", results[0].Err, decision.KindNotFound, "")
}

// forget ends the reward windows of all decisions without recording their silence.
func (n *node) forget() {
	n.t.Helper()
	for d, ok := n.local.pending.Due(now()+1e9, func(string, string) bool { return false }); ok; d, ok = n.local.pending.Due(now()+1e9, func(string, string) bool { return false }) {
		n.local.pending.Done(d)
	}
}

// The first outcome that a model takes for a label is the decision's label, and each model
// has its own idea of labels.
func TestADecisionHasOneLabel(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	byDefault := n.model("default", decision.EpsilonGreedy, "family", `"f"`)
	byConversion := n.model("conversion", decision.EpsilonGreedy, "family", `"f"`, "outcomeWeights", `{"click":0,"convert":1,"dismiss":-1}`)
	id, _ := n.decide(byDefault.ID, "C7", travel)
	for _, kind := range []string{"impression", "click", "click", "convert", "dismiss"} {
		n.respond(id, kind)
	}
	for _, m := range []string{byDefault.ID, byConversion.ID} {
		if got := n.state(m); !strings.Contains(got, `"totalReward":1,"pulls":1`) {
			t.Errorf("the state is %s, want one reward of one pull", got)
		}
	}
	if got := n.count(); got != 5 {
		t.Errorf("the history has %d interactions, want all 5", got)
	}
	want := n.digest()
	n.snapshot()
	n = n.restart(t)
	if got := n.digest(); got.Parts["labels"] != want.Parts["labels"] {
		t.Error("the labels of decisions changed by a restart")
	}
	n.respond2(id, "convert")
	if got := n.state(byDefault.ID); !strings.Contains(got, `"totalReward":1,"pulls":1`) {
		t.Errorf("after a restart the decision has a second label: %s", got)
	}
}

// What docs/decisions.md says of a page with several offers: the customer closes one and accepts another.
func TestAPageWithSeveralOffers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		closes, weights string
		learned, tested uint64 // successes
	}{{"dismiss", `{}`, 0, 0}, {"dismiss", `{"dismiss":0}`, 1, 0}, {"defer", `{}`, 1, 1}} {
		n := fresh(t, quick)
		a := n.model("a", decision.EpsilonGreedy, "family", `"f"`, "outcomeWeights", c.weights, "learningConfig", `{"reward":{"silence":"negative"}}`)
		x := n.experiment(definition("e", "active", a.ID, 100, n.model("b", decision.EpsilonGreedy, "family", `"f"`).ID, 0))
		id := strings.Clone(n.answer(scoring.Request{Family: "f", CustomerID: "C1", At: now() + 2000, Offers: []scoring.Offer{travel, cashback}}).DecisionID)
		n.record(
			machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, OfferID: travel.ID, Type: c.closes, At: int64(now() + 3000)}},
			machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, OfferID: cashback.ID, Type: "accept", At: int64(now() + 3000)}},
		)
		n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
		state, v := n.state(a.ID), n.resultsAt(x.ID, now()+2*oneHour).Variants[0]
		if !strings.Contains(state, fmt.Sprintf(`"totalReward":%d,"pulls":1`, c.learned)) || !strings.Contains(state, `"totalPulls":1`) || v.Samples != 1 || v.Positives != c.tested {
			t.Errorf("got the state %s and %d of %d in the experiment, want %+v of one", state, v.Positives, v.Samples, c)
		}
	}
}

// respond2 records an outcome that brings its customer.
func (n *node) respond2(decisionID, kind string) {
	n.t.Helper()
	n.record(machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: decisionID, Type: kind, CustomerID: "C7", OfferID: "travel"}})
}

// An outcome of a decision teaches the family that decided; a filter may widen that.
func TestOutcomesTeachTheFamilyThatDecided(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	mine := n.model("mine", decision.EpsilonGreedy, "family", `"f"`)
	sibling := n.model("sibling", decision.EpsilonGreedy, "family", `"f"`)
	other := n.model("other", decision.EpsilonGreedy, "family", `"g"`)
	wide := n.model("wide", decision.EpsilonGreedy, "family", `"h"`, "learningConfig", `{"filter":{"families":["f"]}}`)
	widest := n.model("widest", decision.EpsilonGreedy, "family", `"i"`, "learningConfig", `{"filter":{"families":["*"]}}`)
	learned := func(id string) int { return strings.Count(n.state(id), `"totalReward":`) }
	id, _ := n.decide(mine.ID, "C7", travel)
	n.respond(id, "accept")
	for _, c := range []struct {
		name, id string
		want     int
	}{{"the model that decided", mine.ID, 1}, {"its family", sibling.ID, 1}, {"another family", other.ID, 0}, {"a filter that names the family", wide.ID, 1}, {"a filter that names all", widest.ID, 1}} {
		if got := learned(c.id); got != c.want {
			t.Errorf("%s learned of %d offers, want %d: %s", c.name, got, c.want, n.state(c.id))
		}
	}
	// An outcome may name the model by its key instead of by its id.
	id, _ = n.decide(mine.ID, "C7", cashback)
	n.record(machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "accept", ModelID: "mine"}})
	n.record(machine.OutcomeInput{Outcome: decision.Outcome{CustomerID: "C7", OfferID: "by key", Type: "accept", ModelID: "mine"}})
	if got := learned(mine.ID); got != 3 {
		t.Errorf("the model that outcomes name by its key learned of %d offers, want 3", got)
	}
	if got := learned(other.ID); got != 0 {
		t.Errorf("another family learned of %d offers from outcomes that name the model by its key, want 0: %s", got, n.state(other.ID))
	}
	// One that moves into the family learns from then on; without a decision all learn.
	family := "f"
	if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), other.ID, fieldsOfFamily(&family)); err != nil {
		t.Fatal(err)
	}
	id, _ = n.decide(mine.ID, "C8", cashback)
	n.respond(id, "accept")
	if got := learned(other.ID); got != 1 {
		t.Errorf("a model that moved into the family learned of %d offers, want 1", got)
	}
	n.record(outcome("click", "c", "free"))
	for _, id := range []string{mine.ID, sibling.ID, other.ID, wide.ID, widest.ID} {
		if !strings.Contains(n.state(id), `"free"`) {
			t.Errorf("a model did not learn from an outcome without a decision: %s", n.state(id))
		}
	}
}

// Decisions of which some are clicked: with silence as a negative the true rates are
// learned, online and from the history alike.
func TestImpressionsAndClicksAreLearnedAtTheirRates(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	silence := `{"reward":{"window":"1h","silence":"negative"}}`
	online := n.model("online", decision.EpsilonGreedy, "family", `"f"`, "learningConfig", silence)
	ignores := n.model("ignores", decision.EpsilonGreedy, "family", `"f"`)
	later := n.model("later", decision.ThompsonBandit, "family", `"f"`, "learningConfig", silence)
	const rounds = 4000
	clicks := map[string]int{}
	var all []machine.OutcomeInput
	for i := range rounds {
		offer, rate := travel, 0.5
		if i%2 == 1 {
			offer, rate = cashback, 0.1
		}
		id, _ := n.decide(online.ID, fmt.Sprint("c", i), offer)
		all = append(all, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "impression"}})
		if n.rng.Float64() < rate {
			clicks[offer.ID]++
			all = append(all, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "click"}})
		}
		if len(all) >= outcomes.MaxOutcomes-2 || i == rounds-1 {
			n.record(all...)
			all = all[:0]
		}
	}
	n.Outcomes.RecordSilence(n.ctx, now()+59*60_000)
	if got := n.Outcomes.Silent.Load(); got != 0 {
		t.Fatalf("%d decisions were silent before their window ended", got)
	}
	n.Outcomes.RecordSilence(n.ctx, now()+61*60_000)
	if got, want := n.Outcomes.Silent.Load(), uint64(rounds-clicks["travel"]-clicks["cashback"]); got != want {
		t.Errorf("%d decisions were silent, want %d", got, want)
	}
	state := n.state(online.ID)
	for offer, n := range clicks {
		if want := fmt.Sprintf(`"%s":{"totalReward":%d,"pulls":%d}`, offer, n, rounds/2); !strings.Contains(state, want) {
			t.Errorf("the state is %s, want it to have %s", state, want)
		}
	}
	if got, want := n.state(ignores.ID), fmt.Sprintf(`"totalPulls":%d`, clicks["travel"]+clicks["cashback"]); !strings.Contains(got, want) {
		t.Errorf("a model that ignores silence has %s, want %s", got, want)
	}
	n.Training.Clock = func() time.Time { return time.Now().Add(61 * time.Minute) }
	n.train(later.ID)
	for offer, rate := range map[string]float64{"travel": 0.5, "cashback": 0.1} {
		a := n.answer(scoring.Request{ModelID: later.ID, Offer: scoring.Offer{ID: offer}, Explain: true})
		for _, arm := range a.Arms {
			if arm.OfferID == offer && (arm.Mean < rate-0.03 || arm.Mean > rate+0.03) {
				t.Errorf("after a training on the history %s has the rate %.3f, want %.1f", offer, arm.Mean, rate)
			}
		}
	}
}

// A label that comes while the silence of its decision is recorded counts for nothing, and
// neither does a silence that comes after a label.
func TestSilenceAndALateLabel(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.EpsilonGreedy, "learningConfig", `{"reward":{"silence":"negative"}}`)
	first, _ := n.decide(m.ID, "C1", travel)
	due, ok := n.local.pending.Due(now()+2*60*60_000, func(string, string) bool { return true })
	if !ok || len(due.Silent) != 1 {
		t.Fatalf("Due() = %+v, %v, want the decision", due, ok)
	}
	n.respond(first, "accept") // before the silence is in the log
	if err := n.Outcomes.ProposeSilence(n.ctx, &due); err != nil {
		t.Fatal(err)
	}
	n.local.pending.Done(due)
	if got := n.state(m.ID); !strings.Contains(got, `"totalReward":1,"pulls":1`) {
		t.Errorf("the state is %s, want the accept alone", got)
	}
	second, _ := n.decide(m.ID, "C2", travel)
	due, _ = n.local.pending.Due(now()+2*60*60_000, func(string, string) bool { return true })
	if err := n.Outcomes.ProposeSilence(n.ctx, &due); err != nil {
		t.Fatal(err)
	}
	n.respond(second, "accept") // its decision is still remembered
	n.local.pending.Done(due)
	if got := n.state(m.ID); !strings.Contains(got, `"totalReward":1,"pulls":2`) {
		t.Errorf("the state is %s, want the silence alone added", got)
	}
}

func TestDecisionsOutliveARestart(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.EpsilonGreedy)
	id, _ := n.decide(m.ID, "C7", travel)
	n = n.restart(t)
	if o := n.respond(id, "accept"); !o.Joined || o.CustomerID != "C7" {
		t.Errorf("after a restart the outcome is %+v, want it joined", o.Outcome)
	}
}

func TestDecisionsOutliveAStartWithAWrongID(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	id, _ := n.decide(n.model("m", decision.EpsilonGreedy).ID, "C7", travel)
	n.stop()
	config := testConfig(n.dir)
	config.Cluster.NodeID = "another"
	if _, err := Open(config, testLog(t)); err == nil {
		t.Fatal("the node started with another id")
	}
	if o := n.restart(t).respond(id, "accept"); !o.Joined {
		t.Errorf("the outcome is %+v, want it joined", o.Outcome)
	}
}

// An outcome finds its decision from any node; when the node that decided is down it is
// recorded with what it brings, and two labels at once count once.
func TestOutcomesArriveAtOtherNodes(t *testing.T) {
	t.Parallel()
	nodes := trio(t)
	m := nodes[0].model("m", decision.EpsilonGreedy, "learningConfig", `{"reward":{"silence":"negative"}}`)
	for _, n := range nodes[1:] {
		until(t, n.ctx, func() bool { _, err := n.Registry.Model("t1", m.ID); return err == nil })
	}
	nodes[1].record(outcome("impression", "C7", travel.ID), outcome("impression", "C7", cashback.ID))
	id, _ := nodes[1].decide(m.ID, "C7", travel, cashback)
	if o := nodes[2].respond(id, "accept"); !o.Joined || o.CustomerID != "C7" || o.Seen.Offer.Impressions != 1 {
		t.Errorf("at another node the outcome is %+v, want it joined, with the history that the ranking saw", o.Outcome)
	}

	both, _ := nodes[1].decide(m.ID, "C8", travel)
	done := make(chan error, 2)
	for i, kind := range []string{"accept", "dismiss"} {
		go func() {
			in := []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: both, Type: kind}}}
			_, _, err := nodes[2*i].Outcomes.Respond(nodes[2*i].ctx, nodes[2*i].w(), now(), in, nil)
			done <- err
		}()
	}
	for range 2 {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	for i, n := range nodes {
		if err := n.Barrier(n.ctx); err != nil {
			t.Fatal(err)
		}
		if got := n.state(m.ID); !strings.Contains(got, `"totalPulls":2`) {
			t.Errorf("node %d: the state is %s, want one label for each decision", i+1, got)
		}
	}

	down, _ := nodes[1].decide(m.ID, "C9", travel)
	nodes[1].stop()
	o := machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: down, Type: "accept", CustomerID: "C9", OfferID: "travel"}}
	nodes[2].record(o)
	if row := nodes[2].newest(); row.Joined || row.CustomerID != "C9" {
		t.Errorf("the history has %+v, want what the outcome brought", row)
	}
	if got := nodes[2].state(m.ID); !strings.Contains(got, `"totalPulls":2`) {
		t.Errorf("the state is %s, want nothing learned of the decision whose node is down", got)
	}
}

func fieldsOfFamily(family *string) catalogue.ModelFields {
	return catalogue.ModelFields{Family: family}
}

// Its id has the mark of the family, as one that is drawn has.
func TestALateOutcomeOfAKeyedRankingStaysInItsFamily(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.ThompsonBandit, "family", `"f"`)
	n.model("other", decision.ThompsonBandit, "family", `"g"`)
	id := strings.Clone(n.answer(scoring.Request{ModelID: m.ID, Key: scoring.Key{1}, CustomerID: "c", Offers: []scoring.Offer{{ID: "a"}}}).DecisionID)
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	late := []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: id, CustomerID: "c", OfferID: "a", Type: "accept"}}}
	n.record(late...)
	if o := late[0]; o.Joined || o.Family != "f" {
		t.Errorf("got joined %t and the family %q, want false and f", o.Joined, o.Family)
	}
}
