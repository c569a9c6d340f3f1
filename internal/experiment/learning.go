package experiment

import (
	"encoding/json"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

const sharedLearningWarning = "in this experiment the bandit also learns from a variant that can choose by data that the bandit does not see, or it explores for a bandit that explores less. " +
	"That can make it look worse than it is alone. Set learningConfig.filter.modelIdOnly of every bandit in the experiment to true, train them (or reset those with too few outcomes), and start a new experiment"

// WarnOfSharedLearning marks the bandits, given by their model ids, that learn from a
// variant that can choose by more data or that explore for another, and the verdicts against them. The first kind takes the rate of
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
			return h.and("shared_learning", "%s is a bandit that the outcomes of another variant can mislead, or that explores for another; set learningConfig.filter.modelIdOnly of every bandit to true, train them, and start a new experiment", name)
		}
	}
	return h
}

// LevelHiddenInputs is the level of the log from which a contextual bandit counts as misled by an endpoint.
const LevelHiddenInputs = 20

// LevelExploration is the level of the log from which a bandit counts that explores for its rival.
const LevelExploration = 22

// SeesMore reports whether a rival can choose by something that a bandit does not see. A bandit with
// arms sees nothing of a customer, and an endpoint may look customers up in its own data.
func SeesMore(rival, bandit decision.ModelType, level uint8) bool {
	if bandit == decision.ContextualBandit {
		return rival == decision.ExternalEndpoint && level >= LevelHiddenInputs
	}
	return bandit.HasArms() && !rival.HasArms()
}

// explores reports whether models of a type are bandits.
func explores(t decision.ModelType) bool { return t.HasArms() || t == decision.ContextualBandit }

// Learner is what a model's settings say of whose decisions it learns from, and of how much it explores.
type Learner struct {
	Filter struct {
		ModelIDOnly bool
		Families    decision.NameSet
	}
	kind        decision.ModelType
	family      string
	exploration float64 // of a bandit; comparable within its type
}

// ReadLearner reads settings that were checked when they were set.
func ReadLearner(kind decision.ModelType, family string, config, learningConfig []byte) *Learner {
	l, c := &Learner{kind: kind, family: family}, struct{ Epsilon, Exploration float64 }{0.1, 1} // the defaults
	if explores(kind) {
		_, _ = json.Unmarshal(learningConfig, l), json.Unmarshal(config, &c)
	}
	if l.exploration = c.Exploration; kind == decision.EpsilonGreedy {
		l.exploration = c.Epsilon
	}
	return l
}

// HarmedBy reports whether a bandit may look worse next to a rival than it is alone.
func (l *Learner) HarmedBy(rival *Learner, level uint8) bool {
	return SeesMore(rival.kind, l.kind, level) && l.learnsFrom(rival) || level >= LevelExploration && rival.exploresLess(l) && rival.learnsFrom(l)
}

// learnsFrom reports whether a bandit's filter admits decisions of another model, as learn.Spec.Admits does.
func (l *Learner) learnsFrom(other *Learner) bool {
	return !l.Filter.ModelIDOnly && (l.family == other.family || l.Filter.Families.Has(other.family) || l.Filter.Families.Has("*"))
}

// exploresLess reports whether both are bandits, and this one surely explores less. It then gets for free what the other pays for.
func (l *Learner) exploresLess(other *Learner) bool {
	return explores(l.kind) && explores(other.kind) && l.exploration < other.exploration && (l.exploration == 0 || l.kind == other.kind)
}
