package pmml

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/learn/scorecard"
)

// scorecardConfig is the configuration of a scorecard.
type scorecardConfig struct {
	BaseScore     float64     `json:"baseScore"`
	MinScore      float64     `json:"minScore"`
	MaxScore      float64     `json:"maxScore"`
	Normalization string      `json:"normalization"`
	Rules         []cardRule  `json:"rules"`
	Bins          []fieldBins `json:"bins,omitempty"`
}

type cardRule struct {
	ID       string  `json:"id,omitempty"`
	Field    string  `json:"field"`
	Operator string  `json:"operator"`
	Value    any     `json:"value"`
	Points   float64 `json:"points"`
}

type fieldBins struct {
	Field string `json:"field"`
	Bins  []bin  `json:"bins"`
}

type bin struct {
	Min    float64 `json:"min"`
	Max    float64 `json:"max"`
	Points float64 `json:"points"`
}

// textMatch is a derived field that looks for a text in another.
type textMatch struct{ field, operator, text string }

// scorecard reads a Scorecard. Each characteristic must have one attribute with a
// condition, and points 0 for all else. Without the output fields that Write makes, the
// score is where the points lie between the fewest and the most that there can be.
func (d *reading) scorecard(n *node) json.RawMessage {
	d.common(n, "Characteristics")
	for _, t := range n.children("LocalTransformations") {
		for _, f := range t.children("DerivedField") {
			d.derived(f)
		}
	}
	c := scorecardConfig{BaseScore: d.number(n, "initialScore", 0), Rules: []cardRule{}, Normalization: "linear"}
	c.MinScore, c.MaxScore = c.BaseScore, c.BaseScore
	for _, all := range n.children("Characteristics") {
		for _, characteristic := range all.children("Characteristic") {
			attributes := characteristic.children("Attribute")
			for i, a := range attributes {
				d.refuseAll(a, "ComplexPartialScore")
				points := d.number(a, "partialScore", 0)
				if i == len(attributes)-1 && points == 0 && len(a.children("True")) == 1 {
					continue
				}
				if i > 0 {
					d.refuse(characteristic, "must have one attribute with a condition, and 0 points for all else: here all rules that apply count; make a characteristic of each%s", otherwise)
					break
				}
				d.rule(&c, characteristic, a, points)
				c.MinScore, c.MaxScore = c.MinScore+min(points, 0), c.MaxScore+max(points, 0)
			}
		}
	}
	d.limits(&c, n)
	if c.MinScore >= c.MaxScore {
		c.MaxScore = c.MinScore + 1
	}
	if len(c.Rules) > scorecard.MaxRules || slices.ContainsFunc(c.Rules, cardRule.tooLong) {
		d.refuse(n, "must have at most %d rules, with names and values of at most %d bytes", scorecard.MaxRules, scorecard.MaxText)
		return nil
	}
	return d.marshal(n, c)
}

// tooLong checks the texts that rules can share: JSON has a copy for each rule.
func (r cardRule) tooLong() bool {
	value, _ := r.Value.(string)
	return max(len(r.ID), len(r.Field), len(value)) > scorecard.MaxText
}

// limits reads the limits of the points and the way to the score from the output fields
// that Write makes, and refuses all other computed ones.
func (d *reading) limits(c *scorecardConfig, n *node) {
	computed, points := outputs(n)
	if len(computed) == 0 {
		return
	}
	raw := computed[0] // min(max(points, low), high)
	if e := raw.Children; len(e) == 1 && len(e[0].Children) == 2 && len(e[0].Children[0].Children) == 2 {
		c.MinScore, c.MaxScore = d.constant(&e[0].Children[0].Children[1]), d.constant(&e[0].Children[1])
	}
	card := scorecard.Card{Low: c.MinScore, High: c.MaxScore}
	if !raw.holds(clamped(points, &card)) || card.Low >= card.High {
		d.refuse(raw, transformed)
	}
	for i, f := range computed[1:] {
		if card.Linear = !f.holds(normalized(raw.attr("name"), &card)); !card.Linear {
			c.Normalization = "sigmoid"
		}
		if i > 0 || !f.holds(normalized(raw.attr("name"), &card)) {
			d.refuse(f, transformed)
		}
	}
}

// holds reports whether the children of n are the expressions.
func (n *node) holds(expressions ...any) bool {
	return slices.EqualFunc(n.Children, expressions, func(c node, e any) bool {
		switch e := e.(type) {
		case apply:
			return c.name() == "Apply" && c.attr("function") == e.Function && c.holds(e.Arguments...)
		case fieldRef:
			return c.name() == "FieldRef" && c.attr("field") == e.Field
		case constant:
			v, err := strconv.ParseFloat(strings.TrimSpace(string(c.Text)), 64)
			return c.name() == "Constant" && err == nil && number(v) == e.Text
		}
		return false
	})
}

func (d *reading) constant(n *node) float64 {
	v, err := strconv.ParseFloat(strings.TrimSpace(string(n.Text)), 64)
	if err != nil {
		d.refuse(n, "must be a number, got %.40q", n.Text)
	}
	return v
}

