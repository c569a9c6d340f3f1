package learn

import (
	"github.com/praetor-engine/praetor/internal/decision"
)

// The names of the offer's id, its category and the channel as model inputs.
const (
	FieldChannelID     = "channel.id"
	FieldOfferCategory = "offer.category"
	FieldOfferID       = "offer.id"
)

// OfferFields lists the names in ascending order.
var OfferFields = []string{FieldChannelID, FieldOfferCategory, FieldOfferID}

// TakesOffer reports whether the offer, its category and the channel are inputs
// of the model: of every type that learns the weight of a field.
func (s *Spec) TakesOffer() bool {
	switch s.Type {
	case decision.Bayesian, decision.LogisticRegression, decision.OnlineLearner, decision.GradientBoosted:
		return true
	}
	return false
}

// AppendOffer adds the offer's id, its category and the channel to a sorted row,
// which stays sorted, when they are inputs of the model; an empty id is missing.
// A field that the row already has stays as it is. Learning and scoring both make
// their rows with it. It writes to the memory of row and allocates only when that
// is full.
func (s *Spec) AppendOffer(row decision.Row, offerID, categoryID, channelID string) decision.Row {
	if !s.TakesOffer() {
		return row
	}
	for i, id := range [...]string{channelID, categoryID, offerID} {
		if id == "" {
			continue
		}
		name, at := OfferFields[i], len(row)
		for at > 0 && decision.Before(name, row[at-1].Name) {
			at--
		}
		if at == 0 || row[at-1].Name != name {
			row = append(row, decision.Field{})
			copy(row[at+1:], row[at:])
			row[at] = decision.Field{Name: name, Text: id, Kind: decision.Text}
		}
	}
	return row
}
