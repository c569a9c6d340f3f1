package optimization

import (
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/stored"
)

// One visitor of the worse variant claims a reward of a billion.
func TestMaxValue(t *testing.T) {
	for _, most := range []float64{0, 200} {
		rng, reward := rand.New(rand.NewPCG(1, 9)), Reward{Name: "order", Type: NumericReward, MaxValue: most}
		s := newSite(t, MAB, reward)
		for i := range 2000 {
			s.visit(rng, i%2, 1, []float64{0.2, 0.1}[i%2], 50)
		}
		s.visit(rng, 1, 1, 1, 1e9)
		got := s.second(t, true).ProbBest
		if t.Logf("max_value %v: prob_best %.2f", most, got); (got < 0.01) != (most > 0) {
			t.Errorf("max_value %v: the worse variant is the best at %.2f", most, got)
		}
		if _, level, err := stored.Encode(reward); err != nil || (level == 7) != (most > 0) {
			t.Errorf("max_value %v needs level %d, %v; want 7 only where it is set", most, level, err)
		}
	}
}
