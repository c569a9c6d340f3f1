package modelconfig

import (
	"encoding/json"
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// LevelFirstContact is the level of learningConfig.firstContact. The key is not in interactionFeatures,
// because older builds store unknown keys there: each node would begin to use it at its own upgrade.
const LevelFirstContact = 16

// readFirstContact reports whether counts are 0 without a history.
func readFirstContact(p *decision.Problems, value *string) bool {
	if value != nil && *value != "zero" && *value != "missing" {
		p.Addf("learningConfig.firstContact", `must be "zero" or "missing", got %.40q`, *value)
	}
	return value != nil && *value == "zero"
}

// FirstContact returns the firstContact of a learningConfig, nil if it has none.
func FirstContact(config json.RawMessage) *string {
	var c learningConfig
	_ = json.Unmarshal(config, &c) // SpecOf says what is wrong
	return c.FirstContact
}

// ChooseFirstContact adds learningConfig.firstContact to checked fields that leave it out. A model keeps
// its value, as its state was learned with it. A model that begins to learn counts gets "zero".
// For a new model, old has only the type and view is nil.
func ChooseFirstContact(old *catalogue.Model, view learn.View, f *catalogue.ModelFields, level uint8) {
	next := catalogue.With(old, f)
	if FirstContact(next.LearningConfig) != nil {
		return
	}
	value := FirstContact(old.LearningConfig)
	if value == nil {
		if level < LevelFirstContact || !Absent(f.ModelState) || !beginsToLearnCounts(old, next, view) {
			return
		}
		value = new("zero")
	}
	members := map[string]json.RawMessage{}
	if !Absent(next.LearningConfig) && json.Unmarshal(next.LearningConfig, &members) != nil {
		return // it is refused when it is applied
	}
	members["firstContact"], _ = json.Marshal(value) // neither can fail
	f.LearningConfig, _ = json.Marshal(members)
}

// beginsToLearnCounts reports whether a change gives a model its first count, and no rule,
// endpoint or state expects that count to be missing.
func beginsToLearnCounts(old, next *catalogue.Model, view learn.View) bool {
	if Stateless(old.ModelType) {
		return false
	}
	if v, ok := view.(learn.InputView); ok && slices.ContainsFunc(v.AppendInputs(nil), learn.IsCount) {
		return false
	}
	was, _ := SpecOf(old) // both were checked
	is, _ := SpecOf(next)
	return is.TakesCounts() && !was.TakesCounts()
}
