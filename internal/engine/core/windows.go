package core

import (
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
	trials := map[string][]trial{}
	for _, x := range all {
		if x.StartedAt == 0 {
			continue
		}
		t, models := trial{from: x.StartedAt / 1000 * 1000, to: x.EndedAt}, []string{x.ChampionModelID}
		if mr := d.Models().Get(x.ChampionModelID); mr != nil && x.EndedAt == 0 {
			t.window = d.SilentFamilies().Window(mr.ID, mr.Actor.Published().Spec)
		}
		for _, c := range x.Challengers {
			models = append(models, c.ModelID)
		}
		for _, id := range models {
			t.window = max(t.window, windowOf(id))
		}
		for _, id := range models {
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
