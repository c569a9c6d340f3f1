package logistic

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/learn/examplecache"
)

// design is the design matrix, compact and in the order in which training reads
// it. Rows are stored at random places, so that reading memory in sequence is
// reading rows in random order; the rows that fit the model while the held-out
// ones measure it come first.
//
//	row i:  numbers [i·N, (i+1)·N)   standardised, 0 where missing
//	        slots   [i·S, (i+1)·S)   index of the category's weight, 0 for none
//	        members [from, to)       the same for members of sets
//	        crosses [i·C, (i+1)·C)   buckets of the crosses, from 1, 0 for none
//	        memberCrosses [from, to) the same for the offer with members of sets
type design struct {
	encoder
	hash    encode.CrossHash
	rows    int
	fitting int       // rows [0, fitting) are not held out
	numbers []float32 // rows × N
	slots   []uint32  // rows × S
	members []uint32
	spans   []span         // of each row in members; nil without sets
	crosses []uint32       // rows × C
	labels  []float32      // the example's weight, negative for a negative example
	levels  []encode.Level // of the row being stored, by column

	memberCrosses []uint32
	memberColumns []uint32 // the column of each of them
	crossSpans    []span   // of each row in both; nil without crossed sets
	toCross       []member // of the row being stored, in crossed sets
}

type span struct{ from, to uint32 }

// member is a value of a set.
type member struct {
	column uint32
	level  encode.Level
}

// encoder turns rows into features.
type encoder struct {
	columns []column // ascending by name
	n, s    int      // numbers and slots of a row
	weights int      // of categories, the unused one of index 0 included
	sets    bool
	pairs   []pair // of crossed columns, none of them a set
	offer   int    // the column that sets are crossed with, -1 for none
}

// pair is a cross of two columns, by their indexes.
type pair struct{ a, b int }

// column is how one field is encoded.
type column struct {
	name      string
	numeric   bool
	set       bool
	crossed   bool // a set whose members are crossed with the offer
	always    bool // every row has it
	level     encode.Level
	bounds    encode.Bounds
	ownBins   ownBins
	at        int // position among the numbers or slots of a row
	mean      float64
	deviation float64
	values    []string          // of categories
	index     map[string]uint32 // weight of a category
	first     int               // that of values[0]; the others follow
}

// newEncoder chooses the features from the profile.
func newEncoder(p *profile, crosses *encode.Crosses, plainSets bool) encoder {
	e := encoder{weights: 1, offer: -1}
	for _, fp := range p.fields {
		c := column{name: fp.name, numeric: fp.numeric(), set: fp.set && !fp.numeric(), always: fp.rows == p.rows, level: encode.FieldLevel(fp.name)}
		if c.numeric {
			c.bounds = fp.bound()
			c.mean, c.deviation = fp.mean, fp.deviation()
		} else {
			c.values = fp.categories()
		}
		if fp.used && (c.deviation > 0 || len(c.values) > 0) {
			e.columns = append(e.columns, c)
		}
	}
	slices.SortFunc(e.columns, func(a, b column) int { return strings.Compare(a.name, b.name) })
	for i := range e.columns {
		c := &e.columns[i]
		switch {
		case c.numeric:
			c.at = e.n
			e.n++
		case c.set:
			e.sets = true
		default:
			c.at = e.s
			e.s++
		}
		c.index, c.first = make(map[string]uint32, len(c.values)), e.weights
		for _, v := range c.values {
			c.index[v] = uint32(e.weights)
			e.weights++
		}
	}
	e.cross(crosses, plainSets)
	return e
}

// cross pairs the columns that the configuration crosses. Sets are crossed only with the offer,
// so that a row has at most one cross for each member.
// Crosses with a single offer would say what the columns say.
func (e *encoder) cross(crosses *encode.Crosses, plainSets bool) {
	index := func(name string) int {
		return slices.IndexFunc(e.columns, func(c column) bool { return c.name == name && !c.set })
	}
	if offer := index(learn.FieldOfferID); crosses.Offer && offer >= 0 && len(e.columns[offer].values) > 1 {
		for i := range e.columns {
			switch c := &e.columns[i]; {
			case !crosses.With(c.name):
			case !c.set:
				e.pairs = append(e.pairs, pair{offer, i})
			case !plainSets:
				c.crossed, e.offer = true, offer
			}
		}
	}
	for _, p := range crosses.Pairs {
		if a, b := index(p.First), index(p.Second); a >= 0 && b >= 0 {
			e.pairs = append(e.pairs, pair{a, b})
		}
	}
}

