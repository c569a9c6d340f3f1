package online

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/learntest"
)

func TestCrossesLearnWhichOfferForWhom(t *testing.T) {
	for _, c := range []struct {
		share, crossed, plain float64 // least gain with crosses; plain ones get at most
	}{{1, 0.8, 0.6}, {0, 0.85, 1}} {
		var crossed, plain float64
		const runs = 5
		for seed := range uint64(runs) {
			learners := [2]*learner{mustNew(t, "", ""), mustNew(t, `{"crosses":[]}`, "")}
			m := learntest.NewTastes(seed, c.share)
			for _, ex := range m.Examples(20_000, learntest.Offers) {
				for _, l := range learners {
					l.Observe(&ex)
				}
			}
			crossed += m.Gain(learners[0].Publish()) / runs
			plain += m.Gain(learners[1].Publish()) / runs
		}
		t.Logf("tastes %g: with crosses %.3f of the way to the best choice, without %.3f", c.share, crossed, plain)
		if crossed < c.crossed || plain > c.plain {
			t.Errorf("tastes %g: gain %.3f, without crosses %.3f; want at least %g and at most %g", c.share, crossed, plain, c.crossed, c.plain)
		}
	}
}

// A score without an offer, or of a new one, is that of the average offer.
func TestWithoutAnOfferTheAverageOneCounts(t *testing.T) {
	for _, offers := range []int{1, 5} {
		l, m := mustNew(t, "", ""), learntest.NewTastes(3, 0)
		positives := 0.0
		const rows = 20_000
		for _, ex := range m.Examples(rows, offers) {
			positives += ex.Label()
			l.Observe(&ex)
		}
		var without, unknown float64
		for range 2000 {
			row, _ := m.Customer()
			without += score(l, row).Score / 2000
			unknown += score(l, learntest.Offered(row, 99)).Score / 2000
		}
		if rate := positives / rows; math.Abs(without-rate) > 0.02 || unknown != without && math.Abs(unknown-rate) > 0.02 {
			t.Errorf("%d offers: mean score %.3f, of an unknown offer %.3f; want %.3f ± 0.02", offers, without, unknown, rate)
		}
	}
}

// The parts of a score add up, and over the outcomes they are 0: they say in what a
// customer differs from the average one.
func TestExplanationsStartFromTheAverageCustomer(t *testing.T) {
	l := mustNew(t, "", "")
	examples := learntest.NewTastes(4, 1).Examples(10_000, learntest.Offers)
	for i := range examples {
		l.Observe(&examples[i])
	}
	mean := map[string]float64{}
	for _, ex := range examples[9000:] {
		res := score(l, ex.Row)
		sum := res.Baseline
		for _, e := range res.Explanations {
			sum += e.Value
			mean[e.Name] += e.Value / 1000
		}
		if math.Abs(learn.Sigmoid(sum)-res.Score) > 1e-12 {
			t.Fatalf("the parts of %v add up to %v", res, learn.Sigmoid(sum))
		}
	}
	for name, v := range mean {
		if math.Abs(v) > 0.08 {
			t.Errorf("the mean contribution of %s is %.3f, want about 0", name, v)
		}
	}
}

func TestPairsAreCrossed(t *testing.T) {
	l := mustNew(t, `{"crosses":[["b","a"]]}`, "")
	rng := rand.New(rand.NewPCG(1, 2))
	row := func(a, b int) decision.Row { return decision.Row{text("a", fmt.Sprint(a)), number("b", float64(b))} }
	for range 20_000 {
		a, b := rng.IntN(2), rng.IntN(2)
		l.Observe(&learn.Example{Row: row(a, b), Positive: rng.Float64() < 0.2+0.6*float64(a^b), Weight: 1})
	}
	for a := range 2 {
		for b := range 2 {
			res := score(l, row(a, b))
			if want := 0.2 + 0.6*float64(a^b); math.Abs(res.Score-want) > 0.08 {
				t.Errorf("score of %d, %d = %.3f, want %.1f", a, b, res.Score, want)
			}
			if !slices.ContainsFunc(res.Explanations, func(e learn.Explanation) bool { return e.Name == "a × b" }) {
				t.Errorf("explanations %v, want one of a × b", res.Explanations)
			}
		}
	}
}

