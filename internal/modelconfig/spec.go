// Package modelconfig reads and checks the configuration of models: what a client may set,
// and what learners make of it.
package modelconfig

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// learningConfig is the part of a model's learningConfig that this engine reads.
type learningConfig struct {
	AutoLearn     bool         `json:"autoLearn"`
	Filter        learn.Filter `json:"filter"`
	FirstContact  *string      `json:"firstContact"`
	LearnMode     string       `json:"learnMode"`
	LearnSchedule *string      `json:"learnSchedule"`
	Reward        rewardConfig `json:"reward"`
}

// rewardConfig is learningConfig.reward.
type rewardConfig struct {
	Window  *string `json:"window"`  // how long outcomes may follow a decision, such as "1h"
	Silence *string `json:"silence"` // "negative" or "ignore"
}

// The bounds of a reward window.
const (
	minRewardWindow = time.Second
	maxRewardWindow = 7 * 24 * time.Hour
)

// readReward reads how a model learns from decisions. A contextual bandit learns from
// silence unless its owner says otherwise.
func readReward(p *decision.Problems, t decision.ModelType, c *rewardConfig) learn.Reward {
	r := learn.Reward{Window: learn.DefaultRewardWindow, Silence: t == decision.ContextualBandit}
	if c.Window != nil {
		w, err := time.ParseDuration(*c.Window)
		if err != nil || w < minRewardWindow || w > maxRewardWindow {
			p.Addf("learningConfig.reward.window", `must be a duration from 1s to 168h, such as "1h", got %.40q`, *c.Window)
		}
		r.Window = decision.Time(w / time.Millisecond)
	}
	if c.Silence != nil {
		if *c.Silence != "negative" && *c.Silence != "ignore" {
			p.Addf("learningConfig.reward.silence", `must be "negative" or "ignore", got %.40q`, *c.Silence)
		}
		r.Silence = *c.Silence == "negative"
	}
	return r
}

// interactionConfig is a model's interactionFeatures.
type interactionConfig struct {
	// Features names the interaction features that are inputs of the model,
	// with or without the prefix "interaction.".
	Features []string `json:"features"`
}

const interactionPrefix = "interaction."

// SpecOf reads a model's configuration into what its learner needs. Every
// problem is named by its path.
func SpecOf(m *catalogue.Model) (learn.Spec, error) {
	var p decision.Problems
	spec := learn.Spec{Type: m.ModelType, Config: m.Config, Family: cmp.Or(m.Family, m.Name)}
	if m.TargetField != nil {
		spec.TargetField = *m.TargetField
	}
	spec.Predictors = readPredictors(&p, m.Predictors)
	spec.OutcomeWeights = readWeights(&p, m.OutcomeWeights)
	var lc learningConfig
	if readInto(&p, "learningConfig", m.LearningConfig, &lc) {
		spec.AutoLearn, spec.Filter = lc.AutoLearn, lc.Filter
		spec.Reward = readReward(&p, m.ModelType, &lc.Reward)
		spec.ZeroCounts = readFirstContact(&p, lc.FirstContact)
		if readLearnMode(&p, &lc) != nil && m.ModelType == decision.ExternalEndpoint {
			p.Addf("learningConfig.learnMode", "a model of type %s cannot be trained", m.ModelType)
		}
	}
	evidence.ReadConfig(m.LearningConfig, &p)
	var ic interactionConfig
	if readInto(&p, "interactionFeatures", m.InteractionFeatures, &ic) {
		spec.InteractionInputs = readInteractionInputs(&p, ic.Features)
		if m.ModelType == decision.ContextualBandit && len(spec.InteractionInputs) > 0 {
			p.Addf("interactionFeatures.features", "must be empty for a model of type %s; send what is known of the customer as customerAttributes", m.ModelType)
		}
	}
	return spec, p.Err()
}

