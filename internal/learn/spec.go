package learn

import (
	"encoding/json"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Spec is everything a model's owner configured that its learner needs.
type Spec struct {
	Type           decision.ModelType
	Config         json.RawMessage // the API's config object; nil is {}
	Predictors     []Predictor     // none: every attribute is a predictor
	TargetField    string          // never a predictor
	OutcomeWeights map[string]float64
	AutoLearn      bool // learningConfig.autoLearn
	Filter         Filter
	Family         string // the model's
	Reward         Reward
	// InteractionInputs names the interaction features that are model inputs,
	// such as "interaction.positiveRate".
	InteractionInputs []string
	// ZeroCounts: without a history the counts among them are 0, and not missing.
	ZeroCounts bool `json:",omitempty"`
}

// Predictor is one input field.
type Predictor struct {
	Field      string   `json:"field"`
	Selected   *bool    `json:"selected,omitempty"` // nil is true
	Importance *float64 `json:"importance,omitempty"`
}

// Filter narrows what a model learns from; an empty list permits all.
type Filter struct {
	OfferIDs    decision.NameSet `json:"offerIds,omitempty"`
	CategoryIDs decision.NameSet `json:"categoryIds,omitempty"`
	ChannelIDs  decision.NameSet `json:"channelIds,omitempty"`
	ModelIDOnly bool             `json:"modelIdOnly,omitempty"`
	// Families are those whose decisions the model learns from besides its own
	// family's.
	Families decision.NameSet `json:"families,omitempty"`
}

// Uses reports whether field is an input of the model: not the target, and
// among the selected predictors where there are any. The offer's fields are
// inputs unless a predictor deselects them. It is for set-up, not for the hot
// path: learners compile it into their feature tables.
func (s *Spec) Uses(field string) bool {
	if field == s.TargetField && field != "" {
		return false
	}
	if slices.Contains(s.InteractionInputs, field) {
		return true
	}
	selected := false // whether any predictor is listed and selected
	for i := range s.Predictors {
		p := &s.Predictors[i]
		if p.Selected != nil && !*p.Selected {
			if p.Field == field {
				return false
			}
			continue
		}
		if p.Field == field {
			return true
		}
		selected = true
	}
	return !selected || slices.Contains(OfferFields, field)
}

// Admits reports whether the model (of the given id) learns from the outcome.
func (s *Spec) Admits(modelID string, o *decision.Outcome) bool {
	f := &s.Filter
	switch {
	case f.ModelIDOnly && o.ModelID != modelID, !s.admitsFamily(o.Family), !s.knows(o):
		return false
	case len(f.OfferIDs) > 0 && !f.OfferIDs.Has(o.OfferID):
		return false
	case len(f.CategoryIDs) > 0 && !f.CategoryIDs.Has(o.CategoryID):
		return false
	case len(f.ChannelIDs) > 0 && !f.ChannelIDs.Has(o.ChannelID):
		return false
	}
	return true
}

// Label returns the outcome's label and weight under the model's outcome
// weights; ok is false when the outcome teaches nothing. The sign of a weight is
// the label, its magnitude the weight, and 0 is ignored. An outcome type that has no
// weight counts by its classification: +1, −1, and 0 for a neutral one. A decision has one
// label: the first.
func (s *Spec) Label(o *decision.Outcome) (positive bool, weight float64, ok bool) {
	positive, weight, ok = s.labelOf(o.Type, o.Class)
	return positive, weight, ok && s.first(o)
}

func (s *Spec) labelOf(outcomeType string, class decision.Classification) (positive bool, weight float64, ok bool) {
	if outcomeType == decision.NoResponse {
		return false, 1, s.Reward.Silence
	}
	w, listed := s.OutcomeWeights[outcomeType]
	if !listed {
		return class == decision.Positive, 1, class != decision.Neutral
	}
	if w < 0 {
		return false, -w, true
	}
	return true, w, w > 0
}

// IsCount reports whether an interaction feature is a count. The others have no value without a history.
func IsCount(feature string) bool {
	return feature == decision.FeatureImpressions || feature == decision.FeaturePositives || feature == decision.FeatureNegatives
}

// TakesCounts reports whether a count of the customer's history is an input.
func (s *Spec) TakesCounts() bool { return slices.ContainsFunc(s.InteractionInputs, IsCount) }

// AppendHistory adds the interaction inputs as of the time at (Unix milliseconds) to a sorted row.
//
// An anonymous customer has the inputs of a new one. An outcome may name a customer that its
// ranking did not, often only if it is a success: a difference would give the label away.
func (s *Spec) AppendHistory(row decision.Row, history *decision.Summary, at int64) decision.Row {
	n := len(row)
	row = history.AppendFeatures(row, s.InteractionInputs, at)
	if s.ZeroCounts && history.IsZero() {
		for _, name := range s.InteractionInputs {
			if IsCount(name) {
				row = append(row, decision.Field{Name: name, Kind: decision.Number})
			}
		}
	}
	if len(row) == n {
		return row
	}
	return row.Sort()
}

// Example fills ex from the outcome when the model learns from it. scratch is
// the memory of the merged row, to be passed again. The fields that an outcome added to
// its decision are no inputs.
func (s *Spec) Example(modelID string, o *decision.Outcome, ex *Example, scratch *decision.Row) bool {
	positive, weight, ok := s.Label(o)
	if !ok || !s.Admits(modelID, o) {
		return false
	}
	row, offer := o.Attributes, o.OfferAttributes
	mix := len(offer) > 0 && !s.OfferApart()
	if len(o.Context) > 0 || len(s.InteractionInputs) > 0 || mix || s.TakesOffer() || o.Amendment != nil {
		row = decision.AppendMerged((*scratch)[:0], o.Attributes, o.Context)
		categoryID, channelID, addedToOffer := o.CategoryID, o.ChannelID, []string(nil)
		if a := o.Amendment; a != nil {
			row, addedToOffer = decision.AppendWithout(row[:0], row, a.Added), a.AddedToOffer
			if decision.HasName(a.Added, FieldChannelID) {
				channelID = ""
			}
			if decision.HasName(addedToOffer, FieldOfferCategory) {
				categoryID = ""
			}
		}
		if mix {
			row = mergeOver(row, offer, addedToOffer)
		}
		if len(s.InteractionInputs) > 0 {
			history, at := o.History()
			row = s.AppendHistory(row, history, at)
		}
		row = s.AppendOffer(row, o.OfferID, categoryID, channelID)
		if *scratch = row; len(addedToOffer) > 0 {
			n := len(row)
			*scratch = decision.AppendWithout(row, offer, addedToOffer)
			row, offer = (*scratch)[:n:n], (*scratch)[n:]
		}
	}
	*ex = Example{
		ID: o.ID, Row: row, Offer: offer, CustomerID: o.CustomerID, OfferID: o.OfferID, CategoryID: o.CategoryID,
		ChannelID: o.ChannelID, ImportID: o.ImportID, ModelID: o.ModelID, At: o.At, Positive: positive, Weight: weight,
	}
	return true
}
