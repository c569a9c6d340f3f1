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

var dayRuns = flag.Int("day-runs", 1, "optimizations for each case of TestDaysOfWinnersAgainstTheTruth; from 10 on it looks every day")

// truth is the chance of a reward.
type truth func(variant, device, day int) float64

func rates(of ...float64) truth { return func(v, _, _ int) float64 { return of[v] } }

// from gives the second variant another rate from a day on.
func (f truth) from(first int, rate float64) truth {
	return func(v, device, day int) float64 {
		if v == 1 && day >= first {
			return rate
		}
		return f(v, device, day)
	}
}

// season multiplies all rates.
func (f truth) season(factor func(day int) float64) truth {
	return func(v, device, day int) float64 { return factor(day) * f(v, device, day) }
}

// market is 14 days of an optimization with 600 visitors a day and a window of 3 days.
type market struct {
	name     string
	truth    truth
	broken   bool
	variants int        // 0 is 2
	cmab     bool       // by two devices
	numeric  bool       // amounts are log-normal, with σ = 1
	bandit   bool       // it is trained daily, and a tenth is held out; otherwise the split is even
	delays   [2]float64 // the mean hours until a reward, of even and odd variants
	alone    int        // from this day on only the second variant is shown; 0: never
	visits   int        // of a visitor after the first, one a day; the first one is credited
}

// seenDays is what the looks at one optimization found.
type seenDays struct{ doubts, looks, doubtAtEnd, sureAtEnd, sure int }

