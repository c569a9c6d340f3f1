package catalogue

import (
	"encoding/json"
	"reflect"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// levelReplaced is the level of the log from which a model has the time of its replacement.
const levelReplaced = 17

// replaces reports whether an update gives a model something else to score with. The types that have
// no state have that in their config. An endpoint's token, timeout and fallback do not change its scores.
func (f *ModelFields) replaces(old *Model) bool {
	var was, is map[string]any
	switch old.ModelType {
	case decision.Scorecard, decision.ExternalEndpoint:
		if json.Unmarshal(old.Config, &was) != nil || json.Unmarshal(f.Config, &is) != nil {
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
