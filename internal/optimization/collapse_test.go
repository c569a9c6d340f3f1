package optimization

import (
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Nine days with 6 % against 4 %, and then five in which the winner has the traffic.
func TestCollapseAgainstTheTruth(t *testing.T) {
	const runs = 500
	plan, rng := market{}.plan(t), rand.New(rand.NewPCG(5, 1))
	draw := func(variant, n int, rate float64) attribution.OfPeers {
		yeses := 0.0
		for range n {
			yeses += float64(count(rng.Float64() < rate))
		}
		return attribution.OfPeers{Variant: variant, Trials: float64(n), Sum: yeses, SumSq: yeses, Effect: 1}
	}
	for _, c := range []struct {
		name        string
		rate        float64
		rivals      int // a day, at 1 %
		least, most int
	}{{"broken", 0.01, 0, 480, runs}, {"steady", 0.06, 0, 0, 2}, {"weaker", 0.04, 0, 0, 4}, {"season", 0.015, 200, 0, 10}} {
		found := 0
		for range runs {
			var groups []attribution.Peers
			for day := decision.Date(14); day > 0; day-- {
				variants := []attribution.OfPeers{draw(0, 200, 0.04), draw(1, 200, 0.06)}
				if day > 9 {
					variants = []attribution.OfPeers{draw(0, c.rivals, 0.01), draw(1, 400, c.rate)}
				}
				groups = append(groups, attribution.Peers{Date: day, Variants: variants})
			}
			d := plan.collapse(1, groups)
			found += count(d != nil && d.Reason == api.DaysCollapsed && d.To == 14)
		}
		t.Logf("%s: %d of %d", c.name, found, runs)
		if found < c.least || found > c.most {
			t.Errorf("%s: %d of %d have a warning, want %d to %d", c.name, found, runs, c.least, c.most)
		}
	}
}
