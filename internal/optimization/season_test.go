package optimization

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/attribution"
)

// show adds visitors, of whom a share sees the second variant.
func (s *site) show(rng *rand.Rand, at int64, visitors int, share float64, rates ...float64) {
	for range visitors {
		s.visitors++
		id, e := strconv.Itoa(s.visitors), attribution.Exposure{At: at}
		if rng.Float64() < share {
			e.Variant = 1
		}
		if s.tracker.Expose(id, e, at+hour); rng.Float64() < rates[e.Variant] {
			s.tracker.Reward(id, attribution.Reward{At: at, Value: attribution.Amount(1e6 + rng.IntN(9e6))}, at)
		}
	}
}

// The traffic goes from 50:50 to 5:95 while all rates change by a factor.
func TestProbBestWhereRatesChange(t *testing.T) {
	const runs = 40
	for _, c := range []struct {
		name, model, reward string
		after               int64
		rate, factor        float64 // the first variant has 0.2
		first, second       int     // how often it is above 0.95: at most, at least
	}{
		{"better, halved", MAB, BoolReward, 24 * hour, 0.26, 0.5, 0, 33},
		{"better, halved", CMAB, BoolReward, 24 * hour, 0.26, 0.5, 0, 33},
		{"better, halved", MAB, NumericReward, 24 * hour, 0.26, 0.5, 0, 30},
		{"better, halved an hour later", MAB, BoolReward, hour, 0.26, 0.5, 0, 33},
	} {
		rng, first, second := rand.New(rand.NewPCG(4, 8)), map[bool]int{}, map[bool]int{}
		for range runs {
			s := newSite(t, c.model, Reward{Name: "signup", Type: c.reward})
			s.show(rng, 48*hour, 2000, 0.5, 0.2, c.rate)
			s.show(rng, 48*hour+c.after, 4000, 0.95, 0.2*c.factor, c.rate*c.factor)
			for _, adjusted := range []bool{false, true} {
				if p := s.second(t, adjusted).ProbBest; p > 0.95 {
					second[adjusted]++
				} else if p < 0.05 {
					first[adjusted]++
				}
			}
		}
		t.Logf("%s, %s, %s: %d for the first, %d for the second; pooled %d and %d", c.name, c.model, c.reward, first[true], second[true], first[false], second[false])
		if first[true] > c.first || second[true] < c.second {
			t.Errorf("%s: want at most %d for the first and at least %d for the second", c.name, c.first, c.second)
		}
	}
}

// A bandit that is trained daily, with rates of 0.2 and 0.24 at first.
func TestRegretWhereRatesChange(t *testing.T) {
	const runs, days, visitors = 100, 14, 200
	for _, c := range []struct{ daily, most float64 }{{1, 1.05}, {0.9, 0.9}} {
		worse := map[bool]float64{}
		for i := range uint64(2 * runs) {
			s, rng := newSite(t, MAB, Reward{Name: "signup", Type: BoolReward}), rand.New(rand.NewPCG(i/2, 9))
			share, adjusted := 0.5, i%2 == 0
			for day := range int64(days) {
				season := math.Pow(c.daily, float64(day))
				s.show(rng, (2+day)*24*hour, visitors, share, 0.2*season, 0.24*season)
				worse[adjusted] += 100 * (1 - share) / days / runs
				share = s.second(t, adjusted).ProbBest
			}
		}
		t.Logf("rates times %v a day: %.1f %% get the worse variant, pooled %.1f %%", c.daily, worse[true], worse[false])
		if worse[true] > c.most*worse[false] {
			t.Errorf("want at most %v times the regret of pooling", c.most)
		}
	}
}

// Each variant moves to the context in which it is better. That raises all rates and is no season.
func TestTargetingIsNoSeason(t *testing.T) {
	for _, fall := range []int{1, 2} {
		tr := attribution.NewTracker(attribution.Rules{Window: hour})
		for day, exposures := range [][4]int{{1000, 1000, 1000, 1000}, {1800, 200, 200, 1800}} {
			for k, n := range exposures {
				for i := range n {
					id, at := strconv.Itoa(tr.Events()), int64(day)*24*hour
					tr.Expose(id, attribution.Exposure{At: at, Variant: uint16(k / 2), Cell: uint64(k % 2)}, at)
					if i%100 < []int{40, 4, 20, 10}[k]/max(day*fall, 1) {
						tr.Reward(id, attribution.Reward{At: at}, at)
					}
				}
			}
		}
		for k, o := range tr.Table(99 * hour).Weighted() {
			if got, want := o.Sum/o.Trials(), []float64{0.4, 0.04, 0.2, 0.1}[k]*(1+1/float64(fall))/2; math.Abs(got-want) > 0.001 {
				t.Errorf("rates divided by %d: %+v has %.4f, want %.4f", fall, o, got, want)
			}
		}
	}
}