func (m market) plan(t *testing.T) *Plan {
	d, levels := page(), make([]factorial.Value, cmp.Or(m.variants, 2))
	for i := range levels {
		levels[i] = factorial.StringOf(strconv.Itoa(i))
	}
	c := &d.TrainingDataConfig
	d.ModelType, d.Excluded, c.Reward.Type, c.Attribution.Type, c.Attribution.ConversionWindowHours = MAB, nil, BoolReward, attribution.LastTouch, 72
	c.DesignFactors = []factorial.Factor{{Name: "headline", Type: factorial.String, Levels: levels}}
	c.ContextFactors = []factorial.Factor{{Name: "device", Type: factorial.String, Levels: levels[:2]}}
	if m.cmab {
		d.ModelType = CMAB
	}
	if m.numeric {
		c.Reward.Type = NumericReward
	}
	if m.visits > 0 {
		c.Attribution.Type = attribution.FirstTouch
	}
	plan, err := d.Plan()
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func (m market) run(t *testing.T, rng *rand.Rand, daily bool, seen *seenDays) (doubted bool) {
	const days, visitors, dayLength = 14, 600, 24 * hour
	plan := m.plan(t)
	tracker := attribution.NewTracker(plan.Rules)
	tracker.CountDays(0)
	var trained *posterior.Trained
	var events [days][]func(now int64)
	later := func(at int64, event func(now int64)) {
		if day := at / dayLength; day < days {
			events[day] = append(events[day], event)
		}
	}
	var sure bool
	for day := range days {
		for i := range visitors {
			id, device, variant := strconv.Itoa(day*visitors+i), rng.IntN(2), rng.IntN(plan.Space.Variants())
			if m.bandit && trained != nil {
				if variant, _ = trained.Choose(uint64(device), rng.Uint64()); rng.IntN(10) == 0 {
					variant = factorial.Baseline
				}
			}
			if m.alone > 0 && day >= m.alone {
				variant = 1
			}
			at := int64(day)*dayLength + rng.Int64N(dayLength)
			for visit := range int64(1 + m.visits) {
				e := attribution.Exposure{At: at + visit*dayLength, Variant: uint16(variant), Cell: uint64(device)}
				later(e.At, func(now int64) { tracker.Expose(id, e, now) })
			}
			if rng.Float64() < m.truth(variant, device, day) {
				r := attribution.Reward{At: at + int64(m.delays[variant%2]*rng.ExpFloat64()*float64(hour)), Value: attribution.Amount(20e6 * math.Exp(rng.NormFloat64()))}
				later(r.At, func(now int64) { tracker.Reward(id, r, now) })
			}
		}
		now := int64(day+1) * dayLength
		for _, event := range events[day] {
			event(now)
		}
		if !daily && !m.bandit && day < days-1 {
			continue
		}
		table, o := tracker.Table(now), posterior.Options{Seed: rng.Uint64()}
		if o.Weighted = table.Weighted(); !daily {
			o.Draws = 256
		}
		var err error
		if trained, err = posterior.Train(t.Context(), plan.Space, plan.Model, plan.Reward, table.Observed(), o); err != nil {
			t.Fatal(err)
		}
		doubt, v := plan.CheckDays(trained, table) != nil, trained.Verdict()
		seen.looks, seen.doubts = seen.looks+1, seen.doubts+count(doubt)
		doubted, sure = doubted || doubt, sure || v.Shown
		if day == days-1 {
			seen.doubtAtEnd, seen.sureAtEnd = seen.doubtAtEnd+count(doubt), seen.sureAtEnd+count(v.Shown && !doubt)
		}
	}
	seen.sure += count(sure)
	return doubted
}

func count(is bool) int {
	if is {
		return 1
	}
	return 0
}

// In a healthy optimization a doubt is a false alarm. A broken one must have a warning at its end.
func TestDaysOfWinnersAgainstTheTruth(t *testing.T) {
	weekly := func(day int) float64 { return 1 / float64(1+day%7/5) }
	halved := func(day int) float64 { return 1 / float64(1+min(day/3, 1)) }
	opposite := truth(func(v, device, _ int) float64 { return 0.1 + 0.2*float64(count(v == device)) })
	equal, better := rates(0.2, 0.2), rates(0.2, 0.25)
	all, wrong := map[bool]int{}, map[bool]int{} // by whether they are broken
	for _, m := range []market{
		{name: "equal", truth: equal},
		{name: "equal, bandit", truth: equal, bandit: true},
		{name: "equal, cmab", truth: equal, cmab: true},
		{name: "equal, cmab, bandit", truth: equal, cmab: true, bandit: true},
		{name: "equal, 8 variants", truth: func(_, _, _ int) float64 { return 0.2 }, variants: 8},
		{name: "equal, amounts", truth: equal, numeric: true},
		{name: "better", truth: better},
		{name: "better, alone, slow", truth: better, alone: 7, delays: [2]float64{24, 24}},
		{name: "breaks alone", truth: rates(0.2, 0.3).from(9, 0.03), alone: 7, broken: true},
		{name: "better, rare", truth: rates(0.01, 0.02)},
		{name: "better, weekly", truth: better.season(weekly)},
		{name: "better, halved, bandit", truth: better.season(halved), bandit: true},
		{name: "better, both slow, bandit", truth: better, delays: [2]float64{24, 24}, bandit: true},
		{name: "better, winner slow", truth: better, delays: [2]float64{0, 12}},
		{name: "better, rival slow", truth: better, delays: [2]float64{12, 0}},
		{name: "better, returning, bandit", truth: better, visits: 2, bandit: true},
		{name: "opposite, cmab, bandit", truth: opposite, cmab: true, bandit: true},
		{name: "lost", truth: better.from(9, 0), broken: true},
		{name: "lost, bandit", truth: better.from(9, 0), bandit: true, broken: true},
		{name: "lost, amounts", truth: better.from(9, 0), numeric: true, broken: true},
		{name: "half lost", truth: better.from(7, 0.125), broken: true},
		{name: "faded", truth: rates(0.2, 0.4).from(7, 0.1), broken: true},
		{name: "faded, bandit", truth: rates(0.2, 0.4).from(7, 0.1), bandit: true, broken: true},
		{name: "novelty", truth: rates(0.1, 0.22).from(5, 0.095), broken: true},
		{name: "novelty, bandit", truth: rates(0.1, 0.22).from(5, 0.095), bandit: true, broken: true},
		{name: "faded, cmab", truth: opposite.from(10, 0), cmab: true, broken: true},
	} {
		t.Run(m.name, func(t *testing.T) {
			var seen seenDays
			rng, runs, doubted := rand.New(rand.NewPCG(15, 1)), *dayRuns, 0
			for range runs {
				doubted += count(m.run(t, rng, runs >= 10, &seen))
			}
			t.Logf("%-26s doubted %3d, at %4.1f %% of the looks, at the end %3d; no warning at the end %3d; shown to be best at some look %3d",
				m.name, doubted, 100*float64(seen.doubts)/float64(seen.looks), seen.doubtAtEnd, seen.sureAtEnd, seen.sure)
			bad := seen.doubtAtEnd
			if m.broken {
				bad = seen.sureAtEnd
			}
			all[m.broken], wrong[m.broken] = all[m.broken]+runs, wrong[m.broken]+bad
		})
	}
	for broken, n := range all {
		if 10*wrong[broken] > n {
			t.Errorf("broken %v: got %d of %d wrong at the end, want at most 10 %%", broken, wrong[broken], n)
		}
	}
}

// The winner has stopped working on one device. Over both it is still ahead.
func TestAWinnerThatFailsInOneContext(t *testing.T) {
	m := market{cmab: true, truth: func(v, device, day int) float64 {
		if v == 1 && device == 1 && day >= 11 {
			return 0
		}
		return rates(0.1, 0.3)(v, device, day)
	}}
	var seen seenDays
	rng := rand.New(rand.NewPCG(15, 2))
	for range *dayRuns {
		m.run(t, rng, false, &seen)
	}
	if seen.doubtAtEnd < *dayRuns {
		t.Errorf("got a doubt in %d of %d runs", seen.doubtAtEnd, *dayRuns)
	}
}
