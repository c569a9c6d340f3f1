package logistic

import (
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// table is the state, compiled for scoring: fields in the order of a row, so that
// one walk over both finds every weight. It is immutable.
type table struct {
	bias    float64
	fields  []field        // ascending by name
	crosses []float64      // by bucket; nil: there are none
	crossed encode.Crosses // which fields they are of
	hash    encode.CrossHash
	sets    bool                     // whether it was made with crossed sets
	slopes  map[encode.Level][]slope // of the fields, by offer
}

// field has the weights of one field's number, of its categories, or of both.
type field struct {
	name       string
	numeric    bool
	weight     float64 // when numeric
	mean       float64 // of a missing number, 0 where unknown
	deviation  float64 // by which a number is binned for crosses, 0 where unknown
	ownBins    ownBins
	bounds     encode.Bounds // of the numbers
	average    float64       // what the field adds to the log-odds of the average row
	categories map[string]float64
	slopes     map[string]float64 // of its number, by offer
	level      encode.Level       // of its values in crosses
	crossed    bool               // with the offer, where it has one value
	crossedSet bool               // in place of that: each of its values that has a weight
}

// Score implements learn.View. Each field has one explanation: what it adds to
// the log-odds, w·x (the sum of them for a set) and its crosses with the offer, more
// than for the average row of the training; a state made by hand knows no average.
// They and the baseline, the log-odds of that row, add up to z.
func (t *table) Score(req *learn.Request, res *learn.Result) {
	res.Clear()
	z, row, baseline := t.bias, req.Row, t.bias
	offer := t.offer(row)
	slopes := t.slopes[offer]
	for k := range t.fields {
		f := &t.fields[k]
		var values decision.Row
		values, row = f.find(row)
		c := f.contribution(values)
		if offer != 0 && f.crossed && len(values) == 1 {
			c += t.cross(offer, f.levelOf(&values[0]))
		} else if offer != 0 && f.crossedSet {
			c = t.addMembers(c, offer, f, values)
		}
		for ; len(slopes) > 0 && slopes[0].field == k; slopes = slopes[1:] {
			c = slopes[0].addTo(c, f.centred(values))
		}
		z += c
		if req.Explain && (values != nil || c != f.average) {
			res.Explanations = append(res.Explanations, learn.Explanation{Name: f.name, Value: c - f.average, OfOffer: t.meanCross(offer, f, values)})
		}
		baseline += f.average
	}
	if t.crosses != nil {
		for i := range t.crossed.Pairs {
			z += t.pair(req, &t.crossed.Pairs[i], res)
		}
	}
	if req.Explain {
		res.Baseline, res.HasBaseline = baseline, true
		encode.SortExplanations(res.Explanations)
	}
	res.Score = learn.Sigmoid(z)
}

func (t *table) meanCross(offer encode.Level, f *field, values decision.Row) float32 {
	if offer == 0 || !f.crossed || len(values) != 1 {
		return 0
	}
	return encode.MeanCross(&values[0], f.level, f.categories,
		func(v decision.Field) encode.Level { return f.levelOf(&v) }, func(l encode.Level) float64 { return t.cross(offer, l) })
}

// addMembers adds the crosses of the offer with the members of a set to sum.
func (t *table) addMembers(sum float64, offer encode.Level, f *field, values decision.Row) float64 {
	for i := range values {
		sum += t.cross(offer, f.memberLevel(&values[i]))
	}
	return sum
}

// memberLevel returns the level of a member of a crossed set, 0 when it has no weight.
func (f *field) memberLevel(v *decision.Field) encode.Level {
	if !f.knows(v) {
		return 0
	}
	return f.levelOf(v)
}

// Cost implements learn.CostView. A score visits every field of the model, and searches for those of each pair.
// Any value may be a member of a crossed set.
func (t *table) Cost(values, _ int) int64 {
	steps := 4*len(t.fields) + 64*len(t.crossed.Pairs)
	if t.sets {
		steps += 12 * values
	}
	return int64(steps)
}

// Share implements learn.SharingView. The parts of the fields are followed by one for each member
// of a crossed set.
func (t *table) Share(row decision.Row, parts []learn.Part) (_ []learn.Part, ok bool) {
	parts = slices.Grow(parts[:0], len(t.fields))[:len(t.fields)]
	for k := range t.fields {
		f := &t.fields[k]
		var values decision.Row
		values, row = f.find(row)
		parts[k] = f.part(values)
		for i := 0; f.crossedSet && i < len(values); i++ {
			parts = append(parts, learn.Part{Field: k, Level: uint64(f.memberLevel(&values[i]))})
		}
	}
	return parts, len(t.crossed.Pairs) == 0
}

// ScoreShared implements learn.SharingView. It adds in the order of Score.
func (t *table) ScoreShared(parts []learn.Part, over decision.Row) float64 {
	z, offer := t.bias, t.offer(over)
	slopes := t.slopes[offer]
	parts, members := parts[:len(t.fields)], parts[len(t.fields):]
	for k := range parts {
		p, shared := parts[k], offer != 0
		if len(over) > 0 && !decision.Before(t.fields[k].name, over[0].Name) {
			var values decision.Row
			if values, over = t.fields[k].find(over); values != nil {
				p, shared = t.fields[k].part(values), false
				if offer != 0 && t.fields[k].crossedSet {
					p.Sum = t.addMembers(p.Sum, offer, &t.fields[k], values)
				}
			}
		}
		for ; len(members) > 0 && members[0].Field == k; members = members[1:] {
			if shared {
				p.Sum += t.cross(offer, encode.Level(members[0].Level))
			}
		}
		if offer != 0 && p.Level != 0 {
			p.Sum += t.cross(offer, encode.Level(p.Level))
		}
		for ; len(slopes) > 0 && slopes[0].field == k; slopes = slopes[1:] {
			p.Sum = slopes[0].addTo(p.Sum, p.Centred)
		}
		z += p.Sum
	}
	return learn.Sigmoid(z)
}

func (t *table) AppendInputs(dst []string) []string {
	for i := range t.fields {
		dst = append(dst, t.fields[i].name)
	}
	return dst
}

// ExplainedBytes implements learn.InputView.
func (t *table) ExplainedBytes() (n int) {
	for i := range t.fields {
		n += learn.NameBytes(t.fields[i].name)
	}
	for i := range t.crossed.Pairs {
		n += learn.NameBytes(t.crossed.Pairs[i].Name)
	}
	return n
}

func (t *table) AppendUnknown(dst []string, row decision.Row) []string {
	return encode.AppendUnknown(dst, row, len(t.fields), func(k int) string { return t.fields[k].name },
		func(k int, v *decision.Field) bool { return t.fields[k].knows(v) })
}

// knows reports whether a value has a weight, or is the empty set of a field of categories.
func (f *field) knows(v *decision.Field) (ok bool) {
	if _, ok = v.Numeric(); ok && f.numeric {
		return true
	}
	switch v.Kind {
	case decision.EmptySet:
		return f.categories != nil
	case decision.Text, decision.Member:
		_, ok = f.categories[v.Text]
	default:
		var text [32]byte // the longest float64 takes 24
		_, ok = f.categories[string(encode.AppendCategory(text[:0], v))]
	}
	return ok
}

// offer returns the level of the row's offer where other fields are crossed with
// it, else 0.
func (t *table) offer(row decision.Row) encode.Level {
	if t.crosses == nil || !t.crossed.Offer {
		return 0
	}
	i, j := row.Find(learn.FieldOfferID)
	if i == j {
		return 0
	}
	return offerLevel.Category(&row[i])
}

var offerLevel = encode.FieldLevel(learn.FieldOfferID)

func (t *table) cross(a, b encode.Level) float64 {
	if a == 0 || b == 0 {
		return 0
	}
	return encode.CrossScale * t.crosses[t.hash.Bucket(a, b)]
}

// pair returns what two crossed fields add.
func (t *table) pair(req *learn.Request, p *encode.Pair, res *learn.Result) float64 {
	c := t.cross(t.levelIn(req.Row, p.First), t.levelIn(req.Row, p.Second))
	if req.Explain && c != 0 {
		res.Explanations = append(res.Explanations, learn.Explanation{Name: p.Name, Value: c})
	}
	return c
}

// levelIn returns the level of a field's value, 0 when it is missing or a set.
func (t *table) levelIn(row decision.Row, name string) encode.Level {
	i, j := row.Find(name)
	k, found := slices.BinarySearchFunc(t.fields, name, func(f field, n string) int { return strings.Compare(f.name, n) })
	if j != i+1 || !found {
		return 0
	}
	return t.fields[k].levelOf(&row[i])
}

// find returns the values of the field in a sorted row, nil for none, and the row behind
// them.
func (f *field) find(row decision.Row) (values, rest decision.Row) {
	for len(row) > 0 {
		switch {
		case row[0].Name == f.name:
			return encode.Cut(row)
		case decision.Before(f.name, row[0].Name):
			return nil, row
		}
		row = row[1:]
	}
	return nil, row
}

// part returns what the row's values of this field add, none or more.
func (f *field) part(values decision.Row) learn.Part {
	p := learn.Part{Sum: f.contribution(values)}
	if f.crossed && len(values) == 1 {
		p.Level = uint64(f.levelOf(&values[0]))
	}
	if f.slopes != nil {
		p.Centred = f.centred(values)
	}
	return p
}

func (f *field) levelOf(v *decision.Field) encode.Level {
	if !f.numeric {
		return f.level.Category(v)
	}
	if given, ok := v.Numeric(); ok && f.deviation > 0 {
		if x, ok := f.bounds.Take(given); ok {
			return f.ownBins.level(f.level, &f.bounds, given, (x-f.mean)/f.deviation)
		}
	}
	return 0
}

// contribution returns w·x of the row's values of this field, none or more.
func (f *field) contribution(values []decision.Field) float64 {
	if len(values) == 1 && f.numeric {
		if x, ok := values[0].Numeric(); ok {
			if x, ok = f.bounds.Take(x); !ok {
				x = f.mean
			}
			return encode.Finite(f.weight * x)
		}
	}
	sum := encode.Finite(f.weight * f.mean)
	if f.categories == nil {
		return sum
	}
	for i := range values {
		v := &values[i]
		switch v.Kind {
		case decision.Text, decision.Member:
			sum += f.categories[v.Text]
		case decision.Number, decision.Bool:
			var text [32]byte // the longest float64 takes 24
			sum += f.categories[string(encode.AppendCategory(text[:0], v))]
		}
	}
	return encode.Finite(sum)
}

// builder collects the weights of a table in any order.
type builder struct {
	bias    float64
	fields  map[string]*field
	crosses []float64
	crossed encode.Crosses
	hash    encode.CrossHash
}

func newBuilder() *builder { return &builder{fields: make(map[string]*field)} }

func (b *builder) field(name string) *field {
	f := b.fields[name]
	if f == nil {
		f = &field{name: name, bounds: encode.Unbounded()}
		b.fields[name] = f
	}
	return f
}

func (b *builder) number(name string, weight, mean float64) {
	f := b.field(name)
	f.numeric, f.weight, f.mean = true, weight, mean+0 // no −0, which JSON would drop
}

func (b *builder) category(name, value string, weight float64) {
	f := b.field(name)
	if f.categories == nil {
		f.categories = make(map[string]float64)
	}
	f.categories[value] = weight
}

func (b *builder) table() *table {
	t := &table{bias: b.bias, fields: make([]field, 0, len(b.fields)), crosses: b.crosses, crossed: b.crossed, hash: b.hash}
	for _, f := range b.fields {
		t.fields = append(t.fields, *f)
	}
	slices.SortFunc(t.fields, func(x, y field) int { return strings.Compare(x.name, y.name) })
	t.link()
	return t
}

// link computes what follows from the fields' names.
func (t *table) link() {
	t.slopes = slopesByOffer(t.fields)
	for i := range t.fields {
		f := &t.fields[i]
		f.level, f.crossed = encode.FieldLevel(f.name), t.crossed.With(f.name) && !f.crossedSet
		t.sets = t.sets || f.crossedSet
	}
}
