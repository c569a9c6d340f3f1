package engine

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
)

// The evidence of a new model starts from the recorded outcomes: its ladder knows the
// offers, and they can be reset.
func TestANewModelKnowsTheRecordedOutcomes(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(in(60, "click", "o1", "cards")...)
	n.record(in(40, "dismiss", "o1", "cards")...)
	m := n.model("m", decision.Scorecard, "config", halfCard, "learningConfig", `{"adaptive":"ladder"}`)
	if got := n.scoreOf(m.ID, "o1"); got.Score != 0.6 || got.Source != "offer" {
		t.Errorf("score %+v, want the offer's rate, 0.6", got)
	}
	n.record(in(100, "click", "o1", "cards")...)
	if got := n.scoreOf(m.ID, "o1"); got.Score != 0.8 {
		t.Errorf("score %+v after 100 more, want 0.8", got)
	}
	bandit := n.model("b", decision.ThompsonBandit)
	if a := adapt(t, n, bandit.ID, evidence.Body{OfferID: "o1"}); a.PreviousEvidence != 200 {
		t.Errorf("reset: %+v, want 200 outcomes before it", a)
	}
	n = n.restart(t)
	if got := n.scoreOf(m.ID, "o1"); got.Score != 0.8 {
		t.Errorf("score %+v after a restart, want 0.8", got)
	}
}

func TestTrainingFillsTheArmsOfABandit(t *testing.T) {
	t.Parallel()
	for kind, want := range map[decision.ModelType]string{
		decision.ThompsonBandit: `"o1":{"alpha":61,"beta":41}`, decision.EpsilonGreedy: `"o1":{"totalReward":60,"pulls":100}`,
	} {
		n := fresh(t)
		n.record(in(60, "click", "o1", "cards")...)
		n.record(in(40, "dismiss", "o1", "cards")...)
		m := n.model("m-"+string(kind), kind)
		n.train(m.ID)
		if got := n.state(m.ID); !strings.Contains(got, want) {
			t.Errorf("%s: state %s, want %s", kind, got, want)
		}
		n.record(in(1, "click", "o1", "cards")...)
		want = strings.NewReplacer("61", "62", "60,", "61,", "100", "101").Replace(want)
		if got := n.state(m.ID); !strings.Contains(got, want) {
			t.Errorf("%s: state after one more %s, want %s", kind, got, want)
		}
	}
}

// Offers of a success rate of 0.05 to a model that starts at 0.5 and learns.
func TestBlendIsNoWorseThanAModelThatLearns(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	own := n.model("own", decision.OnlineLearner)
	blend := n.model("blend", decision.OnlineLearner, "learningConfig", `{"adaptive":"blend"}`)
	for i := range 300 {
		all := append(in(19, "dismiss", fmt.Sprint("o", i%3), "cards"), in(1, "click", fmt.Sprint("o", i%3), "cards")...)
		for k := range all {
			all[k].Attributes = number("x", 0.5)
		}
		n.record(all...)
	}
	a, b := n.scoreOf(own.ID, "o1").Score, n.scoreOf(blend.ID, "o1").Score
	if a != b || math.Abs(a-0.05) > 0.03 {
		t.Errorf("score %.4f, with blend %.4f, want both the same and about 0.05", a, b)
	}
}

func TestUnknownConfigurationIsRefused(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	f := fields(t, "m", decision.GradientBoosted, "config", `{"num_trees":7}`)
	_, _, err := n.Registry.CreateModel(n.ctx, n.w(), f)
	wantError(t, "CreateModel() with num_trees", err, decision.KindBadRequest, "config.num_trees")
	if err == nil || !strings.Contains(err.Error(), "numTrees") {
		t.Errorf("%v, want it to name numTrees", err)
	}
	m := n.model("m", decision.GradientBoosted)
	_, _, err = n.Registry.UpdateModel(n.ctx, n.w(), m.ID, with(t, f, "config", `{"depth":7}`))
	wantError(t, "UpdateModel() with depth", err, decision.KindBadRequest, "config.depth")
}
