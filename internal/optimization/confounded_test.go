package optimization

import (
	"flag"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

var importRuns = flag.Int("import-runs", 2, "optimizations for each case of TestConfoundedImportsAgainstTheTruth")

// imported is a mab with 4000 visitors in 10 days. Those with the first device bring three times as much.
type imported struct {
	market
	bias  float64 // the share of the visitors whose variant is the number of their device
	drift bool    // the first device's share goes from 0.2 to 0.8
	wrong bool    // the first variant is not the best
}

func (m imported) run(t *testing.T, rng *rand.Rand) (first, warned bool) {
	const days, visitors, dayLength = 10, 400, 24 * hour
	plan := m.plan(t)
	tracker := attribution.NewTracker(plan.Rules)
	tracker.CountDays(0)
	var trained *posterior.Trained
	var table *attribution.Table
	for day := range days {
		now, share := int64(day+1)*dayLength, 0.5
		if m.drift {
			share = 0.2 + 0.6*float64(day)/(days-1)
		}
		for i := range visitors {
			id, device, variant := strconv.Itoa(day*visitors+i), count(rng.Float64() >= share), rng.IntN(plan.Space.Variants())
			if rng.Float64() < m.bias {
				variant = device
			} else if trained != nil {
				variant, _ = trained.Choose(0, rng.Uint64())
			}
			at := now - 1 - rng.Int64N(dayLength)
			tracker.Expose(id, attribution.Exposure{At: at, Variant: uint16(variant), Cell: uint64(device)}, now)
			if rng.Float64() < m.truth(variant, device, day)*float64(3-2*device) {
				tracker.Reward(id, attribution.Reward{At: at, Value: attribution.Amount(20e6 * math.Exp(rng.NormFloat64()))}, now)
			}
		}
		if m.bandit || day == days-1 {
			var err error
			table = tracker.Table(now)
			o := posterior.Options{Seed: rng.Uint64(), Weighted: table.Weighted(), Draws: 512}
			if trained, err = posterior.Train(t.Context(), plan.Space, plan.Model, plan.Reward, table.Observed(), o); err != nil {
				t.Fatal(err)
			}
		}
	}
	v := trained.Verdict()
	return v.Variant == 0 && v.Shown, plan.Confounder(trained, table.Observed()) != ""
}

// A variant that only leads because it had the better visitors must have a warning. With random variants there is none.
func TestConfoundedImportsAgainstTheTruth(t *testing.T) {
	equal, second, first := rates(0.1, 0.1), rates(0.1, 0.12), rates(0.1, 0.075)
	all, bad := map[bool]int{}, map[bool]int{} // by whether the first variant is wrong
	for _, m := range []imported{
		{market: market{name: "second is better", truth: second}, bias: 0.8, wrong: true},
		{market: market{name: "second is better, no overlap", truth: second}, bias: 1, wrong: true},
		{market: market{name: "second is better, amounts", truth: second, numeric: true}, bias: 0.8, wrong: true},
		{market: market{name: "equal", truth: equal}, bias: 0.8, wrong: true},
		{market: market{name: "equal, mild", truth: equal}, bias: 0.2, wrong: true},
		{market: market{name: "first is better, biased", truth: first}, bias: 0.5},
		{market: market{name: "random", truth: first}},
		{market: market{name: "random, amounts", truth: rates(0.1, 0.06), numeric: true}},
		{market: market{name: "random, 8 variants", truth: rates(0.15, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.02), variants: 8}},
		{market: market{name: "bandit", truth: rates(0.1, 0.06), bandit: true}},
		{market: market{name: "bandit, devices drift", truth: rates(0.1, 0.06), bandit: true}, drift: true},
		{market: market{name: "bandit, devices drift, equal", truth: equal, bandit: true}, drift: true, wrong: true},
		{market: market{name: "bandit, season", truth: rates(0.1, 0.05).season(func(day int) float64 { return 0.5 + 0.15*float64(day) }), bandit: true}},
	} {
		rng, sure, warned := rand.New(rand.NewPCG(19, 1)), 0, 0
		t.Run(m.name, func(t *testing.T) {
			for range *importRuns {
				if first, doubted := m.run(t, rng); first {
					sure, warned = sure+1, warned+count(doubted)
				}
			}
			t.Logf("%-30s the first variant is shown to be best in %3d, of these with a warning %3d", m.name, sure, warned)
		})
		if m.wrong {
			all[true], bad[true] = all[true]+*importRuns, bad[true]+sure-warned
		} else {
			all[false], bad[false] = all[false]+*importRuns, bad[false]+warned
		}
	}
	for wrong, n := range all {
		if 10*bad[wrong] > n {
			t.Errorf("wrong winner %v: got %d of %d with the wrong warning, want at most 10 %%", wrong, bad[wrong], n)
		}
	}
}
