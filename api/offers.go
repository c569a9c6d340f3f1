package api

// OfferFigures are the outcomes of some time with the rate that they show.
type OfferFigures struct {
	Impressions uint64 `json:"impressions"`
	Responses   uint64 `json:"responses"`
	Positives   uint64 `json:"positives"`
	Contacts    uint64 `json:"contacts"` // the impressions, and the responses of channels that report none
	// Awaited is the part of the contacts whose yeses are still to come, estimated from earlier delays.
	Awaited uint64   `json:"awaited,omitempty"`
	Rate    *float64 `json:"rate"` // positives per contact that is not awaited; nil without one
	CILower float64  `json:"ciLower"`
	CIUpper float64  `json:"ciUpper"`
	// DesignEffect is by how much customers who return raise the variance of the rate; the interval has it.
	DesignEffect float64 `json:"designEffect"`
	// Silent are the responses that nobody sent: decisions whose silence counts as a no.
	Silent uint64 `json:"silent,omitempty"`
	// Neutral are answers that are neither yes nor no, such as defer. They are no responses and no contacts.
	Neutral uint64 `json:"neutral,omitempty"`
	// Doubts is nil where no outcome puts the rate in doubt.
	Doubts *OfferDoubts `json:"doubts,omitempty"`
}

// OfferDoubts counts the outcomes that may make a rate wrong.
type OfferDoubts struct {
	// RepeatedPositives have no decision, and their customer had said yes to the offer before. They count,
	// so the rate may be too high.
	RepeatedPositives uint64 `json:"repeatedPositives"`
	// UncountedPositives follow a no, or a yes of the same type, to their decision, perhaps to another offer. The rate
	// may be too low.
	UncountedPositives uint64 `json:"uncountedPositives"`
	// UncountedNegatives follow the answer to another offer of a page, and have no impression. The rate may be too high.
	UncountedNegatives uint64 `json:"uncountedNegatives,omitempty"`
	// UnjoinedPositives have no decisionId, so their rankings may count as silence too. The rate may be too low.
	UnjoinedPositives uint64 `json:"unjoinedPositives,omitempty"`
	// RepeatedImpressions seem to repeat one of their decision and offer. They count, so the rate may be too low.
	RepeatedImpressions uint64 `json:"repeatedImpressions"`
}

// OfferDay has the figures of one day.
type OfferDay struct {
	Date string `json:"date"`
	OfferFigures
}

// OfferCounts are outcomes.
type OfferCounts struct {
	Impressions uint64 `json:"impressions"`
	Responses   uint64 `json:"responses"`
	Positives   uint64 `json:"positives"`
	Contacts    uint64 `json:"contacts"`
	Awaited     uint64 `json:"awaited,omitempty"` // see OfferFigures
}

// OfferChannel has the outcomes of one channel.
type OfferChannel struct {
	ChannelID string `json:"channelId"` // empty for the outcomes that name none
	OfferCounts
}

// OfferResponse has the figures of one offer, and those of the period before.
type OfferResponse struct {
	OfferID    string `json:"offerId"`
	Name       string `json:"name"`
	CategoryID string `json:"categoryId"`
	OfferFigures
	Previous OfferFigures `json:"previous"`
	// With details=true: its part of the report's channels and days.
	Channels         []OfferChannel `json:"channels,omitempty"`
	PreviousChannels []OfferChannel `json:"previousChannels,omitempty"`
	Days             []OfferCounts  `json:"days,omitempty"`
}

// OfferReport says what customers answered to each offer, whatever model decided.
type OfferReport struct {
	From     string       `json:"from"`
	To       string       `json:"to"`
	Total    OfferFigures `json:"total"`
	Previous OfferFigures `json:"previous"`
	Days     []OfferDay   `json:"days"` // newest first
	// DecisionsLostAt is the last time in the period at which a node lost its pending decisions; 0: none did.
	// Their yeses from before then count without their silence, so rates can be too high.
	DecisionsLostAt Time `json:"decisionsLostAt,omitempty"`
	// Channels are the 20 largest of each period, with details=true.
	Channels         []OfferChannel `json:"channels,omitempty"`
	PreviousChannels []OfferChannel `json:"previousChannels,omitempty"`
	Page[OfferResponse]
}
