package engine

import (
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// order returns the ids of the offers as the model ranks them.
func (n *node) order(id string, offers ...string) (ranked []string) {
	n.t.Helper()
	for _, o := range n.answer(scoring.Request{ModelID: id, CustomerID: "c", Offers: named(offers...)}).Ranked {
		ranked = append(ranked, offers[o.Index])
	}
	return ranked
}

// Nothing but the offer's id tells the outcomes apart: accepted at 0.7, 0.4 and
// 0.1.
func TestOffersAreRankedByTheirIDAlone(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	types := []decision.ModelType{decision.Bayesian, decision.OnlineLearner, decision.LogisticRegression}
	ids := map[decision.ModelType]string{}
	for _, kind := range types {
		ids[kind] = n.model("m-"+string(kind[:4]), kind, "learningConfig", `{"autoLearn":true}`).ID
	}
	for i := range 300 {
		for offer, rate := range map[string]int{"low": 1, "middle": 4, "high": 7} {
			kind := "dismiss"
			if i%10 < rate {
				kind = "accept"
			}
			n.record(outcome(kind, "c", offer))
		}
	}
	want := []string{"high", "middle", "low"}
	for _, kind := range types {
		if kind != decision.LogisticRegression {
			if got := n.order(ids[kind], "low", "middle", "high"); !slices.Equal(got, want) {
				t.Errorf("%s, learning all the time: %v, want %v", kind, got, want)
			}
		}
		n.train(ids[kind])
		if got := n.order(ids[kind], "low", "middle", "high"); !slices.Equal(got, want) {
			t.Errorf("%s, trained: %v, want %v", kind, got, want)
		}
	}
}
