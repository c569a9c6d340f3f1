package experiments

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/offers"
)

// checkDays withholds the verdicts that an experiment's days put in doubt. It leaves out the days that
// may have answers to an earlier split. It also leaves out those that lack silence: it is dated at
// the end of its reward window, so the first window has mostly yeses.
func (s *Experiments) checkDays(tenant string, x *catalogue.Experiment, r *experiment.Results) {
	days, window := s.ResultsByDay(tenant, x.ID), s.silenceWindow(tenant, x)
	if window > 0 || r.CountedSince != 0 {
		incomplete := decision.DateOf(max(x.StartedAt, decision.Time(r.CountedSince)) + window)
		days = slices.DeleteFunc(days, func(d offers.TrialDay) bool { return d.Date <= incomplete })
	}
	r.CheckDays(days)
}

// checkResets withholds the verdicts about models that are no longer what they were in most of the experiment.
func (s *Experiments) checkResets(tenant string, x *catalogue.Experiment, r *experiment.Results) {
	since := max(x.StartedAt, decision.Time(r.CountedSince))
	for i := range r.Variants {
		v := &r.Variants[i]
		mr, err := s.Machine.Directory.Find(tenant, v.ModelID)
		if err != nil || v.Variant == experiment.Holdout {
			continue
		}
		if at := mr.Record().ResetAt(); at > since {
			days := slices.DeleteFunc(s.ResultsByDay(tenant, x.ID), func(d offers.TrialDay) bool { return d.Date < decision.DateOf(since) })
			r.CheckReset(v, at, decision.DateOf(at), x.EndedAt != 0 && x.EndedAt < at, days)
		}
	}
}

// silenceWindow returns the longest reward window of an experiment's models whose silence is recorded, else 0.
func (s *Experiments) silenceWindow(tenant string, x *catalogue.Experiment) (window decision.Time) {
	silent := s.Machine.Directory.SilentFamilies()
	for _, id := range x.Models() {
		if mr, err := s.Machine.Directory.Find(tenant, id); err == nil {
			if spec := mr.Actor.Published().Spec; spec != nil && silent.Has(tenant, spec.Family) {
				window = max(window, silent.Window(id, spec))
			}
		}
	}
	return window
}
