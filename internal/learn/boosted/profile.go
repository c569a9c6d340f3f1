package boosted

import (
	"cmp"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// Bounds of the columns of one field.
const (
	maxCategories = 1000 // of a categorical field, the most frequent ones
	maxMembers    = 100  // of a field with sets, the most frequent ones
	minMemberRows = 10   // rarer members get no column
)

// profile is what the first scan finds out about the fields.
type profile struct {
	inputs *encode.Inputs
	fields map[string]*fieldProfile
	codes  map[string]bool // see codedFields

	rows, positives           int
	heldOut, heldOutPositives int
	bytes                     int // about what the fields take
}

type fieldProfile struct {
	name           string
	numbers, texts int  // single values
	sets           int  // rows with a set
	codes          bool // its numbers are categories
	values         encode.Counter
	members        encode.Counter
}

func newProfile(spec *learn.Spec, before learn.View) *profile {
	return &profile{inputs: encode.NewInputs(spec), fields: make(map[string]*fieldProfile), codes: codedFields(before)}
}

// codedFields returns the fields whose numbers a model takes as categories, as an imported one may.
// A training does the same.
func codedFields(v learn.View) map[string]bool {
	codes := map[string]bool{}
	if f, ok := v.(*forest); ok && f.inputs != nil {
		for _, in := range f.inputs.fields {
			for category := range in.codes {
				if encode.IsNumber(category) {
					codes[in.name] = true
					break
				}
			}
		}
	}
	return codes
}

func (p *profile) add(ex *learn.Example) {
	p.rows++
	if ex.Positive {
		p.positives++
	}
	if ex.HeldOut() {
		p.heldOut++
		if ex.Positive {
			p.heldOutPositives++
		}
	}
	for row := ex.Row; len(row) > 0; {
		var values decision.Row
		values, row = encode.Cut(row)
		if f := p.field(values[0].Name); f != nil {
			p.bytes += f.add(values)
		}
	}
}

// fittingHasBothClasses reports whether the rows that are not held out have.
func (p *profile) fittingHasBothClasses() bool {
	positives := p.positives - p.heldOutPositives
	return positives > 0 && positives < p.rows-p.heldOut
}

// field returns nil for a field that is not used.
func (p *profile) field(name string) *fieldProfile {
	f := p.fields[name]
	if f == nil && name != "" && len(name) <= maxNameLength && p.inputs.Uses(name) {
		f = &fieldProfile{name: strings.Clone(name), codes: p.codes[name], values: encode.Counter{}, members: encode.Counter{}}
		p.bytes += encode.FieldBytes + len(name)
		p.fields[f.name] = f
	}
	return f
}

// add returns by about how many bytes the profile grew.
func (f *fieldProfile) add(values decision.Row) (grown int) {
	switch v := &values[0]; v.Kind {
	case decision.Member, decision.EmptySet:
		f.sets++
		for i := range values {
			if values[i].Text != "" {
				grown += f.members.Count(values[i].Text)
			}
		}
	case decision.Text:
		f.texts++
		f.codes = f.codes && !encode.IsNumber(v.Text) // or the model's categories may come from numbers that were sent as text
		grown = f.values.Count(v.Text)
	default:
		f.numbers++
		if f.codes || f.texts > f.numbers { // most likely a field of categories
			var text [32]byte
			grown = f.values.Count(string(v.AppendCategory(text[:0])))
		}
	}
	return grown
}

// columns returns the columns of all fields by ascending name and member.
func (p *profile) columns() []Column {
	var columns []Column
	for _, f := range p.fields {
		columns = f.appendColumns(columns)
	}
	slices.SortFunc(columns, func(a, b Column) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Member, b.Member))
	})
	return columns
}

func (f *fieldProfile) appendColumns(columns []Column) []Column {
	if f.sets > f.numbers+f.texts {
		for _, m := range f.members.Frequent(minMemberRows, maxMembers) {
			columns = append(columns, Column{Name: f.name, Member: m})
		}
		return columns
	}
	if !f.codes && f.numbers > f.texts {
		return append(columns, Column{Name: f.name})
	}
	return append(columns, Column{Name: f.name, Categorical: true, Categories: f.values.Frequent(1, maxCategories)})
}
