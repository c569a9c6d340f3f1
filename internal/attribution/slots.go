package attribution

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

const (
	dayMillis = 24 * hourMillis
	// maxTimed bounds the counts by time, about 60 MB. With more, all times are pooled.
	maxTimed = 500_000
	// mature is the age of exposures whose window is over.
	mature = delayBins
	// ahead is the age of exposures whose time is more than maxSkew in the future. Their sender's
	// clock or time zone is wrong, so their age is not known, and they have rewards already.
	ahead   = mature + 1
	maxSkew = 60 * 1000 // milliseconds
	// undated is the slot of forgotten exposures whose day is not known.
	undated = math.MinInt64
)

// moment is when an exposure was shown, as seen from a table's time.
type moment struct {
	slot int64 // the start of the time within which variants are compared
	age  uint8 // its bin, mature or ahead
}

// momentOf has the hours of today and yesterday as slots, and days before. A period begins a slot.
func (t *Table) momentOf(at int64) moment {
	m := moment{at - at%dayMillis, mature}
	if t.now-m.slot < 2*dayMillis {
		m.slot = at - at%hourMillis
	}
	if i := t.strata.periods.index(at); i >= 0 {
		m.slot = max(m.slot, t.strata.periods[i].From)
	}
	if at-t.now > maxSkew {
		m.age = ahead
	} else if t.now-at < t.rules.Window {
		m.age = uint8(binOf(t.now - at))
	}
	return m
}

// turn says whether an exposure follows another one of its visitor within a window. Those that do
// bring less, with first touch almost nothing, and a variant that has just gained traffic has few
// of them. So variants are compared within turns.
type turn uint8

const (
	firstTurn turn = iota
	laterTurn
	unknownTurn // the exposure is forgotten, or the one before it
	turns
)

func (j *Journey) turn(rules *Rules, i int) turn {
	switch {
	case i > 0 && j.touches[i].At-j.touches[i-1].At <= rules.Window:
		return laterTurn
	case i == 0 && j.totals[0].exposures+j.totals[1].exposures > uint64(len(j.touches)):
		return unknownTurn
	}
	return firstTurn
}

// timed is what exposures are counted by in time. Visitors of full weight are one class.
type timed struct {
	class
	moment
	turn turn
}

func (k timed) compare(o timed) int {
	return cmp.Or(cmp.Compare(k.turn, o.turn), cmp.Compare(k.slot, o.slot), k.class.compare(o.class), cmp.Compare(k.age, o.age))
}

// forgotten returns the exposures that were counted and are not remembered. They are by day where
// that is known: the counts by day have no contexts. With pooled, all are in cell 0, and so by day.
func (t *Table) forgotten(pooled bool) map[timed]*counts {
	var rest map[timed]*counts
	turn := firstTurn // as long as nobody returns
	for k := range t.visits.timed {
		if k.turn != firstTurn {
			turn = unknownTurn
			break
		}
	}
	at := func(p place, slot int64) *counts {
		if pooled {
			p.cell = 0
		}
		return entry(&rest, timed{class{place{variant: p.variant, cell: p.cell}, maxWeight}, moment{slot, mature}, turn})
	}
	least, most := uint64(math.MaxUint64), uint64(0)
	for p, c := range t.cells {
		at(p, undated).add(*c)
		least, most = min(least, p.cell), max(most, p.cell)
	}
	byDay := t.days != nil && (pooled || least == most)
	if byDay {
		for d, c := range t.days.counts {
			p := place{variant: d.variant, cell: least}
			at(p, int64(d.date)*dayMillis).add(*c)
			at(p, undated).add(c.negated())
		}
	}
	for k, c := range t.visits.timed {
		slot := int64(undated)
		if byDay && k.slot >= int64(t.days.from)*dayMillis {
			slot = k.slot - k.slot%dayMillis
		}
		at(k.place, slot).add(c.negated())
	}
	maps.DeleteFunc(rest, func(_ timed, c *counts) bool { return int64(c.n) <= 0 })
	return rest
}

// series divides what was observed by turn and time.
func (t *Table) series(observed []factorial.Observed) []factorial.Series {
	if len(t.visits.timed) > maxTimed {
		return nil
	}
	index := make(map[place]int, len(observed))
	for i, o := range observed {
		index[place{variant: uint16(o.Variant), cell: o.Cell}] = i
	}
	all, share, unit := t.forgotten(false), t.shares(), t.rules.unit()
	for k, c := range t.visits.timed {
		entry(&all, k).add(*c)
	}
	t.refunds.deduct(all, false)
	keys := slices.SortedFunc(maps.Keys(all), timed.compare)
	series := make([]factorial.Series, turns)
	for i, k := range keys {
		if len(series[k.turn]) == 0 || k.slot != keys[i-1].slot {
			series[k.turn] = append(series[k.turn], nil)
		}
		slot := &series[k.turn][len(series[k.turn])-1]
		if len(*slot) == 0 || k.place != keys[i-1].place {
			*slot = append(*slot, factorial.Part{Of: index[k.place]})
		}
		part, c := &(*slot)[len(*slot)-1], all[k]
		part.Trials += k.weight() * float64(c.n) * share(k.variant, k.moment)
		part.Sum += k.weight() * c.sum.float() * unit
	}
	return series
}
