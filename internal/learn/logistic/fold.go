package logistic

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// fold returns the table of weights that were fitted to standardised numbers: a
// number's weight is divided by its standard deviation and what its mean
// contributes goes to the bias.
func (d *design) fold(m *model) *table {
	b := newBuilder()
	b.bias = m.bias()
	averages := d.averages(m)
	for i := range d.columns {
		c, average := &d.columns[i], averages[i]
		if c.numeric {
			w := m.w[c.at] / c.deviation
			b.bias -= w * c.mean
			b.number(c.name, w, c.mean)
			f := b.field(c.name)
			f.deviation, f.bounds, f.ownBins = c.deviation, c.bounds, c.ownBins
			slopes, added := d.foldSlopes(m, c)
			f.slopes = slopes
			average += w*c.mean + added
		}
		// What the average offer adds goes to the bias, so that it counts where the
		// offer is not known.
		shift := 0.0
		if c.always && !c.set && !c.numeric && slices.Contains(learn.OfferFields, c.name) {
			shift = d.mean(m, c)
			b.bias += shift
			average -= shift
		}
		// A score skips a pair if the table lacks one of its fields.
		paired := slices.ContainsFunc(m.cfg.crosses.Pairs, func(p encode.Pair) bool { return p.First == c.name || p.Second == c.name })
		for _, v := range c.values {
			if w := m.w[d.n+int(c.index[v])]; w != 0 || shift != 0 || c.crossed || paired {
				b.category(c.name, v, w-shift)
			}
		}
		if c.crossed {
			b.field(c.name).crossedSet = true
		}
		if average != 0 {
			b.field(c.name).average = average
		}
	}
	if d.hasCrosses() {
		b.crosses = slices.Clone(m.crosses()[1:])
		b.crossed, b.hash = m.cfg.crosses, d.hash
	}
	return b.table()
}

// mean returns what a column of categories adds on average.
func (d *design) mean(m *model, c *column) (sum float64) {
	for i := range d.rows {
		sum += m.w[d.n+int(d.slots[i*d.s+c.at])]
	}
	return sum / float64(d.rows)
}

// averages returns by column what it adds to the log-odds of the average row, less
// what the mean of a number adds. What a column adds in crosses with the offer is
// its own.
func (d *design) averages(m *model) []float64 {
	sums := make([]float64, len(d.columns))
	byWeight := make([]int, d.weights) // the columns of the categories
	for k := range d.columns {
		c := &d.columns[k]
		for _, h := range c.index {
			byWeight[h] = k
		}
		switch {
		case c.numeric:
			for i := range d.rows {
				sums[k] += m.w[c.at] * float64(d.numbers[i*d.n+c.at])
			}
		case !c.set:
			sums[k] = d.mean(m, c) * float64(d.rows)
		}
	}
	for _, h := range d.members {
		sums[byWeight[h]] += m.w[d.n+int(h)]
	}
	crosses := m.crosses()
	for i, h := range d.crosses {
		if p := d.pairs[i%len(d.pairs)]; d.columns[p.a].name == learn.FieldOfferID {
			sums[p.b] += encode.CrossScale * crosses[h]
		}
	}
	for i, h := range d.memberCrosses {
		sums[d.memberColumns[i]] += encode.CrossScale * crosses[h]
	}
	for k := range sums {
		sums[k] /= float64(d.rows)
	}
	return sums
}
