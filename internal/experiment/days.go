package experiment

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/daycheck"
	"github.com/praetor-engine/praetor/internal/decision"
)

// withoutSign makes the test of missing days as strict as one of so many, where the answers as a whole
// are split as planned. A share that was too low at first and too high later leaves no sign in the whole.
const withoutSign = 1000

// CheckDays withholds each verdict that the days put in doubt, and says why. The days come newest first.
// Cost: O(days²) for each variant with a verdict.
func (r *Results) CheckDays(days []api.TrialDay) {
	champion := slices.IndexFunc(r.Variants, func(v VariantResult) bool { return v.Variant == Champion })
	for i := range r.Variants {
		v := &r.Variants[i]
		direction := v.Anytime.Direction()
		if direction == 0 {
			if i != champion && v.Variant != Holdout {
				v.LastDays = r.lastDays(days, i, champion)
			}
			continue
		}
		leader, other := i, champion
		if v.Anytime.Lower < 0 {
			leader, other = champion, i
		}
		pair := r.pair(days, leader, other)
		d, found := pair.Check()
		reason := reasonOf(d)
		share := r.buckets[other] / (r.buckets[leader] + r.buckets[other])
		widest := max(r.dispersion, r.counts[leader].wholeDispersion, r.counts[other].wholeDispersion)
		if !found {
			pair, dispersion := pair, r.dispersion
			if r.Answers.PValue >= alpha { // the days have the excess too, which the whole does not show
				pair.Rivals, dispersion = withoutSign, widest
			}
			reason = api.DaysMissing
			d, found = pair.Missing(share, dispersion)
		}
		if !found {
			reason = api.DaysStopped
			d, found = pair.Stopped(share, widest)
		}
		if !found {
			reason = api.DaysFaded
			d, found = pair.Faded()
		}
		if !found {
			continue
		}
		v.DaysWarning = r.warning(reason, days, d, leader, other)
		undecide(&v.Anytime)
		if v.Value != nil && v.Value.Anytime.Direction() == direction { // lost yeses take their values along
			undecide(v.Value.Anytime)
		}
	}
}

// lastDays looks for a difference that the earlier days hide.
func (r *Results) lastDays(days []api.TrialDay, challenger, champion int) *api.LastDays {
	d, found := r.pair(days, challenger, champion).Hidden()
	if !found {
		return nil
	}
	return &api.LastDays{From: days[d.End-1].Date, Rate: d.Leader.Inside.Rate(), ChampionRate: d.Rival.Inside.Rate()}
}

// CheckOrder looks for days that contradict which of several winners is the best. It comes after CheckDays and CheckValueDays.
func (r *Results) CheckOrder(days []api.TrialDay, open decision.Date) {
	var winners []int
	for i := range r.Variants {
		if v := &r.Variants[i]; v.Variant != Holdout && v.Anytime.Direction() == 1 && earnsMore(v) {
			winners = append(winners, i)
		}
	}
	slices.SortStableFunc(winners, func(a, b int) int { return cmp.Compare(merit(&r.Variants[b]), merit(&r.Variants[a])) })
	for i := 1; i < len(winners) && r.OrderWarning == nil; i++ {
		best, other := winners[0], winners[i]
		pair := r.pair(days, best, other)
		pair.Rivals = len(winners) - 1
		if d, found := pair.Check(); found && r.Variants[best].Rate >= r.Variants[other].Rate {
			r.OrderWarning = r.warning(reasonOf(d), days, d, best, other)
		} else {
			r.OrderWarning = r.valueDoubt(best, other, open)
		}
	}
}

func (r *Results) pair(days []api.TrialDay, leader, rival int) daycheck.Pair {
	count := func(of int, c daycheck.Count) Count {
		return Count{Samples: uint64(c.Trials), Positives: uint64(c.Positives), designEffect: r.counts[of].dayEffect()}
	}
	return daycheck.Pair{Leader: r.byDay(days, leader), Rival: r.byDay(days, rival), Shows: func(a, b daycheck.Count) bool {
		rest := count(leader, a).anytime(count(rival, b), r.level)
		return rest.Direction() == 1
	}}
}

func reasonOf(d daycheck.Doubt) string {
	if d.Behind {
		return api.DaysBehind
	}
	return api.DaysFell
}

func (r *Results) warning(reason string, days []api.TrialDay, d daycheck.Doubt, leader, rival int) *api.DaysWarning {
	figures := func(of int, s daycheck.Split) api.DaysOfVariant {
		return api.DaysOfVariant{Variant: r.Variants[of].Variant, Samples: uint64(s.Inside.Trials), Rate: s.Inside.Rate(), OtherRate: s.Outside.Rate()}
	}
	return &api.DaysWarning{Reason: reason, From: days[d.End-1].Date, To: days[d.First].Date, Leader: figures(leader, d.Leader), Rival: figures(rival, d.Rival)}
}

func undecide(a *Anytime) { *a = either(*a, Anytime{PValue: 1}) }

func (r *Results) byDay(days []api.TrialDay, variant int) []daycheck.Count {
	counts, effect := make([]daycheck.Count, len(days)), r.counts[variant].dayEffect()
	for i, d := range days {
		for _, f := range d.Variants {
			if n := float64(f.Samples); f.Variant == r.Variants[variant].Variant {
				counts[i] = counts[i].Plus(daycheck.Count{Trials: n, Positives: float64(f.Positives), Spread: n * effect})
			}
		}
	}
	return counts
}
