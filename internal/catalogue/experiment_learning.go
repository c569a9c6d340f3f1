package catalogue

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// levelSharedLearning is the level of the log from which an experiment stores its sharedLearning.
const levelSharedLearning = 18

// sharedLearning is what sharingBandits found before the last change of one of an experiment's models.
// A new filter does not repair the samples, so it must not end the warning and release a promotion.
type sharedLearning struct {
	Bandits []string `json:"bandits,omitempty"` // model ids; never changed in place
	Final   bool     `json:"final,omitempty"`   // the experiment had ended: later settings say nothing about it
}

// sharingBandits returns the ids of an experiment's bandits that learn, or have learned,
// from a variant that can mislead them, or that explore for one. Variants without traffic are left out.
func (t *tenant) sharingBandits(x *experimentRecord, level uint8, read learners) []string {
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
		harms := func(rival *ModelRecord) bool { return read.of(m).HarmedBy(read.of(rival), level) }
		if !slices.Contains(ids, m.ID) && slices.ContainsFunc(serving, harms) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// learners remembers what was read of models, as many experiments may have the same ones.
type learners map[*ModelRecord]*experiment.Learner

func (read learners) of(m *ModelRecord) *experiment.Learner {
	if read[m] == nil {
		read[m] = experiment.ReadLearner(m.ModelType, m.Family, m.Config, m.LearningConfig)
	}
	return read[m]
}

// storeSharedLearning must be called before a model is updated or deleted.
func (t *tenant) storeSharedLearning(modelID string, level uint8) {
	if level < levelSharedLearning {
		return
	}
	isBandit := func(v experiment.Variant) bool {
		m := t.models[v.ModelID]
		return m != nil && experiment.SeesMore(decision.ExternalEndpoint, m.ModelType, level)
	}
	read := learners{}
	for _, x := range t.experiments {
		if x.StartedAt != 0 && x.Uses(modelID) && slices.ContainsFunc(x.plan.Variants, isBandit) {
			x.shared = sharedLearning{Bandits: t.sharingBandits(x, level, read), Final: !x.running()}
		}
	}
}
