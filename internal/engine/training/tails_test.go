// A simulation on one goroutine: the race detector would only make it take minutes.

//go:build !race

package training

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

type examples []learn.Example

func (all examples) Scan(_ context.Context, f func(*learn.Example) error) (err error) {
	for i := 0; i < len(all) && err == nil; i++ {
		err = f(&all[i])
	}
	return err
}

// Calls to the support raise one offer of two, or both. The advice must help.
func TestACountThatSpeaksForOneOffer(t *testing.T) {
	const runs = 10
	for _, kind := range []decision.ModelType{decision.LogisticRegression, decision.OnlineLearner} {
		for world, want := range map[string]int{"one": runs, "both": 0, "category": 0} {
			rng, warned := rand.New(rand.NewPCG(1, 2)), 0
			for range runs {
				src := make(examples, 30_000)
				for i := range src {
					offer, calls, z := []string{"retention", "upsell"}[i%2], 0.0, -1.7
					for range 8 {
						calls += math.Floor(rng.Float64() + 0.04)
					}
					if i%2 == 0 || world == "both" {
						z = -3.8 + 1.5*calls
					}
					row := decision.Row{{Name: "calls", Kind: decision.Number, Num: calls}, {Name: learn.FieldOfferID, Kind: decision.Text, Text: offer}}
					if world == "category" {
						row = append(row, decision.Field{Name: "often", Kind: decision.Text, Text: fmt.Sprint("n", calls)})
					}
					src[i] = learn.Example{ID: decision.InteractionID{Index: uint64(i + 1)}, Row: row, OfferID: offer, Weight: 1, Positive: rng.Float64() < learn.Sigmoid(z)}
				}
				spec := learn.Spec{Type: kind}
				entry, _ := types.Of(kind)
				trained, err := entry.Train(t.Context(), spec, src, learn.TrainOptions{NoSlopes: true})
				if err != nil {
					t.Fatal(err)
				}
				got, _ := tailWarnings(t.Context(), viewOf(&spec, trained.State), src)
				warned += len(got)
			}
			if want == 0 && warned > 0 || warned < want-2 {
				t.Errorf("%s, %s: %d warnings, want %d", kind, world, warned, want)
			}
		}
	}
}