// One outlier, or a code for "unknown", leaves the model as good as without.
func TestOutliersDoNotBecomeTheScale(t *testing.T) {
	for _, c := range []struct {
		name  string
		value func(i int, x float64) float64
	}{
		{"none", func(_ int, x float64) float64 { return x }},
		{"the first value", func(i int, x float64) float64 { return map[bool]float64{true: 999999, false: x}[i == 0] }},
		{"one in the middle", func(i int, x float64) float64 { return map[bool]float64{true: 999999, false: x}[i == 2500] }},
		{"every hundredth", func(i int, x float64) float64 { return map[bool]float64{true: 999999 + x, false: x}[i%100 == 99] }},
		{"a code of 9999", func(i int, x float64) float64 { return map[bool]float64{true: 9999, false: x}[i%20 == 7] }},
	} {
		l, rng := mustNew(t, "", ""), rand.New(rand.NewPCG(7, 7))
		scored := make([]learn.Scored, 0, 2000)
		for i := range 7000 {
			x := rng.NormFloat64()
			positive := rng.Float64() < learn.Sigmoid(2*x)
			if i >= 5000 {
				scored = append(scored, learn.Scored{Score: score(l, decision.Row{number("a", x)}).Score, Positive: positive})
				continue
			}
			l.Observe(&learn.Example{Row: decision.Row{number("a", c.value(i, x))}, Positive: positive, Weight: 1})
		}
		m := learn.Measure(scored, learn.EvaluationHoldout)
		t.Logf("%s: AUC %.4f, log-loss %.4f", c.name, m.AUC, m.LogLoss)
		if m.AUC < 0.865 || m.LogLoss > 0.47 {
			t.Errorf("%s: AUC %.4f, log-loss %.4f, want at least 0.865 and at most 0.47", c.name, m.AUC, m.LogLoss)
		}
	}
}

// A state that an outlier spoilt before there were bounds heals with new outcomes.
func TestASpoiltStateHeals(t *testing.T) {
	l, err := New(learn.Spec{}, json.RawMessage(`{"bias":0,"weights":{"a":0.4},"normalizer":{"a":{"mean":500,"m2":1e12,"weight":2000}}}`))
	if err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(7, 7))
	for range 3000 {
		x := rng.NormFloat64()
		l.Observe(&learn.Example{Row: decision.Row{number("a", x)}, Positive: rng.Float64() < learn.Sigmoid(2*x), Weight: 1})
	}
	if low, high := score(l, decision.Row{number("a", -1)}).Score, score(l, decision.Row{number("a", 1)}).Score; low > 0.25 || high < 0.75 {
		t.Errorf("scores of −1 and 1 are %.3f and %.3f, want about 0.12 and 0.88", low, high)
	}
}

// A training, a restart and a snapshot load the state. The average offer and the
// baseline are then those of before, also where a field has not come for a while.
func TestALoadedStateKnowsTheAverageOutcome(t *testing.T) {
	l, m := mustNew(t, "", ""), learntest.NewTastes(3, 0)
	l.Observe(&learn.Example{Row: decision.Row{text("campaign", "over")}, Positive: true, Weight: 1})
	for _, ex := range m.Examples(500, learntest.Offers) {
		l.Observe(&ex)
	}
	loaded, err := Load(learn.Spec{}, string(l.AppendState(nil)))
	if err != nil {
		t.Fatal(err)
	}
	row, _ := m.Customer()
	got, want := score(loaded, row), score(l, row)
	if got.Score != want.Score || got.Baseline != want.Baseline || !slices.Equal(got.Explanations, want.Explanations) {
		t.Errorf("loaded: %+v, want %+v", got, want)
	}
}
