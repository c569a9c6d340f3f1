package training

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// At a rate of 2 %, one score for all has a log-loss of 0.0980.
func TestWarningsOfATraining(t *testing.T) {
	f := func(kind decision.ModelType, config string, rate, logLoss float64, want string) {
		t.Helper()
		spec := learn.Spec{Type: kind, Config: json.RawMessage(config)}
		got := strings.Join(warnings(&spec, &learn.Metrics{PositiveRate: rate, LogLoss: logLoss, Evaluation: learn.EvaluationHoldout}), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s %s at a rate of %v: got %q, want %q", kind, config, rate, got, want)
		}
	}
	f(decision.Bayesian, ``, 0.02, 0.09, "config.smoothing")
	f(decision.Bayesian, `{"smoothing":"laplace"}`, 0.02, 0.09, "2 % of the rows")
	f(decision.Bayesian, `{"smoothing":"prior"}`, 0.02, 0.09, "")
	f(decision.Bayesian, `{}`, 0.3, 0.5, "")
	f(decision.OnlineLearner, `{}`, 0.02, 0.09, "config.biasLearningRate")
	f(decision.OnlineLearner, `{"biasLearningRate":0.5}`, 0.02, 0.09, "")
	f(decision.OnlineLearner, `{"normalize":false}`, 0.02, 0.09, "") // 0.5 is no step for sgd
	f(decision.GradientBoosted, `{}`, 0.02, 0.099, "overfit")
	f(decision.GradientBoosted, `{}`, 0.02, 0.097, "")
	f(decision.GradientBoosted, `{}`, 0, 0.01, "")
	f(decision.LogisticRegression, `{}`, 0.02, 0.099, "")
}

func TestWarningsOfLateSilence(t *testing.T) {
	f := func(spec learn.Spec, blends bool, want int) {
		t.Helper()
		if got := silenceWarnings(&spec, blends); got != nil {
			t.Errorf("%+v ignores silence: got %q, want no warning", spec, got)
		}
		spec.Reward.Silence = true
		if got := silenceWarnings(&spec, blends); len(got) != want {
			t.Errorf("%+v: got %q, want %d warnings", spec, got, want)
		}
	}
	history := []string{"interaction.impressions"}
	f(learn.Spec{Type: decision.OnlineLearner}, false, 1)
	f(learn.Spec{Type: decision.OnlineLearner}, true, 1)
	f(learn.Spec{Type: decision.LogisticRegression}, true, 1)
	f(learn.Spec{Type: decision.ThompsonBandit}, false, 0)
	f(learn.Spec{Type: decision.ThompsonBandit, InteractionInputs: history}, false, 1)
	f(learn.Spec{Type: decision.Bayesian, InteractionInputs: history}, false, 0)
}
