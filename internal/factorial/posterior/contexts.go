package posterior

import (
	"maps"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// contexts says how numeric rewards differ between the cells. The orders of firms may be a hundred
// times those of consumers.
type contexts struct {
	// weights has by cell the variance of all rewards over that of the cell. So the noise of large
	// orders does not hide what other cells show.
	weights map[uint64]float64
	// assumed is the weighted sum of squares that the variances have beyond what was observed.
	// Without it, a large cell without orders would make all others look exact.
	assumed float64
	// spread is the largest distance of a cell's shrunk mean from that of all. Priors that are
	// narrower would take it for an effect of the variants.
	spread float64
}

const (
	// varianceOrders is how many orders the variance of all rewards counts for in a cell with a smaller one.
	varianceOrders = 20
	// leastShare is the smallest variance of a cell, as a share of that of all rewards.
	leastShare = 1e-6
)

func compareContexts(observed []factorial.Observed, all pool) contexts {
	cells := map[uint64]example{}
	for i := range observed {
		o := &observed[i]
		c := cells[o.Cell]
		cells[o.Cell] = example{n: c.n + o.Trials(), sum: c.sum + o.Sum, square: c.square + o.SumSq}
	}
	found := contexts{weights: make(map[uint64]float64, len(cells))}
	for _, cell := range slices.Sorted(maps.Keys(cells)) { // the order of a sum changes its last digits
		c := cells[cell]
		own := max((c.square-c.sum*c.sum/c.n)/c.n/all.variance, leastShare)
		share := (float64(c.n*own) + all.weight) / (c.n + all.weight)
		if own < 1 { // too small a variance gives false winners, so it needs many orders
			orders := 0.0
			if c.square > 0 {
				orders = c.sum * c.sum / c.square
			}
			share = math.Pow(own, orders/(orders+varianceOrders))
			found.assumed += float64(c.n * (1 - own/share))
		}
		found.weights[cell] = 1 / share
		found.spread = max(found.spread, math.Abs(c.sum-float64(c.n*all.mean))/(c.n+all.weight))
	}
	return found
}
