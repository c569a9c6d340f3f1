package logistic

import (
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The five bins of a cross put all large values together, and lose the difference of two numbers.
// So each offer may have its own slope for each number. It adds slope·(x − mean) to the log-odds.

// maxSlopes bounds offers × numbers in a training; beyond it there are no slopes.
const maxSlopes = 1 << 15

// slopeInfix is between field and offer in the key of a slope. These keys are among those of the
// buckets, so that builds below command.LevelSlopes refuse the state.
const slopeInfix = " × " + learn.FieldOfferID + "="

// slopedOffers returns the column of the offers if they can have slopes, else nil.
func (e *encoder) slopedOffers(crosses *encode.Crosses) *column {
	for i := range e.columns {
		if c := &e.columns[i]; c.name == learn.FieldOfferID && !c.set && len(c.values) > 1 && crosses.Offer && e.hasCrosses() && e.n > 0 && e.n*len(c.values) <= maxSlopes {
			return c
		}
	}
	return nil
}

// offerOf returns the place of row i's offer in m.offers.values, or -1 if it has no slopes.
func (m *model) offerOf(d *design, i int) int {
	if m.offers == nil {
		return -1
	}
	return max(int(d.slots[i*d.s+m.offers.at])-m.offers.first, -1)
}

// dropConstantSlopes moves a slope into its offer's weight if the offer had only one value of the number, as of
// its price. That slope has learned the offer's rate, and says nothing of another price.
func (m *model) dropConstantSlopes(d *design) {
	for _, b := range m.blocks(d)[1:] {
		for j := 0; j < d.n && len(b.rows) > 0; j++ {
			x := d.numbers[b.rows[0]*d.n+j]
			if !slices.ContainsFunc(b.rows, func(i int) bool { return d.numbers[i*d.n+j] != x }) {
				m.w[b.bias] += m.w[b.weights+j] * float64(x)
				m.w[b.weights+j] = 0
			}
		}
	}
}

// foldSlopes returns the slopes of a column of numbers by offer, and what they add to the average row.
func (d *design) foldSlopes(m *model, c *column) (slopes map[string]float64, average float64) {
	if m.offers == nil {
		return nil, 0
	}
	slopes = make(map[string]float64)
	for k, offer := range m.offers.values {
		if w := m.w[m.firstSlope(d, k)+c.at]; w != 0 {
			slopes[offer] = w / c.deviation
		}
	}
	for i := range d.rows {
		if k := m.offerOf(d, i); k >= 0 {
			average += m.w[m.firstSlope(d, k)+c.at] * float64(d.numbers[i*d.n+c.at])
		}
	}
	return slopes, average / float64(d.rows)
}

// slope is one of an offer, with the index of its field.
type slope struct {
	field  int
	weight float64
}

// addTo keeps what a field adds finite: infinities of two fields could add up to NaN.
func (s slope) addTo(sum, centred float64) float64 {
	return encode.Finite(sum + encode.Finite(s.weight*centred))
}

func slopesByOffer(fields []field) map[encode.Level][]slope {
	all := make(map[encode.Level][]slope)
	for k := range fields {
		for _, offer := range slices.Sorted(maps.Keys(fields[k].slopes)) {
			level := offerLevel.Category(&decision.Field{Kind: decision.Text, Text: offer})
			all[level] = append(all[level], slope{k, fields[k].slopes[offer]})
		}
	}
	return all
}

// centred returns the row's number less the mean, 0 if it is missing.
func (f *field) centred(values decision.Row) float64 {
	if len(values) == 1 {
		if x, ok := values[0].Numeric(); ok {
			if x, ok = f.bounds.Take(x); ok {
				return encode.Finite(x - f.mean)
			}
		}
	}
	return 0
}

// addSlope reports whether a key is that of a slope of a known number.
func (b *builder) addSlope(key string, weight float64) bool {
	name, offer, ok := strings.Cut(key, slopeInfix)
	f := b.fields[name]
	if !ok || f == nil || !f.numeric {
		return false
	}
	if f.slopes == nil {
		f.slopes = make(map[string]float64)
	}
	f.slopes[offer] = weight
	return true
}

func (t *table) needsSlopesVersion() bool {
	return slices.ContainsFunc(t.fields, func(f field) bool { return len(f.slopes) > 0 || f.ownBins != ownBins{} })
}

func (t *table) decodeSlopes(r *wire.Reader) {
	for i := range t.fields {
		if f := &t.fields[i]; f.numeric {
			f.slopes = decodeWeights(r)
			f.ownBins = ownBins{r.Bool(), r.Bool()}
		}
	}
	if !t.needsSlopesVersion() {
		r.Fail("got version %d without slopes", slopesVersion)
	}
}
