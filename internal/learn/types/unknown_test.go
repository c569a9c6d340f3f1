package types

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/bayes"
	"github.com/praetor-engine/praetor/internal/learn/online"
)

// rareRow draws a customer and an offer. The field that is named gets the value, or is left out for "".
func rareRow(rng *rand.Rand, field, value string) (row decision.Row) {
	for _, name := range []string{"age", "device", "income", learn.FieldOfferID, "region", "segment"} {
		f := decision.Field{Name: name, Text: strconv.Itoa(rng.IntN(5)), Kind: decision.Text}
		switch name {
		case field:
			if f.Text = value; value == "" {
				continue
			}
		case "age", "income":
			f = decision.Field{Name: name, Num: rng.NormFloat64(), Kind: decision.Number}
		}
		row = append(row, f)
	}
	return row
}

// The table of docs/learners.md: mean scores of new values where every customer has a rate of 2 %.
// A model names each new value as unknown, and the ways around a wrong score give the truth.
func TestNewValuesWhereSuccessesAreRare(t *testing.T) {
	const truth, runs, outcomes, scores = 0.02, 3, 20_000, 200
	cases := []struct{ field, value string }{{}, {"region", "new"}, {"region", ""}, {learn.FieldOfferID, "new"}, {"region", "rare"}}
	for _, m := range []struct {
		kind   decision.ModelType
		config string
		make   func(learn.Spec, json.RawMessage) (learn.Learner, error)
		right  []int // of the cases
	}{
		{decision.Bayesian, `{}`, bayes.New, []int{0, 2, 3}},
		{decision.Bayesian, `{"smoothing":"prior"}`, bayes.New, []int{0, 1, 2, 3, 4}},
		{decision.OnlineLearner, `{}`, online.New, []int{0}},
		{decision.OnlineLearner, `{"crosses":[]}`, online.New, []int{0, 3}},
		{decision.OnlineLearner, `{"biasLearningRate":0.5}`, online.New, []int{0, 1, 2, 3, 4}},
	} {
		means := make([]float64, len(cases))
		for seed := range uint64(runs) {
			l, err := m.make(learn.Spec{Type: m.kind, Config: json.RawMessage(m.config)}, nil)
			if err != nil {
				t.Fatal(err)
			}
			rng := rand.New(rand.NewPCG(seed, 1))
			for range outcomes {
				l.Observe(&learn.Example{Row: rareRow(rng, "", ""), Positive: rng.Float64() < truth, Weight: 1})
			}
			for range 5 {
				l.Observe(&learn.Example{Row: rareRow(rng, "region", "rare"), Weight: 1})
			}
			view := l.Publish()
			for i, c := range cases {
				var res learn.Result
				for range scores {
					view.Score(&learn.Request{Row: rareRow(rng, c.field, c.value)}, &res)
					means[i] += res.Score / (scores * runs)
				}
				var want []string
				if c.value == "new" {
					want = []string{c.field}
				}
				if got := view.(learn.InputView).AppendUnknown(nil, rareRow(rng, c.field, c.value)); !slices.Equal(got, want) {
					t.Errorf("%s, %v: unknown %q, want %q", m.kind, c, got, want)
				}
			}
		}
		t.Logf("%s %s: known values, a new region, no region, a new offer, a region with 5 failures: %.3f", m.kind, m.config, means)
		for _, i := range m.right {
			if math.Abs(means[i]-truth) > 0.003 {
				t.Errorf("%s %s, %v: mean score %.4f, want %g ± 0.003", m.kind, m.config, cases[i], means[i], truth)
			}
		}
	}
}
