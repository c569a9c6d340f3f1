package online

import (
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// view implements learn.View. Its fields do not change; their features' published
// parts do, each in one piece.
type view struct {
	bias     *feature
	fields   []field
	offers   uint8 // bits of the offer's fields that it has
	crosses  *crosses
	hash     encode.CrossHash
	crossed  encode.Crosses
	outcomes *atomic.Uint64
	plain    bool
}

// Plain reports whether the model takes numbers as they are, and adds no categories or offers.
func (v *view) Plain() bool { return v.plain }

// Crosses returns what the cost of an outcome depends on: the pairs of fields that are crossed.
func (v *view) Crosses() (traits, columns, pairs int) { return 0, 0, len(v.crossed.Pairs) }

func (v *view) AppendInputs(dst []string) []string {
	for i := range v.fields {
		if v.fields[i].learns {
			dst = append(dst, v.fields[i].name)
		}
	}
	return dst
}

// ExplainedBytes implements learn.InputView.
func (v *view) ExplainedBytes() (n int) {
	for i := range v.fields {
		n += learn.NameBytes(v.fields[i].name)
	}
	for i := range v.crossed.Pairs {
		n += learn.NameBytes(v.crossed.Pairs[i].Name)
	}
	return n
}

func (v *view) AppendUnknown(dst []string, row decision.Row) []string {
	return encode.AppendUnknown(dst, row, len(v.fields), func(k int) string { return v.fields[k].name },
		func(k int, value *decision.Field) bool {
			f := &v.fields[k]
			ft, _ := f.find(value)
			return ft != nil || !f.learns || value.Kind == decision.EmptySet && f.categories != nil
		})
}

// Publish implements learn.Learner. It publishes the features that moved, which
// every view sees; a new view is made only for new features.
func (l *learner) Publish() learn.View {
	for _, f := range l.dirty {
		f.publish()
	}
	l.dirty = l.dirty[:0]
	for _, u := range l.averages {
		u.publish()
	}
	l.averages = l.averages[:0]
	l.outcomes.Store(l.progressive.count)
	if l.crosses != nil {
		l.crosses.publish()
	}
	if l.view == nil || l.grown {
		l.grown = false
		l.bytes = l.measure()
		l.view = &view{bias: l.bias, fields: slices.Clone(l.fields), crosses: l.crosses, hash: l.hash, crossed: l.cfg.crosses, outcomes: &l.outcomes, plain: !l.normalize}
		for i := range l.fields {
			l.fields[i].shared = true
			l.view.offers |= l.fields[i].offer
		}
	}
	return l.view
}

// Score implements learn.View. Each field has one explanation: what it adds to
// the log-odds, crosses with the offer included, more than for the average
// outcome. They and the baseline, the log-odds of that, add up to z.
func (v *view) Score(req *learn.Request, res *learn.Result) {
	res.Clear()
	z, at, offers := v.bias.load(), 0, uint8(0)
	offer := v.offerOf(req.Row)
	var values decision.Row
	for row := req.Row; len(row) > 0; {
		values, row = encode.Cut(row)
		var found bool
		if at, found = seek(v.fields, at, values[0].Name); !found {
			continue
		}
		f := &v.fields[at]
		c, known := v.contribution(f, values, offer)
		if !known {
			continue
		}
		offers |= f.offer
		z += c
		if req.Explain {
			res.Explanations = append(res.Explanations, learn.Explanation{Name: f.name, Value: c, OfOffer: v.meanCross(offer, f, &values[0])})
		}
	}
	if missing := v.offers &^ offers; missing != 0 {
		z += v.average(missing, req.Explain, res)
	}
	if v.crosses != nil {
		for i := range v.crossed.Pairs {
			z += v.pair(req, &v.crossed.Pairs[i], res)
		}
	}
	if req.Explain {
		v.explain(res)
	}
	res.Score = learn.Sigmoid(z)
}

// average returns what the offer's fields add that the row does not have, or has
// with a value that is new: what they add for the average offer.
func (v *view) average(missing uint8, explain bool, res *learn.Result) (sum float64) {
	for i := range v.fields {
		if f := &v.fields[i]; f.offer&missing != 0 {
			c := f.usual.load(v.outcomes.Load())
			sum += c
			if explain {
				res.Explanations = append(res.Explanations, learn.Explanation{Name: f.name, Value: c})
			}
		}
	}
	return sum
}

// pair returns what two crossed fields add.
func (v *view) pair(req *learn.Request, pair *encode.Pair, res *learn.Result) (sum float64) {
	eachPair(v.fields, req.Row, pair, false, func(a, b encode.Level) { sum += v.crosses.of(v.hash.Bucket(a, b)) })
	if req.Explain && sum != 0 {
		res.Explanations = append(res.Explanations, learn.Explanation{Name: pair.Name, Value: sum})
	}
	return sum
}

// explain moves what the average outcome has of each field's contribution to the
// baseline. A field that adds nothing then has no explanation.
func (v *view) explain(res *learn.Result) {
	baseline := v.bias.load()
	given := len(res.Explanations)
	for i := range v.fields {
		f := &v.fields[i]
		usual := f.usual.load(v.outcomes.Load())
		if usual == 0 {
			continue
		}
		baseline += usual
		at := slices.IndexFunc(res.Explanations[:given], func(e learn.Explanation) bool { return e.Name == f.name })
		if at >= 0 {
			res.Explanations[at].Value -= usual
		} else {
			res.Explanations = append(res.Explanations, learn.Explanation{Name: f.name, Value: -usual})
		}
	}
	res.Explanations = slices.DeleteFunc(res.Explanations, func(e learn.Explanation) bool { return e.Value == 0 })
	res.Baseline, res.HasBaseline = baseline, true
	encode.SortExplanations(res.Explanations)
}

// offerOf returns the level of the row's offer where other fields are crossed with it, else 0.
func (v *view) offerOf(row decision.Row) encode.Level {
	if v.crosses == nil || !v.crossed.Offer {
		return 0
	}
	return offerIn(row)
}

// cross returns what a value adds together with the offer.
func (v *view) cross(offer, value encode.Level) float64 {
	if offer == 0 || value == 0 {
		return 0
	}
	return v.crosses.of(v.hash.Bucket(offer, value))
}

func (v *view) meanCross(offer encode.Level, f *field, value *decision.Field) float32 {
	levelOf := func(other decision.Field) encode.Level {
		_, level, _ := f.term(&other, offer != 0)
		return level
	}
	return encode.MeanCross(value, f.level, f.categories, levelOf, func(l encode.Level) float64 { return v.cross(offer, l) })
}

// contribution returns w·x of a field's values; known says that one has a weight.
func (v *view) contribution(f *field, values decision.Row, offer encode.Level) (sum float64, known bool) {
	for i := range values {
		if term, level, ok := f.term(&values[i], offer != 0); ok {
			sum, known = sum+term+v.cross(offer, level), true
		}
	}
	return encode.Finite(sum), known
}

// term returns w·x of one value as published, and its level if it is to be crossed.
func (f *field) term(v *decision.Field, cross bool) (term float64, level encode.Level, known bool) {
	ft, x := f.find(v)
	if ft == nil {
		return 0, 0, false
	}
	weight := ft.load()
	if ft.scaled != nil {
		p := ft.cell.load()
		if x, known = p.standardised(x); !known {
			return 0, 0, false
		}
		weight = p.weight
	}
	if cross && f.crossed && f.learns {
		level = f.levelOf(v, ft, x)
	}
	return encode.Finite(weight * x), level, true
}
