package scorecard

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// fieldRules are the rules about one field. Their operands are indexed, so that each value of
// the field is looked up once, however many rules and operands there are.
type fieldRules struct {
	name    string
	rules   []rule
	texts   index[string]
	numbers index[float64]
}

func newFieldRules(name string, rules []rule) fieldRules {
	f := fieldRules{name: name, rules: rules}
	for r := range rules {
		for _, o := range rules[r].values {
			if o.textual {
				f.texts, rules[r].textual = append(f.texts, entry[string]{o.text, r}), true
			}
			if o.numeric {
				f.numbers = append(f.numbers, entry[float64]{o.num, r})
			}
		}
	}
	f.texts, f.numbers = f.texts.sort(), f.numbers.sort()
	return f
}

// find adds the rules that have an operand equal to one of the values.
func (f *fieldRules) find(values []decision.Field, equal *ruleSet) {
	for i := range values {
		v := &values[i]
		if x, ok := v.Numeric(); ok {
			f.numbers.find(x, equal)
		}
		switch {
		case len(f.texts) == 0 || v.Kind == decision.EmptySet:
		case v.Kind == decision.Number:
			var buf [32]byte // of the text, which so stays on the stack
			f.texts.find(string(v.AppendCategory(buf[:0])), equal)
		default:
			f.texts.find(v.Category(), equal)
		}
	}
}

// ruleSet has a bit for each rule of a field.
type ruleSet [(MaxRules + 63) / 64]uint64

func (s *ruleSet) add(r int)      { s[r>>6] |= 1 << (r & 63) }
func (s *ruleSet) has(r int) bool { return s[r>>6]>>(r&63)&1 != 0 }

// index has operands in ascending order.
type index[T string | float64] []entry[T]

type entry[T string | float64] struct {
	operand T
	rule    int // its place among those of the field
}

// sort also drops what a rule repeats.
func (x index[T]) sort() index[T] {
	slices.SortFunc(x, func(a, b entry[T]) int { return cmp.Or(cmp.Compare(a.operand, b.operand), a.rule-b.rule) })
	x = slices.Clone(slices.Compact(x))
	for i := 1; i < len(x); i++ {
		if x[i].operand == x[i-1].operand {
			x[i].operand = x[i-1].operand // texts that share their bytes are compared faster
		}
	}
	return x
}

// longestRun returns how many rules at most have the same operand.
func (x index[T]) longestRun() (most int) {
	first := 0
	for i := range x {
		if x[i].operand != x[first].operand {
			first = i
		}
		most = max(most, i-first+1)
	}
	return most
}

// find adds the rules that have the operand. slices.BinarySearchFunc would move a text to the heap.
func (x index[T]) find(operand T, rules *ruleSet) {
	i := 0
	for above := len(x); i < above; {
		if middle := (i + above) / 2; x[middle].operand < operand {
			i = middle + 1
		} else {
			above = middle
		}
	}
	for ; i < len(x) && x[i].operand == operand; i++ {
		rules.add(x[i].rule)
	}
}
