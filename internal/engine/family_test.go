package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// respondFor records an outcome with a key that is limited to a family; "": with one that is not.
func (n *node) respondFor(family string, o decision.Outcome) (decision.Outcome, error) {
	n.t.Helper()
	w, in := n.w(), []machine.OutcomeInput{{Outcome: o}}
	if family != "" {
		w.Principal.Scope = &catalogue.KeyScope{Families: []string{family}}
	}
	results, _, err := n.Outcomes.Respond(n.ctx, w, now(), in, nil)
	if err != nil {
		n.t.Fatal(err)
	}
	return in[0].Outcome, results[0].Err
}

func (n *node) decideAs(id, model, customer string) {
	n.t.Helper()
	n.answer(scoring.Request{ModelID: model, DecisionID: id, CustomerID: customer, Offers: []scoring.Offer{travel}})
}

// Two families use one id, in each order and at each pair of nodes.
func TestAFamilyCannotReplaceTheDecisionOfAnother(t *testing.T) {
	t.Parallel()
	nodes := trio(t)
	n := nodes[0]
	models := [2]string{n.model("a", decision.EpsilonGreedy).ID, n.model("b", decision.EpsilonGreedy).ID}
	for _, n := range nodes {
		if err := n.Barrier(n.ctx); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 9 {
		id := fmt.Sprint("order-", i)
		nodes[i/3].decideAs(id, models[0], "of a")
		nodes[i%3].decideAs(id, models[1], "of b")
		for k, family := range []string{"a", "b"} {
			for _, by := range []struct{ key, model, customer string }{{key: family}, {model: models[k]}, {customer: "of " + family}} {
				o, err := n.respondFor(by.key, decision.Outcome{DecisionID: id, Type: "accept", ModelID: by.model, CustomerID: by.customer})
				if err != nil || !o.Joined || o.Family != family || o.CustomerID != "of "+family {
					t.Fatalf("%s by %+v: got family %q, customer %q, %v, want the decision of %s", id, by, o.Family, o.CustomerID, err, family)
				}
			}
		}
		_, err := n.respondFor("", decision.Outcome{DecisionID: id, Type: "accept"})
		wantError(t, id+" alone", err, decision.KindConflict, "")
	}
	for _, id := range models {
		if got := n.state(id); !strings.Contains(got, `"totalReward":9,"pulls":9`) {
			t.Errorf("got %s, want 9 successes", got)
		}
	}
}

// Another family's key knows the id and the customer. The outcomes come from the key that ranked, and
// from a third one, for which nothing tells the decisions apart.
func TestAKeyFindsItsOwnDecision(t *testing.T) {
	t.Parallel()
	nodes := trio(t)
	n := nodes[0]
	own, foreign := n.model("a", decision.EpsilonGreedy).ID, n.model("b", decision.EpsilonGreedy).ID
	for _, n := range nodes {
		if err := n.Barrier(n.ctx); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 4 {
		for _, customer := range []string{"", "C1"} {
			id := fmt.Sprint("order-", i, customer)
			decide := func(at *node, key, model, id string) {
				at.answer(scoring.Request{ModelID: model, KeyID: key, DecisionID: id, CustomerID: "C1", Offers: []scoring.Offer{travel}})
			}
			decide(nodes[i/2], n.w().Principal.KeyID, own, id)
			decide(nodes[i%2], "limited", foreign, id)
			if o, err := n.respondFor("", decision.Outcome{DecisionID: id, Type: "accept", CustomerID: customer}); err != nil || o.Family != "a" {
				t.Errorf("%s: got family %q, %v, want a", id, o.Family, err)
			}
			id += " of a third key"
			decide(nodes[i/2], "third", own, id)
			decide(nodes[i%2], "limited", foreign, id)
			if o, err := n.respondFor("", decision.Outcome{DecisionID: id, Type: "accept", CustomerID: customer}); decision.KindOf(err) != decision.KindConflict {
				t.Errorf("%s: got family %q, %v, want a conflict", id, o.Family, err)
			}
		}
	}
}

func TestAFamilyCannotAnswerTheDecisionOfAnother(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.EpsilonGreedy, "learningConfig", `{"reward":{"silence":"negative"}}`)
	other := n.model("other", decision.EpsilonGreedy)
	n.decideAs("silent", m.ID, "C1")
	for _, id := range []string{"silent", "accepted"} {
		if _, err := n.respondFor("other", decision.Outcome{DecisionID: id, Type: "dismiss", ModelID: other.ID, CustomerID: "x", OfferID: "x"}); err != nil {
			t.Fatal(err)
		}
	}
	n.decideAs("silent", other.ID, "x")
	n.snapshot()
	n = n.restart(t)
	n.decideAs("accepted", m.ID, "C2")
	n.respond("accepted", "accept")
	n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
	if got := n.state(m.ID); !strings.Contains(got, `"totalReward":1,"pulls":2`) {
		t.Errorf("got %s, want one success and one silence", got)
	}
}

func TestTheOutcomeOfALostDecisionStaysInItsFamily(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m, other := n.model("m", decision.EpsilonGreedy), n.model("other", decision.EpsilonGreedy)
	id, _ := n.decide(m.ID, "C7", travel)
	n = n.killed(t)
	n.respond2(id, "accept")
	if own, foreign := n.state(m.ID), n.state(other.ID); !strings.Contains(own, "travel") || strings.Contains(foreign, "travel") {
		t.Errorf("got %s and in another family %s, want the offer in the first only", own, foreign)
	}
}
