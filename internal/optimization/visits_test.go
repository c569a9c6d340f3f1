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

var visitRuns = flag.Int("visit-runs", 1, "optimizations for each case of TestVisitsOfWinnersAgainstTheTruth; from 10 on it has all cases")

// returning is 14 days of an optimization with 500 new visitors a day. A visitor keeps its variant for a window.
type returning struct {
	market            // its truth is of one visit
	back   [2]float64 // the chance of another visit, after the first variant and after the others
	hours  float64    // the mean time until then; 0 is 12
	again  bool       // buyers return too
	first  bool       // first touch
	holds  bool       // a tenth is held out
	shift  bool       // the first variant's traffic goes from 10 to 90 %
	forget bool       // the tracker forgets all that it may
	wrong  bool       // the first variant is not the best per visitor
	few    bool       // it runs without the flag too
}

// run returns the last verdict, and whether there was a warning at the last look and at any.
func (m returning) run(t *testing.T, rng *rand.Rand) (v posterior.Verdict, last *Visits, ever bool) {
	const days, visitors, dayLength = 14, 500, 24 * hour
	type visit struct {
		id, variant int
		at, bound   int64
		draw        uint64
	}
	plan := m.plan(t)
	plan.Rules.First = m.first
	tracker := attribution.NewTracker(plan.Rules)
	tracker.CountDays(0)
	var trained *posterior.Trained
	var due [days][]visit
	for day := range days {
		now := int64(day+1) * dayLength
		for i := range visitors {
			due[day] = append(due[day], visit{id: day*visitors + i, at: now - 1 - rng.Int64N(dayLength), bound: -plan.Rules.Window, draw: rng.Uint64()})
		}
		for i := 0; i < len(due[day]); i++ {
			x := due[day][i]
			id, device := strconv.Itoa(x.id), x.id%2
			if x.at-x.bound >= plan.Rules.Window {
				switch x.bound = x.at; {
				case m.holds && x.id%20 < 2:
					x.variant = factorial.Baseline
				case m.shift:
					x.variant = count(float64(x.draw%1000)/1000 > 0.1+0.8*float64(x.id)/(days*visitors))
				case m.bandit && trained != nil:
					x.variant, _ = trained.Choose(uint64(device), x.draw)
				default:
					x.variant = int(x.draw % uint64(plan.Space.Variants()))
				}
			}
			tracker.Expose(id, attribution.Exposure{At: x.at, Variant: uint16(x.variant), Cell: uint64(device)}, now)
			buys := rng.Float64() < m.truth(x.variant, device, day)
			if buys {
				tracker.Reward(id, attribution.Reward{At: x.at, Value: attribution.Amount(20e6 * math.Exp(rng.NormFloat64()))}, now)
			}
			x.at += 1 + int64(cmp.Or(m.hours, 12)*rng.ExpFloat64()*float64(hour))
			if on := x.at / dayLength; (m.again || !buys) && rng.Float64() < m.back[min(x.variant, 1)] && on < days {
				due[on] = append(due[on], x)
			}
		}
		if m.forget {
			tracker.Forget(now)
		}
		if m.bandit || day == days-1 {
			var err error
			table := tracker.Table(now)
			o := posterior.Options{Seed: rng.Uint64(), Weighted: table.Weighted(), Draws: 512}
			if trained, err = posterior.Train(t.Context(), plan.Space, plan.Model, plan.Reward, table.Observed(), o); err != nil {
				t.Fatal(err)
			}
			last = plan.CheckVisits(trained, table)
			ever = ever || last != nil
		}
	}
	return trained.Verdict(), last, ever
}

// A variant that only leads because its visitors do not return must have a warning. A true winner must have
// none, also if its rival had the early traffic, whose visitors have had more time to return.
func TestVisitsOfWinnersAgainstTheTruth(t *testing.T) {
	wishList, same, loyal := [2]float64{0.25, 0.65}, [2]float64{0.6, 0.6}, [2]float64{0.9, 0.9}
	even := market{truth: rates(0.08, 0.06)}
	bandit, amounts, cmab := even, even, even
	bandit.bandit, amounts.numeric, cmab.cmab = true, true, true
	for _, c := range []struct {
		name string
		returning
	}{
		{"wish list", returning{market: even, back: wishList, wrong: true, few: true}},
		{"wish list, amounts", returning{market: amounts, back: wishList, wrong: true}},
		{"wish list, cmab", returning{market: cmab, back: wishList, wrong: true}},
		{"wish list, bandit", returning{market: bandit, back: wishList, wrong: true, few: true}},
		{"wish list, bandit, holdout", returning{market: bandit, back: wishList, holds: true, wrong: true}},
		{"wish list, bandit, after 3 days", returning{market: bandit, back: wishList, hours: 72, wrong: true}},
		{"wish list, forgetting", returning{market: even, back: wishList, forget: true, wrong: true}},
		{"wish list, first touch", returning{market: even, back: wishList, first: true, wrong: true}},
		{"wish list, first touch, bandit", returning{market: bandit, back: wishList, first: true, wrong: true}},
		{"equal per visitor", returning{market: even, back: [2]float64{0.25, 0.45}, wrong: true}},
		{"same returns", returning{market: even, back: same}},
		{"same returns, shift", returning{market: even, back: loyal, hours: 48, again: true, shift: true, few: true}},
		{"same returns, bandit", returning{market: bandit, back: same, few: true}},
		{"same returns, bandit, holdout", returning{market: bandit, back: same, holds: true}},
		{"same returns, bandit, forgetting", returning{market: bandit, back: same, hours: 48, forget: true}},
		{"loyal, bandit", returning{market: bandit, back: loyal, hours: 48}},
		{"loyal, bandit, buyers return", returning{market: bandit, back: loyal, hours: 48, again: true}},
		{"equal, loyal, bandit", returning{market: market{truth: rates(0.08, 0.08), bandit: true}, back: loyal, hours: 48}},
		{"8 variants, bandit", returning{market: market{truth: rates(0.1, 0.06, 0.06, 0.06, 0.06, 0.06, 0.06, 0.06), variants: 8, bandit: true}, back: same}},
		{"the rival returns a little more", returning{market: market{truth: rates(0.08, 0.05)}, back: [2]float64{0.25, 0.35}, few: true}},
		{"the same, bandit", returning{market: market{truth: rates(0.08, 0.05), bandit: true}, back: [2]float64{0.25, 0.35}}},
		{"the winner returns more, bandit", returning{market: bandit, back: [2]float64{0.65, 0.25}}},
	} {
		if !c.few && *visitRuns < 10 {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			var wins, warned, sure, missed, atLast, atAny int
			for run := range uint64(*visitRuns) {
				v, last, ever := c.run(t, rand.New(rand.NewPCG(23, run)))
				first := v.Variant == 0
				wins, warned, atLast, atAny = wins+count(first), warned+count(first && last != nil), atLast+count(last != nil), atAny+count(ever)
				sure, missed = sure+count(first && v.Shown), missed+count(first && v.Shown && last == nil)
			}
			t.Logf("%-32s the first wins in %3d, warned %3d; shown in %3d, not warned %3d; warnings at the last look %3d, at any %3d", c.name, wins, warned, sure, missed, atLast, atAny)
			if c.wrong && 5*missed > *visitRuns || !c.wrong && 5*atLast > *visitRuns {
				t.Errorf("%s: got %d warnings and %d shown winners without one, want a warning: %v", c.name, atLast, missed, c.wrong)
			}
		})
	}
}
