package posterior

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// audience is a context with its exposures of each variant, their chances of an order, and the size of orders.
type audience struct {
	exposures int
	rates     [2]float64
	size      float64
}

func ordersOf(rng *rand.Rand, segments ...audience) (observed []factorial.Observed) {
	for v := range 2 {
		for cell, s := range segments {
			o := factorial.Observed{Variant: v, Cell: uint64(cell), N: uint64(s.exposures)}
			for range s.exposures {
				if rng.Float64() < s.rates[v] {
					y := s.size * math.Exp(0.5*rng.NormFloat64())
					o.Sum, o.SumSq = o.Sum+y, o.SumSq+y*y
				}
			}
			observed = append(observed, o)
		}
	}
	return observed
}

// A twentieth of the visitors are firms, whose orders are 100 times as large and who prefer the other variant.
func TestLargeOrdersOfOneContextDoNotDecideForAll(t *testing.T) {
	s := space(t, []int{2}, []int{2})
	for run := range uint64(*orderRuns) {
		observed := ordersOf(rand.New(rand.NewPCG(run, 1)), audience{9500, [2]float64{0.25, 0.18}, 20}, audience{500, [2]float64{0.1, 0.3}, 2000})
		trained := train(t, s, CMAB, Numeric, observed, Options{Seed: run, Draws: 256})
		if consumers, firms := trained.Winner(0), trained.Winner(1); consumers != 0 || firms != 1 {
			t.Errorf("run %d: got variant %d for consumers and %d for firms, want 0 and 1", run, consumers, firms)
		}
	}
}
