package api

// ScoreRequest is one customer to score. OfferID is for the types that score an
// offer; a bandit without it chooses one.
type ScoreRequest struct {
	Attributes map[string]any `json:"attributes,omitempty"`
	OfferID    string         `json:"offerId,omitempty"`
	// OfferAttributes are the offer's own, CategoryID its category.
	OfferAttributes map[string]any `json:"offerAttributes,omitempty"`
	CategoryID      string         `json:"categoryId,omitempty"`
	ChannelID       string         `json:"channelId,omitempty"`
	CustomerID      string         `json:"customerId,omitempty"`
	Context         map[string]any `json:"context,omitempty"`
	DecisionID      string         `json:"decisionId,omitempty"` // the client's name of the decision, for outcomes
	// SkipExplanations saves the server the work of explaining.
	SkipExplanations bool `json:"-"`
}

// ScoreResult is a score. What the model type does not give is nil or empty.
type ScoreResult struct {
	ModelID      string `json:"modelId"`      // of a family's score: its champion, or the customer's variant
	Variant      string `json:"variant"`      // of a family's score in an active experiment
	ExperimentID string `json:"experimentId"` // that experiment
	Scored
}

// Scored is what every score has.
type Scored struct {
	Score      float64  `json:"score"`
	Confidence *float64 `json:"confidence"`
	RawScore   *float64 `json:"rawScore"`  // scorecard: points
	RawMargin  *float64 `json:"rawMargin"` // gradient_boosted: log-odds
	Baseline   *float64 `json:"baseline"`  // where the explanations start
	OfferID    string   `json:"offerId"`
	DecisionID string   `json:"decisionId"` // the request's, or that of a logged decision
	Propensity *float64 `json:"propensity"` // bandits: probability of this choice
	Expected   *float64 `json:"expected"`   // contextual_bandit: the success rate, of which Score is a draw
	Degraded   bool     `json:"degraded"`   // external_endpoint: the score is the fallback, or was clamped
	Adapted
	Explanations []Explanation `json:"explanations"`
	Missing      []string      `json:"missing"` // inputs of the model that the request does not have
	Unknown      []string      `json:"unknown"` // inputs with a value that the model does not know
}

// Adapted says what a score is made of where evidence adapted it.
type Adapted struct {
	Source     string   `json:"source,omitempty"`     // offer, offer_shrunk, category, global, default or blend
	ModelScore *float64 `json:"modelScore,omitempty"` // the model's own score
}

// Explanation is one part of a score: a field with its contribution to the
// log-odds, a scorecard's rule with its points, or a bandit's arm.
type Explanation struct {
	Field        string  `json:"field,omitempty"`
	Contribution float64 `json:"contribution,omitempty"`

	Rule    string  `json:"rule,omitempty"`
	Matched bool    `json:"matched,omitempty"`
	Points  float64 `json:"points,omitempty"`

	OfferID    string  `json:"offerId,omitempty"`
	Score      float64 `json:"score,omitempty"` // the arm's draw
	Mean       float64 `json:"mean,omitempty"`  // its expected reward, with a central 95 % interval
	Lower      float64 `json:"lower,omitempty"`
	Upper      float64 `json:"upper,omitempty"`
	Propensity float64 `json:"propensity,omitempty"`
}

// Offer is a candidate to rank.
type Offer struct {
	ID         string         `json:"id"`
	Name       string         `json:"name,omitempty"`
	CategoryID string         `json:"categoryId,omitempty"`
	Attributes map[string]any `json:"attributes,omitempty"`
	Value      *float64       `json:"value,omitempty"` // of a success; of all offers or of none
}

// OfferSet is a customer with 1 to 1000 candidates. Attributes of an offer win
// over the context's, those over the customer's.
type OfferSet struct {
	CustomerAttributes map[string]any `json:"customerAttributes,omitempty"`
	Offers             []Offer        `json:"offers"`
	CustomerID         string         `json:"customerId,omitempty"`
	ChannelID          string         `json:"channelId,omitempty"`
	DecisionID         string         `json:"decisionId,omitempty"` // the client's name of the decision, for outcomes
	Context            map[string]any `json:"context,omitempty"`
	Explain            bool           `json:"-"` // ask for explanations of each offer
}

// Ranking is the answer for an offer set: the best candidate first.
type Ranking struct {
	ModelID    string       `json:"modelId"`
	ModelKey   string       `json:"modelKey"`
	ModelType  string       `json:"modelType"`
	CustomerID string       `json:"customerId"`
	DecisionID string       `json:"decisionId"` // the request's, else a new one; empty in a dry run
	Count      int          `json:"count"`
	Scores     []OfferScore `json:"scores"`
	// Undistinguished: no input of the model tells the offers apart.
	Undistinguished bool `json:"undistinguished"`
	Degraded        bool `json:"degraded"` // external_endpoint: a score is the fallback, or was clamped
	// Missing are the model's inputs that the request does not have, with OfferSet.Explain.
	Missing []string `json:"missing"`
	// Unknown are those with a value that the model does not know, for at least one offer.
	Unknown []string `json:"unknown"`

	// Of a family's ranking in an active experiment.
	Variant      string `json:"variant"`
	ExperimentID string `json:"experimentId"`
}

// OfferScore is one candidate's score.
type OfferScore struct {
	OfferID             string               `json:"offerId"`
	OfferName           string               `json:"offerName"`
	Score               float64              `json:"score"`
	Expected            *float64             `json:"expected"`            // bandits: the success rate, of which Score is a draw
	Propensity          *float64             `json:"propensity"`          // bandits
	ExpectedValue       *float64             `json:"expectedValue"`       // of offers with values
	Explanations        []Explanation        `json:"explanations"`        // with OfferSet.Explain
	Reasons             []Explanation        `json:"reasons"`             // the same: what tells the offer from the others
	InteractionFeatures *InteractionFeatures `json:"interactionFeatures"` // nil: no history
	Baseline            *float64             `json:"baseline"`            // where the explanations start
	Degraded            bool                 `json:"degraded"`            // external_endpoint: the score is the fallback, or was clamped
	Adapted
}

// InteractionFeatures are the customer's history with an offer.
type InteractionFeatures struct {
	Impressions   int     `json:"impressions"`
	Positives     int     `json:"positives"`
	Negatives     int     `json:"negatives"`
	PositiveRate  float64 `json:"positiveRate"`
	LastContactAt string  `json:"lastContactAt"`
}

// BatchResult is the answer for a batch, in the order of its rows.
type BatchResult struct {
	ModelID string     `json:"modelId"`
	Count   int        `json:"count"`
	Results []RowScore `json:"results"`
}

// RowScore is one row's score, or why there is none.
type RowScore struct {
	Index      int    `json:"index"`
	CustomerID string `json:"customerId"`
	Scored
	Error *EntryError `json:"error"`
}

// Best is the offer that is first, empty when there is none.
func (r *Ranking) Best() string {
	if len(r.Scores) == 0 {
		return ""
	}
	return r.Scores[0].OfferID
}

// Outcome is what the customer did when the first offer was shown.
func (r *Ranking) Outcome(outcome string) Outcome {
	return Outcome{DecisionID: r.DecisionID, CustomerID: r.CustomerID, OfferID: r.Best(), Outcome: outcome}
}
