package experiment

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/api"
)

// Every run of days is tested, and at every look. So a difference must be clearErrors standard errors.
// A fall must also leave at most the share fallTo of the odds: with much traffic every weekend is clear.
const (
	clearErrors = 3.5
	fallErrors  = 3
	fallTo      = 0.75
)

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
		a, b := r.byDay(days, leader), r.byDay(days, other)
		reason := api.DaysBehind
		doubtful, found := behind(a, b)
		if !found {
			reason = api.DaysFell
			if doubtful, found = fell(a, b); !found {
				continue
			}
			if rest := a.outside(doubtful).anytime(b.outside(doubtful), r.level); rest.Direction() == 1 {
				continue // the verdict does not need these days
			}
		}
		figures := func(of int, s daySums) api.DaysOfVariant {
			in, out := s.inside(doubtful), s.outside(doubtful)
			return api.DaysOfVariant{Variant: r.Variants[of].Variant, Samples: in.Samples, Rate: rate(in), OtherRate: rate(out)}
		}
		v.DaysWarning = &api.DaysWarning{
			Reason: reason, From: days[doubtful.end-1].Date, To: days[doubtful.first].Date, Leader: figures(leader, a), Rival: figures(other, b),
		}
		undecide(&v.Anytime)
		if v.Value != nil && v.Value.Anytime.Direction() == direction { // lost yeses take their values along
			undecide(v.Value.Anytime)
		}
	}
}

func undecide(a *Anytime) { *a = either(*a, Anytime{PValue: 1}) }

// dayRun is the days first to end−1, counted from the newest.
type dayRun struct{ first, end int }

// daySums has at n what a variant had on the n newest days.
type daySums []Count

func (r *Results) byDay(days []api.TrialDay, variant int) daySums {
	sums := make(daySums, len(days)+1)
	sums[0].designEffect = r.dayEffects[variant]
	for i, d := range days {
		sums[i+1] = sums[i]
		for _, f := range d.Variants {
			if f.Variant == r.Variants[variant].Variant {
				sums[i+1].Samples += f.Samples
				sums[i+1].Positives += f.Positives
			}
		}
	}
	return sums
}

func (s daySums) inside(r dayRun) Count { return s[r.end].without(s[r.first]) }

func (s daySums) outside(r dayRun) Count { return s[len(s)-1].without(s.inside(r)) }

func (c Count) without(part Count) Count {
	return Count{Samples: c.Samples - part.Samples, Positives: c.Positives - part.Positives, designEffect: c.designEffect}
}

// behind returns the last days on which the leader is most clearly behind the other.
func behind(leader, other daySums) (run dayRun, found bool) {
	clearest := clearErrors
	for end := 1; end < len(leader)-1; end++ {
		if z := gap(other[end], leader[end]) / math.Sqrt(gapVariance(other[end], leader[end])); z > clearest {
			run, found, clearest = dayRun{0, end}, true, z
		}
	}
	return run, found
}

// fell returns the days on which the other's rate is most clearly below that of its other days, and the
// lead is larger. That is how lost acceptances look. A season moves both rates, and a leader that learns
// moves only its own.
func fell(leader, other daySums) (run dayRun, found bool) {
	clearest := float64(fallErrors)
	for end := 1; end < len(leader); end++ {
		for first := range end {
			r := dayRun{first, end}
			a, restA, b, restB := leader.inside(r), leader.outside(r), other.inside(r), other.outside(r)
			if odds(b)/odds(restB) > fallTo*min(odds(a)/odds(restA), 1) {
				continue
			}
			own := gap(restB, b) / math.Sqrt(gapVariance(restB, b))
			lead := (gap(a, b) - gap(restA, restB)) / math.Sqrt(gapVariance(a, b, restA, restB))
			if own > clearErrors && lead > clearest {
				run, found, clearest = r, true, lead
			}
		}
	}
	return run, found
}

func odds(c Count) float64 {
	return (float64(c.Positives) + 0.5) / (float64(c.Samples-c.Positives) + 0.5)
}

// gap returns the difference of two rates on the scale on which a rate's variance is 1/n, also near 0
// (F. J. Anscombe, Biometrika 35, 1948).
func gap(a, b Count) float64 {
	angle := func(c Count) float64 {
		return 2 * math.Asin(math.Sqrt((float64(c.Positives)/c.effect()+0.375)/(float64(c.Samples)/c.effect()+0.75)))
	}
	return angle(a) - angle(b)
}

// gapVariance returns the variance of gaps between the counts. It is infinite if one has no samples.
func gapVariance(counts ...Count) (variance float64) {
	for _, c := range counts {
		variance += c.effect() / float64(c.Samples)
	}
	return variance
}
