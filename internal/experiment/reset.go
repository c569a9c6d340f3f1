package experiment

import "github.com/praetor-engine/praetor/api"

// CheckReset notes that the model of v was reset, restored or replaced at a time, if most of its samples in the
// days are of that day or before. Unless the experiment had ended by then, a challenger has no verdict,
// and after a reset of the champion none has.
func (r *Results) CheckReset(v *VariantResult, at api.Time, on api.Date, ended bool, days []api.TrialDay) {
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
	if ended {
		if v.Variant != Champion { // a champion that has lost is often reset
			v.ResetAt = at
		}
		return
	}
	for i := range r.Variants {
		w := &r.Variants[i]
		if w == v || v.Variant == Champion && w.Variant != Holdout {
			w.ResetAt = max(w.ResetAt, at)
			if w.Variant != Champion {
				withdraw(w)
			}
		}
	}
}

func withdraw(v *VariantResult) {
	undecide(&v.Anytime)
	if v.Value != nil && v.Value.Anytime != nil {
		undecide(v.Value.Anytime)
	}
}
