package online

import (
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

var trainingRuns = flag.Int("training-runs", 2, "runs of each case of TestTrainedRates")

// The mean scores of a trained model are near the true rates of a weak and a strong offer.
func TestTrainedRates(t *testing.T) {
	offers, xs := []string{"gold", "basic", "plus"}, []float64{-1.28, -0.52, 0, 0.52, 1.28}
	row := func(offer int, x float64) decision.Row {
		return decision.Row{text(learn.FieldOfferID, offers[offer]), number("x", x)}.Sort()
	}
	truth := func(rate, x float64) float64 { return learn.Sigmoid(math.Log(rate/(1-rate)) + 0.8*x) }
	rates := []float64{0.02, 0.15, 0.15}
	for _, c := range []struct {
		name   string
		rows   int
		sorted bool
		first  []float64 // the rates in the first half of the rows
		within [2]float64
	}{
		{"3000 rows", 3000, false, rates, [2]float64{0.015, 0.03}},
		{"12000 rows", 12000, false, rates, [2]float64{0.01, 0.02}},
		{"sorted by the label", 3000, true, rates, [2]float64{0.015, 0.03}},
		{"rates fell", 6000, false, []float64{0.1, 0.5, 0.5}, [2]float64{0.035, 0.1}}, // the latest rows count most: all rows have 0.07 and 0.34
	} {
		var got, want [2]float64
		for seed := range uint64(*trainingRuns) {
			rng := rand.New(rand.NewPCG(seed, 9))
			var examples list
			for i := range c.rows {
				offer, x, now := rng.IntN(3), rng.NormFloat64(), rates
				if i < c.rows/2 {
					now = c.first
				}
				examples = append(examples, learn.Example{Row: row(offer, x), Positive: rng.Float64() < truth(now[offer], x), Weight: 1, Tenth: learn.Tenth(1 + rng.IntN(10))})
			}
			if c.sorted {
				slices.SortStableFunc(examples, func(a, b learn.Example) int { return int(a.Label() - b.Label()) })
			}
			trained, err := Train(t.Context(), learn.Spec{}, examples, learn.TrainOptions{})
			if err != nil {
				t.Fatal(err)
			}
			l, err := Load(learn.Spec{}, string(trained.State))
			if err != nil {
				t.Fatal(err)
			}
			if n := l.(*learner).progressive.count; n != uint64(c.rows) {
				t.Errorf("%s: the state has %d outcomes", c.name, n)
			}
			for offer := range got {
				for _, x := range xs {
					got[offer] += score(l.(*learner), row(offer, x)).Score / float64(len(xs)**trainingRuns)
					want[offer] += truth(rates[offer], x) / float64(len(xs)**trainingRuns)
				}
			}
		}
		t.Logf("%s: scores %.3f, truth %.3f", c.name, got, want)
		for i := range got {
			if math.Abs(got[i]-want[i]) > c.within[i] {
				t.Errorf("%s: %s scores %.3f, want %.3f", c.name, offers[i], got[i], want[i])
			}
		}
	}
}
