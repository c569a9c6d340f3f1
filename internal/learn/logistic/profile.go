package logistic

import (
	"math"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// sampled is how many values of a number its bounds are found from, at most; margin
// is for the others.
const (
	sampled = 4096
	margin  = 0.25
)

// Bounds of the one-hot encoding.
const (
	minCategoryRows = 10   // rarer values get no weight
	maxCategories   = 1000 // per field, the most frequent ones
)

// profile is what the first scan of the rows finds out about the fields, labels
// aside: how many values are numbers, their moments, how often a category occurs.
type profile struct {
	inputs *encode.Inputs
	fields map[string]*fieldProfile
	codes  map[string]bool // see codedFields
	// The first row's fields in order: rows mostly have the same fields, so the
	// next field is usually the one that followed last time.
	order                        []*fieldProfile
	rows, positives, heldOutRows int
	bytes                        int // about what the fields take
}

// fieldProfile profiles one field; an unused one only has its name.
type fieldProfile struct {
	name    string
	used    bool
	numbers int // values that are numbers or booleans
	texts   int // values that are texts or members of sets
	set     bool
	codes   bool    // its numbers are categories
	mean    float64 // of the numbers
	m2      float64 // sum of their squared deviations from the mean
	sample  encode.Spread
	least   float64 // of the numbers
	most    float64
	rows    int // that had the field
	counts  encode.Counter
}

func newProfile(spec *learn.Spec, before learn.View) *profile {
	return &profile{inputs: encode.NewInputs(spec), fields: make(map[string]*fieldProfile), codes: codedFields(before)}
}

// codedFields returns the fields whose numbers a model takes as categories, as one does that
// was imported with a OneHotEncoder. A training does the same.
func codedFields(v learn.View) map[string]bool {
	codes := map[string]bool{}
	if t, ok := v.(*table); ok {
		for i := range t.fields {
			f := &t.fields[i]
			for value := range f.categories {
				if !f.numeric && encode.IsNumber(value) {
					codes[f.name] = true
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
		p.heldOutRows++
	}
	for i := range ex.Row {
		f := &ex.Row[i]
		if i >= len(p.order) {
			p.order = append(p.order, p.field(f.Name))
		} else if p.order[i].name != f.Name {
			p.order[i] = p.field(f.Name)
		}
		if fp := p.order[i]; fp.used {
			if i == 0 || ex.Row[i-1].Name != f.Name {
				fp.rows++
			}
			p.bytes += fp.add(f)
		}
	}
}

// maxUnused is up to how many fields the unused ones are remembered, which saves time.
const maxUnused = 1000

func (p *profile) field(name string) *fieldProfile {
	fp := p.fields[name]
	if fp == nil {
		fp = &fieldProfile{name: strings.Clone(name), used: p.inputs.Uses(name), codes: p.codes[name], counts: encode.Counter{}, sample: encode.Spread{Most: sampled}}
		if fp.used || len(p.fields) < maxUnused {
			p.fields[fp.name] = fp
			p.bytes += encode.FieldBytes + len(name)
		}
	}
	return fp
}

// add returns by about how many bytes the profile grew.
func (fp *fieldProfile) add(f *decision.Field) (grown int) {
	switch f.Kind {
	case decision.Number, decision.Bool:
		fp.moment(f.Num)
		before := cap(fp.sample.Values)
		fp.sample.Add(f.Num)
		grown = 8 * (cap(fp.sample.Values) - before)
		if fp.numbers == 1 {
			fp.least, fp.most = f.Num, f.Num
		}
		fp.least, fp.most = min(fp.least, f.Num), max(fp.most, f.Num)
		if fp.codes || fp.texts > fp.numbers { // most likely a field of categories
			var text [32]byte
			grown += fp.counts.Count(string(encode.AppendCategory(text[:0], f)))
		}
	case decision.Text, decision.Member:
		fp.texts++
		fp.codes = fp.codes && !encode.IsNumber(f.Text) // or the model's categories may come from numbers that were sent as text
		fp.set = fp.set || f.Kind == decision.Member
		grown = fp.counts.Count(f.Text)
	}
	return grown
}

// numeric reports whether most values of the field are numbers, and no codes.
func (fp *fieldProfile) numeric() bool { return !fp.codes && fp.numbers > fp.texts }

// bound returns the bounds of the numbers. Where one of them is beyond, as an
// outlier or a code for "unknown", mean and deviation become those of the sampled
// values within.
func (fp *fieldProfile) bound() encode.Bounds {
	b := encode.FindBoundsWithUsualCodes(fp.sample.Values, margin)
	if fp.least >= b.Low && fp.most <= b.High {
		return b
	}
	fp.numbers, fp.mean, fp.m2 = 0, 0, 0
	for _, x := range fp.sample.Values {
		if v, _ := b.Take(x); v == x {
			fp.moment(x)
		}
	}
	return b
}

// moment takes a number into the moments (Welford).
func (fp *fieldProfile) moment(x float64) {
	fp.numbers++
	d := x - fp.mean
	fp.mean += d / float64(fp.numbers)
	fp.m2 += d * (x - fp.mean)
}

// deviation returns the standard deviation of the numbers, 0 when they cannot be
// standardised: all the same, or so far from 0 next to their spread that folding
// the mean into the bias would lose it.
func (fp *fieldProfile) deviation() float64 {
	const leastSpread = 1e-10 // of the mean; leaves six digits of a float64
	sd := math.Sqrt(fp.m2 / float64(fp.numbers))
	if !(sd > leastSpread*math.Abs(fp.mean)) || math.IsInf(sd, 0) {
		return 0
	}
	return sd
}

// categories returns the values that get a weight, in ascending order.
func (fp *fieldProfile) categories() []string {
	return fp.counts.Frequent(minCategoryRows, maxCategories)
}
