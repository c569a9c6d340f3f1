package catalogue

import "github.com/praetor-engine/praetor/internal/decision"

// Contests has the experiments of each model.
type Contests map[string][]*Experiment

// Add adds an experiment.
func (c Contests) Add(x *Experiment) {
	for _, id := range x.Models() {
		c[id] = append(c[id], x)
	}
}

// Window returns the models that share a reward window with a model, itself first, and that window: the
// longest of their own. Experiments that count and have a model in common have one window.
func (c Contests) Window(modelID string, counts func(*Experiment) bool, own func(modelID string) decision.Time) (models []string, window decision.Time) {
	models, seen := []string{modelID}, map[string]bool{modelID: true}
	for i := 0; i < len(models); i++ {
		window = max(window, own(models[i]))
		for _, x := range c[models[i]] {
			if !counts(x) {
				continue
			}
			for _, id := range x.Models() {
				if !seen[id] {
					models, seen[id] = append(models, id), true
				}
			}
		}
	}
	return models, window
}
