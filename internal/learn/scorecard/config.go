package scorecard

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// Bounds of a configuration.
const (
	MaxRules  = 1000 // rules and bins together
	maxValues = 1000 // of one "in" or "not_in"
	MaxText   = 1000 // bytes of a name or a value
	// largest bounds every number, so that no sum of points overflows.
	largest = math.MaxFloat64 / (8 * MaxRules)
)

// The defaults of the API.
const (
	defaultBase = 50
	defaultMin  = 0
	defaultMax  = 100
)

// compiler turns a configuration into a card and notes what is wrong with it.
type compiler struct {
	problems *decision.Problems
	card     *Scorecard
	byField  map[string][]rule
	count    int // of the rules and bins so far
}

// compile makes a card of the config object; it is of use only when no problem
// was noted.
func compile(config json.RawMessage, problems *decision.Problems) *Scorecard {
	o := encode.ReadObject(config, "config", problems)
	card := &Scorecard{
		base:   o.Float("baseScore", defaultBase, -largest, largest),
		low:    o.Float("minScore", defaultMin, -largest, largest),
		high:   o.Float("maxScore", defaultMax, -largest, largest),
		linear: o.Choice("normalization", "sigmoid", "sigmoid", "linear") == "linear",
	}
	if card.low >= card.high {
		problems.Addf("config.maxScore", "must be more than minScore %g, got %g", card.low, card.high)
	}
	c := &compiler{problems: problems, card: card, byField: map[string][]rule{}}
	for i, raw := range o.List("rules", MaxRules) {
		c.rule(encode.ReadObject(raw, o.ItemPath("rules", i), problems))
	}
	c.count = len(card.names)
	for i, raw := range o.List("bins", MaxRules) {
		c.bins(encode.ReadObject(raw, o.ItemPath("bins", i), problems))
	}
	if c.count > MaxRules {
		problems.Addf("config", "must have at most %d rules and bins, got %d", MaxRules, c.count)
	}
	for name, rules := range c.byField {
		card.fields = append(card.fields, newFieldRules(name, rules))
	}
	slices.SortFunc(card.fields, func(a, b fieldRules) int { return cmp.Compare(a.name, b.name) })
	card.cost = costOf(card.fields)
	return card
}

func (c *compiler) add(field, name string, r rule) {
	r.index = len(c.card.names)
	c.card.names = append(c.card.names, name)
	c.byField[field] = append(c.byField[field], r)
}

// required reads a string that must not be empty.
func (c *compiler) required(o encode.Object, key string) string {
	if !o.Has(key) {
		c.problems.Addf(o.Path(key), "is missing")
		return ""
	}
	text := o.Text(key, "?", MaxText) // "?" only where a problem was noted
	if text == "" {
		c.problems.Addf(o.Path(key), `must be a name, got ""`)
	}
	return text
}

func (c *compiler) points(o encode.Object) float64 {
	if !o.Has("points") {
		c.problems.Addf(o.Path("points"), "is missing")
	}
	return o.Float("points", 0, -largest, largest)
}

// rule compiles one element of config.rules.
func (c *compiler) rule(o encode.Object) {
	field := c.required(o, "field")
	r := rule{points: c.points(o)}
	o.Text("description", "", 10*MaxText) // for people; only its type matters here
	if !o.Has("operator") {
		c.problems.Addf(o.Path("operator"), "is missing")
		return
	}
	name := o.Choice("operator", "", operators...)
	if name == "" {
		return
	}
	r.op = operator(slices.Index(operators, name))
	raw := o.Raw("value")
	if raw == nil {
		c.problems.Addf(o.Path("value"), "is missing")
		return
	}
	switch r.op {
	case opGt, opGte:
		r.low = o.Float("value", 0, -math.MaxFloat64, math.MaxFloat64)
	case opLt, opLte:
		r.high = o.Float("value", 0, -math.MaxFloat64, math.MaxFloat64)
	case opContains, opStartsWith:
		r.text = o.Text("value", "", MaxText)
	case opIn, opNotIn:
		if r.values = validOperands(raw); r.values != nil {
			break
		}
		items := o.List("value", maxValues)
		if items != nil && len(items) == 0 {
			c.problems.Addf(o.Path("value"), "must have at least one value, got an empty array")
		}
		for i, item := range items {
			r.values = append(r.values, c.operand(o.ItemPath("value", i), item))
		}
	default:
		r.values = []operand{c.operand(o.Path("value"), raw)}
	}
	c.add(field, o.Text("id", field+" "+name+" "+encode.Excerpt(raw), MaxText), r)
}

