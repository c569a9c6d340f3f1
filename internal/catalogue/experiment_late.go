package catalogue

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// levelLate is the level of the log from which late answers are counted.
const levelLate = 11

// Unjoined is an outcome whose decision was not found.
type Unjoined struct {
	*decision.Outcome
	// First is when the first outcome of its decision was recorded, Now when this one is.
	First, Now decision.Time
	// EarlierFamily is that of its decision's earlier outcomes, "" if it is not known.
	EarlierFamily string
}

// CountLate counts an outcome for the active experiments if it came after its decision's reward window.
// It returns the model for which it is a late success, "" for none. windowOf returns the reward window of a
// model's decisions, and whether their silence is recorded.
func (u Unjoined) CountLate(c *Catalogue, tenantID string, windowOf func(modelID string) (decision.Time, bool)) (modelID string) {
	t := c.tenants[tenantID]
	if t == nil || c.settings.Level < levelLate || u.Class == decision.Neutral && !c.mayBeMoney(u.Outcome) {
		return ""
	}
	l := experiment.Late{Positive: u.Class == decision.Positive, Label: u.Class != decision.Neutral && !slices.ContainsFunc(u.Earlier, isReported)}
	if l.Positive && u.HasValue && !u.Follows([]string{u.Type}) { // a second one may be a retry
		l.Value = u.ConversionValue
	} else if c.mayBeMoney(u.Outcome) {
		l.Uncounted = u.ConversionValue
	}
	modelID = t.decider(u.ModelID, cmp.Or(u.Family, u.EarlierFamily))
	for _, x := range t.active {
		i, hash := x.placeOf(u.Outcome, c.settings.Level)
		if i < 0 {
			continue
		}
		m := t.models[x.plan.Variants[i].ModelID]
		if m == nil || u.Family != "" && u.Family != m.Family {
			continue
		}
		modelID = m.ID
		window, silence := windowOf(modelID)
		decided, late := u.decided(window, x.forgot(u.Outcome))
		if late && x.began(decided, u.Now, c.settings.Level) && x.recount.counts(hash, decided, u.Lost(), window) {
			l.Silent = silence
			x.tallyOf(i, u.Outcome, c.settings.Level).AddLate(hash, l)
		}
	}
	if t.models[modelID] == nil || !l.Label || !l.Positive {
		return ""
	}
	window, _ := windowOf(modelID)
	if _, late := u.decided(window, false); !late {
		return ""
	}
	return modelID
}

func isReported(k decision.OutcomeKind) bool { return k.Answers() && k.Type != decision.NoResponse }

// decided returns when the decision was made, and whether the outcome is late. One that is not may be of a
// decision that a crash lost. A client's id has no time, so the decision is taken to be a window older than its
// first outcome. Unless it is known to be forgotten, it may be of another system, and counts as a sample.
func (u Unjoined) decided(window decision.Time, forgotten bool) (at decision.Time, late bool) {
	id, own := decision.ParseDecisionID(u.DecisionID)
	if !own {
		return u.First - window, forgotten || u.Answered()
	}
	at = decision.Time(id.Seconds) * 1000
	return at, u.Now >= at+window || u.Follows([]string{decision.NoResponse})
}

// decider returns the model that an outcome names, else the champion or the only model of its family.
func (t *tenant) decider(modelID, family string) string {
	if modelID != "" || family == "" {
		return modelID
	}
	if f := t.families[family]; f != nil && len(f.members) == 1 {
		return f.members[0]
	}
	return t.champion(family)
}

// forgot reports whether an outcome is of a decision with a client's id that is not remembered any more.
// Where the client has never named a ranking of the experiment, its ids are those of another system.
func (x *experimentRecord) forgot(o *decision.Outcome) bool {
	return x.clientIDs && !o.Joined && o.DecisionID != "" && o.ImportID == ""
}

// countedAsRecorded reports whether an outcome is the rejoin of one that counted without its decision.
func (x *experimentRecord) countedAsRecorded(o *decision.Outcome) bool {
	if o.Original == nil {
		return false
	}
	recorded := o.AsRecorded()
	return !recorded.Lost() && !x.forgot(&recorded)
}
