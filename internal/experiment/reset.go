package experiment

import "github.com/praetor-engine/praetor/api"

// CheckReset notes that a challenger was reset or restored at a time, if most of its samples in the days are
// of that day or before. Unless the experiment had ended by then, the challenger has no verdict.
func CheckReset(v *VariantResult, at api.Time, on api.Date, ended bool, days []api.TrialDay) {
	var before, after uint64
	for _, d := range days {
		for _, f := range d.Variants {
			switch {
			case f.Variant != v.Variant:
			case d.Date <= on:
				before += f.Samples
			default:
				after += f.Samples
			}
		}
	}
	if before <= after {
		return
	}
	if v.ResetAt = at; ended {
		return
	}
	undecide(&v.Anytime)
	if v.Value != nil && v.Value.Anytime != nil {
		undecide(v.Value.Anytime)
	}
}
