package api

// Webhook is an endpoint that is sent events.
type Webhook struct {
	ID                  string   `json:"id"`
	URL                 string   `json:"url"`
	Description         string   `json:"description"`
	EventTypes          []string `json:"eventTypes"` // empty: all
	Enabled             bool     `json:"enabled"`
	DisabledReason      string   `json:"disabledReason,omitempty"` // request, failing or gone
	SecretRotatedAt     Time     `json:"secretRotatedAt"`
	PreviousSecretUntil Time     `json:"previousSecretUntil"`
	CreatedAt           Time     `json:"createdAt"`
	UpdatedAt           Time     `json:"updatedAt"`
	Delivery            Delivery `json:"delivery"`
	// Secret signs the messages; the server shows it once, when it is made.
	Secret string `json:"secret,omitempty"`
}

// Delivery is how far an endpoint has been served. What the leader did within the
// last second may not be in it.
type Delivery struct {
	Through   string `json:"through"` // everything up to it is delivered
	Pending   int    `json:"pending"` // events to be delivered
	Delivered uint64 `json:"delivered"`
	// Missed are events that went out of the log before they were delivered; the
	// endpoint is notified of.
	Missed              uint64           `json:"missed"`
	ConsecutiveFailures uint64           `json:"consecutiveFailures"`
	FailingSince        Time             `json:"failingSince"`
	NextAttemptAt       Time             `json:"nextAttemptAt"`
	LastSuccessAt       Time             `json:"lastSuccessAt"`
	LastFailure         *DeliveryFailure `json:"lastFailure"`
}

// WebhookFields are what is given of a webhook to make or to change it; what is nil
// is not given.
type WebhookFields struct {
	URL         *string  `json:"url,omitempty"`
	Description *string  `json:"description,omitempty"`
	EventTypes  []string `json:"eventTypes,omitzero"`
	Enabled     *bool    `json:"enabled,omitempty"`
}

// WebhookTest is the result of a test message.
type WebhookTest struct {
	Delivered  bool   `json:"delivered"`
	Status     int    `json:"status,omitempty"` // HTTP's; none: there was no answer
	Reason     string `json:"reason,omitempty"` // why there was none
	DurationMs int64  `json:"durationMs"`
}

// DeliveryFailure is why a message was not taken.
type DeliveryFailure struct {
	At     Time   `json:"at"`
	Status int    `json:"status,omitempty"` // HTTP's; none: there was no answer
	Reason string `json:"reason,omitempty"` // why there was none
}
