package experiment

import (
	"math/rand/v2"
	"testing"
)

// 4000 customers come once: 10 % of them take the champion's offer, 22 % the challenger's. Others make 9000 decisions.
func TestRegularCustomersWhoPreferTheLoser(t *testing.T) {
	const runs = 200
	for _, c := range []struct {
		name        string
		regulars    int
		rates       [2]float64
		least, most int // runs in which the challenger wins
	}{
		{"they disagree", 50, [2]float64{0.3, 0.16}, 0, 4},
		{"they agree", 50, [2]float64{0.1, 0.22}, 190, runs},
		{"they do not care", 50, [2]float64{0.15, 0.15}, 180, runs},
		{"two robots", 2, [2]float64{1, 0}, 190, runs},
	} {
		p, rng, wins, warned := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(7, 1)), 0, 0
		for range runs {
			tallies := []*Tally{{}, {}, {}}
			for i := range 4000 + c.regulars {
				variant, customer, visits, rates := rng.IntN(2), rng.Uint64(), 1, [2]float64{0.1, 0.22}
				if i < c.regulars {
					visits, rates = 9000/c.regulars, c.rates
				}
				for range visits {
					tallies[1+variant].Add(customer, rng.Float64() < rates[variant], 0, 0, 0)
				}
			}
			if v := p.Evaluate(Counts(0, tallies...)).Variants[1]; v.Anytime.Direction() == 1 {
				wins++
			} else if v.ExcessWarning {
				warned++
			}
		}
		t.Logf("%s: %d wins, %d withheld", c.name, wins, warned)
		if wins < c.least || wins > c.most {
			t.Errorf("%s: the challenger wins in %d of %d runs, want %d to %d", c.name, wins, runs, c.least, c.most)
		}
	}
}
