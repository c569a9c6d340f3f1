package attribution

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The bounds of what is counted by day; beyond them the oldest day goes.
const (
	// MaxDays is how many days with exposures are stored.
	MaxDays   = 92
	maxOfDays = 100_000 // of variants, both sides apart, in all days: about 10 MB
)

// dayPlace is what exposures are counted by in days.
type dayPlace struct {
	date    decision.Date
	variant uint16
	holdout bool
}

func (p dayPlace) compare(o dayPlace) int {
	return cmp.Or(cmp.Compare(p.date, o.date), cmp.Compare(p.variant, o.variant), compareBool(p.holdout, o.holdout))
}

// days counts exposures, and what they brought, by the day (UTC) on which they were shown.
type days struct {
	from   decision.Date // earlier days are not counted
	counts map[dayPlace]*counts
	dates  []decision.Date // ascending
}

func (d *days) place(e *Exposure) (p dayPlace, counted bool) {
	p = dayPlace{decision.DateOf(decision.Time(e.At)), e.Variant, e.Holdout}
	return p, p.date >= d.from
}

func (d *days) give(e *Exposure, value int64) {
	p, counted := d.place(e)
	if !counted {
		return
	}
	c := d.counts[p]
	if c == nil {
		c = new(counts)
		d.counts[p] = c
		if at, known := slices.BinarySearch(d.dates, p.date); !known {
			d.dates = slices.Insert(d.dates, at, p.date)
		}
	}
	c.give(value)
	for len(d.dates) > MaxDays || len(d.counts) > maxOfDays && len(d.dates) > 1 {
		d.from, d.dates = d.dates[0]+1, d.dates[1:]
		maps.DeleteFunc(d.counts, func(p dayPlace, _ *counts) bool { return p.date < d.from })
	}
}

// take leaves a place without exposures where it is: what is taken is given again at once.
func (d *days) take(e *Exposure, value int64) {
	p, counted := d.place(e)
	if c := d.counts[p]; counted && c != nil {
		c.take(value)
	}
}

func (d *days) clone() *days {
	c := &days{d.from, make(map[dayPlace]*counts, len(d.counts)), slices.Clone(d.dates)}
	for p, n := range d.counts {
		own := *n
		c.counts[p] = &own
	}
	return c
}

// append appends the binary form: the first day that is counted and the places in their order.
func (d *days) append(b []byte) []byte {
	b = wire.AppendUvarint(wire.AppendVarint(b, int64(d.from)), uint64(len(d.counts)))
	for _, p := range slices.SortedFunc(maps.Keys(d.counts), dayPlace.compare) {
		b = wire.AppendVarint(b, int64(p.date))
		b = wire.AppendBool(wire.AppendUvarint(b, uint64(p.variant)), p.holdout)
		b = d.counts[p].append(b)
	}
	return b
}

// readDays reads what append wrote. That the form is canonical is for the caller to check.
func readDays(r *wire.Reader) *days {
	d := &days{from: decision.Date(r.Varint()), counts: map[dayPlace]*counts{}}
	for range r.Count(36) {
		date, variant := decision.Date(r.Varint()), r.Uvarint()
		c, p := new(counts), dayPlace{date, uint16(variant), r.Bool()}
		*c = readCounts(r)
		if variant >= factorial.MaxVariants || date < d.from || len(d.dates) > 0 && date < d.dates[len(d.dates)-1] {
			r.Fail("variant %d on day %d", variant, date)
			break
		}
		if len(d.dates) == 0 || date > d.dates[len(d.dates)-1] {
			d.dates = append(d.dates, date)
		}
		d.counts[p] = c
	}
	return d
}

// CountDays has exposures counted by day from now on. Of a tracker that has some already they
// are counted from the first day on of which it has none.
func (t *Tracker) CountDays(now int64) {
	if t.table.days != nil {
		return
	}
	t.table.days = &days{counts: map[dayPlace]*counts{}}
	if t.table.Exposures() > 0 {
		t.table.days.from = decision.DateOf(decision.Time(now)) + 2 // an exposure may be a day ahead
	}
}

// OfDay is what the exposures of a variant on one day brought.
type OfDay struct {
	Date      decision.Date
	Variant   int
	Holdout   bool
	Exposures uint64
	Rewards   float64
	// Uncompared exposures are on neither side: they are of a period without a holdout.
	Uncompared bool
}

// Days returns what was counted by day, ascending; nothing where the observations came from
// elsewhere.
func (t *Table) Days() (all []OfDay) {
	if t.days == nil {
		return nil
	}
	for _, p := range slices.SortedFunc(maps.Keys(t.days.counts), dayPlace.compare) {
		compared, rest := *t.days.counts[p], counts{}
		if start := int64(p.date) * dayMillis; t.strata.periods.withoutHoldout(start, start+dayMillis-1) {
			rest = compared // the forgotten too
		} else if c := t.uncompared[p]; c != nil {
			rest = *c
		}
		compared.add(rest.negated())
		for i, c := range [...]counts{compared, rest} {
			if c.n > 0 {
				all = append(all, OfDay{p.date, int(p.variant), p.holdout, c.n, c.sum.float() * t.rules.unit(), i == 1})
			}
		}
	}
	return all
}
