package online

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/praetor-engine/praetor/internal/learn"
)

// Under ftrl a weight follows from its sums and its rate. A model in service gets a rate for its
// bias, and loses it again, without a jump of its scores.
func TestBiasLearningRateChangesWithoutAJump(t *testing.T) {
	for _, configs := range [][2]string{
		{`{}`, `{"biasLearningRate":0.5}`},
		{`{"biasLearningRate":0.5}`, `{}`},
		{`{"biasLearningRate":0.5,"l1":2,"l2":1}`, `{"l1":2,"l2":1}`},
	} {
		before, err := New(learn.Spec{Config: json.RawMessage(configs[0])}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for i := range 2000 {
			before.Observe(&learn.Example{Positive: i%10 == 0, Weight: 1})
		}
		after, err := Load(learn.Spec{Config: json.RawMessage(configs[1])}, string(before.AppendState(nil)))
		if err != nil {
			t.Fatal(err)
		}
		after.Observe(&learn.Example{Weight: 1})
		if got, want := after.(*learner).bias.weight, before.(*learner).bias.weight; math.Abs(got-want) > 0.02 || want > -0.5 {
			t.Errorf("from %s to %s: got the bias %.3f after one outcome, want about %.3f, and that below -0.5", configs[0], configs[1], got, want)
		}
	}
}
