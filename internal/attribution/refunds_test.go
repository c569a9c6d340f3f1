package attribution

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// Gains and losses of any size and order give what a training accepts, whatever the order of the maps.
func TestAnyRefundsCanBeLearned(t *testing.T) {
	rng := rand.New(rand.NewPCG(20, 1))
	for run := range 500 {
		tracker := NewTracker(Rules{Numeric: true, First: run%2 == 0, Window: dayMillis, Max: Amount(run % 3 * 1000)})
		visitors, digits := 1+rng.IntN(40), 15*rng.Float64()
		for range 1 + rng.IntN(150) {
			id, at := strconv.Itoa(rng.IntN(visitors)), rng.Int64N(3*dayMillis)
			tracker.Expose(id, Exposure{At: at, Variant: uint16(rng.IntN(3)), Cell: rng.Uint64N(2), Holdout: rng.IntN(4) == 0}, 0)
			for range rng.IntN(4) {
				tracker.Reward(id, Reward{At: at + rng.Int64N(dayMillis), Value: Amount((rng.Float64() - 0.3) * math.Pow(10, digits*rng.Float64()))}, 0)
			}
		}
		table, again := tracker.Table(60*hourMillis), tracker.Table(0)
		weighted := table.Weighted()
		if !slices.Equal(weighted, again.Weighted()) || table.Lift(25) != again.Lift(25) {
			t.Fatalf("run %d: two tables of one tracker differ", run)
		}
		for _, o := range weighted {
			if !(o.Outstanding >= 0 && o.Trials() >= 0 && o.SumSq >= 0) || math.IsInf(o.Sum+o.SumSq, 0) {
				t.Fatalf("run %d: got %+v, want finite sums and 0 to N trials", run, o)
			}
		}
		if due := tracker.Table(5 * dayMillis).RefundsDue(); len(due) > 0 {
			t.Fatalf("run %d: got %v due after all windows, want nothing", run, due)
		}
	}
}
