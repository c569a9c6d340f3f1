package scorecard

import (
	"sort"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// An operator says how a rule compares its field with its value.
type operator uint8

const (
	opEq operator = iota
	opNeq
	opGt
	opGte
	opLt
	opLte
	opIn
	opNotIn
	opContains
	opStartsWith
	opBetween // a bin: low inclusive, high exclusive
)

// operators are the names of the API, in the order of the constants; opBetween
// has none.
var operators = []string{"eq", "neq", "gt", "gte", "lt", "lte", "in", "not_in", "contains", "starts_with"}

// rule is a rule or a bin, ready to be compared.
type rule struct {
	op        operator
	low, high float64   // limits of the ordering operators and of bins
	values    []operand // of eq, neq, in and not_in
	textual   bool      // whether one of the values is textual
	text      string    // of contains and starts_with
	points    float64
	index     int // its place among the explanations
}

// operand is a value to be equal to. Its type decides how the field is read: a
// number wants a numeric field (a boolean is 1 or 0), a text wants a category (a
// number by its shortest decimal text, a boolean as "true" or "false"), a boolean
// takes either. A field that cannot be read so is missing for it.
type operand struct {
	numeric, textual bool // a boolean is both
	num              float64
	text             string
}

// matches reports whether the rule applies to the values of its field: one, or
// the members of a set. equal has the rule's place if one of them equals an
// operand. An empty set differs from every text.
func (r *rule) matches(values []decision.Field, equal *ruleSet, place int) bool {
	switch r.op {
	case opEq, opIn:
		return equal.has(place)
	case opNeq, opNotIn:
		return !equal.has(place) && r.reads(&values[0])
	case opContains, opStartsWith:
		// Members ascend. If any is the text or starts with it, the first that is not below it does.
		i := sort.Search(len(values)-1, func(i int) bool { return values[i].Text >= r.text })
		return r.matchesText(&values[i])
	}
	v, ok := values[0].Numeric()
	if !ok {
		return false
	}
	switch r.op {
	case opGt:
		return v > r.low
	case opGte:
		return v >= r.low
	case opLt:
		return v < r.high
	case opLte:
		return v <= r.high
	}
	return v >= r.low && v < r.high
}

// reads reports whether a value has a type that the rule can compare.
func (r *rule) reads(v *decision.Field) bool {
	_, numeric := v.Numeric()
	return numeric || r.textual || r.op == opContains || r.op == opStartsWith
}

// matchesText is contains and starts_with for one value. A set contains the text
// when it is a member, not when it is part of one.
func (r *rule) matchesText(f *decision.Field) bool {
	switch {
	case f.Kind == decision.EmptySet:
		return false
	case f.Kind == decision.Member && r.op == opContains:
		return f.Text == r.text
	}
	if f.Kind != decision.Number {
		return r.testText(f.Category())
	}
	var buf [32]byte // of the text, which so stays on the stack
	return r.testText(string(f.AppendCategory(buf[:0])))
}

func (r *rule) testText(text string) bool {
	if r.op == opContains {
		return strings.Contains(text, r.text)
	}
	return strings.HasPrefix(text, r.text)
}
