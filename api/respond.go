package api

import (
	"encoding/json"
	"time"
)

// Outcome is what a customer did. CustomerID and Outcome, the key of an outcome
// type, are required.
type Outcome struct {
	// CustomerID may be empty when DecisionID is that of a ranking: the nodes know the
	// customer, the offers and the features then.
	CustomerID  string `json:"customerId,omitempty"`
	Outcome     string `json:"outcome"`
	OfferID     string `json:"offerId,omitempty"`
	CategoryID  string `json:"categoryId,omitempty"`
	ChannelID   string `json:"channelId,omitempty"`
	PlacementID string `json:"placementId,omitempty"`
	Direction   string `json:"direction,omitempty"` // inbound or outbound
	ModelID     string `json:"modelId,omitempty"`   // the model that made the decision
	DecisionID  string `json:"decisionId,omitempty"`
	// IdempotencyKey makes the outcome count once, however often it is sent.
	IdempotencyKey string `json:"idempotencyKey,omitempty"`
	// ImportID names the import that the outcome belongs to; UndoImport takes that back.
	ImportID        string         `json:"importId,omitempty"`
	Timestamp       time.Time      `json:"timestamp,omitzero"` // zero: now
	ConversionValue *float64       `json:"conversionValue,omitempty"`
	Attributes      map[string]any `json:"attributes,omitempty"`
	Context         map[string]any `json:"context,omitempty"`
	OfferAttributes map[string]any `json:"offerAttributes,omitempty"`
}

// Recorded is the answer to an outcome.
type Recorded struct {
	InteractionID  string `json:"interactionId"`
	CustomerID     string `json:"customerId"`
	OfferID        string `json:"offerId"`
	ModelID        string `json:"modelId"` // of an outcome that names its decision
	Joined         bool   `json:"joined"`  // its decision was remembered
	ChannelID      string `json:"channelId"`
	CategoryID     string `json:"categoryId"`
	Outcome        string `json:"outcome"`
	Classification string `json:"classification"` // positive, negative or neutral
	Status         string `json:"status"`
	Timestamp      Time   `json:"timestamp"`
	Duplicate      bool   `json:"duplicate"` // its idempotency key was used before
	// NumbersAsText are the attributes that came as text, and that the outcome's model knows only as numbers.
	NumbersAsText []string `json:"numbersAsText,omitempty"`
	// ChangedInputs had another value in the decision. If only successes change them, they give the label away.
	ChangedInputs []string `json:"changedInputs,omitempty"`
	// UnknownModel says that no model has the modelId, so the outcome teaches no family.
	UnknownModel bool `json:"unknownModel,omitempty"`
}

// BulkRecorded is the answer to many outcomes.
type BulkRecorded struct {
	Processed  int         `json:"processed"`
	Succeeded  int         `json:"succeeded"`
	Failed     int         `json:"failed"`
	Duplicates int         `json:"duplicates"`
	Errors     []BulkError `json:"errors"`
}

// BulkError is what is wrong with one of many outcomes.
type BulkError struct {
	Index int        `json:"index"`
	Error EntryError `json:"error"`
}

// Interaction is a recorded outcome. What it did not bring came from its decision, where
// Joined says so.
type Interaction struct {
	InteractionID   string          `json:"interactionId"`
	CustomerID      string          `json:"customerId"`
	OfferID         string          `json:"offerId"`
	CategoryID      string          `json:"categoryId"`
	ChannelID       string          `json:"channelId"`
	PlacementID     string          `json:"placementId"`
	Direction       string          `json:"direction"`
	ModelID         string          `json:"modelId"`
	Family          string          `json:"family"`
	DecisionID      string          `json:"decisionId"`
	ImportID        string          `json:"importId"`
	Outcome         string          `json:"outcome"`
	Classification  string          `json:"classification"` // positive, negative or neutral
	ConversionValue *float64        `json:"conversionValue"`
	Attributes      json.RawMessage `json:"attributes"`
	Context         json.RawMessage `json:"context"`
	OfferAttributes json.RawMessage `json:"offerAttributes"`
	Joined          bool            `json:"joined"`
	Timestamp       Time            `json:"timestamp"`
}
