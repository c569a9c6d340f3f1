package engine

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
)

// returning records visits of customers who each say yes always or never. Their street tells them
// apart, and says nothing of a new customer: there the true AUC is 0.5.
func (n *node) returning(customers, visits int) {
	rng := rand.New(rand.NewPCG(1, 2))
	var all []machine.OutcomeInput
	for c := range customers {
		o := decision.Outcome{
			CustomerID: fmt.Sprint("c", c), OfferID: "a", Type: []string{"accept", "dismiss"}[rng.IntN(2)],
			Attributes: decision.Row{{Name: "street", Kind: decision.Text, Text: fmt.Sprint("s", c)}},
		}
		for range visits {
			all = append(all, machine.OutcomeInput{Outcome: o})
		}
	}
	rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	n.record(all...)
}

func TestATrainingHoldsOutCustomers(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	n.returning(100, 10)
	for _, kind := range []decision.ModelType{decision.Bayesian, decision.LogisticRegression, decision.OnlineLearner} {
		m := n.train(n.model(string(kind), kind).ID).Metrics
		if math.Abs(m.AUC-0.5) > 0.05 || m.Evaluation != learn.EvaluationHoldout || m.HeldOutBy != learn.ByCustomer || m.SampleCount%10 != 0 {
			t.Errorf("%s: got %+v, want an AUC of 0.5 on whole customers", kind, m)
		}
	}
	// It learns the customers themselves.
	if m := n.train(n.model("cf", decision.NeuralCF).ID).Metrics; m.HeldOutBy != learn.ByRow {
		t.Errorf("neural_cf: got %+v, want a holdout by row", m)
	}
}

func TestATrainingOnFewCustomersHoldsOutRows(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	n.returning(10, 40)
	if m := n.train(n.model("m", decision.Bayesian).ID).Metrics; m.Evaluation != learn.EvaluationHoldout || m.HeldOutBy != learn.ByRow || m.SampleCount < 50 {
		t.Errorf("got %+v, want a fifth of the rows held out", m)
	}
}
