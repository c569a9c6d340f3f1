package logistic

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/learn/learntest"
)

func TestCrossesLearnWhichOfferForWhom(t *testing.T) {
	for _, c := range []struct{ share, crossed, plain float64 }{{1, 0.85, 0.6}, {0, 0.9, 1}} {
		var crossed, plain float64
		const runs = 4
		for seed := range uint64(runs) {
			m := learntest.NewTastes(seed, c.share)
			src := list(m.Examples(20_000, learntest.Offers))
			with, _ := train(t, "", src, seed)
			without, _ := train(t, `{"crosses":[]}`, src, seed)
			crossed += m.Gain(with) / runs
			plain += m.Gain(without) / runs
		}
		t.Logf("tastes %g: with crosses %.3f of the way to the best choice, without %.3f", c.share, crossed, plain)
		if crossed < c.crossed || plain > c.plain {
			t.Errorf("tastes %g: gain %.3f, without crosses %.3f; want at least %g and at most %g", c.share, crossed, plain, c.crossed, c.plain)
		}
	}
}

func TestATrainingWarnsIfOffersAreNotCrossed(t *testing.T) {
	for _, c := range []struct {
		config string
		offers int
		warns  bool
	}{{`{"crosses":[]}`, 2, true}, {`{"crosses":[]}`, 1, false}, {`{}`, 2, false}} {
		trained, err := Train(t.Context(), learn.Spec{Config: []byte(c.config)}, list(learntest.NewTastes(1, 1).Examples(300, c.offers)), learn.TrainOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(trained.Metrics.Warnings, "; "); strings.Contains(got, "crosses nothing") != c.warns {
			t.Errorf("%s with %d offers: got %q, want a warning: %v", c.config, c.offers, got, c.warns)
		}
	}
}

// A score without an offer, or of a new one, is that of the average offer.
func TestWithoutAnOfferTheAverageOneCounts(t *testing.T) {
	for _, offers := range []int{1, 5} {
		m := learntest.NewTastes(3, 0)
		src, positives := m.Examples(20_000, offers), 0.0
		for i := range src {
			positives += src[i].Label() / float64(len(src))
		}
		tab, _ := train(t, "", list(src), 1)
		var without, unknown float64
		var res learn.Result
		for range 2000 {
			row, _ := m.Customer()
			tab.Score(&learn.Request{Row: row}, &res)
			without += res.Score / 2000
			tab.Score(&learn.Request{Row: learntest.Offered(row, 99)}, &res)
			unknown += res.Score / 2000
		}
		if math.Abs(without-positives) > 0.02 || math.Abs(unknown-positives) > 0.02 {
			t.Errorf("%d offers: mean score %.3f, of an unknown offer %.3f; want %.3f ± 0.02", offers, without, unknown, positives)
		}
	}
}

// The parts of a score add up, and over the rows of the training they are 0 on
// average: that is what makes them Shapley values of a linear model.
func TestExplanationsStartFromTheAverageRow(t *testing.T) {
	for name, src := range map[string]learn.Source{
		"tastes": list(learntest.NewTastes(4, 1).Examples(5000, 5)), "market": market{rows: 5000, seed: 4},
	} {
		tab, _ := train(t, "", src, 1)
		mean, n := map[string]float64{}, 0.0
		_ = src.Scan(t.Context(), func(ex *learn.Example) error {
			var res learn.Result
			tab.Score(&learn.Request{Row: ex.Row, Explain: true}, &res)
			sum := res.Baseline
			for _, e := range res.Explanations {
				sum += e.Value
				mean[e.Name] += e.Value
			}
			if math.Abs(learn.Sigmoid(sum)-res.Score) > 1e-9 {
				t.Fatalf("%s: the parts of %+v add up to %v", name, res, learn.Sigmoid(sum))
			}
			n++
			return nil
		})
		for field, v := range mean {
			if math.Abs(v/n) > 1e-5 {
				t.Errorf("%s: the mean contribution of %s is %g, want 0", name, field, v/n)
			}
		}
	}
}

func TestPairsAreCrossed(t *testing.T) {
	var src list
	rng := rand.New(rand.NewPCG(1, 2))
	row := func(a, b int) decision.Row { return decision.Row{text("a", fmt.Sprint(a)), number("b", float64(b))} }
	for range 5000 {
		a, b := rng.IntN(2), rng.IntN(2)
		src = append(src, learn.Example{Row: row(a, b), Positive: rng.Float64() < 0.2+0.6*float64(a^b), Weight: 1})
	}
	tab, _ := train(t, `{"crosses":[["b","a"]]}`, src, 1)
	for a := range 2 {
		for b := range 2 {
			res := score(&learner{tab}, row(a, b))
			if want := 0.2 + 0.6*float64(a^b); math.Abs(res.Score-want) > 0.04 {
				t.Errorf("score of %d, %d = %.3f, want %.1f", a, b, res.Score, want)
			}
			if !slices.ContainsFunc(res.Explanations, func(e learn.Explanation) bool { return e.Name == "a × b" }) {
				t.Errorf("explanations %v, want one of a × b", res.Explanations)
			}
		}
	}
}

// Outliers, or codes for "unknown", leave the model as good as without, also for a
// customer who has one.
func TestOutliersDoNotBecomeTheScale(t *testing.T) {
	for name, value := range map[string]func(i int, x float64) float64{
		"none":            func(_ int, x float64) float64 { return x },
		"one":             func(i int, x float64) float64 { return map[bool]float64{true: 999999, false: x}[i == 2500] },
		"every hundredth": func(i int, x float64) float64 { return map[bool]float64{true: 999999 + x, false: x}[i%100 == 99] },
		"a code of 9999":  func(i int, x float64) float64 { return map[bool]float64{true: 9999, false: x}[i%20 == 7] },
	} {
		rng := rand.New(rand.NewPCG(7, 7))
		var src, test list
		for i := range 7000 {
			a, b := rng.NormFloat64(), rng.NormFloat64()
			ex := learn.Example{Row: decision.Row{number("a", a), number("b", b)}, Positive: rng.Float64() < learn.Sigmoid(2*a+b), Weight: 1}
			if i >= 5000 {
				test = append(test, ex)
				continue
			}
			ex.Row[0].Num = value(i, a)
			src = append(src, ex)
		}
		tab, _ := train(t, "", src, 1)
		var scored []learn.Scored
		for _, ex := range test {
			scored = append(scored, learn.Scored{Score: score(&learner{tab}, ex.Row).Score, Positive: ex.Positive})
		}
		m := learn.Measure(scored, learn.EvaluationHoldout)
		t.Logf("%s: AUC %.4f, log-loss %.4f", name, m.AUC, m.LogLoss)
		if m.AUC < 0.873 || m.LogLoss > 0.445 {
			t.Errorf("%s: AUC %.4f, log-loss %.4f, want at least 0.873 and at most 0.445", name, m.AUC, m.LogLoss)
		}
		if got := score(&learner{tab}, decision.Row{number("a", 9999), number("b", 0)}).Score; name == "a code of 9999" && math.Abs(got-0.5) > 0.05 {
			t.Errorf("%s: score of the code %.3f, want about 0.5, as of a missing value", name, got)
		}
	}
}

// With offers that do not matter, crosses must not harm.
func TestBankDataWithOffersThatDoNotMatter(t *testing.T) {
	data := bank(t)
	fit, test := data.Split()
	for _, offers := range []int{2, 10, 50} {
		rng := rand.New(rand.NewPCG(1, 1))
		offered := func(rows []int) (out list) {
			for _, i := range rows {
				out = append(out, learn.Example{Row: learntest.Offered(data.Rows[i], rng.IntN(offers)), Positive: data.Labels[i], Weight: 1})
			}
			return out
		}
		src, rest := offered(fit), offered(test)
		for _, config := range []string{"", `{"crosses":[]}`} {
			tab, _ := train(t, config, src, 1)
			var scored []learn.Scored
			for _, ex := range rest {
				scored = append(scored, learn.Scored{Score: score(&learner{tab}, ex.Row).Score, Positive: ex.Positive})
			}
			m := learn.Measure(scored, learn.EvaluationHoldout)
			t.Logf("%d offers, config=%s: AUC %.4f, log-loss %.4f", offers, config, m.AUC, m.LogLoss)
			if m.AUC < 0.7945-0.003 {
				t.Errorf("%d offers, config=%s: AUC %.4f, want at least 0.7915", offers, config, m.AUC)
			}
		}
	}
}

// Scores that share the customer's part are those of the whole rows, bit by bit.
func TestSharedScoresAreTheSame(t *testing.T) {
	tab, _ := train(t, "", list(learntest.NewTastes(4, 1).Examples(5000, 5)), 1)
	rng := rand.New(rand.NewPCG(5, 6))
	var parts []learn.Part
	var res learn.Result
	for _, ex := range learntest.NewTastes(4, 1).Examples(500, 5) {
		var customer, own decision.Row
		for _, f := range ex.Row {
			if f.Name == learn.FieldOfferID || rng.IntN(4) == 0 {
				own = append(own, f)
				if f.Name == learn.FieldOfferID {
					continue
				}
				f.Num++
			}
			if rng.IntN(4) > 0 {
				customer = append(customer, f)
			}
		}
		own = append(own, text("zz", "not an input"))
		var ok bool
		if parts, ok = tab.Share(customer, parts); !ok {
			t.Fatal("the table shares nothing")
		}
		tab.Score(&learn.Request{Row: decision.AppendMerged(nil, customer, own)}, &res)
		if got := tab.ScoreShared(parts, own); got != res.Score {
			t.Fatalf("customer %v, offer %v: got %v, want %v", customer, own, got, res.Score)
		}
	}
	tab.crossed.Pairs = []encode.Pair{encode.PairOf("a", "b")}
	if _, ok := tab.Share(nil, nil); ok {
		t.Error("a table with pairs of fields shares its parts")
	}
}

// Each offer has few rows, so 30 passes leave its scores near the mean rate.
func TestManyOffersAreLearnedToTheEnd(t *testing.T) {
	const offers, segments, high, low = 40, 4, 0.3, 0.05
	row := func(offer, segment int) decision.Row {
		return decision.Row{text(learn.FieldOfferID, fmt.Sprint("o", offer)), text("segment", fmt.Sprint("s", segment))}
	}
	var src list
	rng := newRand(5)
	for i := range 12_000 {
		offer, segment, rate := rng.IntN(offers), rng.IntN(segments), low
		if offer%segments == segment {
			rate = high
		}
		r := row(offer, segment)
		src = append(src, learn.Example{ID: decision.InteractionID{Index: uint64(1 + i)}, Row: r, OfferID: r[0].Text, Positive: rng.Float64() < rate, Weight: 1})
	}
	view, trained := train(t, `{}`, src, 1)
	var res learn.Result
	mean := 0.0
	for offer := range offers {
		view.Score(&learn.Request{Row: row(offer, offer%segments)}, &res)
		mean += res.Score / offers
	}
	t.Logf("%.3f for %v", mean, high)
	if math.Abs(mean-high) > 0.04 || len(trained.Metrics.Warnings) > 0 {
		t.Errorf("got a mean score of %.3f and the warnings %q, want about %v and none", mean, trained.Metrics.Warnings, high)
	}
}
