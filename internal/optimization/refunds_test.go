package optimization

import (
	"cmp"
	"flag"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

var refundRuns = flag.Int("refund-runs", 2, "optimizations for each case of TestRefundsAgainstTheTruth; from 10 on it has all cases")

// shop is an optimization with 1800 visitors a day and a window of 6 days. A mean sale brings 100.
// A tenth of the visitors is held out.
type shop struct {
	name           string
	sales, refunds [2]float64 // the chances, by variant
	days           int        // until the look; 0 is 14
	wait, lag      float64    // the mean days until a sale, and the least from it to its refund; a lag of 0 is 4.5
	spread         float64    // σ of the log-normal amounts
	returns        bool       // each visitor comes again within half a day, and may buy again
	first          bool       // the first touch is credited
	cmab           bool       // only the first device has refunds
	season         bool       // in the second week sales double, and the second variant gets most traffic
	bandit         bool
	forgets        bool
	mistake        bool // the first visitor orders for a million, and gets it back after 3 days
}

// run returns the last training and its table, and the table after all rewards have come.
func (s shop) run(t *testing.T, rng *rand.Rand) (plan *Plan, trained *posterior.Trained, table, final *attribution.Table) {
	const visitors, dayLength = 1800, 24 * hour
	plan = market{numeric: true, cmab: s.cmab}.plan(t)
	plan.Rules.Window, plan.Rules.First = 6*dayLength, s.first
	tracker, days := attribution.NewTracker(plan.Rules), cmp.Or(s.days, 14)
	tracker.CountDays(0)
	events := make([][]func(), days+1)
	reward := func(id string, day, amount float64) {
		r, on := attribution.Reward{At: int64(day * float64(dayLength)), Value: attribution.Amount(amount)}, min(int(day), days)
		events[on] = append(events[on], func() { tracker.Reward(id, r, 0) })
	}
	if s.mistake {
		reward("0", 1, 1e12)
		reward("0", 4, -1e12)
	}
	for day := range days {
		peak := float64(count(s.season && day >= 7))
		for i := range visitors {
			id, device, held := strconv.Itoa(day*visitors+i), rng.IntN(2), rng.IntN(10) == 0
			v := count(!held && rng.Float64() < 5.0/9+0.4*peak)
			if trained != nil && !held {
				v, _ = trained.Choose(uint64(device), rng.Uint64())
			}
			for visit, at := 0, float64(day)+rng.Float64(); visit <= count(s.returns) && int(at) < days; visit, at = visit+1, at+rng.Float64()/2 {
				e := attribution.Exposure{At: int64(at * float64(dayLength)), Variant: uint16(v), Cell: uint64(device), Holdout: held}
				events[int(at)] = append(events[int(at)], func() { tracker.Expose(id, e, 0) })
				if rng.Float64() >= s.sales[v]*(1+peak) {
					continue
				}
				sold, amount := at+cmp.Or(s.wait, 0.003)*rng.ExpFloat64(), 100e6*math.Exp(s.spread*(rng.NormFloat64()-s.spread/2))
				reward(id, sold, amount)
				if rng.Float64() < s.refunds[v] && (!s.cmab || device == 0) {
					reward(id, sold+cmp.Or(s.lag, 4.5)*(1+0.3*rng.Float64()), -amount)
				}
			}
		}
		for _, event := range events[day] {
			event()
		}
		now := int64(day+1) * dayLength
		if tracker.Advance(now); s.forgets {
			tracker.Forget(now)
		}
		if s.bandit || day == days-1 {
			var err error
			table = tracker.Table(now)
			o := posterior.Options{Seed: rng.Uint64(), Weighted: table.Weighted()}
			if trained, err = posterior.Train(t.Context(), plan.Space, plan.Model, plan.Reward, table.Observed(), o); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, event := range events[days] {
		event()
	}
	return plan, trained, table, tracker.Table(int64(days+7) * dayLength)
}

// The expected rewards and the lift are those after all refunds.
func TestRefundsAgainstTheTruth(t *testing.T) {
	more, costly, equal, many := [2]float64{0.15, 0.22}, [2]float64{0.1, 0.45}, [2]float64{0.2, 0.2}, [2]float64{0.4, 0.4}
	shops := []shop{
		{name: "costly", sales: more, refunds: costly},
		{name: "equal", sales: equal, refunds: many},
		{name: "returns", sales: more, refunds: costly, returns: true},
		{name: "forgets", sales: more, refunds: costly, forgets: true},
		{name: "cmab", sales: more, refunds: costly, cmab: true},
		{name: "equal, mistake", sales: equal, mistake: true},
		{name: "first touch", sales: more, refunds: costly, returns: true, first: true},
		{name: "bandit", sales: more, refunds: costly, bandit: true},
		{name: "quick refunds", sales: more, refunds: costly, lag: 0.01},
		{name: "slow sales", sales: more, refunds: costly, wait: 1.5, lag: 3},
		{name: "equal, day 7", sales: equal, refunds: many, days: 7},
		{name: "equal, amounts", sales: equal, refunds: many, spread: 1},
		{name: "equal, season", sales: equal, refunds: many, season: true},
		{name: "equal after refunds", sales: [2]float64{0.12, 0.2}, refunds: [2]float64{0, 0.4}},
		{name: "better, few refunds", sales: [2]float64{0.2, 0.22}, refunds: [2]float64{0.05, 0.05}},
		{name: "better, no refunds", sales: [2]float64{0.2, 0.22}},
	}
	if *refundRuns < 10 {
		shops = shops[:6]
	}
	for _, s := range shops {
		t.Run(s.name, func(t *testing.T) {
			var got, want [2]float64
			var lift, finalLift float64
			var sure [2]int
			var second, likely, doubts, lifted, finallyLifted int
			runs := float64(*refundRuns)
			for run := range uint64(*refundRuns) {
				plan, trained, table, final := s.run(t, rand.New(rand.NewPCG(19, run)))
				for _, o := range final.Weighted() { // of two devices
					got[o.Variant] += trained.Variants()[o.Variant].Expected.Mean / 2 / runs
					want[o.Variant] += o.Sum / o.Trials() / 2 / runs
				}
				l, verdict, doubted := table.Lift(10), trained.Verdict(), plan.CheckDays(trained, table) != nil
				lift, finalLift, lifted = lift+l.Percent/runs, finalLift+final.Lift(10).Percent/runs, lifted+count(l.Tested && l.P < 0.05)
				sure[trained.Winner(0)] += count(verdict.Shown && !doubted && !plan.Provisional(trained, table))
				second, doubts = second+trained.Winner(0), doubts+count(doubted)
				finallyLifted += count(final.Lift(10).P < 0.05)
				likely += count(trained.Variants()[trained.Winner(0)].ProbBest > 0.95)
			}
			t.Logf("expected %.1f, finally %.1f; second wins %d, above 0.95 %d, no warning %d, days %d; lift %.1f, finally %.1f, p<0.05 %d, finally %d",
				got, want, second, likely, sure, doubts, lift, finalLift, lifted, finallyLifted)
			if 10*doubts > *refundRuns {
				t.Errorf("got %d warnings of days, want at most 10 %%", doubts)
			}
			if math.Abs(got[0]/want[0]-1) > 0.07 || math.Abs(got[1]/want[1]-1) > 0.07 || math.Abs(lift-finalLift) > 6 {
				t.Errorf("got %.1f and a lift of %.1f, want %.1f and %.1f", got, lift, want, finalLift)
			}
		})
	}
}
