package machine

import (
	"fmt"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/evolve"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// Upgrade is what an upgrade made.
type Upgrade struct {
	Upgraded   *catalogue.Model      `json:"upgraded"`
	Experiment *catalogue.Experiment `json:"experiment"` // null unless asked for
}

// upgraded returns the fields of the model that a model is upgraded to. Its
// configuration is its type's own, so the new one has the defaults.
func upgraded(old *catalogue.Model, key string, to decision.ModelType) catalogue.ModelFields {
	f := catalogue.FieldsOf(old)
	return catalogue.ModelFields{
		Key: &key, ModelType: &to, Name: f.Name, Description: f.Description, TargetField: f.TargetField, TargetSchemaKey: f.TargetSchemaKey,
		Predictors: f.Predictors, LearningConfig: f.LearningConfig, OutcomeWeights: f.OutcomeWeights,
		InteractionFeatures: f.InteractionFeatures, EvolutionConfig: f.EvolutionConfig, Family: f.Family,
	}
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
	f := upgraded(&old.Model, evolve.Key(old.Key, c.To, func(key string) bool { return m.Catalogue.HasKey(tenant, key) }), c.To)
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
	next := m.start(made, actors.Initial{ID: made.ID, Spec: &spec, Index: ctx.index})
	m.Directory.put(next)
	m.keep(ctx, t, next, made.Version)
	if c.ExperimentID != "" {
		d := m.comparison(tenant, &old.Model, &made.Model)
		if done.Experiment, err = m.Catalogue.CreateExperiment(tenant, c.ExperimentID, &d, 0, ctx.at); err != nil {
			return Upgrade{}, &decision.Error{Kind: decision.KindInternal, Op: "engine.Apply", Msg: "the experiment could not be made", Err: err}
		}
		m.refreshExperiments()
	}
	return done, nil
}

// comparison defines the experiment of a model and what it was upgraded to. Its
// name and key identify them and are cut where they would be too long.
func (m *Machine) comparison(tenant string, old, made *catalogue.Model) experiment.Definition {
	d := experiment.Between(old.ID, made.ID)
	suffix := fmt.Sprintf(": Champion vs %s Upgrade", tierNames[made.ModelType])
	d.Name = shortened(old.Name, modelconfig.MaxNameLength-utf8.RuneCountInString(suffix)) + suffix
	key := shortened(made.Key, modelconfig.MaxNameLength-10)
	d.Key = key
	for n := 2; m.Catalogue.ExperimentID(tenant, d.Key) != ""; n++ {
		d.Key = fmt.Sprintf("%s-%d", key, n)
	}
	return d
}

// tierNames are the rungs of the ladder for people.
var tierNames = map[decision.ModelType]string{
	decision.Bayesian: "Bayesian", decision.LogisticRegression: "Logistic Regression", decision.GradientBoosted: "Gradient Boosted",
}

// shortened returns at most the first characters of a text.
func shortened(s string, most int) string {
	if r := []rune(s); len(r) > most {
		return string(r[:most])
	}
	return s
}

func upgradeDetails(c, _ any) any {
	return event.UpgradeDetails{From: c.(command.UpgradeModel).ID, Auto: c.(command.UpgradeModel).Auto}
}
