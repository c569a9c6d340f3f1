package machine

import (
	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/evolve"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// Upgrade is what an upgrade made.
type Upgrade struct {
	Upgraded   *catalogue.Model      `json:"upgraded"`
	Experiment *catalogue.Experiment `json:"experiment"` // null unless asked for
}

// applyUpgradeModel decides again what the proposer decided: a model evolves by
// itself once, whichever node leads.
func applyUpgradeModel(m *Machine, ctx *entryContext, tenant string, c command.UpgradeModel) (Upgrade, error) {
	t, mr, err := m.runtime(tenant, c.ID)
	if err != nil {
		return Upgrade{}, err
	}
	old := mr.Record()
	if c.Auto {
		if to, ok := modelconfig.EvolvesTo(old); !ok || to != c.To {
			return Upgrade{}, decision.Errorf(decision.KindConflict, "the model does not evolve to %s, or did already", c.To)
		}
	}
	f := modelconfig.Upgraded(&old.Model, evolve.Key(old.Key, c.To, func(key string) bool { return m.Catalogue.HasKey(tenant, key) }), c.To)
	if err := modelconfig.CheckCreate(&f); err != nil {
		return Upgrade{}, err
	}
	spec, err := modelconfig.SpecOf(modelconfig.ModelOf(&f))
	if err != nil {
		return Upgrade{}, err
	}
	if c.ExperimentID != "" {
		if err := m.Catalogue.RoomForExperiment(tenant); err != nil {
			return Upgrade{}, err
		}
	}
	source, made, err := m.Catalogue.UpgradeModel(tenant, c.ID, c.NewID, &f, c.Auto, ctx.at)
	if err != nil {
		return Upgrade{}, err
	}
	done := Upgrade{Upgraded: &made.Model}
	mr.replace(source)
	next := m.start(made, actors.Initial{ID: made.ID, Spec: &spec, Index: ctx.index, At: m.evidenceTime(ctx)})
	m.Directory.put(next)
	m.keep(ctx, t, next, made.Version)
	if c.ExperimentID != "" {
		d := modelconfig.Comparison(m.Catalogue, tenant, &old.Model, &made.Model)
		if done.Experiment, err = m.Catalogue.CreateExperiment(tenant, c.ExperimentID, &d, 0, ctx.at); err != nil {
			return Upgrade{}, &decision.Error{Kind: decision.KindInternal, Op: "engine.Apply", Msg: "the experiment could not be made", Err: err}
		}
		m.refreshExperiments()
	}
	return done, nil
}

func upgradeDetails(c, _ any) any {
	return event.UpgradeDetails{From: c.(command.UpgradeModel).ID, Auto: c.(command.UpgradeModel).Auto}
}
