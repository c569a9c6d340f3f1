package pmml

import (
	"encoding/json"
	"slices"
	"strings"
)

// The categories that name an outcome, and its absence, in the tables of other tools.
var (
	positives = []string{positive, "1", "1.0", "true", "yes", "y", "accept"}
	negatives = []string{negative, "0", "0.0", "false", "no", "n", "dismiss"}
)

// logisticState is the modelState of a logistic regression.
type logisticState struct {
	Bias    float64               `json:"bias"`
	Weights map[string]float64    `json:"weights"`
	Means   map[string]float64    `json:"means,omitempty"`
	Ranges  map[string]valueRange `json:"ranges,omitempty"`
}

type valueRange struct {
	Low         *float64 `json:"low,omitempty"`
	High        *float64 `json:"high,omitempty"`
	LowMissing  bool     `json:"lowMissing,omitempty"`
	HighMissing bool     `json:"highMissing,omitempty"`
}

// regression reads a RegressionModel whose score is 1/(1 + e^−z).
func (d *reading) regression(n *node) json.RawMessage {
	d.common(n, "RegressionTable")
	if computed, _ := outputs(n); len(computed) > 0 {
		d.refuse(computed[0], transformed)
	}
	for _, t := range n.children("LocalTransformations") {
		d.refuseAll(t, "DerivedField")
	}
	tables := n.children("RegressionTable")
	method, function := n.attr("normalizationMethod"), n.attr("functionName")
	switch {
	case function == "regression" && len(tables) == 1 && method == "logit":
	case function == "classification" && len(tables) == 2 && (method == "logit" || method == "softmax"):
	default:
		d.refuse(n, "must be the probability of one of two categories (functionName classification, normalizationMethod logit or softmax, two tables), got %s, %s and %d tables%s",
			function, method, len(tables), otherwise)
		return nil
	}
	table, sign := tables[0], 1.0
	s := logisticState{Weights: map[string]float64{}, Means: map[string]float64{}, Ranges: map[string]valueRange{}}
	if len(tables) == 2 {
		other := tables[1]
		if len(table.Children) == 0 && len(other.Children) > 0 {
			table, other = other, table
			if method == "logit" && strings.HasSuffix(n.XMLName.Space, "4_4") {
				d.refuse(n, "must have the predictors in the first table: with logit, PMML 4.4 does not use the second")
			}
		}
		if len(other.children("NumericPredictor"))+len(other.children("CategoricalPredictor"))+len(other.children("PredictorTerm")) > 0 {
			d.refuse(other, "must have the predictors in one of the two tables")
		}
		s.Bias = -d.number(other, "intercept", 0)
		if method == "logit" && s.Bias != 0 {
			d.refuse(other, "must have the intercept 0 in the table without predictors")
		}
		target, opposite := strings.ToLower(table.attr("targetCategory")), strings.ToLower(other.attr("targetCategory"))
		switch success := slices.Contains(positives, target); {
		case success && slices.Contains(positives, opposite):
			d.refuse(table, "targetCategory: got %.40q and %.40q, and both are a success: call the failure negative", target, opposite)
		case isTwo(target) || isTwo(opposite): // R numbers no and yes so, surveys yes and no
			d.refuse(table, "targetCategory: got %.40q and %.40q; either may be the success: rename them to positive and negative", target, opposite)
		case slices.Contains(negatives, target), slices.Contains(positives, opposite):
			sign = -1
		case !success:
			d.refuse(table, "targetCategory: got %.40q and %.40q; find the success, and rename it to positive", target, opposite)
		}
	}
	s.Bias = sign * (s.Bias + d.number(table, "intercept", 0))
	d.only(table, "NumericPredictor", "CategoricalPredictor")
	for _, p := range table.children("NumericPredictor") {
		d.numeric(p, &s, sign)
	}
	for _, p := range table.children("CategoricalPredictor") {
		name := p.attr("name")
		if d.field(p, name) == typeDouble {
			d.refuse(p, "must have a field with the optype categorical")
		}
		if strings.Contains(name, "=") {
			d.refuse(p, `the name of a field cannot have "=" in it here: rename it`)
		}
		category, weight := d.category(p, name), sign*d.number(p, "coefficient", 0)
		s.Weights[name+"="+category] += weight
		// A code such as the postcode 01067 may be declared as a number, and is sent as text.
		if code := p.attr("value"); code != category && strings.HasPrefix(code, "0") && strings.Trim(code, "0123456789") == "" && d.inputs[name].kind == typeString {
			s.Weights[name+"="+code] += weight
		}
	}
	return d.marshal(n, s)
}

func isTwo(category string) bool { return category == "2" || category == "2.0" }

func (d *reading) numeric(p *node, s *logisticState, sign float64) {
	name := p.attr("name")
	if d.field(p, name) != typeDouble {
		d.refuse(p, "must have a field with the dataType double")
	}
	if strings.Contains(name, "=") {
		d.refuse(p, `the name of a number cannot have "=" in it here: rename it`)
	}
	if d.number(p, "exponent", 1) != 1 {
		d.refuse(p, "exponent: must be 1, got %s%s", p.attr("exponent"), otherwise)
	}
	s.Weights[name] += sign * d.number(p, "coefficient", 0)
	f := d.mining[name]
	if f == nil {
		return
	}
	if mean := d.number(f, "missingValueReplacement", 0); mean != 0 {
		s.Means[name] = mean
	}
	outliers := f.attr("outliers")
	if outliers != "asExtremeValues" && outliers != "asMissingValues" {
		return
	}
	var r valueRange
	if f.attr("lowValue") != "" {
		low := d.number(f, "lowValue", 0)
		r.Low, r.LowMissing = &low, outliers == "asMissingValues"
	}
	if f.attr("highValue") != "" {
		high := d.number(f, "highValue", 0)
		r.High, r.HighMissing = &high, outliers == "asMissingValues"
	}
	s.Ranges[name] = r
}
