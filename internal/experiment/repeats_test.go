package experiment

import (
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

func TestRepeatedYesesAgainstTheTruth(t *testing.T) {
	const runs, visits = 200, 5000
	for _, c := range []struct {
		name        string
		rates       [2]float64 // of champion and challenger
		events      [2]uint64  // for a purchase
		returns     int        // visits of a customer
		least, most int        // runs in which the challenger wins
	}{
		{"worse, more events", [2]float64{0.025, 0.02}, [2]uint64{1, 3}, 1, 0, 0},
		{"equal, more events", [2]float64{0.025, 0.025}, [2]uint64{1, 3}, 1, 0, 10},
		{"better, both repeat", [2]float64{0.025, 0.05}, [2]uint64{3, 3}, 1, runs, runs},
		{"better, 2 visits each", [2]float64{0.2, 0.26}, [2]uint64{1, 1}, 2, runs, runs},
		{"better, 50 visits each", [2]float64{0.2, 0.26}, [2]uint64{1, 1}, 50, runs, runs},
	} {
		p, rng, before, after := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(8, 3)), 0, 0
		for range runs {
			counts, day := make([]Count, 3), api.TrialDay{}
			for i, rate := range c.rates {
				f := api.TrialFigures{Variant: p.Variants[1+i].Name}
				for range visits / c.returns {
					var yeses, beforeNo, noes uint64
					for range c.returns {
						if rng.Float64() >= rate {
							noes++
						} else if yeses += c.events[i]; noes == 0 {
							beforeNo = yeses
						}
					}
					f.Samples, f.Positives, f.Repeated = f.Samples+yeses+noes, f.Positives+yeses, f.Repeated+max(beforeNo, 1)-1
				}
				counts[1+i], day.Variants = Count{Samples: f.Samples, Positives: f.Positives}, append(day.Variants, f)
			}
			r := p.Evaluate(counts)
			before += count(r.Variants[1].Anytime.Direction() == 1)
			r.CheckRepeats([]api.TrialDay{day})
			after += count(r.Variants[1].Anytime.Direction() == 1)
		}
		if t.Logf("%s: it wins %d of %d, and %d without the check", c.name, after, runs, before); after < c.least || after > c.most {
			t.Errorf("%s: want %d to %d", c.name, c.least, c.most)
		}
	}
}
