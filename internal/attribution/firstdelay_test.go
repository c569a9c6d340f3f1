package attribution

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// The delay is replicated state: the search must find what a look at every reward finds.
func TestFirstDelayAgainstReference(t *testing.T) {
	const hour = 3_600_000
	rng := rand.New(rand.NewPCG(1, 2))
	for run := range 5000 {
		rules := Rules{First: run%2 == 0, Window: hour * (1 + rng.Int64N(6))}
		var j Journey
		var shown, rewarded int64
		for range rng.IntN(12) {
			shown, rewarded = shown+hour*rng.Int64N(4), rewarded+hour*rng.Int64N(4)
			j.touches, j.gains = append(j.touches, touch{Exposure: Exposure{At: shown}}), append(j.gains, Reward{At: rewarded})
		}
		for i, x := range j.touches {
			var want uint8
			if g := slices.IndexFunc(j.gains, func(r Reward) bool { return j.credited(&rules, r.At) == i }); g >= 0 {
				want = uint8(1 + binOf(j.gains[g].At-x.At))
			}
			if got := j.firstDelay(&rules, i); got != want {
				t.Fatalf("run %d, exposure %d: got %d, want %d", run, i, got, want)
			}
		}
	}
}
