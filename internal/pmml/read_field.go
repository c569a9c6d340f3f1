package pmml

import (
	"math"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// input is what a document says of a field.
type input struct {
	kind       string          // double, string or boolean; categorical numbers are strings
	dataType   string          // as the document has it
	restricted bool            // it lists its valid values or intervals
	valid      map[string]bool // the listed values
}

func (d *reading) dictionary(n *node) {
	for _, f := range n.children("DataField") {
		in := input{dataType: f.attr("dataType"), valid: map[string]bool{}}
		switch in.dataType {
		case typeDouble, "float", "integer":
			if in.kind = typeDouble; f.attr("optype") == categorical {
				in.kind = typeString
			}
		case typeString, typeBoolean:
			in.kind = in.dataType
		default:
			d.refuse(f, "must have the dataType double, float, integer, string or boolean, got %.40q", in.dataType)
		}
		for _, v := range f.children("Value") {
			if p := v.attr("property"); p != "" && p != "valid" {
				d.refuse(f, "gives the value %.40q the property %s, which has no form here: leave the field out of the request instead", v.attr("value"), p)
			}
			in.valid[v.attr("value")] = true
		}
		in.restricted = len(in.valid)+len(f.children("Interval")) > 0
		d.inputs[f.attr("name")] = in
	}
}

// field returns the type of the input that n reads. It refuses the treatments of the input's
// values that n cannot follow.
func (d *reading) field(n *node, name string) string {
	in, known := d.inputs[name]
	if !known {
		d.refuse(n, "must be a field of the DataDictionary, got %.60q", name)
	}
	f := d.mining[name]
	if f == nil {
		return in.kind
	}
	// An invalid value and a missing one both differ from a valid one.
	harmless := (n.name() == "CategoricalPredictor" || n.attr("operator") == "equal") && in.valid[n.attr("value")]
	if f.attr("invalidValueTreatment") == "asMissing" && in.restricted && !harmless {
		d.refuse(f, "invalidValueTreatment: asMissing has no form here for a field that lists its valid values: make it asIs, and leave invalid values out of the request")
	}
	if f.has("invalidValueReplacement") {
		d.refuse(f, "invalidValueReplacement: must be left out: replace the value in the request")
	}
	if n.name() == "NumericPredictor" {
		return in.kind
	}
	if f.has("missingValueReplacement") {
		d.refuse(f, "missingValueReplacement: must be left out: a missing category adds nothing here, and no rule applies to a missing value; send the replacement in the request")
	}
	if o := f.attr("outliers"); o != "" && o != "asIs" {
		d.refuse(f, "outliers: must be asIs except for a NumericPredictor, got %.40q: bound the value in the request", o)
	}
	return in.kind
}

// category returns the value that n compares a field with, as the same value in a request
// is named: the double 2.0 is "2".
func (d *reading) category(n *node, field string) string {
	text, dataType := n.attr("value"), d.inputs[field].dataType
	switch dataType {
	case typeBoolean:
		v, err := strconv.ParseBool(text)
		if err != nil {
			d.refuse(n, "value: must be true or false, got %.40q", text)
		}
		return strconv.FormatBool(v)
	case typeDouble, "float", "integer":
		v := decision.Field{Kind: decision.Number, Num: d.operand(n, field)}
		if dataType != "integer" || math.Abs(v.Num) < 1<<53 { // larger ones are exact only as text
			return v.Category()
		}
	}
	return text
}

// operand returns the number that n compares a field with. Inputs are not rounded to single
// precision here, so the float 0.10000000149 would not equal 0.1.
func (d *reading) operand(n *node, field string) float64 {
	if strings.TrimSpace(n.attr("value")) == "" {
		d.refuse(n, "value: must be a number, got none")
	}
	v := d.number(n, "value", 0)
	if d.inputs[field].dataType == "float" {
		short := strconv.FormatFloat(v, 'g', -1, 32)
		if w, _ := strconv.ParseFloat(short, 64); w != v {
			d.refuse(n, "value: has more digits than a float: write %s, or make the dataType double", short)
		}
	}
	return v
}
