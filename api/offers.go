package api

// OfferFigures are the outcomes of some time with the rate that they show.
type OfferFigures struct {
	Impressions uint64   `json:"impressions"`
	Responses   uint64   `json:"responses"`
	Positives   uint64   `json:"positives"`
	Rate        *float64 `json:"rate"` // positives per impression or response, whichever are more; nil without either
	CILower     float64  `json:"ciLower"`
	CIUpper     float64  `json:"ciUpper"`
	// DesignEffect is by how much customers who return raise the variance of the rate; the interval has it.
	DesignEffect float64 `json:"designEffect"`
}

// OfferDay has the figures of one day.
type OfferDay struct {
	Date string `json:"date"`
	OfferFigures
}

// OfferResponse has the figures of one offer, and those of the period before.
type OfferResponse struct {
	OfferID    string `json:"offerId"`
	Name       string `json:"name"`
	CategoryID string `json:"categoryId"`
	OfferFigures
	Previous OfferFigures `json:"previous"`
}

// OfferReport says what customers answered to each offer, whatever model decided.
type OfferReport struct {
	From     string       `json:"from"`
	To       string       `json:"to"`
	Total    OfferFigures `json:"total"`
	Previous OfferFigures `json:"previous"`
	Days     []OfferDay   `json:"days"` // newest first
	Page[OfferResponse]
}