// validOperands reads a list far faster than compiler.operand: a card can have a million values, and
// is compiled while the log waits. It returns nil if the list may have a problem.
func validOperands(raw json.RawMessage) []operand {
	if raw[0] != '[' || jsontext.Check(raw) != nil {
		return nil
	}
	values := make([]operand, 0, maxValues) // on the stack
	var c jsontext.Cursor
	c.Reset(raw)
	for c.Open(); c.More(); {
		var v operand
		switch c.Kind() {
		case '[', '{', 'n':
			return nil
		case '"':
			v = operand{textual: true, text: strings.Clone(c.Text())}
		case 't', 'f':
			v = boolOperand(c.Skip()[0] == 't')
		default:
			if v.num, v.numeric = c.Number(); !v.numeric {
				return nil
			}
		}
		if len(v.text) > MaxText || len(values) == maxValues {
			return nil
		}
		values = append(values, v)
	}
	return append([]operand(nil), values...)
}

func boolOperand(v bool) operand {
	o := operand{numeric: true, textual: true, text: strconv.FormatBool(v)}
	if v {
		o.num = 1
	}
	return o
}

// operand reads a value to be equal to.
func (c *compiler) operand(path string, raw json.RawMessage) operand {
	var v any
	if err := json.Unmarshal(raw, &v); err == nil {
		switch v := v.(type) {
		case string:
			if len(v) > MaxText {
				c.problems.Addf(path, "must have at most %d bytes, got %d", MaxText, len(v))
			}
			return operand{textual: true, text: v}
		case float64:
			return operand{numeric: true, num: v}
		case bool:
			return boolOperand(v)
		}
	}
	c.problems.Addf(path, "must be a string, a number or a boolean, got %s", encode.Excerpt(raw))
	return operand{}
}

// bins compiles one element of config.bins: the bins of one field. Each bin is a
// rule of its own; where bins overlap, all that apply count.
func (c *compiler) bins(o encode.Object) {
	field := c.required(o, "field")
	items := o.List("bins", MaxRules)
	if len(items) == 0 {
		c.problems.Addf(o.Path("bins"), "must have at least one bin, got none")
	}
	if c.count += len(items); c.count > MaxRules {
		return // each bin has the field in its name: a million would take a gigabyte
	}
	for i, raw := range items {
		c.bin(field, encode.ReadObject(raw, o.ItemPath("bins", i), c.problems), raw)
	}
}

func (c *compiler) bin(field string, o encode.Object, raw json.RawMessage) {
	r := rule{points: c.points(o)}
	hasMin, hasMax := o.Has("min"), o.Has("max")
	var name string
	switch value := o.Raw("value"); {
	case value != nil && (hasMin || hasMax):
		c.problems.Addf(o.Path("value"), "must have a value, or min and max, got both")
	case value != nil:
		r.op, r.values = opEq, []operand{c.operand(o.Path("value"), value)}
		name = fmt.Sprintf("%s = %s", field, encode.Excerpt(value))
	case !hasMin && !hasMax:
		c.problems.Addf(o.Path("min"), "must be min, max or value, got %s", encode.Excerpt(raw))
	case !hasMin:
		r.op, r.high = opLt, o.Number("max", 0)
		name = fmt.Sprintf("%s < %g", field, r.high)
	case !hasMax:
		r.op, r.low = opGte, o.Number("min", 0)
		name = fmt.Sprintf("%s >= %g", field, r.low)
	default:
		r.op, r.low, r.high = opBetween, o.Number("min", 0), o.Number("max", 0)
		if r.low >= r.high {
			c.problems.Addf(o.Path("max"), "must be more than min %g, got %g", r.low, r.high)
		}
		name = fmt.Sprintf("%s in [%g, %g)", field, r.low, r.high)
	}
	c.add(field, name, r)
}
