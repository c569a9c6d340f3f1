// Package lakefile reads and writes the files of a lake: Parquet, in folders by tenant and day.
// docs/lake.md is the description for those who read them.
package lakefile

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// Interaction is a row of the table interactions. The names of attributes are the clients', so
// attributes are JSON. Columns are only added, and a new one is optional.
type Interaction struct {
	InteractionID   string   `parquet:"interactionId"`
	Timestamp       int64    `parquet:"timestamp,timestamp(millisecond)"`
	CustomerID      string   `parquet:"customerId,optional"`
	OfferID         string   `parquet:"offerId,optional,dict"`
	CategoryID      string   `parquet:"categoryId,optional,dict"`
	ChannelID       string   `parquet:"channelId,optional,dict"`
	PlacementID     string   `parquet:"placementId,optional,dict"`
	Direction       string   `parquet:"direction,optional,dict"`
	ModelID         string   `parquet:"modelId,optional,dict"`
	Family          string   `parquet:"family,optional,dict"`
	DecisionID      string   `parquet:"decisionId,optional"`
	ImportID        string   `parquet:"importId,optional,dict"`
	Outcome         string   `parquet:"outcome,dict"`
	Classification  string   `parquet:"classification,dict"`
	ConversionValue *float64 `parquet:"conversionValue,optional"`
	Attributes      string   `parquet:"attributes"`
	Context         string   `parquet:"context"`
	OfferAttributes string   `parquet:"offerAttributes"`
	Joined          bool     `parquet:"joined"`
	// What the customer had done with the offer before: before the decision, where that is known.
	PastImpressions int64  `parquet:"pastImpressions"`
	PastPositives   int64  `parquet:"pastPositives"`
	PastNegatives   int64  `parquet:"pastNegatives"`
	PastContact     *int64 `parquet:"pastContact,optional,timestamp(millisecond)"`
	// The kinds of outcomes that the decision had before, each once.
	Earlier []Kind `parquet:"earlier,list"`
	// When a joined decision with a client's id was made.
	DecidedAt *int64 `parquet:"decidedAt,optional,timestamp(millisecond)"`
	// Of a row with the outcome rejoin: the interaction that it repeats, with that one's outcome and classification.
	RejoinOf             string   `parquet:"rejoinOf,optional"`
	RejoinOutcome        string   `parquet:"rejoinOutcome,optional,dict"`
	RejoinClassification string   `parquet:"rejoinClassification,optional,dict"`
	RejoinValue          *float64 `parquet:"rejoinValue,optional"`
	// What a joined outcome added to the inputs of its decision, or changed, as JSON.
	Amendment string `parquet:"amendment,optional,dict"`
}

// rejoin is the outcome of a row that repeats another with its decision. The row is neutral and has no
// value, so that sums over the table have the outcome once.
const rejoin = "(rejoin)"

// Kind is an outcome's type with what it meant.
type Kind struct {
	Outcome        string `parquet:"outcome,dict"`
	Classification string `parquet:"classification,dict"`
}