// couldCrossOffers reports whether the default of config.crosses would cross some columns.
func (e *encoder) couldCrossOffers() bool {
	trial := encoder{columns: e.columns, offer: -1}
	trial.cross(&encode.Crosses{Offer: true}, true)
	return trial.hasCrosses()
}

func (e *encoder) hasCrosses() bool { return len(e.pairs) > 0 || e.offer >= 0 }

// layout hands out places for rows in random order, those of the fitting part
// and of the held-out part separately.
type layout struct{ fitting, heldOut []uint32 }

func newLayout(p *profile, rng *rand.Rand) layout {
	places := make([]uint32, p.rows)
	for i := range places {
		places[i] = uint32(i)
	}
	k := p.rows - p.heldOutRows
	l := layout{places[:k], places[k:]}
	shuffle(rng, l.fitting)
	shuffle(rng, l.heldOut)
	return l
}

// next returns the place of the next row, -1 when the rows are more than the
// profile had.
func (l *layout) next(heldOut bool) int {
	part := &l.fitting
	if heldOut {
		part = &l.heldOut
	}
	if len(*part) == 0 {
		return -1
	}
	place := (*part)[0]
	*part = (*part)[1:]
	return int(place)
}

// shuffle is the Fisher–Yates shuffle.
func shuffle(rng *rand.Rand, a []uint32) {
	for i := len(a) - 1; i > 0; i-- {
		j := rng.Uint32N(uint32(i + 1))
		a[i], a[j] = a[j], a[i]
	}
}

// bytes returns about the memory of the design matrix and its fit.
func (e *encoder) bytes(p *profile) int {
	const perRow, perMember = 48, 16
	n := p.rows * (perRow + 4*(e.n+e.s+len(e.pairs)))
	for i := range e.columns {
		if c := &e.columns[i]; c.set {
			n += perMember * p.fields[c.name].texts
		}
	}
	return n
}

func newDesign(p *profile, e encoder) *design {
	d := &design{encoder: e, rows: p.rows, fitting: p.rows - p.heldOutRows}
	d.crosses = make([]uint32, d.rows*len(d.pairs))
	d.levels = make([]encode.Level, len(d.columns))
	d.numbers = make([]float32, d.rows*d.n)
	d.slots = make([]uint32, d.rows*d.s)
	d.labels = make([]float32, d.rows)
	if d.sets {
		d.spans = make([]span, d.rows)
	}
	if d.offer >= 0 {
		d.crossSpans = make([]span, d.rows)
	}
	return d
}

// designRow is a row that is being stored.
type designRow struct {
	d       *design
	numbers []float32
	slots   []uint32
	i, from int // its place, and where its members begin
}

// row begins row i with its label.
func (d *design) row(i int, ex *learn.Example) designRow {
	const least, most = 1e-30, 1e30 // the weights that a float32 holds with room for squares
	d.labels[i] = float32(min(max(ex.Weight, least), most))
	if !ex.Positive {
		d.labels[i] = -d.labels[i]
	}
	clear(d.levels)
	d.toCross = d.toCross[:0]
	return designRow{d, d.numbers[i*d.n : (i+1)*d.n], d.slots[i*d.s : (i+1)*d.s], i, len(d.members)}
}

// number stores the number of column k; one that means missing is at the mean, as
// a missing one.
func (r *designRow) number(k int, given float64) {
	c := &r.d.columns[k]
	if x, ok := c.bounds.Take(given); ok {
		x = (x - c.mean) / c.deviation
		r.numbers[c.at] = float32(x)
		r.d.levels[k] = c.ownBins.level(c.level, &c.bounds, given, x)
	}
}

