package modelconfig

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// rivals is what the models of active experiments share, so that their decisions count equally: the
// longest of their reward windows, and whether silence is recorded. It is immutable.
type rivals struct {
	windows  map[string]decision.Time // by model
	families groups
}

// groups has, for each family, all families of its group.
type groups map[familyKey][]familyKey

// join makes one group of the groups of a and b.
func (g groups) join(a, b familyKey) {
	if a == b || slices.Contains(g[a], b) {
		return
	}
	for _, k := range []familyKey{a, b} {
		if g[k] == nil {
			g[k] = []familyKey{k}
		}
	}
	all := slices.Concat(g[a], g[b])
	for _, k := range all {
		g[k] = all
	}
}

// Share reads the active experiments. It must be called after every change of them, of their models
// or of the log's level.
func (f *SilentFamilies) Share(c *catalogue.Catalogue, specOf func(tenantID, modelID string) *learn.Spec) {
	if c.Settings().Level < catalogue.LevelOneWindow {
		f.rivals.Store(nil)
		return
	}
	r := &rivals{map[string]decision.Time{}, groups{}}
	all, own := catalogue.Contests{}, map[string]decision.Time{}
	c.EachActive(func(x catalogue.ActiveExperiment) {
		all.Add(x.Experiment)
		for _, v := range x.Plan.Variants {
			spec := specOf(x.TenantID, v.ModelID)
			own[v.ModelID] = spec.Reward.Window
			r.families.join(familyKey{x.TenantID, x.Family}, familyKey{x.TenantID, spec.Family})
		}
	})
	for id := range own {
		if r.windows[id] != 0 {
			continue
		}
		models, window := all.Window(id, func(*catalogue.Experiment) bool { return true }, func(id string) decision.Time { return own[id] })
		for _, id := range models {
			r.windows[id] = window
		}
	}
	f.rivals.Store(r)
}

// ChangeWindow takes a model's reward window before and after an update. If they differ, its
// experiments leave out the open decisions: their answers and their silence would count at different times.
func ChangeWindow(c *catalogue.Catalogue, modelID string, was, is, at decision.Time) {
	if was == is || c.Settings().Level < catalogue.LevelOneWindow {
		return
	}
	c.EachActive(func(x catalogue.ActiveExperiment) {
		if x.Uses(modelID) {
			c.LoseSilence(at, at, "", x.ID)
		}
	})
}

// Window returns the reward window of the decisions that a model makes now. It takes no lock.
func (f *SilentFamilies) Window(modelID string, spec *learn.Spec) decision.Time {
	if r := f.rivals.Load(); r != nil {
		return max(r.windows[modelID], spec.Reward.Window)
	}
	return spec.Reward.Window
}

// compared returns the families that experiments compare with a family, and itself; nil for none.
func (f *SilentFamilies) compared(tenantID, family string) []familyKey {
	if r := f.rivals.Load(); r != nil {
		return r.families[familyKey{tenantID, family}]
	}
	return nil
}

// Awaits reports whether an experiment between families still needs the silence of an outcome's
// decision, whatever the family's own models learn.
func (f *SilentFamilies) Awaits(tenantID, family string, o *decision.Outcome) bool {
	return f.compared(tenantID, family) != nil && !catalogue.Labels(o) && !o.Answered()
}
