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

func (c *counts) add(o counts) {
	c.n += o.n
	c.sum.add(o.sum)
	c.square.add(o.square)
}

func (c *counts) negated() counts { return counts{-c.n, c.sum.negated(), c.square.negated()} }

// Table is what was counted: exposures by variant, context cell and holdout, the
// visitors of both sides, and after what delay rewards came.
type Table struct {
	// OwnHoldout is true if the source itself said who was held out, at any share. It is not stored.
	OwnHoldout bool
	// Reading is of a table of Batch, and so is Unordered: the rewards at midnight whose visitor has
	// an exposure later on that day. They are no part of the binary form.
	Reading   Reading
	Unordered uint64

	rules    Rules
	cells    map[place]*counts
	visitors [2]counts // treated, held out
	delays   [delayBins]uint64
	strata   strata
	days     *days // of a tracker's table; nil: they are not counted

	storing Storing

	// Of a table as of a time:
	now     int64
	young   map[youngPlace]uint64 // exposures that are younger than the window
	visits  visits
	waits   waits
	late    Late
	leads   leads
	closed  int64        // rewards before it may be forgotten
	recent  recentDelays // with first touch or numeric rewards
	refunds refunds
	// uncompared has the remembered exposures of periods without a holdout.
	uncompared map[dayPlace]*counts
	timings    map[timingPlace]*timingCounts // of the visitors' first rewards
	byVariant  map[timingPlace]*timingCounts // of all rewards, without cells
	cohorts    map[arrival]*cohortCounts     // incomplete if there are more than maxTimed
	converters [2]converters                 // treated, held out
	curves     map[uint16]*ownCurve          // ownCurves, after all visitors are surveyed
}

// youngPlace is where young exposures are counted.
type youngPlace struct {
	place
	moment
}

// NewTable returns an empty table.
func NewTable(rules Rules) *Table {
	return &Table{rules: rules, cells: make(map[place]*counts), closed: math.MinInt64}
}

// clone returns a copy that does not change with the table.
func (t *Table) clone() *Table {
	c := *t
	c.strata.visitors, c.strata.overlaps = slices.Clone(t.strata.visitors), maps.Clone(t.strata.overlaps)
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

// survey counts what a table as of a time has of a visitor, beyond the stored counts.
func (t *Table) survey(j *Journey) {
	for i := range j.touches {
		x := &j.touches[i]
		m := t.momentOf(x.At)
		if m.age != mature {
			if t.young == nil {
				t.young = make(map[youngPlace]uint64)
			}
			t.young[youngPlace{place{x.Variant, x.Holdout, x.Cell}, m}]++
		}
		value := t.rules.value(x.hits, x.amount)
		t.visits.add(&x.Exposure, m, j.turn(&t.rules, i), value)
		if t.days != nil && t.strata.periods.withoutHoldout(x.At, x.At) {
			if p, counted := t.days.place(&x.Exposure); counted {
				entry(&t.uncompared, p).give(value)
			}
		}
	}
	t.visits.next()
	t.addToCohort(j)
	t.late.add(&t.rules, j)
	t.addTiming(j)
	t.addDelays(j)
	t.addConverter(j)
	t.leads.add(&t.rules, j)
	t.strata.add(&t.rules, j.touches, maxShares)
	if t.rules.Numeric {
		t.addSales(j)
	}
	if t.rules.First || t.rules.Numeric {
		t.recent.add(&t.rules, j, t.closed)
	}
	last := -1
	for _, g := range j.gains {
		if i := j.credited(&t.rules, g.At); i > last {
			if last = i; t.now-g.At < 2*t.rules.Window {
				t.waits.add(wait{j.touches[i].At, g.At})
			}
		}
	}
}

// shares returns a function that gives the share of their rewards that the exposures of a variant and
// a moment have by now. Where rewards are uploaded, those before the last upload have all, later ones none.
func (t *Table) shares() func(uint16, moment) float64 {
	var ages [delayBins]uint64
	var aged uint64
	for p, n := range t.young {
		if p.age != ahead {
			ages[p.age] += n
			aged += n
		}
	}
	delays, exposures := &t.delays, t.Exposures()
	if t.rules.First || t.refunds.seen { // the stored delays include those of refunds
		delays, exposures = &t.recent.rewards, t.recent.exposures
	}
	share := curve(delays, &ages, exposures-aged, t.rules.Window)
	uploaded, upload := t.waits.uploaded(), t.momentOf(min(t.waits.latest, t.now+maxSkew))
	return func(variant uint16, m moment) float64 {
		switch {
		case m.age == mature, m.age == ahead:
			return 1
		case t.curves[variant] != nil:
			return t.curves[variant].share[m.age]
		case !uploaded:
			return share[m.age]
		case m.age < upload.age || m.slot > upload.slot:
			return 0
		}
		return 1
	}
}

// outstanding returns by place how many exposures, in millionths, the rewards stand
// for that are still to come: of each young exposure the share of rewards that take
// longer than it is old.
func (t *Table) outstanding() map[place]uint64 {
	if len(t.young) == 0 {
		return nil
	}
	share := t.shares()
	missing := make(map[place]uint64)
	for p, n := range t.young {
		missing[p.place] += n * uint64(math.Round((1-share(p.variant, p.moment))*millionths)) // integers: the map's order does not matter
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
			c.add(*other)
			missing += outstanding[place{p.variant, !p.holdout, p.cell}]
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
// are equally young, so their ratio needs a correction only where delays differ: see Lift.
func (t *Table) Visitors(holdout bool) factorial.Arm {
	return t.arm(t.visitors[side(holdout)])
}

func (t *Table) arm(c counts) factorial.Arm {
	unit := t.rules.unit()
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
// are young depends on the time and is no part of it; days and periods are the tracker's to write.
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
