package bayes

import (
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

func TestATextAmongNumbersIsMissing(t *testing.T) {
	for _, at := range []int{0, 1, 50, 1000} {
		rng := rand.New(rand.NewPCG(1, 2))
		var src rows
		for i := range 1500 {
			x := rng.NormFloat64()
			v := num("x", x)
			if i == at {
				v = text("x", "n/a")
			}
			src = append(src, learn.Example{ID: decision.InteractionID{Index: uint64(i)}, Row: decision.Row{v}, Positive: rng.Float64() < learn.Sigmoid(3*x), Weight: 1})
		}
		trained, err := Train(t.Context(), learn.Spec{}, src, learn.TrainOptions{})
		if err != nil || trained.Metrics.AUC < 0.85 {
			t.Errorf("a text in row %d: got %v and AUC %.2f, want at least 0.85", at, err, trained.Metrics.AUC)
		}
	}
}

// Among a few different numbers a text says as much as they do.
func TestATextAmongAFewNumbersIsACategory(t *testing.T) {
	var src rows
	for i := range 900 {
		v := []decision.Field{num("children", 0), num("children", 1), text("children", "2+")}[i%3]
		src = append(src, learn.Example{ID: decision.InteractionID{Index: uint64(i)}, Row: decision.Row{v}, Positive: i%3 == 2, Weight: 1})
	}
	trained, err := Train(t.Context(), learn.Spec{}, src, learn.TrainOptions{})
	if err != nil {
		t.Fatal(err)
	}
	l, err := Load(learn.Spec{}, string(trained.State))
	if err != nil {
		t.Fatal(err)
	}
	if got := score(l, decision.Row{text("children", "2+")}).Score; got < 0.9 {
		t.Errorf("score of the text: got %.2f, want at least 0.9", got)
	}
}

// One customer in twenty has spent something, and only these say yes.
func TestANumberThatIsMostlyZeroIsLearned(t *testing.T) {
	var src rows
	for i := range 2000 {
		spend := 0.0
		if i%20 == 0 {
			spend = float64(i + 1)
		}
		src = append(src, learn.Example{ID: decision.InteractionID{Index: uint64(i)}, Row: decision.Row{num("spend", spend)}, Positive: spend > 0, Weight: 1})
	}
	trained, err := Train(t.Context(), learn.Spec{}, src, learn.TrainOptions{})
	if err != nil || trained.Metrics.AUC < 0.95 {
		t.Errorf("got %v and AUC %.2f, want at least 0.95", err, trained.Metrics.AUC)
	}
}
