package bayes

import (
	"maps"
	"math"
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// view scores from tables of log-likelihood differences. Its structure never
// changes; the numbers in it do, each atomically, so that publishing an outcome
// costs what the outcome touched and not the size of the model. The counts of
// both classes of a value are in one number, so no reader sees half an update of
// a count.
type view struct {
	names       []string // of the tables, ascending; next to them, for seek
	tables      []*table
	prior       number // ln P(+)/P(−)
	confidence  number
	calibration calibration
	start       perClass // the pseudocounts of the tables
}

// table is the published part of a field: a value contributes its cell's number
// and the base, which is the part of ln P(v|+)/P(v|−) that the denominators make
// and all values of the field share.
type table struct {
	bins    bool
	set     bool
	offer   bool     // the field is one of learn.OfferFields
	byPrior bool     // a value without a cell adds nothing
	start   perClass // the pseudocounts of the cells
	edges   []float64
	index   map[string]int32
	base    number
	unseen  float64 // of a value without a cell, besides the base; 0 with counts
	cells   []number
	// average is what the field adds to the log-odds of the average row: explanations
	// start there. It is of the outcomes at the last time that it was worth a look.
	average  number
	averaged float64 // weight of the rows then; the learner's
}

func (v *view) AppendInputs(dst []string) []string { return append(dst, v.names...) }

// ExplainedBytes implements learn.InputView.
func (v *view) ExplainedBytes() (n int) {
	for i := range v.names {
		n += learn.NameBytes(v.names[i])
	}
	return n
}

func (v *view) AppendUnknown(dst []string, row decision.Row) []string {
	return encode.AppendUnknown(dst, row, len(v.names), func(k int) string { return v.names[k] },
		func(k int, value *decision.Field) bool { return v.tables[k].knows(value) })
}

// knows reports whether a value has a cell, or is the empty set of a field of sets.
func (t *table) knows(v *decision.Field) bool {
	switch {
	case t.bins:
		_, ok := v.Numeric()
		return ok
	case v.Kind == decision.EmptySet:
		return t.set
	}
	return (t.set || v.Kind != decision.Member) && lookup(t.index, v) >= 0
}

// number is an atomic float64.
type number struct{ bits atomic.Uint64 }

func (n *number) load() float64   { return math.Float64frombits(n.bits.Load()) }
func (n *number) store(v float64) { n.bits.Store(math.Float64bits(v)) }

func newView(m *model) *view {
	v := &view{calibration: m.calibration, start: m.pseudocounts()}
	for _, f := range m.fields {
		if !f.used {
			continue
		}
		if f.table == nil || f.table.start != v.start {
			f.publish(m)
		}
		v.names, v.tables = append(v.names, f.name), append(v.tables, f.table)
	}
	v.update(m)
	return v
}

// update brings up to date what every outcome changes.
func (v *view) update(m *model) {
	v.prior.store(math.Log(m.prior(positive)) - math.Log(m.prior(negative)))
	v.confidence.store(confidence(m.samples))
}

// refresh brings the tables of the touched fields up to date and reports whether
// one of them is a new table.
func (m *model) refresh() bool {
	renewed := false
	for i, f := range m.touched {
		m.touched[i] = nil
		f.touched = false
		if f.table == nil || len(f.table.cells) != len(f.cells) {
			f.publish(m)
			renewed = true
			continue
		}
		for _, k := range f.changed {
			f.table.cells[k].store(f.evidence(m, int(k)))
			f.cells[k].changed = false
		}
		f.table.base.store(f.base(m))
		f.changed = f.changed[:0]
		f.average(m)
	}
	m.touched = m.touched[:0]
	return renewed
}

// publish makes the field's table.
func (f *field) publish(m *model) {
	t := &table{
		bins: f.kind == kindBins, set: f.kind == kindSet, edges: f.edges,
		offer: slices.Contains(learn.OfferFields, f.name), byPrior: m.cfg.byPrior, start: m.pseudocounts(),
		index: maps.Clone(f.index), cells: make([]number, len(f.cells)),
	}
	if m.given {
		t.unseen = f.unseen(m)
	}
	for k := range f.cells {
		t.cells[k].store(f.evidence(m, k))
		f.cells[k].changed = false
	}
	t.base.store(f.base(m))
	f.changed = f.changed[:0]
	f.table = t
	f.average(m)
}

// average brings what the field adds on average up to date once the rows have grown
// by a sixteenth, so that it costs an outcome next to nothing. A state made by hand
// knows no average.
func (f *field) average(m *model) {
	const growth = 1.0 / 16
	t, rows := f.table, m.weight[negative]+m.weight[positive]
	if m.given || rows == 0 || rows < t.averaged*(1+growth) {
		return
	}
	t.averaged = rows
	sum, base := 0.0, t.base.load()
	for k := range t.cells {
		of := f.cells[k].of
		sum += (of[negative] + of[positive]) / rows * (t.cells[k].load() + base)
	}
	t.average.store(sum)
}

// evidence is the part of ln P(v|+)/P(v|−) that belongs to cell k alone; for
// probabilities made by hand it is all of it.
func (f *field) evidence(m *model, k int) float64 {
	of := f.cells[k].of
	if m.given {
		if of[positive] == 0 {
			return f.unseen(m) // a bin that the state does not list
		}
		return math.Log(of[positive]) - math.Log(of[negative])
	}
	start := m.pseudocounts()
	return math.Log(of[positive]+start[positive]) - math.Log(of[negative]+start[negative])
}

// base is the part that the denominators make.
func (f *field) base(m *model) float64 {
	if m.given {
		return 0
	}
	start := m.pseudocounts()
	massNegative, massPositive := start[negative]*f.values(), start[positive]*f.values()
	return math.Log(f.present[negative]+massNegative) - math.Log(f.present[positive]+massPositive)
}

// unseen is what a value contributes that a hand-made state does not list: the
// Laplace mass under the weights of the classes in its counts, which without such
// weights is the same in both classes.
func (f *field) unseen(m *model) float64 {
	if m.cfg.byPrior {
		return 0
	}
	mass := m.cfg.alpha * float64(max(len(f.cells), 1))
	return math.Log(m.weight[negative]+mass) - math.Log(m.weight[positive]+mass)
}

// contribution returns ln P(x|+)/P(x|−) of a field's values; ok is false when they
// are missing for the field. A new offer adds nothing, unless laplace gives it the Laplace mass.
func (t *table) contribution(values []decision.Field, laplace bool) (sum float64, ok bool) {
	v := &values[0]
	switch {
	case t.bins:
		x, ok := v.Numeric()
		if !ok {
			return 0, false
		}
		return t.cells[encode.BinOf(t.edges, x)].load() + t.base.load(), true
	case v.Kind == decision.EmptySet:
		return 0, t.set
	case !t.set && v.Kind == decision.Member:
		return 0, false
	}
	base := t.base.load()
	for i := range values {
		if k := lookup(t.index, &values[i]); k >= 0 {
			sum += t.cells[k].load() + base
		} else if !t.byPrior && (laplace || !t.offer) {
			sum += t.unseen + base
		}
	}
	return sum, true
}

// logOdds returns z, and adds the fields' contributions to explain when it is not
// nil.
func (v *view) logOdds(row decision.Row, laplace bool, explain *[]learn.Explanation) float64 {
	z := v.prior.load()
	for i, k := 0, 0; i < len(row) && k < len(v.names); {
		name := row[i].Name
		j := i + 1
		for j < len(row) && row[j].Name == name {
			j++
		}
		k += seek(v.names[k:], name)
		if k < len(v.names) && v.names[k] == name {
			if d, ok := v.tables[k].contribution(row[i:j], laplace); ok {
				z += d
				if explain != nil {
					*explain = append(*explain, learn.Explanation{Name: v.names[k], Value: d / v.calibration.temperature})
				}
			}
			k++
		}
		i = j
	}
	return z
}

// seek returns the first of the ascending names that is not below name. It looks
// close by first, for rows that have most of the model's fields, and then in steps
// that double, for rows that have few of them.
func seek(names []string, name string) int {
	if len(names) == 0 || names[0] >= name {
		return 0
	}
	low, step := 0, 1 // names[low] is below name
	for low+step < len(names) && names[low+step] < name {
		low += step
		step *= 2
	}
	high := min(low+step, len(names))
	for low+1 < high {
		if mid := (low + high) / 2; names[mid] < name {
			low = mid
		} else {
			high = mid
		}
	}
	return high
}

// Score implements learn.View. The explanations are what the fields add to the
// log-odds of the score, that is after calibration, more than for the average row; the
// largest first. The baseline is the average row's log-odds.
func (v *view) Score(req *learn.Request, res *learn.Result) {
	res.Clear()
	var explain *[]learn.Explanation
	if req.Explain {
		explain = &res.Explanations
	}
	res.Score = v.calibration.score(v.logOdds(req.Row, req.AsOlderBuilds, explain))
	res.Confidence, res.HasConfidence = v.confidence.load(), true
	if req.Explain {
		v.fromAverage(res)
	}
}

// fromAverage moves what the fields add on average from the explanations to the
// baseline. A field that the row does not have differs from the average too.
func (v *view) fromAverage(res *learn.Result) {
	res.Explanations = slices.Grow(res.Explanations, len(v.tables)) // given stays a part of it
	z, given := v.prior.load(), res.Explanations
	for k, t := range v.tables {
		average := t.average.load()
		z += average
		if len(given) > 0 && given[0].Name == v.names[k] { // both ascend by name
			given[0].Value -= average / v.calibration.temperature
			given = given[1:]
		} else if average != 0 {
			res.Explanations = append(res.Explanations, learn.Explanation{Name: v.names[k], Value: -average / v.calibration.temperature})
		}
	}
	res.Baseline, res.HasBaseline = z/v.calibration.temperature+v.calibration.offset, true
	encode.SortExplanations(res.Explanations)
}
