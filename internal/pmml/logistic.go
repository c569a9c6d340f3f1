package pmml

import (
	"io"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn/logistic"
)

// The categories of the target.
const (
	positive = "positive"
	negative = "negative"
)

// Logistic writes a logistic regression as a RegressionModel with the
// normalisation logit,
//
//	score = probability(positive) = 1/(1 + e^−z),  z = intercept + Σ coefficient·x.
//
// A number's weight is a NumericPredictor, whose missing values the mining schema
// replaces by the mean that the state has; the weight of a category is a
// CategoricalPredictor, to which a missing or any other value adds 0. A number's
// bounds are its lowValue and highValue. PMML treats both alike, so a model in which values
// are missing beyond only one of two bounds is refused. A number that is sent only as a
// boolean has the categories true and false.
func Logistic(w io.Writer, meta Meta, weights logistic.Weights) error {
	const op = "pmml.Logistic"
	var p decision.Problems
	meta.check(&p)
	if weights.Crossed {
		p.Addf("config.crosses", "has given pairs of inputs weights that PMML has no form for; train the model with config.crosses [] to export it")
	}
	doc := newDocument(&meta)
	m := &regressionModel{Normalization: "logit"}
	m.Name, m.Function = meta.ModelKey, "classification"
	doc.Model = m
	table, intercept := regressionTable{Target: positive}, weights.Bias
	taken := names{}
	for i := range weights.Fields {
		f := &weights.Fields[i]
		if !f.Numeric && len(f.Categories) == 0 && f.Name != "" {
			continue
		}
		taken[f.Name] = true
		checkWeights(&p, f)
		dataType, categories := typeString, f.Categories
		if f.Numeric && slices.Equal(meta.Sent[f.Name], []decision.ValueKind{decision.Bool}) {
			dataType, categories = typeBoolean, booleanWeights(f)
			intercept += f.Weight * f.Mean
		} else if f.Numeric {
			dataType = typeDouble
		}
		meta.checkInput(&p, f.Name, dataType)
		if mf := doc.input(&m.model, f.Name, dataType); dataType == typeDouble {
			mf.MissingReplacement, mf.MissingTreatment = number(f.Mean), "asValue"
			mf.bound(&p, f)
			table.Numeric = append(table.Numeric, predictor{Name: f.Name, Coefficient: number(f.Weight)})
		}
		for _, c := range categories {
			table.Categorical = append(table.Categorical, predictor{f.Name, &c.Value, number(c.Weight)})
		}
	}
	if err := refuse(op, &p); err != nil {
		return err
	}
	doc.target(&m.model, dataField{
		Name: taken.free("outcome"), OpType: categorical, DataType: typeString, Values: []value{{positive}, {negative}},
	})
	m.Outputs = []outputField{{Name: taken.free("score"), OpType: continuous, DataType: typeDouble, Feature: "probability", Value: positive}}
	table.Intercept = number(intercept)
	m.Tables = []regressionTable{table, {Intercept: "0", Target: negative}}
	return encode(w, op, doc)
}

// booleanWeights returns what false and true add, compared with a missing value.
func booleanWeights(f *logistic.FieldWeights) []logistic.CategoryWeight {
	weights := []logistic.CategoryWeight{{Value: "false"}, {Value: "true"}}
	for i := range weights {
		if x, ok := f.Bounds.Take(float64(i)); ok {
			weights[i].Weight = f.Weight * (x - f.Mean)
		}
	}
	return weights
}

// bound says what counts for values beyond the bounds.
func (f *miningField) bound(p *decision.Problems, w *logistic.FieldWeights) {
	b := w.Bounds
	if b.Open() {
		return
	}
	if b.LowMissing != b.HighMissing && (b.LowMissing && b.High < math.MaxFloat64 || b.HighMissing && b.Low > -math.MaxFloat64) {
		p.Addf("ranges["+w.Name+"]", "has a code for a missing value, such as -999, at one end and a bound at the other, and PMML treats both ends alike; send null for the code, and train the model on such outcomes")
	}
	f.Outliers = "asExtremeValues"
	if b.LowMissing || b.HighMissing {
		f.Outliers = "asMissingValues"
	}
	if b.LowMissing == b.HighMissing || b.LowMissing {
		f.LowValue = number(b.Low)
	}
	if b.LowMissing == b.HighMissing || b.HighMissing {
		f.HighValue = number(b.High)
	}
}

func checkWeights(p *decision.Problems, f *logistic.FieldWeights) {
	path := "weights[" + f.Name + "]"
	if f.Name == "" {
		p.Addf(path, "must be a name, got an empty field name")
	}
	checkText(p, path, f.Name)
	if f.Numeric && len(f.Categories) > 0 {
		p.Addf(path, "must have weights of one type, got that of a number and that of the category %q: a field of PMML has one type", f.Categories[0].Value)
	}
	for i := range f.Categories {
		checkText(p, "weights["+f.Name+"="+f.Categories[i].Value+"]", f.Categories[i].Value)
	}
}
