package catalogue

import (
	"encoding/json"
	"maps"
)

// levelInSample is the level from which the guard ignores a champion's figures of its training's own rows.
const levelInSample = 19

// bar returns the metrics that the guard holds a successor against: those with which the champion was
// promoted, else those it has, unless these are too good by construction. m may be nil.
func (m *ModelRecord) bar(level uint8) map[string]float64 {
	if m == nil {
		return nil
	}
	promoted := numbers(m.Promotion.Metrics)
	if level >= levelInSample && m.evaluation() == "in_sample" {
		return promoted
	}
	return m.metricsWith(promoted)
}

// metricsWith returns the model's metrics; the given ones win.
func (m *ModelRecord) metricsWith(given map[string]float64) map[string]float64 {
	all := numbers(m.Metrics)
	maps.Copy(all, given)
	return all
}

// AUC returns that of the model's metrics.
func (m *ModelRecord) AUC() (auc float64, known bool) {
	auc, known = numbers(m.Metrics)["auc"]
	return auc, known
}

// numbers returns the fields of an object that are numbers; never nil.
func numbers(object json.RawMessage) map[string]float64 {
	var fields map[string]any
	_ = json.Unmarshal(object, &fields) // what is no object has no numbers
	all := map[string]float64{}
	for name, v := range fields {
		if f, ok := v.(float64); ok {
			all[name] = f
		}
	}
	return all
}
