package offline

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/evaluate"
	"github.com/praetor-engine/praetor/internal/evaluate/logged"
	"github.com/praetor-engine/praetor/internal/learn"
)

type viewWithArms struct{ learn.View }

func (viewWithArms) Arms() []string { return nil }

// A contextual bandit has arms as the other bandits do, but it needs the features.
func TestWarningOfALogWithoutFeatures(t *testing.T) {
	for modelType, want := range map[decision.ModelType]bool{
		decision.ContextualBandit: true, decision.ThompsonBandit: false, decision.EpsilonGreedy: false,
	} {
		m := registry.Offline{View: viewWithArms{}}
		m.Model.ModelType = modelType
		all := strings.Join(warnings(&m, &logged.Log{Decisions: 10, Bare: 10}), "\n")
		if got := strings.Contains(all, "without features"); got != want {
			t.Errorf("%s: warned: %t, want %t", modelType, got, want)
		}
	}
}

func TestWarningOfALogWithoutOutcomes(t *testing.T) {
	for outcomes, want := range map[int]bool{0: true, 5: false} {
		all := strings.Join(warnings(&registry.Offline{}, &logged.Log{Decisions: 10, Outcomes: outcomes}), "\n")
		if got := strings.Contains(all, "decisionId"); got != want {
			t.Errorf("%d outcomes: asked for the decisionId: %t, want %t", outcomes, got, want)
		}
	}
}

func TestWarningOfSuccessesAlone(t *testing.T) {
	f := func(answered bool, unanswered int, lastReward float64, want int) {
		t.Helper()
		decisions := []evaluate.Decision{{Reward: 1}, {Reward: lastReward}}
		if got := onlySuccesses(answered, decisions, &logged.Log{Unanswered: unanswered}); len(got) != want {
			t.Errorf("--answered %t, %d unanswered, reward %v: got %q, want %d warnings", answered, unanswered, lastReward, got, want)
		}
	}
	f(true, 20, 0.5, 1)
	f(true, 20, 0, 0)
	f(true, 20, -1, 0)
	f(true, 0, 1, 0)
	f(false, 20, 1, 0)
}
