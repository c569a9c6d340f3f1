package optimization

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

// site is an optimization with two variants.
type site struct {
	plan     *Plan
	tracker  *attribution.Tracker
	visitors int
}

func newSite(t *testing.T, model string, reward Reward) *site {
	t.Helper()
	d := page()
	c := &d.TrainingDataConfig
	d.ModelType, d.Excluded, c.DesignFactors, c.ContextFactors, c.Reward = model, nil, c.DesignFactors[1:], nil, reward
	plan, err := d.Plan()
	if err != nil {
		t.Fatal(err)
	}
	return &site{plan: plan, tracker: attribution.NewTracker(plan.Rules)}
}

// visit adds a visitor who brings the value at a share of the visits.
func (s *site) visit(rng *rand.Rand, variant, visits int, rate, value float64) {
	s.visitors++
	id := strconv.Itoa(s.visitors)
	for at := range int64(visits) {
		s.tracker.Expose(id, attribution.Exposure{At: at, Variant: uint16(variant)}, 0)
		if rng.Float64() < rate {
			s.tracker.Reward(id, attribution.Reward{At: at, Value: attribution.Amount(value * 1e6)}, 0)
		}
	}
}

// second returns what a training says of the second variant.
func (s *site) second(t *testing.T, weighted bool) posterior.Variant {
	t.Helper()
	table, o := s.tracker.Table(48*hour), posterior.Options{Draws: 256}
	if weighted {
		o.Weighted = table.Weighted()
	}
	trained, err := posterior.Train(t.Context(), s.plan.Space, s.plan.Model, s.plan.Reward, table.Observed(), o)
	if err != nil {
		t.Fatal(err)
	}
	return trained.Variants()[1]
}

// Of two equal variants one is above 0.95 in a tenth of the optimizations, by chance.
func TestProbBestWhereVisitorsReturn(t *testing.T) {
	const runs = 100
	for _, c := range []struct {
		name, model   string
		visits, extra int     // at most, of 300 visitors; of one who always converts
		rate          float64 // of the second variant; the first has 0.2
		least, most   int
	}{
		{"equal", MAB, 20, 0, 0.2, 3, 17},
		{"equal", CMAB, 20, 0, 0.2, 3, 17},
		{"equal, one visitor insists", MAB, 1, 499, 0.2, 0, 17},
		{"different", MAB, 20, 0, 0.35, 90, runs},
	} {
		rng, sure := rand.New(rand.NewPCG(3, 8)), map[bool]int{}
		for range runs {
			s := newSite(t, c.model, Reward{Name: "signup", Type: BoolReward})
			for i := range 300 {
				s.visit(rng, i%2, 1+rng.IntN(c.visits), math.Pow(rng.Float64(), 1/[]float64{0.2, c.rate}[i%2]-1), 1)
			}
			s.visit(rng, 1, c.extra, 1, 1)
			for _, weighted := range []bool{false, true} {
				if math.Abs(s.second(t, weighted).ProbBest-0.5) > 0.45 {
					sure[weighted]++
				}
			}
		}
		t.Logf("%s, %s: %d of %d are sure, without weights %d", c.name, c.model, sure[true], runs, sure[false])
		if sure[true] < c.least || sure[true] > c.most {
			t.Errorf("%s, %s: %d are sure, want %d to %d", c.name, c.model, sure[true], c.least, c.most)
		}
	}
}
