package experiment

import "slices"

const sharedLearningWarning = "in this experiment the bandit also learns from a variant that can choose by data that the bandit does not see. " +
	"That can make it worse than it is alone. Set its learningConfig.filter.modelIdOnly to true, train it (or reset it if it has too few outcomes), and start a new experiment"

// WarnOfSharedLearning marks the bandits, given by their model ids, that learn from a
// variant that can choose by more data, and the verdicts against them. Such a bandit takes the rate of
// an offer among chosen customers for its rate among all.
func (r *Results) WarnOfSharedLearning(bandits []string) {
	ofChampion := false // the champion comes before the challengers
	for i := range r.Variants {
		v := &r.Variants[i]
		if v.Variant == Holdout {
			continue
		}
		shares := slices.Contains(bandits, v.ModelID)
		if shares {
			v.SharedLearning = sharedLearningWarning
		}
		if v.Variant == Champion {
			ofChampion = shares
			continue
		}
		against := func(a *Anytime) bool {
			return a != nil && a.Conclusive && (ofChampion && a.Lower > 0 || shares && a.Upper < 0)
		}
		v.SharedLearningWarning = against(&v.Anytime) || v.Value != nil && against(v.Value.Anytime)
	}
}

// learningHolds adds the reason that another variant is such a bandit: alone it may be the best.
func learningHolds(h holds, r *Results, v *VariantResult) holds {
	for i := range r.Variants {
		if other := &r.Variants[i]; other != v && other.SharedLearning != "" {
			name := other.Variant
			if name == Champion {
				name = "the champion"
			}
			return h.and("shared_learning", "%s is a bandit that the outcomes of another variant can mislead; set its learningConfig.filter.modelIdOnly to true, train it, and start a new experiment", name)
		}
	}
	return h
}