// rule adds the rule of an attribute.
func (d *reading) rule(c *scorecardConfig, characteristic, a *node, points float64) {
	r := cardRule{ID: characteristic.attr("name"), Points: points}
	for i := range a.Children {
		p := &a.Children[i]
		switch p.name() {
		case "Extension", "ComplexPartialScore":
		case "SimplePredicate":
			d.simple(&r, p)
			c.Rules = append(c.Rules, r)
		case "CompoundPredicate":
			d.compound(c, r, p)
		default:
			d.refuse(characteristic, "must be a SimplePredicate or a CompoundPredicate, got %s%s", p.name(), otherwise)
		}
	}
}

var operatorNames = map[string]string{
	"equal": "eq", "notEqual": "neq", "greaterThan": "gt", "greaterOrEqual": "gte", "lessThan": "lt", "lessOrEqual": "lte",
}

func (d *reading) simple(r *cardRule, p *node) {
	name := p.attr("field")
	if m, ok := d.matches[name]; ok {
		if p.attr("operator") != "equal" || p.attr("value") != "true" {
			d.refuse(p, "must test that the derived field is true")
		}
		r.Field, r.Operator, r.Value = m.field, m.operator, m.text
		return
	}
	r.Field, r.Operator = name, operatorNames[p.attr("operator")]
	if r.Operator == "" {
		d.refuse(p, "the operator %.40q has no form here%s", p.attr("operator"), otherwise)
	}
	r.Value = d.value(p)
	if r.Operator != "" && r.Operator != "eq" && r.Operator != "neq" && d.inputs[name].kind != typeDouble {
		d.refuse(p, "the operator %s needs a continuous field of numbers", p.attr("operator"))
	}
}

// value reads what a predicate compares its field with, in the field's type.
func (d *reading) value(p *node) any {
	switch name := p.attr("field"); d.field(p, name) {
	case typeDouble:
		return d.operand(p, name)
	case typeBoolean:
		return d.category(p, name) == "true"
	default:
		return d.category(p, name)
	}
}

// compound reads a range, or a list of values.
func (d *reading) compound(c *scorecardConfig, r cardRule, p *node) {
	parts := p.children("SimplePredicate")
	if len(parts) < 2 || len(parts) != len(p.Children) {
		d.refuse(p, "must have at least two simple predicates%s", otherwise)
		return
	}
	var values []any
	field, operator := parts[0].attr("field"), parts[0].attr("operator")
	for _, part := range parts {
		if part.attr("field") != field {
			d.refuse(p, "must have conditions on one field, got %q and %q%s", field, part.attr("field"), otherwise)
			return
		}
		values = append(values, d.value(part))
	}
	same := true
	for _, part := range parts {
		same = same && part.attr("operator") == operator
	}
	switch how := p.attr("booleanOperator"); {
	case how == "or" && operator == "equal" && same:
		r.Field, r.Operator, r.Value = field, "in", values
		c.Rules = append(c.Rules, r)
	case how == "and" && operator == "notEqual" && same:
		r.Field, r.Operator, r.Value = field, "not_in", values
		c.Rules = append(c.Rules, r)
	case how == "and" && len(parts) == 2 && operator == "greaterOrEqual" && parts[1].attr("operator") == "lessThan" && d.inputs[field].kind == typeDouble:
		c.Bins = append(c.Bins, fieldBins{field, []bin{{values[0].(float64), values[1].(float64), r.Points}}})
	default:
		d.refuse(p, "must be a list of values, or a range with its lower bound and without its upper one%s", otherwise)
	}
}

// derived reads a field of the kind that Write makes for contains and starts_with.
func (d *reading) derived(f *node) {
	if len(f.Children) == 1 && f.Children[0].attr("function") == "matches" {
		e := &f.Children[0]
		if len(e.Children) == 2 && e.Children[0].name() == "FieldRef" && e.Children[1].name() == "Constant" && e.attr("mapMissingTo") == "false" {
			pattern, start := strings.CutPrefix(string(e.Children[1].Text), "^")
			if text, ok := unquote(pattern); ok && !e.Children[0].has("mapMissingTo") {
				m := textMatch{e.Children[0].attr("field"), "contains", text}
				d.field(f, m.field)
				if start {
					m.operator = "starts_with"
				}
				d.matches[f.attr("name")] = m
				return
			}
		}
	}
	d.refuse(f, "has no form here%s", otherwise)
}

// unquote returns the text of a pattern that quote made; ok is false for any other.
func unquote(pattern string) (text string, ok bool) {
	var b strings.Builder
	for rest := pattern; rest != ""; {
		if hex, quoted := strings.CutPrefix(rest, `\x`); quoted {
			if len(hex) < 2 {
				return "", false
			}
			code, err := strconv.ParseUint(hex[:2], 16, 7)
			if err != nil {
				return "", false
			}
			b.WriteByte(byte(code))
			rest = hex[2:]
			continue
		}
		if c := rest[0]; c < 0x80 && quote(string(c)) != string(c) {
			return "", false
		}
		b.WriteByte(rest[0])
		rest = rest[1:]
	}
	return b.String(), true
}