// EvidenceOf is how the evidence of a model with a spec is stored; SpecOf has checked it.
func EvidenceOf(m *catalogue.Model, spec *learn.Spec) evidence.Config {
	var p decision.Problems
	c := evidence.ReadConfig(m.LearningConfig, &p)
	t, ok := types.Of(m.ModelType)
	c.Learns = ok && t.Learns(spec)
	return c
}

func Absent(raw json.RawMessage) bool { return len(raw) == 0 || bytes.Equal(raw, []byte("null")) }

// readInto decodes an object into v; an absent one leaves v as it is.
func readInto(p *decision.Problems, path string, raw json.RawMessage, v any) bool {
	if Absent(raw) {
		return true
	}
	if err := json.Unmarshal(raw, v); err != nil {
		p.AddError(path, JSONProblem(path, err))
		return false
	}
	return true
}

// JSONProblem turns a decoding error into one that names the field's path.
func JSONProblem(path string, err error) error {
	if t, ok := err.(*json.UnmarshalTypeError); ok {
		if t.Field != "" {
			path += "." + t.Field
		}
		return decision.Invalid(path, "must be %s, got a JSON %s", kindWords(t.Type.Kind().String()), t.Value)
	}
	return decision.Invalid(path, "%v", err)
}

func kindWords(kind string) string {
	switch kind {
	case "bool":
		return "true or false"
	case "slice":
		return "an array"
	case "map", "struct":
		return "an object"
	case "string":
		return "a string"
	}
	return "a number"
}

// readPredictors reads items that are strings or {field, selected?, importance?}.
func readPredictors(p *decision.Problems, raw json.RawMessage) []learn.Predictor {
	if Absent(raw) {
		return nil
	}
	var items []json.RawMessage
	if !readInto(p, "predictors", raw, &items) {
		return nil
	}
	all := make([]learn.Predictor, len(items))
	for i, item := range items {
		path := Indexed("predictors", i)
		if len(item) > 0 && item[0] == '"' {
			readInto(p, path, item, &all[i].Field)
		} else if len(item) == 0 || item[0] != '{' {
			p.Addf(path, "must be a field's name or an object with a field, got %.40s", item)
			continue
		} else if !readInto(p, path, item, &all[i]) {
			continue
		}
		if all[i].Field == "" || len(all[i].Field) > MaxNameLength {
			p.Addf(path+".field", "must have 1 to %d characters", MaxNameLength)
		}
	}
	return all
}

func readWeights(p *decision.Problems, raw json.RawMessage) map[string]float64 {
	if Absent(raw) {
		return nil
	}
	weights := map[string]float64{}
	readInto(p, "outcomeWeights", raw, &weights)
	return weights
}

func readInteractionInputs(p *decision.Problems, names []string) []string {
	var all []string
	for i, name := range names {
		full := interactionPrefix + strings.TrimPrefix(name, interactionPrefix)
		if !slices.Contains(decision.InteractionFeatures, full) {
			p.Addf(Indexed("interactionFeatures.features", i), "must be one of %s, got %q",
				strings.Join(decision.InteractionFeatures, ", "), name)
			continue
		}
		if !slices.Contains(all, full) {
			all = append(all, full)
		}
	}
	slices.Sort(all)
	return all
}

// Shown returns the model as it may be shown: without the secrets of its
// configuration.
func Shown(m *catalogue.Model) catalogue.Model {
	shown := *m
	if t, ok := types.Of(m.ModelType); ok && t.Redact != nil {
		shown.Config = t.Redact(m.Config)
	}
	return shown
}

// KeepSecrets puts the stored secrets where an update has their placeholders.
func KeepSecrets(old *catalogue.Model, f *catalogue.ModelFields) error {
	t, ok := types.Of(old.ModelType)
	if !ok || t.KeepSecrets == nil || f.Config == nil {
		return nil
	}
	config, err := t.KeepSecrets(old.Config, f.Config)
	if err == nil {
		f.Config = config
	}
	return err
}
