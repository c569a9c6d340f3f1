package posterior

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

const (
	// segmentOrders is how many orders a segment needs for a base rate of its own. Laplace's
	// approximation expects half an order too much for each parameter.
	segmentOrders = 20
	// maxSegments bounds the cost.
	maxSegments = 256
	// every stands for all factors.
	every = -1
)

// segment is the visitors who have the levels of a cell in two context factors, or in every one.
type segment struct {
	first, second int
	cell          uint64 // with level 0 of all other factors
}

// term is a parameter of a segment: its base rate if factor is every, or else an exception, which is what
// one level of a design factor adds there.
type term struct {
	segment
	factor, level int
}

// segmentsOf returns the segments that a cell is in.
func segmentsOf(s *factorial.Space, cell uint64) (in []segment) {
	for c := range s.Context {
		one := s.WithLevel(0, c, s.CellLevel(cell, c))
		for k := range c {
			in = append(in, segment{k, c, s.WithLevel(one, k, s.CellLevel(cell, k))})
		}
	}
	if len(s.Context) > 2 {
		in = append(in, segment{every, every, cell})
	}
	return in
}

// addSegments gives the largest segments their own base rates. Without them, the variant that a good
// segment got most is credited with that segment's rate. The size of a segment is its orders, or those
// that it would have at the rate of all if that is more.
func (d *design) addSegments(observed []factorial.Observed, numeric bool) {
	type count struct{ trials, orders float64 }
	counts, all := map[segment]count{}, count{}
	for _, o := range observed {
		orders := o.Sum
		if numeric && o.SumSq > 0 {
			orders = o.Sum * o.Sum / o.SumSq
		}
		all = count{all.trials + o.Trials(), all.orders + orders}
		for _, g := range segmentsOf(d.space, o.Cell) {
			c := counts[g]
			counts[g] = count{c.trials + o.Trials(), c.orders + orders}
		}
	}
	size := func(c count) float64 { return max(c.orders, c.trials*all.orders/all.trials) }
	maps.DeleteFunc(counts, func(_ segment, c count) bool { return size(c) < segmentOrders })
	largest := slices.SortedFunc(maps.Keys(counts), func(a, b segment) int {
		return cmp.Or(cmp.Compare(size(counts[b]), size(counts[a])), a.first-b.first, a.second-b.second, cmp.Compare(a.cell, b.cell))
	})
	for _, g := range largest[:min(len(largest), maxSegments)] {
		d.addTerm(term{segment: g, factor: every})
	}
}

func (d *design) addTerm(t term) {
	d.bySegment[t.segment] = append(d.bySegment[t.segment], len(d.terms))
	d.terms = append(d.terms, t)
	d.size++
}

// termsOf returns the numbers of the terms of a cell's segments.
func (d *design) termsOf(cell uint64) (terms []int) {
	for _, g := range segmentsOf(d.space, cell) {
		terms = append(terms, d.bySegment[g]...)
	}
	return terms
}
