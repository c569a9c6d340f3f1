package optimization

import (
	"cmp"
	"flag"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

var delayRuns = flag.Int("delay-runs", 1, "optimizations for each case of TestDelaysOfWinnersAgainstTheTruth")

// slowMarket is an optimization with 12 000 visitors and a window of 7 days.
type slowMarket struct {
	market          // its delays are exponential
	days    int     // until the look
	quick   float64 // the share of the second variant's rewards that have the first one's delays
	trial   float64 // the hours before which its other rewards do not come
	wrong   bool    // the first variant is not the best, so it must not win without a warning
	waiting bool    // it is the best, but it may be too early to know
}

// look is what a run has on its last day.
type look struct {
	posterior.Verdict
	doubted  bool // by the delays
	young    bool // it is provisional
	variants []posterior.Variant
}

func (m slowMarket) run(t *testing.T, rng *rand.Rand) look {
	const visitors, dayLength = 12_000, 24 * hour
	plan := m.plan(t)
	plan.Rules.Window = 7 * dayLength
	tracker := attribution.NewTracker(plan.Rules)
	tracker.CountDays(0)
	var trained *posterior.Trained
	var table *attribution.Table
	rewards := make([][]func(), m.days)
	for day := range m.days {
		now := int64(day+1) * dayLength
		for i := range visitors / m.days {
			id, device, variant := strconv.Itoa(day*visitors+i), rng.IntN(2), rng.IntN(plan.Space.Variants())
			if trained != nil {
				if variant, _ = trained.Choose(uint64(device), rng.Uint64()); rng.IntN(10) == 0 {
					variant = factorial.Baseline
				}
			}
			at, delay := now-1-rng.Int64N(dayLength), m.delays[variant%2]
			tracker.Expose(id, attribution.Exposure{At: at, Variant: uint16(variant), Cell: uint64(device)}, now)
			if rng.Float64() < m.quick {
				delay = m.delays[0]
			} else if variant == 1 {
				at += int64(m.trial * float64(hour))
			}
			r := attribution.Reward{At: at + int64(delay*rng.ExpFloat64()*float64(hour)), Value: attribution.Amount(20e6 * math.Exp(rng.NormFloat64()))}
			if on := int(r.At / dayLength); rng.Float64() < m.truth(variant, device, day) && on < m.days {
				rewards[on] = append(rewards[on], func() { tracker.Reward(id, r, r.At) })
			}
		}
		for _, reward := range rewards[day] {
			reward()
		}
		if m.bandit || day == m.days-1 {
			var err error
			table = tracker.Table(now)
			o := posterior.Options{Seed: rng.Uint64(), Weighted: table.Weighted(), Draws: 512}
			if trained, err = posterior.Train(t.Context(), plan.Space, plan.Model, plan.Reward, table.Observed(), o); err != nil {
				t.Fatal(err)
			}
		}
	}
	_, doubted := plan.CheckDelays(trained, table)
	return look{trained.Verdict(), doubted, plan.Provisional(trained, table), trained.Variants()}
}

// A variant that only leads because it is quick must have a warning. A true winner should have none.
func TestDelaysOfWinnersAgainstTheTruth(t *testing.T) {
	equal, second, first := rates(0.2, 0.2), rates(0.2, 0.23), rates(0.2, 0.15)
	slow, same := [2]float64{1, 36}, [2]float64{36, 36}
	all, bad := map[bool]int{}, map[bool]int{} // by whether the first variant is wrong
	for _, m := range []slowMarket{
		{market: market{name: "slow is better, day 1", truth: second, delays: slow}, days: 1, wrong: true},
		{market: market{name: "slow is better", truth: second, delays: slow}, wrong: true},
		{market: market{name: "slow is better, amounts", truth: second, delays: slow, numeric: true}, wrong: true},
		{market: market{name: "slow is better, cmab", truth: second, delays: slow, cmab: true}, wrong: true},
		{market: market{name: "slow is better, bandit", truth: second, delays: slow, bandit: true}, wrong: true},
		{market: market{name: "slow is equal, day 14", truth: equal, delays: slow}, days: 14, wrong: true},
		{market: market{name: "equal, 18 and 36 hours", truth: equal, delays: [2]float64{18, 36}}, wrong: true},
		{market: market{name: "equal, a third is slow, day 2", truth: equal, delays: slow}, days: 2, quick: 2.0 / 3, wrong: true},
		{market: market{name: "same delays", truth: first, delays: same}},
		{market: market{name: "same delays, bandit", truth: first, delays: same, bandit: true}},
		{market: market{name: "same delays, 8 variants", truth: rates(0.25, 0.15, 0.15, 0.15, 0.15, 0.15, 0.15, 0.15), variants: 8, delays: same}},
		{market: market{name: "winner is slow", truth: rates(0.2, 0.1), delays: [2]float64{36, 1}}},
		{market: market{name: "worse, 1 and 3 hours", truth: first, delays: [2]float64{1, 3}}},
		{market: market{name: "slow is worse, day 14", truth: first, delays: slow}, days: 14},
		{market: market{name: "slow is worse", truth: first, delays: slow}, waiting: true},
		{market: market{name: "slow is worse, bandit, day 14", truth: first, delays: slow, bandit: true}, days: 14, waiting: true},
	} {
		if m.waiting && *delayRuns < 10 {
			continue
		}
		m.days = cmp.Or(m.days, 5)
		rng, sure, warned := rand.New(rand.NewPCG(16, 1)), 0, 0
		t.Run(m.name, func(t *testing.T) {
			for range *delayRuns {
				if l := m.run(t, rng); l.Variant == 0 && l.Shown {
					sure, warned = sure+1, warned+count(l.doubted)
				}
			}
			t.Logf("%-30s the first variant is shown to be best in %3d, of these with a warning %3d", m.name, sure, warned)
		})
		switch {
		case m.wrong:
			all[true], bad[true] = all[true]+*delayRuns, bad[true]+sure-warned
		case !m.waiting:
			all[false], bad[false] = all[false]+*delayRuns, bad[false]+warned
		}
	}
	for wrong, n := range all {
		if 10*bad[wrong] > n {
			t.Errorf("wrong winner %v: got %d of %d with the wrong warning, want at most 10 %%", wrong, bad[wrong], n)
		}
	}
}

// A bandit must give its traffic to the better variant, whichever is slower.
func TestBanditsWithSlowVariants(t *testing.T) {
	equal, second, first := rates(0.2, 0.2), rates(0.2, 0.23), rates(0.2, 0.17)
	slow, same := [2]float64{1, 36}, [2]float64{36, 36}
	markets := []market{
		{name: "slow is better", truth: second, delays: slow},
		{name: "slow is better, 12 hours", truth: second, delays: [2]float64{1, 12}},
		{name: "slow is equal", truth: equal, delays: slow},
		{name: "slow is worse", truth: first, delays: slow},
		{name: "same delays, equal", truth: equal, delays: same},
		{name: "same delays, better", truth: second, delays: same},
	}
	if *delayRuns < 10 {
		markets = markets[:1]
	}
	for _, m := range markets {
		var mean [2]float64
		wins, traffic, runs := 0, 0.0, float64(*delayRuns)
		m.bandit = true
		for run := range uint64(*delayRuns) {
			l := slowMarket{market: m, days: 14}.run(t, rand.New(rand.NewPCG(17, run)))
			a, b := l.variants[0], l.variants[1]
			mean[0], mean[1] = mean[0]+a.Expected.Mean/runs, mean[1]+b.Expected.Mean/runs
			wins, traffic = wins+l.Variant, traffic+float64(b.Exposures)/float64(a.Exposures+b.Exposures)/runs
		}
		t.Logf("%-26s expected %.3f; the second has %.2f of the traffic, and wins in %d", m.name, mean, traffic, wins)
		if want := m.truth(1, 0, 0); math.Abs(mean[1]-want) > 0.015 || want > 0.2 && traffic < 0.4 {
			t.Errorf("%s: got %.3f and %.2f of the traffic for the second variant, want %v and more if it is better", m.name, mean[1], traffic, want)
		}
	}
}

// Until its trials end, a better variant looks just like a worse one. It must not lose without a warning,
// also when the first window is just over. A clear winner waits only for that window.
func TestFreeTrialsAgainstTheTruth(t *testing.T) {
	better, worse := market{truth: rates(0.1, 0.15), delays: [2]float64{1, 1}}, market{truth: rates(0.1, 0.05), delays: [2]float64{1, 1}}
	bandit, rare, closer := better, better, worse
	bandit.bandit, rare.truth, closer.truth = true, rates(0.02, 0.03), rates(0.1, 0.075)
	cases := []struct {
		name string
		slowMarket
	}{
		{"a trial of 5 days, day 4", slowMarket{market: better, days: 4, trial: 120, quick: 0.3, wrong: true}},
		{"a trial of 6.5 days, day 8", slowMarket{market: better, days: 8, trial: 156, quick: 0.3, wrong: true}},
		{"no trial, day 8", slowMarket{market: worse, days: 8}},
		{"nobody pays at once, day 4", slowMarket{market: better, days: 4, trial: 120, wrong: true}},
		{"a trial of 5 days, day 8", slowMarket{market: better, days: 8, trial: 120, quick: 0.3, wrong: true}},
		{"bandit, day 4", slowMarket{market: bandit, days: 4, trial: 156, quick: 0.3, wrong: true}},
		{"bandit, day 8", slowMarket{market: bandit, days: 8, trial: 156, quick: 0.3, wrong: true}},
		{"rare, day 8", slowMarket{market: rare, days: 8, trial: 156, quick: 0.3, wrong: true}},
		{"a trial of 6.5 days, day 14", slowMarket{market: better, days: 14, trial: 156, quick: 0.3, wrong: true}},
		{"bandit, day 14", slowMarket{market: bandit, days: 14, trial: 156, quick: 0.3, wrong: true}},
		{"rare, day 14", slowMarket{market: rare, days: 14, trial: 156, quick: 0.3, wrong: true}},
		{"no trial, closer, day 8", slowMarket{market: closer, days: 8, waiting: true}},
		{"no trial, closer, day 11", slowMarket{market: closer, days: 11, waiting: true}},
		{"no trial, closer, day 15", slowMarket{market: closer, days: 15}},
		{"no trial, day 4", slowMarket{market: worse, days: 4, waiting: true}},
	}
	if *delayRuns < 10 {
		cases = cases[:3]
	}
	for _, c := range cases {
		rng, sure, slower, warned := rand.New(rand.NewPCG(18, 2)), 0, 0, 0
		for range *delayRuns {
			if l := c.run(t, rng); l.Variant == 0 && l.Shown {
				sure, slower, warned = sure+1, slower+count(l.doubted), warned+count(l.doubted || l.young)
			}
		}
		t.Logf("%-28s the first variant is shown to be best in %3d, of these with a warning %3d, by the delays %3d", c.name, sure, warned, slower)
		if c.wrong && 10*(sure-warned) > *delayRuns || !c.wrong && !c.waiting && 10*warned > *delayRuns {
			t.Errorf("%s: got a warning for %d of %d winners, want it if they are wrong: %v", c.name, warned, sure, c.wrong)
		}
	}
}
