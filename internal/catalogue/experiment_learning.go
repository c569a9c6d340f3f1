package catalogue

import (
	"encoding/json"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// levelSharedLearning is the level of the log from which an experiment stores its sharedLearning.
const levelSharedLearning = 18

// levelHiddenInputs is the level of the log from which a contextual bandit counts as misled by an endpoint.
const levelHiddenInputs = 20

// sharedLearning is what sharingBandits found before the last change of one of an experiment's models.
// A new filter does not repair the samples, so it must not end the warning and release a promotion.
type sharedLearning struct {
	Bandits []string `json:"bandits,omitempty"` // model ids; never changed in place
	Final   bool     `json:"final,omitempty"`   // the experiment had ended: later settings say nothing about it
}

// sharingBandits returns the ids of an experiment's bandits that learn, or have learned,
// from a variant that can mislead them. Variants without traffic are left out.
func (t *tenant) sharingBandits(x *experimentRecord, level uint8) []string {
	ids := slices.Clone(x.shared.Bandits)
	if x.shared.Final {
		return ids
	}
	var serving []*ModelRecord
	for _, v := range x.plan.Variants {
		if m := t.models[v.ModelID]; m != nil && v.First < v.End {
			serving = append(serving, m)
		}
	}
	for _, m := range serving {
		misleads := func(rival *ModelRecord) bool {
			return seesMore(rival.ModelType, m.ModelType, level) && m.learnsFrom(rival)
		}
		if !slices.Contains(ids, m.ID) && slices.ContainsFunc(serving, misleads) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// seesMore reports whether a rival can choose by something that a bandit does not see. A bandit with
// arms sees nothing of a customer, and an endpoint may look customers up in its own data.
func seesMore(rival, bandit decision.ModelType, level uint8) bool {
	if bandit == decision.ContextualBandit {
		return rival == decision.ExternalEndpoint && level >= levelHiddenInputs
	}
	return bandit.HasArms() && !rival.HasArms()
}

// learnsFrom reports whether the model's filter admits decisions of another model, as learn.Spec.Admits does.
func (m *ModelRecord) learnsFrom(other *ModelRecord) bool {
	var config struct {
		Filter struct {
			ModelIDOnly bool
			Families    []string
		}
	}
	_ = json.Unmarshal(m.LearningConfig, &config) // checked when it was set
	f := config.Filter
	return !f.ModelIDOnly && (m.Family == other.Family || slices.Contains(f.Families, other.Family) || slices.Contains(f.Families, "*"))
}

// storeSharedLearning must be called before a model is updated or deleted.
func (t *tenant) storeSharedLearning(modelID string, level uint8) {
	if level < levelSharedLearning {
		return
	}
	isBandit := func(v experiment.Variant) bool {
		m := t.models[v.ModelID]
		return m != nil && seesMore(decision.ExternalEndpoint, m.ModelType, level)
	}
	for _, x := range t.experiments {
		if x.StartedAt != 0 && x.Uses(modelID) && slices.ContainsFunc(x.plan.Variants, isBandit) {
			x.shared = sharedLearning{Bandits: t.sharingBandits(x, level), Final: !x.running()}
		}
	}
}