// interactionOf makes a row of an outcome; it retains nothing of its memory.
func interactionOf(o *decision.Outcome, buf []byte) (Interaction, []byte) {
	row := func(r decision.Row) string {
		buf = jsontext.AppendRow(buf[:0], r)
		return string(buf)
	}
	own := strings.Clone // rows wait to be written together
	past, _ := o.History()
	i := Interaction{
		InteractionID: o.ID.String(), Timestamp: o.At, CustomerID: own(o.CustomerID), OfferID: own(o.OfferID), CategoryID: own(o.CategoryID),
		ChannelID: own(o.ChannelID), PlacementID: own(o.PlacementID), Direction: o.Direction.String(), ModelID: own(o.ModelID), Family: own(o.Family),
		DecisionID: own(o.DecisionID), ImportID: own(o.ImportID), Outcome: own(o.Type), Classification: o.Class.String(),
		Attributes: row(o.Attributes), Context: row(o.Context), OfferAttributes: row(o.OfferAttributes), Joined: o.Joined, DecidedAt: known(int64(o.Decided)),
		PastImpressions: int64(past.Impressions), PastPositives: int64(past.Positives), PastNegatives: int64(past.Negatives), PastContact: known(past.LastContactAt),
	}
	if o.HasValue {
		v := o.ConversionValue
		i.ConversionValue = &v
	}
	for _, k := range o.Earlier {
		i.Earlier = append(i.Earlier, Kind{own(k.Type), k.Class.String()})
	}
	if o.Amendment != nil {
		text, _ := json.Marshal(o.Amendment) // lists of texts
		i.Amendment = string(text)
	}
	if o.Original != nil {
		i.RejoinOf, i.RejoinOutcome, i.RejoinClassification, i.RejoinValue = o.Original.ID.String(), i.Outcome, i.Classification, i.ConversionValue
		i.Outcome, i.Classification, i.ConversionValue = rejoin, decision.Neutral.String(), nil
	}
	return i, buf
}

// outcome reads a row into o.
func (i *Interaction) outcome(o *decision.Outcome) error {
	id, ok := decision.ParseInteractionID(i.InteractionID)
	if !ok {
		return fmt.Errorf("interactionId: got %.40q", i.InteractionID)
	}
	direction, _ := decision.ParseDirection(i.Direction)
	class, ok := decision.ParseClassification(i.Classification)
	if !ok {
		return fmt.Errorf("classification of %s: got %.40q", i.InteractionID, i.Classification)
	}
	*o = decision.Outcome{
		ID: id, At: i.Timestamp, CustomerID: i.CustomerID, OfferID: i.OfferID, CategoryID: i.CategoryID, ChannelID: i.ChannelID, PlacementID: i.PlacementID,
		Direction: direction, ModelID: i.ModelID, Family: i.Family, DecisionID: i.DecisionID, ImportID: i.ImportID, Type: i.Outcome, Class: class, Joined: i.Joined,
		Before: decision.Summary{Impressions: uint32(i.PastImpressions), Positives: uint32(i.PastPositives), Negatives: uint32(i.PastNegatives)},
	}
	if i.DecidedAt != nil {
		o.Decided = decision.Time(*i.DecidedAt)
	}
	if i.PastContact != nil {
		o.Before.LastContactAt = *i.PastContact
	}
	if o.Joined { // so that the days since the contact end at the decision
		o.Seen = decision.Seen{Known: true, Offer: o.Before}
	}
	if i.ConversionValue != nil {
		o.ConversionValue, o.HasValue = *i.ConversionValue, true
	}
	if original, ok := decision.ParseInteractionID(i.RejoinOf); ok {
		o.Original, o.Type = &decision.Original{ID: original}, i.RejoinOutcome
		o.Class, _ = decision.ParseClassification(i.RejoinClassification)
		if i.RejoinValue != nil {
			o.ConversionValue, o.HasValue = *i.RejoinValue, true
		}
	}
	if i.Amendment != "" {
		if err := json.Unmarshal([]byte(i.Amendment), &o.Amendment); err != nil {
			return fmt.Errorf("amendment of %s: %w", i.InteractionID, err)
		}
	}
	for _, k := range i.Earlier {
		class, _ := decision.ParseClassification(k.Classification)
		o.Earlier = append(o.Earlier, decision.OutcomeKind{Type: k.Outcome, Class: class})
	}
	for _, column := range [...]struct {
		name, text string
		to         *decision.Row
	}{{"attributes", i.Attributes, &o.Attributes}, {"context", i.Context, &o.Context}, {"offerAttributes", i.OfferAttributes, &o.OfferAttributes}} {
		if len(column.text) <= len("{}") {
			continue
		}
		if err := json.Unmarshal([]byte(column.text), (*decisionlog.Features)(column.to)); err != nil {
			return fmt.Errorf("%s of %s: %w", column.name, i.InteractionID, err)
		}
	}
	return nil
}
