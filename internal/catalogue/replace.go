package catalogue

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// levelReplaced is the level of the log from which a model has the time of its replacement.
const levelReplaced = 17

// levelStaleMetrics is the level of the log from which a replacement drops the metrics of a training.
const levelStaleMetrics = 19

// replace notes that a model got something else to score with. Its training did not measure that.
func (m *ModelRecord) replace(f *ModelFields, at decision.Time, level uint8) {
	m.Replaced = at
	if level >= levelStaleMetrics && f.Metrics == nil && m.evaluation() != "" {
		m.Metrics = emptyObject
	}
}

// evaluation says how a training measured the model's metrics; empty: they are of no training.
func (m *ModelRecord) evaluation() string {
	var metrics struct{ Evaluation string }
	_ = json.Unmarshal(m.Metrics, &metrics) // a client may have set anything
	return metrics.Evaluation
}

// Untrained reports whether a model's state is of no training, as after an import, an upload, or a restore of these.
func (m *ModelRecord) Untrained() bool {
	return m.LastTrainedAt == 0 || bytes.Equal(m.Metrics, emptyObject)
}

// replaces reports whether an update gives a model something else to score with. The types that have
// no state have that in their config. An endpoint's token, timeout and fallback do not change its scores.
func (f *ModelFields) replaces(old *Model) bool {
	var was, is map[string]any
	switch old.ModelType {
	case decision.Scorecard, decision.ExternalEndpoint:
		if json.Unmarshal(f.Config, &is) != nil || json.Unmarshal(old.Config, &was) != nil {
			return false // the update has no config
		}
	default:
		return len(f.ModelState) > 0 && string(f.ModelState) != "null"
	}
	keys := []string{"baseScore", "minScore", "maxScore", "normalization", "rules", "bins", "endpoint", "responseMapping"}
	return slices.ContainsFunc(keys, func(key string) bool { return !reflect.DeepEqual(was[key], is[key]) })
}

// ResetAt returns when a model was last reset, restored or replaced by hand, 0 if it does not show that.
// Trainings and outcomes do not count: a model is expected to learn.
func (m *ModelRecord) ResetAt() decision.Time {
	for _, v := range slices.Backward(m.Versions) {
		if v.Reason == ReasonReset || v.Reason == ReasonRestore {
			return max(v.CreatedAt, m.Replaced)
		}
	}
	return m.Replaced
}
