package logistic

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// niche is a market in which a small segment prefers offer b, and the others a.
type niche struct {
	rows, noise      int // noise: inputs that mean nothing
	share, high, low float64
	seed             uint64
}

func (n niche) row(rng *rand.Rand, small bool, offer string) (row decision.Row, rate float64) {
	for k := range n.noise {
		row = append(row, decision.Field{Name: fmt.Sprint("n", k), Kind: decision.Text, Text: fmt.Sprint(rng.IntN(20))})
	}
	row = append(row, decision.Field{Name: learn.FieldOfferID, Kind: decision.Text, Text: offer}, decision.Field{Name: "segment", Kind: decision.Text, Text: fmt.Sprint(small)})
	if small == (offer == "b") {
		return row, n.high
	}
	return row, n.low
}

func (n niche) Scan(_ context.Context, f func(*learn.Example) error) error {
	rng := newRand(n.seed)
	for i := range n.rows {
		offer := "ab"[i%2 : i%2+1]
		row, rate := n.row(rng, rng.Float64() < n.share, offer)
		if err := f(&learn.Example{ID: decision.InteractionID{Index: uint64(i) + 1}, Row: row, OfferID: offer, Positive: rng.Float64() < rate, Weight: 1}); err != nil {
			return err
		}
	}
	return nil
}

func TestASmallSegmentGetsItsOffer(t *testing.T) {
	const tables, customers = 10, 500
	spec := learn.Spec{Type: decision.LogisticRegression}
	for _, n := range []niche{{5000, 0, 0.02, 0.3, 0.05, 0}, {40_000, 0, 0.01, 0.1, 0.02, 0}, {40_000, 5, 0.01, 0.1, 0.02, 0}, {20_000, 8, 0.01, 0.05, 0.05, 0}} {
		var right, off float64
		for n.seed = range tables {
			trained, err := Train(t.Context(), spec, n, learn.TrainOptions{})
			if err != nil {
				t.Fatal(err)
			}
			l, err := Load(spec, string(trained.State))
			if err != nil {
				t.Fatal(err)
			}
			score := func(customer uint64, small bool, offer string) float64 {
				var res learn.Result
				row, _ := n.row(newRand(100+customer), small, offer)
				l.Publish().Score(&learn.Request{Row: row, OfferID: offer}, &res)
				return res.Score
			}
			for c := range uint64(customers) {
				if score(c, true, "b") > score(c, true, "a") {
					right += 1.0 / (tables * customers)
				}
				off += math.Abs(score(c, false, "a")/n.high-1) / (tables * customers)
			}
		}
		t.Logf("%+v: %.2f of the segment get b; the scores of the others are off by %.3f", n, right, off)
		least := 0.8
		if n.noise > 0 { // more crosses need more evidence
			least = 0.5
		}
		if n.high > n.low && right < least || off > 0.2 {
			t.Errorf("want at least %v and at most 0.2", least)
		}
	}
}
