package learn

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Reward says how a model learns from decisions: how long outcomes may follow one, and
// whether one without a labelled outcome is learned as a negative.
type Reward struct {
	Window  decision.Time // in milliseconds
	Silence bool
}

// DefaultRewardWindow is an hour.
const DefaultRewardWindow = decision.Time(60 * 60 * 1000)

// AllFamilies in Filter.Families admits the outcomes of every family's decisions.
const AllFamilies = "*"

// admitsFamily reports whether the model learns from the decisions of a family; an
// outcome without a known family is everybody's.
func (s *Spec) admitsFamily(family string) bool {
	return family == "" || family == s.Family || s.Filter.Families.Has(family) || s.Filter.Families.Has(AllFamilies)
}

// LearnsSilence reports whether the model learns from decisions of a family that nobody
// answered.
func (s *Spec) LearnsSilence(family string) bool { return s.Reward.Silence && s.admitsFamily(family) }

// Labelled reports whether the decision of an outcome has a label with it.
func (s *Spec) Labelled(o *decision.Outcome) bool {
	_, _, labelled := s.labelOf(o.Type, o.Class)
	return labelled || !s.first(o)
}

// first reports whether no earlier outcome of the decision was a label: a decision has
// one, the first.
func (s *Spec) first(o *decision.Outcome) bool {
	for _, e := range o.Earlier {
		if _, _, labelled := s.labelOf(e.Type, e.Class); labelled {
			return false
		}
	}
	return true
}

// knows reports whether enough is known of the outcome to learn from it. Of a decision
// that was lost, silence will never be learned, so a model that learns from silence must
// not learn the outcome either: it would hear successes alone. The others learn from what
// the outcome brings, if it brings what they learn from. A rejoin is for the models that
// waited for it. A caller that takes the recorded outcome back passes its rejoin without Original.
// After an outage it is the successes that are missing.
func (s *Spec) knows(o *decision.Outcome) bool {
	if o.InOutage && s.Reward.Silence {
		return false
	}
	if o.Original != nil {
		recorded := o.AsRecorded()
		return s.Reward.Silence && recorded.Lost()
	}
	if !o.Lost() {
		return true
	}
	if s.Reward.Silence {
		return false
	}
	return s.Type.HasArms() || s.Type == decision.NeuralCF || len(o.Attributes)+len(o.Context)+len(o.OfferAttributes) > 0
}

// Misses reports whether the model would learn from an answer if its decision had been remembered,
// and does not.
func (s *Spec) Misses(modelID string, o *decision.Outcome) bool {
	if o.Original != nil || s.knows(o) {
		return false
	}
	inTime := *o
	inTime.Joined = true
	inTime.Earlier = slices.DeleteFunc(slices.Clone(o.Earlier), func(e decision.OutcomeKind) bool { return e.Type == decision.NoResponse })
	_, _, labels := s.Label(&inTime)
	return labels && s.Admits(modelID, &inTime)
}

// OfferApart reports whether the learner takes the offer's attributes by themselves; the
// others have them in the row, as in scoring.
func (s *Spec) OfferApart() bool { return s.Type == decision.ContextualBandit }

// mergeOver merges over, without the fields of some names, into row, whose memory it uses.
func mergeOver(row, over decision.Row, without []string) decision.Row {
	all := row
	if len(without) > 0 {
		all = decision.AppendWithout(row, over, without)
		over = all[len(row):]
	}
	n := len(all)
	all = decision.AppendMerged(all, row, over)
	return all[:copy(all, all[n:])]
}
