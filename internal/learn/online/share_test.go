package online

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

func TestSharedScoresAreThoseOfMergedRows(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	draw := func(offers int, share float64) (row decision.Row) {
		for _, f := range []decision.Field{number("age", rng.NormFloat64()), text("city", strconv.Itoa(rng.IntN(4))), number("visits", rng.Float64())} {
			if rng.Float64() < share {
				row = append(row, f)
			}
		}
		if offers > 0 {
			row = append(row, text(learn.FieldOfferID, strconv.Itoa(rng.IntN(offers))), member("tags", "a"), member("tags", "b"))
		}
		return row.Sort()
	}
	l := mustNew(t, "{}", "{}")
	for range 2000 {
		l.Observe(&learn.Example{Row: draw(3, 1), Positive: rng.IntN(3) == 0, Weight: 1})
	}
	view := l.Publish().(learn.SharingView)
	if l.crosses == nil {
		t.Fatal("the model has no crosses")
	}
	for range 1000 {
		customer, own := append(draw(0, 0.8), text("zz", "not an input")), draw(rng.IntN(6), 0.3)
		parts, ok := view.Share(customer, nil)
		if got, want := view.ScoreShared(parts, own), score(l, decision.AppendMerged(nil, customer, own)).Score; !ok || got != want {
			t.Fatalf("customer %v, offer %v: got %v, %v, want %v", customer, own, got, ok, want)
		}
	}
	if _, ok := view.Share(decision.Row{member("tags", "a"), member("tags", "b")}, nil); ok {
		t.Error("a row with a set is shared")
	}
}
