package api

// TrainingMetrics measure a model's scores against labels.
type TrainingMetrics struct {
	Accuracy     float64 `json:"accuracy"`
	Precision    float64 `json:"precision"`
	Recall       float64 `json:"recall"`
	F1           float64 `json:"f1"`
	AUC          float64 `json:"auc"`
	LogLoss      float64 `json:"logLoss"`
	Brier        float64 `json:"brier"`
	SampleCount  int     `json:"sampleCount"`
	PositiveRate float64 `json:"positiveRate"`
	// Calibration is the mean score by the positive rate: 1 for scores that are as high
	// as the outcomes. Of a calibrated bayesian model it is near 1 by construction.
	Calibration float64 `json:"calibration"`
	// Unjoined is how many answers the training left out because their decisions were not remembered.
	Unjoined int `json:"unjoined,omitempty"`
	// IgnoredSilence is how many silent decisions the model did not learn. It then expects too much.
	IgnoredSilence int    `json:"ignoredSilence,omitempty"`
	Evaluation     string `json:"evaluation"` // "holdout" or "in_sample"
	// HeldOutBy says how a holdout was chosen: by "customer" or by "row".
	HeldOutBy string `json:"heldOutBy,omitempty"`
	// Warnings say why scores may be wrong although the metrics look good, and what to change.
	Warnings []string `json:"warnings,omitempty"`
	// Offers are the observed rates of a bandit's offers, those with the most
	// samples, by ascending id.
	Offers []OfferRate `json:"offers,omitempty"`
}

// OfferRate is what one offer's labelled rows say.
type OfferRate struct {
	OfferID   string  `json:"offerId"`
	Samples   int     `json:"samples"`
	Positives int     `json:"positives"`
	Rate      float64 `json:"rate"`
}
