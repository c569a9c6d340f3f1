package types

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// history has 16 000 rows with two meaningless numbers and one of eight regions.
type history struct {
	seed  uint64
	offer func(*rand.Rand) int
	rate  func(offer, region int, done float64) float64
}

func rowOf(rng *rand.Rand, offer, region int) decision.Row {
	return decision.Row{
		{Name: "age", Kind: decision.Number, Num: float64(18 + rng.IntN(62))}, {Name: learn.FieldOfferID, Kind: decision.Text, Text: fmt.Sprint("o", offer)},
		{Name: "region", Kind: decision.Text, Text: fmt.Sprint("r", region)}, {Name: "spend", Kind: decision.Number, Num: rng.NormFloat64()},
	}
}

func (h history) Scan(_ context.Context, f func(*learn.Example) error) error {
	const rows = 16_000
	rng := rand.New(rand.NewPCG(h.seed, 1))
	for i := range rows {
		offer, region := h.offer(rng), rng.IntN(8)
		ex := learn.Example{Row: rowOf(rng, offer, region), OfferID: fmt.Sprint("o", offer), Weight: 1, Tenth: learn.Tenth(1 + i%10)}
		ex.Positive = rng.Float64() < h.rate(offer, region, float64(i)/rows)
		if err := f(&ex); err != nil {
			return err
		}
	}
	return nil
}

// meanScore trains on ten histories, and scores the offer that each region gets.
func (h history) meanScore(t *testing.T, kind decision.ModelType, offerOf func(region int) int) (mean float64) {
	const seeds, customers = 10, 80
	spec, rng := learn.Spec{Type: kind}, rand.New(rand.NewPCG(1, 2))
	of, _ := Of(kind)
	for h.seed = range seeds {
		trained, err := of.Train(t.Context(), spec, h, learn.TrainOptions{})
		if err != nil {
			t.Fatal(err)
		}
		l, err := of.Load(spec, string(trained.State))
		if err != nil {
			t.Fatal(err)
		}
		for c := range customers {
			var res learn.Result
			offer := offerOf(c % 8)
			l.Publish().Score(&learn.Request{Row: rowOf(rng, offer, c%8), OfferID: fmt.Sprint("o", offer)}, &res)
			mean += res.Score / (seeds * customers)
		}
	}
	return mean
}

func TestRareOffers(t *testing.T) {
	rates := []float64{0.15, 0.1, 0.002}
	h := history{offer: func(rng *rand.Rand) int { return []int{0, 0, 0, 0, 0, 1, 1, 1, 1, 2}[rng.IntN(10)] }}
	f := func(name string, least, most float64, kinds ...decision.ModelType) {
		for _, kind := range kinds {
			got := h.meanScore(t, kind, func(int) int { return 2 })
			t.Logf("%s, %v: %.4f", name, kind, got)
			if got < least || got > most {
				t.Errorf("want %v to %v", least, most)
			}
		}
	}
	h.rate = func(offer, _ int, _ float64) float64 { return rates[offer] }
	f("steady at 0.002", 0.0013, 0.003, decision.LogisticRegression, decision.OnlineLearner, decision.ContextualBandit)
	h.rate = func(offer, _ int, done float64) float64 {
		if offer == 2 && done > 0.9 {
			return 0.12
		}
		return rates[offer]
	}
	f("0.014 in all, as it has begun to sell", 0.035, 0.12, decision.ContextualBandit)
}

func TestSegmentsAmongManyOffers(t *testing.T) {
	h := history{offer: func(rng *rand.Rand) int { return rng.IntN(40) }, rate: func(offer, region int, _ float64) float64 {
		if offer == 5*region {
			return 0.4
		}
		return 0.05
	}}
	got := h.meanScore(t, decision.LogisticRegression, func(region int) int { return 5 * region })
	t.Logf("%.3f, where 0.4 is true", got)
	if got < 0.33 {
		t.Error("want at least 0.33")
	}
}
