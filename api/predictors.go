package api

// PredictorReport is what the history says of a model's inputs.
type PredictorReport struct {
	ModelID         string             `json:"modelId"`
	SampleCount     int                `json:"sampleCount"` // rows up to TrainedAt, or all without a training
	Positives       int                `json:"positives"`
	PositiveRate    float64            `json:"positiveRate"`
	TrainedAt       Time               `json:"trainedAt"`
	Window          TimeWindow         `json:"window"` // of the recent rows
	RecentCount     int                `json:"recentCount"`
	Truncated       bool               `json:"truncated"`       // there are more predictors
	Predictors      []PredictorFigures `json:"predictors"`      // the greatest AUC first
	SampledFraction float64            `json:"sampledFraction"` // the share of the history that was read
}

// TimeWindow is a time from one instant, exclusive, to another, inclusive.
type TimeWindow struct {
	From Time `json:"from"`
	To   Time `json:"to"`
}

// PredictorFigures is what the rows say about one input.
type PredictorFigures struct {
	Field           string          `json:"field"`
	Member          string          `json:"member,omitempty"` // of a set
	Kind            string          `json:"kind"`
	AUC             float64         `json:"auc"` // of all offers together
	AUCWithinOffers *float64        `json:"aucWithinOffers,omitempty"`
	StrongestOffer  *StrongestOffer `json:"strongestOffer,omitempty"`
	OfOffer         bool            `json:"ofOffer,omitempty"`
	RankAUC         *float64        `json:"rankAuc,omitempty"`
	Samples         int             `json:"samples"` // rows that have a value
	MissingRate     float64         `json:"missingRate"`
	PSI             *float64        `json:"psi"` // nil without a training, or with too few rows
	Importance      *float64        `json:"importance,omitempty"`
	Bins            []PredictorBin  `json:"bins"`
}

// StrongestOffer is the offer for which an input matters most.
type StrongestOffer struct {
	OfferID string  `json:"offerId"`
	AUC     float64 `json:"auc"`
}

// PredictorBin is a part of the rows by the value of one input.
type PredictorBin struct {
	Kind        string   `json:"kind"`
	Name        string   `json:"name"`
	From        *float64 `json:"from,omitempty"` // inclusive
	To          *float64 `json:"to,omitempty"`   // exclusive
	Samples     int      `json:"samples"`
	Positives   int      `json:"positives"`
	Propensity  float64  `json:"propensity"`
	Share       float64  `json:"share"`
	Recent      int      `json:"recent"`
	RecentShare *float64 `json:"recentShare"`
}
