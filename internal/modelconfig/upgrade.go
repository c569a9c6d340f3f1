package modelconfig

import (
	"fmt"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// Upgraded returns the fields of the model that a model is upgraded to. Its
// configuration is its type's own, so the new one has the defaults.
func Upgraded(old *catalogue.Model, key string, to decision.ModelType) catalogue.ModelFields {
	f := catalogue.FieldsOf(old)
	return catalogue.ModelFields{
		Key: &key, ModelType: &to, Name: f.Name, Description: f.Description, TargetField: f.TargetField, TargetSchemaKey: f.TargetSchemaKey,
		Predictors: f.Predictors, LearningConfig: f.LearningConfig, OutcomeWeights: f.OutcomeWeights,
		InteractionFeatures: f.InteractionFeatures, EvolutionConfig: f.EvolutionConfig, Family: f.Family,
	}
}

// Comparison defines the experiment of a model and what it was upgraded to. Its
// name and key identify them and are cut where they would be too long.
func Comparison(c *catalogue.Catalogue, tenant string, old, made *catalogue.Model) experiment.Definition {
	d := experiment.Between(old.ID, made.ID)
	suffix := fmt.Sprintf(": Champion vs %s Upgrade", tierNames[made.ModelType])
	d.Name = shortened(old.Name, MaxNameLength-utf8.RuneCountInString(suffix)) + suffix
	key := shortened(made.Key, MaxNameLength-10)
	d.Key = key
	for n := 2; c.ExperimentID(tenant, d.Key) != ""; n++ {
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
