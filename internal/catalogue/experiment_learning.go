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
func (t *tenant) sharingBandits(x *experimentRecord, level uint8, read filters) []string {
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
			return seesMore(rival.ModelType, m.ModelType, level) && read.learnsFrom(m, rival)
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

// sources is the part of a model's filter that says whose decisions it learns from.
type sources struct {
	ModelIDOnly bool
	Families    decision.NameSet
}

// filters remembers the sources of models, as many experiments may have the same ones.
type filters map[*ModelRecord]sources

// learnsFrom reports whether a model's filter admits decisions of another model, as learn.Spec.Admits does.
func (read filters) learnsFrom(m, other *ModelRecord) bool {
	f, known := read[m]
	if !known {
		var config struct{ Filter sources }
		_ = json.Unmarshal(m.LearningConfig, &config) // checked when it was set
		f, read[m] = config.Filter, config.Filter
	}
	return !f.ModelIDOnly && (m.Family == other.Family || f.Families.Has(other.Family) || f.Families.Has("*"))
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
	read := filters{}
	for _, x := range t.experiments {
		if x.StartedAt != 0 && x.Uses(modelID) && slices.ContainsFunc(x.plan.Variants, isBandit) {
			x.shared = sharedLearning{Bandits: t.sharingBandits(x, level, read), Final: !x.running()}
		}
	}
}
