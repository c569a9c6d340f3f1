package types

import (
	"bytes"
	"math"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// given makes a learner, and returns what loads its state under a config.
func given(t *testing.T, kind decision.ModelType, config string, state []byte) (learn.Learner, func(config string) learn.Learner) {
	t.Helper()
	must := func(l learn.Learner, err error) learn.Learner {
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	l := must(table[kind].New(learn.Spec{Type: kind, Config: []byte(config)}, state))
	return l, func(config string) learn.Learner {
		load := table[kind].Restore
		if load == nil {
			load = table[kind].Load
		}
		return must(load(learn.Spec{Type: kind, Config: []byte(config)}, string(l.AppendState(nil))))
	}
}

type smoother interface{ SetSmooth(bool) }

func TestAnotherLearningRateMovesNoScore(t *testing.T) {
	l, load := given(t, decision.OnlineLearner, `{}`, nil)
	for i := range 20_000 {
		l.Observe(&learn.Example{Weight: 1, Positive: i%10 == 0})
	}
	for smooth, want := range map[bool]float64{true: 0.103, false: 0.393} {
		slower := load(`{"learningRate":0.01}`)
		slower.(smoother).SetSmooth(smooth)
		slower.Observe(&learn.Example{Weight: 1})
		var got learn.Result
		if slower.Publish().Score(&learn.Request{}, &got); math.Abs(got.Score-want) > 0.001 {
			t.Errorf("smooth %v: got %v, want %v", smooth, got.Score, want)
		}
	}
}

func TestTakingBackRaisesNoArmToItsPrior(t *testing.T) {
	for smooth, want := range map[bool]float64{true: 5, false: 99} {
		l, _ := given(t, decision.ThompsonBandit, `{"priorBeta":99,"bootstrap":{"b":{"rate":0.5,"weight":10}}}`, nil)
		l.(smoother).SetSmooth(smooth)
		no := &learn.Example{OfferID: "b", Weight: 1}
		l.Observe(no)
		l.(learn.Unlearner).Unlearn(no)
		if got := l.Publish().(learn.BeliefView).Belief("b").Beta; got != want {
			t.Errorf("smooth %v: got β = %v, want %v", smooth, got, want)
		}
	}
}

// A restarted node must have what the others have, after each outcome.
func TestOddOutcomesLoadAsTheyWereLearned(t *testing.T) {
	for kind, config := range map[decision.ModelType]string{
		decision.ThompsonBandit:   `{"maxArms":32,"bootstrap":{"b":{"rate":0.5,"weight":10}}}`,
		decision.OnlineLearner:    `{"normalize":false}`,
		decision.ContextualBandit: `{}`,
	} {
		l, load := given(t, kind, config, nil)
		for i := range 40 {
			x := []float64{-1e308, 1e308, -1e308, 1e308, 9e307}[i%5]
			l.Observe(&learn.Example{OfferID: strconv.Itoa(i), Row: decision.Row{{Name: learn.FieldChannelID, Kind: decision.Number, Num: 3}, {Name: "x", Kind: decision.Number, Num: x}}, Weight: 1, At: int64(i + 1)})
			if !bytes.Equal(load(config).AppendState(nil), l.AppendState(nil)) {
				t.Fatalf("%s: the state after outcome %d loads as another", kind, i)
			}
		}
	}
}

func TestTwoNamesOfOneBucketGiveOneState(t *testing.T) {
	states := map[string]bool{}
	for range 100 {
		l, _ := given(t, decision.LogisticRegression, `{}`, []byte(`{"crosses":{"weights":{"1":1,"01":2}}}`))
		states[string(l.AppendState(nil))] = true
	}
	if len(states) != 1 {
		t.Errorf("got %d states", len(states))
	}
}
