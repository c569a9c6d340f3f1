package api

import (
	"encoding/json"
	"time"
)

// WarehouseConnection is where the observations of the tenant's optimizations come
// from.
type WarehouseConnection struct {
	ID             string          `json:"id"`
	Provider       string          `json:"provider"` // embedded, postgres or files
	Config         json.RawMessage `json:"config"`   // without what is secret
	HasCredentials bool            `json:"has_credentials"`
	CreatedAt      time.Time       `json:"created_at"`
}

// NewWarehouseConnection is a connection to be made; the password, if there is one,
// is in the configuration.
type NewWarehouseConnection struct {
	Provider string          `json:"provider"`
	Config   json.RawMessage `json:"config,omitempty"`
}

// ConnectionTest is the result of testing a connection.
type ConnectionTest struct {
	ConnectionID string           `json:"connection_id"`
	OK           bool             `json:"ok"`
	Error        *ConnectionError `json:"error"`
	DurationMS   int64            `json:"duration_ms"`
	// Optimizations are the live ones, where the test was asked to read the rows.
	Optimizations []OptimizationTest `json:"optimizations,omitempty"`
}

// ConnectionError says why a warehouse cannot be read.
type ConnectionError struct {
	Code    string `json:"code"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// OptimizationTest is what a training of an optimization would read, or why it would fail.
type OptimizationTest struct {
	ID      string            `json:"id"`
	Name    string            `json:"name"`
	Reading *WarehouseReading `json:"reading,omitempty"`
	Error   *ConnectionError  `json:"error,omitempty"`
}

// WarehouseReading says what became of the rows of a warehouse. The counts from Credited to
// OutOfTime add up to RewardRows.
type WarehouseReading struct {
	ExposureRows uint64 `json:"exposure_rows"`
	Exposures    uint64 `json:"exposures"` // that count
	RewardRows   uint64 `json:"reward_rows"`

	Credited       uint64 `json:"credited"`
	NoExposure     uint64 `json:"no_exposure"`     // the visitor has none
	BeforeExposure uint64 `json:"before_exposure"` // before the visitor's first
	AfterWindow    uint64 `json:"after_window"`
	Duplicates     uint64 `json:"duplicates"`
	Other          uint64 `json:"other"`       // of another reward or optimization
	OutOfTime      uint64 `json:"out_of_time"` // too old, or in the future

	Warnings []string `json:"warnings,omitempty"`
}

// WarehouseMetric is a query that gives events.
type WarehouseMetric struct {
	ID             string        `json:"id,omitempty"`
	Name           string        `json:"name"`
	Kind           string        `json:"kind,omitempty"` // exposures or reward
	OptimizationID *string       `json:"optimization_id,omitempty"`
	SQL            string        `json:"sql"`
	ColumnMapping  ColumnMapping `json:"column_mapping"`
	CreatedAt      time.Time     `json:"created_at,omitzero"` // the server sets it
}

// ColumnMapping says in which columns the fields of events are.
type ColumnMapping struct {
	AnonymousID    string            `json:"anonymous_id,omitempty"`
	Timestamp      string            `json:"timestamp,omitempty"`
	TimestampUnit  string            `json:"timestamp_unit,omitempty"` // of numbers: s, ms, us or ns
	OptimizationID string            `json:"optimization_id,omitempty"`
	IdempotencyKey string            `json:"idempotency_key,omitempty"`
	VariantNumber  string            `json:"variant_number,omitempty"`
	DesignFactors  map[string]string `json:"design_factors,omitempty"`
	ContextFactors map[string]string `json:"context_factors,omitempty"`
	IsHoldout      string            `json:"is_holdout,omitempty"`
	Name           string            `json:"name,omitempty"`
	Value          string            `json:"value,omitempty"`
}
