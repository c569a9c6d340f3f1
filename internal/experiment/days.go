package experiment

import (
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/daycheck"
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
			continue
		}
		leader, other := i, champion
		if v.Anytime.Lower < 0 {
			leader, other = champion, i
		}
		count := func(of int, c daycheck.Count) Count {
			return Count{Samples: uint64(c.Trials), Positives: uint64(c.Positives), designEffect: r.counts[of].dayEffect()}
		}
		pair := daycheck.Pair{Leader: r.byDay(days, leader), Rival: r.byDay(days, other), Shows: func(a, b daycheck.Count) bool {
			rest := count(leader, a).anytime(count(other, b), r.level)
			return rest.Direction() == 1
		}}
		reason := api.DaysFell
		d, found := pair.Check()
		if found && d.Behind {
			reason = api.DaysBehind
		}
		if !found {
			pair, dispersion := pair, r.dispersion
			if r.Answers.PValue >= alpha { // the days have the excess too, which the whole does not show
				pair.Rivals, dispersion = withoutSign, max(dispersion, r.counts[leader].wholeDispersion, r.counts[other].wholeDispersion)
			}
			reason = api.DaysMissing
			d, found = pair.Missing(r.buckets[other]/(r.buckets[leader]+r.buckets[other]), dispersion)
		}
		if !found {
			reason = api.DaysFaded
			d, found = pair.Faded()
		}
		if !found {
			continue
		}
		figures := func(of int, s daycheck.Split) api.DaysOfVariant {
			return api.DaysOfVariant{Variant: r.Variants[of].Variant, Samples: uint64(s.Inside.Trials), Rate: s.Inside.Rate(), OtherRate: s.Outside.Rate()}
		}
		v.DaysWarning = &api.DaysWarning{
			Reason: reason, From: days[d.End-1].Date, To: days[d.First].Date, Leader: figures(leader, d.Leader), Rival: figures(other, d.Rival),
		}
		undecide(&v.Anytime)
		if v.Value != nil && v.Value.Anytime.Direction() == direction { // lost yeses take their values along
			undecide(v.Value.Anytime)
		}
	}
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