func (r *designRow) category(k int, weight uint32, level encode.Level) {
	c := &r.d.columns[k]
	r.d.levels[k] = level
	switch {
	case !c.set:
		r.slots[c.at] = weight
	case weight != 0:
		r.d.members = append(r.d.members, weight)
		if c.crossed { // not the rare members: they would fill the buckets with noise
			r.d.toCross = append(r.d.toCross, member{uint32(k), level})
		}
	}
}

func (r *designRow) end() {
	d := r.d
	for i, p := range d.pairs {
		if a, b := d.levels[p.a], d.levels[p.b]; a != 0 && b != 0 {
			d.crosses[r.i*len(d.pairs)+i] = 1 + d.hash.Bucket(a, b)
		}
	}
	if r.d.sets {
		r.d.spans[r.i] = span{uint32(r.from), uint32(len(r.d.members))}
	}
	if d.offer >= 0 && d.levels[d.offer] != 0 {
		from := len(d.memberCrosses)
		for _, m := range d.toCross {
			d.memberCrosses = append(d.memberCrosses, 1+d.hash.Bucket(d.levels[d.offer], m.level))
			d.memberColumns = append(d.memberColumns, m.column)
		}
		d.crossSpans[r.i] = span{uint32(from), uint32(len(d.memberCrosses))}
	}
}

// set stores an example as row i.
func (d *design) set(i int, ex *learn.Example) {
	r := d.row(i, ex)
	row := ex.Row
	for k := range d.columns {
		c := &d.columns[k]
		for len(row) > 0 && row[0].Name != c.name && row[0].Name < c.name {
			row = row[1:]
		}
		for len(row) > 0 && row[0].Name == c.name {
			v := &row[0]
			if !c.numeric {
				r.category(k, c.weight(v), c.level.Category(v))
			} else if x, ok := v.Numeric(); ok {
				r.number(k, x)
			}
			row = row[1:]
		}
	}
	r.end()
}

// cachedField says what a field's values in the cache are in the design.
type cachedField struct {
	*column                // nil: no feature
	k       int            // its index
	weights []uint32       // of a category's texts, by their codes
	levels  []encode.Level // likewise
}

// cachedFields returns the cache's fields by their numbers.
func (e *encoder) cachedFields(t *examplecache.Cache) []cachedField {
	columns := make(map[string]int, len(e.columns))
	for k := range e.columns {
		columns[e.columns[k].name] = k
	}
	names := t.Fields()
	fields := make([]cachedField, len(names))
	for number := 1; number < len(names); number++ {
		k, ok := columns[names[number]]
		if !ok {
			continue
		}
		c, f := &e.columns[k], &fields[number]
		f.column, f.k = c, k
		for _, text := range t.Texts(number) {
			f.weights = append(f.weights, c.index[text])
			f.levels = append(f.levels, c.level.Category(&decision.Field{Kind: decision.Text, Text: text}))
		}
	}
	return fields
}

// setCached is set for the values of an example of the cache.
func (d *design) setCached(i int, ex *learn.Example, values []examplecache.Value, fields []cachedField) {
	r := d.row(i, ex)
	for k := range values {
		v := &values[k]
		f := &fields[v.Field]
		number := v.Kind == decision.Number || v.Kind == decision.Bool
		switch {
		case f.column == nil || f.numeric && !number:
		case f.numeric:
			r.number(f.k, v.Num)
		case number:
			value := decision.Field{Kind: v.Kind, Num: v.Num}
			r.category(f.k, f.weight(&value), f.level.Category(&value))
		case v.Kind == decision.EmptySet:
			r.category(f.k, 0, 0)
		default:
			r.category(f.k, f.weights[v.Code], f.levels[v.Code])
		}
	}
	r.end()
}

// weight returns the index of a category's weight, 0 when it has none.
func (c *column) weight(v *decision.Field) uint32 {
	switch v.Kind {
	case decision.Text, decision.Member:
		return c.index[v.Text]
	case decision.Number, decision.Bool:
		var text [32]byte
		return c.index[string(encode.AppendCategory(text[:0], v))]
	}
	return 0
}
