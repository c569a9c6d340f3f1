package online

import (
	"math"
	"testing"

	"github.com/praetor-engine/praetor/internal/learn"
)

// Every success counts as a negative first, and comes 200 outcomes later. The model is nearly as good as
// one that has the true labels at once.
func TestUnlearnLater(t *testing.T) {
	const delay = 200
	examples, fresh := stream(6000, 3), stream(1000, 4)
	for _, config := range []string{``, `{"optimizer":"sgd"}`, `{"optimizer":"adagrad"}`, `{"biasLearningRate":0.5}`} {
		direct, late := mustNew(t, config, ""), mustNew(t, config, "")
		for i := range len(examples) + delay {
			if i < len(examples) {
				direct.Observe(&examples[i])
				late.Observe(&learn.Example{Row: examples[i].Row, Weight: examples[i].Weight})
			}
			if i >= delay && examples[i-delay].Positive {
				ex := &examples[i-delay]
				late.Unlearn(&learn.Example{Row: ex.Row, Weight: ex.Weight})
				late.Observe(ex)
			}
			if i == len(examples)-1 { // in the steady state; afterwards come successes alone
				measure := func(l *learner) learn.Metrics {
					var scored []learn.Scored
					for _, ex := range fresh {
						scored = append(scored, learn.Scored{Score: score(l, ex.Row).Score, Positive: ex.Positive})
					}
					return learn.Measure(scored, learn.EvaluationHoldout)
				}
				got, want := measure(late), measure(direct)
				t.Logf("%s: log-loss %.4f, with true labels %.4f", config, got.LogLoss, want.LogLoss)
				if math.Abs(got.LogLoss-want.LogLoss) > 0.03 {
					t.Errorf("%s: log-loss %.4f, want about %.4f", config, got.LogLoss, want.LogLoss)
				}
			}
		}
		if got, want := late.progressive.count, direct.progressive.count; got != want {
			t.Errorf("%s: %d outcomes, want %d", config, got, want)
		}
		if n := testing.AllocsPerRun(10, func() { late.Unlearn(&examples[0]); late.Publish() }); n != 0 {
			t.Errorf("%v allocations per Unlearn, want 0", n)
		}
	}
}
