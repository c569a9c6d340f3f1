package experiments

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/offers"
)

// checkDays withholds the verdicts that an experiment's days put in doubt. It leaves out the days that
// may have answers to an earlier split. It also leaves out those that lack silence: it is dated at
// the end of its reward window, so the first window has mostly yeses.
func (s *Experiments) checkDays(tenant string, x *catalogue.Experiment, r *experiment.Results, at decision.Time) {
	days := s.ResultsByDay(tenant, x.ID)
	r.CheckRepeats(days)
	longest, window := s.windows(tenant, x)
	if window > 0 || r.CountedSince != 0 {
		incomplete := decision.DateOf(max(x.StartedAt, decision.Time(r.CountedSince)) + window)
		days = slices.DeleteFunc(days, func(d offers.TrialDay) bool { return d.Date <= incomplete })
	}
	r.CheckDays(days)
	open := decision.DateOf(cmp.Or(x.EndedAt, at) - longest)
	r.CheckValueDays(open)
	r.CheckOrder(days, open)
}

// checkEarly withholds the verdicts that slow yeses could change. Where silence is recorded, all samples have waited for them.
func (s *Experiments) checkEarly(tenant string, x *catalogue.Experiment, r *experiment.Results, at decision.Time) {
	if window, silence := s.windows(tenant, x); silence == 0 {
		r.CheckEarly(max(int64(x.StartedAt), r.CountedSince), int64(cmp.Or(x.EndedAt, at)), int64(window))
	}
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

// windows returns the longest reward window of an experiment's models, and that of those whose silence is recorded.
func (s *Experiments) windows(tenant string, x *catalogue.Experiment) (all, silence decision.Time) {
	silent := s.Machine.Directory.SilentFamilies()
	for _, id := range x.Models() {
		if mr, err := s.Machine.Directory.Find(tenant, id); err == nil {
			if spec := mr.Actor.Published().Spec; spec != nil {
				window := silent.Window(id, spec)
				if all = max(all, window); silent.Has(tenant, spec.Family) {
					silence = max(silence, window)
				}
			}
		}
	}
	return all, silence
}
