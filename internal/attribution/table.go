package attribution

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/wire"
)

// place is what exposures are counted by.
type place struct {
	variant uint16
	holdout bool
	cell    uint64
}

func (p place) compare(o place) int {
	return cmp.Or(cmp.Compare(p.variant, o.variant), cmp.Compare(p.cell, o.cell), compareBool(p.holdout, o.holdout))
}

// counts are n values, their sum and that of their squares.
type counts struct {
	n           uint64
	sum, square sum
}

func (c *counts) give(value int64) {
	c.n++
	c.sum.add(sumOf(value))
	c.square.add(squareOf(value))
}

func (c *counts) take(value int64) {
	c.n--
	c.sum.add(sumOf(value).negated())
	c.square.add(squareOf(value).negated())
}

// Table is what was counted: exposures by variant, context cell and holdout, the
// visitors of both sides, and after what delay rewards came.
type Table struct {
	rules    Rules
	cells    map[place]*counts
	visitors [2]counts // treated, held out
	delays   [delayBins]uint64
	young    map[youngPlace]uint64 // exposures that are younger than the window, of a table as of a time
	visits   visits                // of a table as of a time
	days     *days                 // of a tracker's table; nil: they are not counted
}

// youngPlace is where young exposures are counted, by the bin of their age.
type youngPlace struct {
	place
	age uint8
}

// NewTable returns an empty table.
func NewTable(rules Rules) *Table { return &Table{rules: rules, cells: make(map[place]*counts)} }

// clone returns a copy that does not change with the table.
func (t *Table) clone() *Table {
	c := *t
	c.cells = make(map[place]*counts, len(t.cells))
	for p, n := range t.cells {
		own := *n
		c.cells[p] = &own
	}
	if t.days != nil {
		c.days = t.days.clone()
	}
	return &c
}

func (t *Table) give(e *Exposure, value int64) {
	p := place{e.Variant, e.Holdout, e.Cell}
	c := t.cells[p]
	if c == nil {
		c = new(counts)
		t.cells[p] = c
	}
	c.give(value)
	if t.days != nil {
		t.days.give(e, value)
	}
}

func (t *Table) take(e *Exposure, value int64) {
	p := place{e.Variant, e.Holdout, e.Cell}
	c := t.cells[p]
	if c.take(value); c.n == 0 {
		delete(t.cells, p)
	}
	if t.days != nil {
		t.days.take(e, value)
	}
}

// await notes that an exposure is young: rewards may still come.
func (t *Table) await(e *Exposure, now int64) {
	if t.young == nil {
		t.young = make(map[youngPlace]uint64)
	}
	t.young[youngPlace{place{e.Variant, e.Holdout, e.Cell}, uint8(binOf(now - e.At))}]++
}

// outstanding returns by place how many exposures, in millionths, the rewards stand
// for that are still to come: of each young exposure the share of rewards that take
// longer than it is old.
func (t *Table) outstanding() map[place]uint64 {
	if len(t.young) == 0 {
		return nil
	}
	var ages [delayBins]uint64
	all := t.Exposures()
	for p, n := range t.young {
		ages[p.age] += n
		all -= n
	}
	share := curve(&t.delays, &ages, all, t.rules.Window)
	missing := make(map[place]uint64)
	for p, n := range t.young {
		missing[p.place] += n * uint64(math.Round((1-share[p.age])*millionths)) // integers: the map's order does not matter
	}
	return missing
}

func side(holdout bool) int {
	if holdout {
		return 1
	}
	return 0
}

// Observed returns what was counted, by variant and cell. The held out belong
// to it: they saw the baseline, and by no choice of their own.
func (t *Table) Observed() []factorial.Observed {
	var observed []factorial.Observed
	unit, outstanding := t.rules.unit(), t.outstanding()
	for _, p := range slices.SortedFunc(maps.Keys(t.cells), place.compare) {
		c, missing := *t.cells[p], outstanding[p]
		if other, both := t.cells[place{p.variant, !p.holdout, p.cell}]; both {
			if p.holdout {
				continue // added to the treated
			}
			c.n += other.n
			missing += outstanding[place{p.variant, !p.holdout, p.cell}]
			c.sum.add(other.sum)
			c.square.add(other.square)
		}
		o := factorial.Observed{
			Variant: int(p.variant), Cell: p.cell, N: c.n, Outstanding: float64(missing) / millionths,
			Sum: c.sum.float() * unit, SumSq: c.square.float() * unit * unit,
		}
		if !t.rules.Numeric { // no rate is above 1
			o.Outstanding = min(o.Outstanding, float64(o.N)-o.Sum)
		}
		observed = append(observed, o)
	}
	return observed
}

// Visitors returns what the visitors of one side brought so far: of boolean rewards,
// whether any was credited to one of their exposures; of numbers, the sum. Both sides
// are equally young, so that their ratio needs no correction.
func (t *Table) Visitors(holdout bool) factorial.Arm {
	c, unit := &t.visitors[side(holdout)], t.rules.unit()
	return factorial.Arm{Users: c.n, Sum: c.sum.float() * unit, SumSq: c.square.float() * unit * unit}
}

// Immature returns how many exposures are younger than the window: further rewards may
// be credited to them.
func (t *Table) Immature() (n uint64) {
	for _, young := range t.young {
		n += young
	}
	return n
}

// Exposures returns how many exposures were counted.
func (t *Table) Exposures() (n uint64) {
	for _, c := range t.cells {
		n += c.n
	}
	return n
}

// Append appends the binary form, which is canonical: the delays up to the last that
// was seen, the visitors of both sides, the cells in ascending order. Which exposures
// are young depends on the time and is no part of it; days are the tracker's to write.
func (t *Table) Append(b []byte) []byte {
	used := delayBins
	for used > 0 && t.delays[used-1] == 0 {
		used--
	}
	b = wire.AppendUvarint(b, uint64(used))
	for _, n := range t.delays[:used] {
		b = wire.AppendUvarint(b, n)
	}
	for i := range t.visitors {
		b = t.visitors[i].append(b)
	}
	b = wire.AppendUvarint(b, uint64(len(t.cells)))
	for _, p := range slices.SortedFunc(maps.Keys(t.cells), place.compare) {
		b = wire.AppendUvarint(b, uint64(p.variant))
		b = wire.AppendUvarint(b, p.cell)
		b = wire.AppendBool(b, p.holdout)
		b = t.cells[p].append(b)
	}
	return b
}

func (c *counts) append(b []byte) []byte {
	return c.square.append(c.sum.append(wire.AppendUvarint(b, c.n)))
}

func readCounts(r *wire.Reader) counts {
	return counts{r.Uvarint(), readSum(r), readSum(r)}
}

// readTable reads what Append wrote. That the form is canonical is for the caller
// to check, by writing it again.
func readTable(r *wire.Reader, rules Rules) *Table {
	t := NewTable(rules)
	used := r.Count(1)
	if used > delayBins {
		r.Fail("%d bins of delays, want at most %d", used, delayBins)
		used = 0
	}
	for i := range used {
		t.delays[i] = r.Uvarint()
	}
	for i := range t.visitors {
		t.visitors[i] = readCounts(r)
	}
	for range r.Count(36) {
		variant := r.Uvarint()
		p := place{cell: r.Uvarint(), holdout: r.Bool(), variant: uint16(variant)}
		c := readCounts(r)
		if variant >= factorial.MaxVariants || c.n == 0 || t.cells[p] != nil {
			r.Fail("variant %d with %d exposures", variant, c.n)
			break
		}
		t.cells[p] = &c
	}
	return t
}
