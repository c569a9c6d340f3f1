package lakefile

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// Decision is a row of the table decisions: one that was logged.
type Decision struct {
	DecisionID   string      `parquet:"decisionId"`
	Timestamp    int64       `parquet:"timestamp,timestamp(millisecond)"`
	Node         string      `parquet:"node,dict"`
	Route        string      `parquet:"route,dict"`
	ModelID      string      `parquet:"modelId,optional,dict"`
	ModelKey     string      `parquet:"modelKey,optional,dict"`
	ModelType    string      `parquet:"modelType,optional,dict"`
	ModelVersion int64       `parquet:"modelVersion"`
	Family       string      `parquet:"family,optional,dict"`
	Variant      string      `parquet:"variant,optional,dict"`
	ExperimentID string      `parquet:"experimentId,optional,dict"`
	CustomerID   string      `parquet:"customerId,optional"`
	SamplePct    float64     `parquet:"samplePct"`
	Features     string      `parquet:"features"`
	Candidates   []Candidate `parquet:"candidates,list"`
	Choice       *string     `parquet:"choice,optional,dict"`
	Propensity   *float64    `parquet:"propensity,optional"`
	Degraded     bool        `parquet:"degraded"`
	ChannelID    string      `parquet:"channelId,optional,dict"`
}

// Candidate is an offer that could be chosen.
type Candidate struct {
	OfferID         string   `parquet:"offerId,dict"`
	Score           float64  `parquet:"score"`
	ModelScore      *float64 `parquet:"modelScore,optional"`
	Propensity      *float64 `parquet:"propensity,optional"`
	Value           *float64 `parquet:"value,optional"`
	Features        string   `parquet:"features"`
	PastImpressions int64    `parquet:"pastImpressions"`
	PastPositives   int64    `parquet:"pastPositives"`
	PastNegatives   int64    `parquet:"pastNegatives"`
	PastContact     *int64   `parquet:"pastContact,optional,timestamp(millisecond)"`
	CategoryID      string   `parquet:"categoryId,optional,dict"`
}

func decisionOf(r *decisionlog.Record) Decision {
	d := Decision{
		DecisionID: r.DecisionID, Timestamp: int64(r.At), Node: r.Node, Route: r.Route, ModelID: r.ModelID, ModelKey: r.ModelKey, ModelType: string(r.ModelType),
		ModelVersion: int64(r.ModelVersion), Family: r.Family, Variant: r.Variant, ExperimentID: r.ExperimentID, CustomerID: r.CustomerID, SamplePct: r.SamplePct,
		ChannelID: r.ChannelID, Features: features(r.Features), Choice: r.Choice, Propensity: r.Propensity, Degraded: r.Degraded, Candidates: make([]Candidate, len(r.Candidates)),
	}
	for i := range r.Candidates {
		c := &r.Candidates[i]
		past := c.History.Summary()
		d.Candidates[i] = Candidate{
			OfferID: c.OfferID, CategoryID: c.CategoryID, Score: c.Score, ModelScore: c.ModelScore, Propensity: c.Propensity, Value: c.Value, Features: features(c.Features),
			PastImpressions: int64(past.Impressions), PastPositives: int64(past.Positives), PastNegatives: int64(past.Negatives), PastContact: known(past.LastContactAt),
		}
	}
	return d
}

func features(f decisionlog.Features) string {
	return string(jsontext.AppendRow(nil, decision.Row(f)))
}

// known returns nil for what is not set.
func known[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}
