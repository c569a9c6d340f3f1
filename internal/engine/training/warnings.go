package training

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// rareRate is the rate of successes below which the defaults of two types score new values much
// too high: at this rate bayesian 4.7 times and online_learner 1.4 times (docs/learners.md).
const rareRate = 0.1

// RareSuccesses says what a model's config scores too high at a rate of successes, and which key
// mends it. It is empty if the config fits.
func RareSuccesses(spec *learn.Spec, rate float64) string {
	var config struct {
		Smoothing        string  `json:"smoothing"`
		BiasLearningRate float64 `json:"biasLearningRate"`
		Optimizer        string  `json:"optimizer"`
		Normalize        *bool   `json:"normalize"`
	}
	_ = json.Unmarshal(spec.Config, &config) // it was checked when it was set
	ftrl := config.Optimizer == "ftrl" || config.Optimizer == "" && (config.Normalize == nil || *config.Normalize)
	switch {
	case rate <= 0 || rate >= rareRate:
	case spec.Type == decision.Bayesian && config.Smoothing != "prior":
		return fmt.Sprintf(`%.2g %% of the rows are successes, and a new or rare value of an attribute scores up to 50 %%; set config.smoothing to "prior"`, 100*rate)
	case spec.Type == decision.OnlineLearner && ftrl && config.BiasLearningRate == 0:
		return fmt.Sprintf("%.2g %% of the rows are successes, so new offers, and new or missing categories, score too high; set config.biasLearningRate to 0.5", 100*rate)
	}
	return ""
}

// warnings says where a trained model's configuration does not fit its data, and what to change.
func warnings(spec *learn.Spec, m *learn.Metrics) []string {
	rate := m.PositiveRate
	if rate <= 0 || rate >= 1 {
		return nil
	}
	if rare := RareSuccesses(spec, rate); rare != "" {
		return []string{rare + " and train again"}
	}
	if m.Evaluation == learn.EvaluationInSample && m.AUC > 0.5 && spec.Type != decision.Scorecard { // a scorecard is not fitted
		return []string{"there are too few rows to hold some out, so these figures are of the training's own rows and too good; train on more rows before you promote the model"}
	}
	constant := -rate*math.Log(rate) - (1-rate)*math.Log1p(-rate) // the log-loss of the rate as every score
	if spec.Type == decision.GradientBoosted && m.Evaluation == learn.EvaluationHoldout && m.LogLoss > constant {
		return []string{fmt.Sprintf("the trees overfit, or the inputs say nothing: their held-out log-loss is %.4f, that of one score for all %.4f; "+
			`try a smaller model, such as the config {"numTrees":50,"numLeaves":4,"minDataInLeaf":200}`, m.LogLoss, constant)}
	}
	return nil
}

// firstContactWarnings is for a model that cannot learn the rate of a first contact. Trees learn it
// as the branch of a missing value.
func firstContactWarnings(spec *learn.Spec) []string {
	if spec.ZeroCounts || !spec.TakesCounts() || !slices.Contains([]decision.ModelType{decision.Bayesian, decision.LogisticRegression, decision.OnlineLearner}, spec.Type) {
		return nil
	}
	return []string{"the counts of interactionFeatures are missing at a first contact, so it can score below a repeated one; " +
		`set learningConfig.firstContact to "zero" and train again`}
}

// silenceWarnings is for a model that counts successes at once and silence a window later, in its
// learner or in blend. That happens only below command.LevelEvidence.
func silenceWarnings(spec *learn.Spec, blends bool) []string {
	t, ok := types.Of(spec.Type)
	if !ok || !spec.Reward.Silence || !blends && !(t.Learns(spec) && t.WaitsForLevel(spec)) {
		return nil
	}
	return []string{"the model counts successes at once and silence only after the reward window, so scores are far too high after traffic begins or grows, " +
		"and after a training; this ends when the upgrade of the cluster is complete"}
}
