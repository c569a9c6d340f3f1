package logistic

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// learner implements learn.Learner. It learns by training alone, so its state is
// one immutable table, which is its view as well.
type learner struct{ table *table }

// New makes a learner from the configuration and, when not nil, a state
// {bias, weights, means}. Its error names every field at fault under "config" and
// "modelState".
func New(spec learn.Spec, state json.RawMessage) (learn.Learner, error) {
	var p decision.Problems
	readConfig(spec.Config, &p)
	t := readState(state, &p)
	if err := p.Err(); err != nil {
		return nil, err
	}
	return &learner{t}, nil
}

// Load makes a learner from the configuration and a state that AppendState or
// Train wrote.
func Load(spec learn.Spec, state string) (learn.Learner, error) {
	var p decision.Problems
	readConfig(spec.Config, &p)
	if err := p.Err(); err != nil {
		return nil, err
	}
	t, err := decodeState(state)
	if err != nil {
		return nil, err
	}
	return &learner{t}, nil
}

// Observe implements learn.Learner: single outcomes teach it nothing.
func (l *learner) Observe(*learn.Example) {}

func (l *learner) Publish() learn.View { return l.table }

func (l *learner) AppendState(dst []byte) []byte { return l.table.append(dst) }

func (l *learner) StateJSON() (json.RawMessage, error) { return l.table.json() }

// ResetInput implements learn.InputResetter: until the next training the input counts
// as for the average row.
func (l *learner) ResetInput(name string) bool {
	i := slices.IndexFunc(l.table.fields, func(f field) bool { return f.name == name })
	if i < 0 {
		return false
	}
	next := *l.table
	next.bias += l.table.fields[i].average
	next.fields = slices.Delete(slices.Clone(next.fields), i, i+1)
	next.link()
	l.table = &next
	return true
}

// CheckRange implements learn.RangeChecker: Load refuses a field with the name of a category.
func (l *learner) CheckRange() error {
	for i := range l.table.fields {
		if name := l.table.fields[i].name; strings.Contains(name, "=") {
			return decision.Invalid("modelState", `ranges, averages and deviations must be of fields, without "=", got %.64q`, name)
		}
	}
	return nil
}

// Bytes implements learn.Sizer.
func (l *learner) Bytes() int {
	n := 8*len(l.table.crosses) + 64*len(l.table.slopes)
	for _, f := range l.table.fields {
		n += 128 + len(f.name)
		for category := range f.categories {
			n += 48 + len(category)
		}
		for offer := range f.slopes {
			n += 80 + len(offer)
		}
		if f.slopes != nil {
			n += 256 // the smallest map
		}
	}
	return n
}
