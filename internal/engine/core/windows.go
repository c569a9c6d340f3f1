package core

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

// trial is a time in which a model had the reward window of an experiment. It includes the pauses: a
// window that is taken too long leaves out more decisions, and biases nothing.
type trial struct{ from, to, window decision.Time }

// windows returns the reward window of an outcome's decision: that of the model that decided, or of
// its experiment at the time. The history has no windows, so they come from the present settings.
func (s *Source) windows() func(*decision.Outcome) decision.Time {
	d := &s.Machine.Directory
	s.Machine.RLock()
	all, _, _, _ := s.Machine.Catalogue.Experiments(s.TenantID, 0, catalogue.MaxExperiments) // none, if the tenant is gone
	s.Machine.RUnlock()
	known := map[string]decision.Time{} // so that all passes over the history agree
	windowOf := func(modelID string) decision.Time {
		mr := d.Models().Get(modelID)
		if mr == nil {
			return s.Spec.Reward.Window
		}
		if known[mr.ID] == 0 {
			known[mr.ID] = mr.Actor.Published().Spec.Reward.Window
		}
		return known[mr.ID]
	}
	all = slices.DeleteFunc(all, func(x *catalogue.Experiment) bool { return x.StartedAt == 0 })
	contests, trials := catalogue.Contests{}, map[string][]trial{}
	for _, x := range all {
		contests.Add(x)
	}
	for _, x := range all {
		t := trial{from: x.StartedAt / 1000 * 1000, to: x.EndedAt}
		_, t.window = contests.Window(x.ChampionModelID, func(other *catalogue.Experiment) bool { return overlap(x, other) }, windowOf)
		for _, id := range x.Models() {
			if t.window > windowOf(id) {
				trials[id] = append(trials[id], t)
			}
		}
	}
	return func(o *decision.Outcome) decision.Time {
		if !o.Joined {
			return s.Spec.Reward.Window
		}
		window := windowOf(o.ModelID)
		for _, t := range trials[o.ModelID] {
			if at, ok := o.DecidedAt(); ok && at >= t.from && (t.to == 0 || at <= t.to) {
				window = max(window, t.window)
			}
		}
		return window
	}
}

// overlap reports whether two experiments that were started ran at the same time.
func overlap(a, b *catalogue.Experiment) bool {
	return (a.EndedAt == 0 || b.StartedAt <= a.EndedAt) && (b.EndedAt == 0 || a.StartedAt <= b.EndedAt)
}
