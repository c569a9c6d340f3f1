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

// rivals is a market whose customers react to the gap between two prices of 20 to 200.
type rivals struct {
	rows, noise int
	gap, effect float64 // the gap's deviation, and what that does to the log-odds
	config      string
	seed        uint64
}

func (r rivals) row(rng *rand.Rand) (row decision.Row, rate float64) {
	for k := range r.noise {
		row = append(row, decision.Field{Name: fmt.Sprintf("n%02d", k), Kind: decision.Number, Num: rng.NormFloat64()})
	}
	price, z := 20+180*rng.Float64(), rng.NormFloat64()
	row = append(row, decision.Field{Name: "price", Kind: decision.Number, Num: price + r.gap*z}, decision.Field{Name: "rival", Kind: decision.Number, Num: price})
	return row, learn.Sigmoid(-2 - r.effect*z)
}

func (r rivals) Scan(_ context.Context, f func(*learn.Example) error) error {
	rng := newRand(r.seed)
	for i := range r.rows {
		row, rate := r.row(rng)
		if err := f(&learn.Example{ID: decision.InteractionID{Index: uint64(i) + 1}, Row: row, Positive: rng.Float64() < rate, Weight: 1}); err != nil {
			return err
		}
	}
	return nil
}

func TestTheGapBetweenCorrelatedNumbersIsLearned(t *testing.T) {
	const tables, customers = 5, 500
	for _, r := range []rivals{
		{12_000, 0, 4, 0.8, `{}`, 0}, {3000, 0, 8, 0.8, `{}`, 0}, {20_000, 30, 4, 0.8, `{}`, 0},
		{12_000, 0, 4, 0.8, `{"l2":0.00001}`, 0}, {12_000, 5, 4, 0, `{}`, 0}, {12_000, 0, 0, 0, `{}`, 0},
	} {
		spec, off := learn.Spec{Type: decision.LogisticRegression, Config: []byte(r.config)}, 0.0
		for r.seed = range tables {
			trained, err := Train(t.Context(), spec, r, learn.TrainOptions{})
			if err != nil {
				t.Fatal(err)
			}
			l, err := Load(spec, string(trained.State))
			if err != nil {
				t.Fatal(err)
			}
			for c := range uint64(customers) {
				var res learn.Result
				row, rate := r.row(newRand(100 + c))
				l.Publish().Score(&learn.Request{Row: row}, &res)
				off += math.Abs(res.Score-rate) / (tables * customers)
			}
		}
		if t.Logf("%+v: off by %.3f", r, off); off > 0.02 {
			t.Error("want at most 0.02")
		}
	}
}
