package experiment

import (
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/daycheck"
)

// repeatErrors is the lead that must be left without the repeated yeses, in standard errors.
const repeatErrors = 2

// CheckRepeats withholds each verdict on the rate that rests on repeated yeses. Without a decision id,
// a click and its purchase are two samples, and one variant may send more events for a buyer.
func (r *Results) CheckRepeats(days []api.TrialDay) {
	champion := slices.IndexFunc(r.Variants, func(v VariantResult) bool { return v.Variant == Champion })
	for i := range r.Variants {
		v, leader, rival := &r.Variants[i], i, champion
		if v.Anytime.Direction() == 0 {
			continue
		}
		if v.Anytime.Lower < 0 {
			leader, rival = champion, i
		}
		ahead, repeated := r.withoutRepeats(days, leader)
		if behind, _ := r.withoutRepeats(days, rival); repeated && daycheck.Lead(ahead, behind) < repeatErrors {
			undecide(&v.Anytime)
			v.RepeatWarning, v.Significant = true, false
		}
	}
}

func (r *Results) withoutRepeats(days []api.TrialDay, variant int) (_ daycheck.Count, some bool) {
	var positives, repeats float64
	for _, d := range days {
		for _, f := range d.Variants {
			if f.Variant == r.Variants[variant].Variant {
				positives, repeats = positives+float64(f.Positives), repeats+float64(f.Repeated)
			}
		}
	}
	c := r.counts[variant]
	repeats *= float64(c.Positives) / max(positives, 1) // the days also have what is no sample
	n := float64(c.Samples) - repeats
	return daycheck.Count{Trials: n, Positives: float64(c.Positives) - repeats, Spread: n}, repeats > 0
}
