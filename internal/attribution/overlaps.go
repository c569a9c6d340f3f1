package attribution

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/wire"
)

// periodSide is one side of the period that begins at a time.
type periodSide struct {
	from    int64
	holdout bool
}

func (p periodSide) compare(o periodSide) int {
	return cmp.Or(cmp.Compare(p.from, o.from), compareBool(p.holdout, o.holdout))
}

// overlap has the visitors who count in two periods.
type overlap struct {
	earlier, later, both counts // what they brought in each, and in sum
	repeated             uint64 // those for whom the later period is the next one on the same side
}

// overlaps are by the earlier and the later period: at most 2·MaxPeriods², about 5 MB.
type overlaps map[[2]periodSide]overlap

// sideValue is what a visitor brought on a side of a period.
type sideValue struct {
	periodSide
	value int64
}

// add counts a visitor's value with its earlier ones.
func (all *overlaps) add(earlier []sideValue, b sideValue) {
	repeated := false
	for _, a := range slices.Backward(earlier) {
		if a.from == b.from {
			continue
		}
		key := [2]periodSide{a.periodSide, b.periodSide}
		o := (*all)[key]
		o.earlier.give(a.value)
		o.later.give(b.value)
		o.both.give(a.value + b.value)
		if !repeated && a.holdout == b.holdout {
			o.repeated++
			repeated = true
		}
		if *all == nil {
			*all = overlaps{}
		}
		(*all)[key] = o
	}
}

func (all overlaps) keys() [][2]periodSide {
	return slices.SortedFunc(maps.Keys(all), func(a, b [2]periodSide) int { return cmp.Or(a[0].compare(b[0]), a[1].compare(b[1])) })
}

// append appends nothing where there are none, as builds below level 9 do.
func (all overlaps) append(b []byte) []byte {
	if len(all) == 0 {
		return b
	}
	b = wire.AppendUvarint(b, uint64(len(all)))
	for _, key := range all.keys() {
		for _, p := range key {
			b = wire.AppendBool(wire.AppendVarint(b, p.from), p.holdout)
		}
		o := all[key]
		b = wire.AppendUvarint(o.both.append(o.later.append(o.earlier.append(b))), o.repeated)
	}
	return b
}

func readOverlaps(r *wire.Reader, periods Periods) overlaps {
	all := overlaps{}
	for range r.Count(104) {
		key := [2]periodSide{{r.Varint(), r.Bool()}, {r.Varint(), r.Bool()}}
		all[key] = overlap{readCounts(r), readCounts(r), readCounts(r), r.Uvarint()}
		if a := periods.index(key[0].from); a < 0 || a >= periods.index(key[1].from) {
			r.Fail("visitors of the periods from %d and %d", key[0].from, key[1].from)
		}
	}
	return all
}
