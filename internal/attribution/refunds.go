package attribution

import (
	"cmp"
	"maps"
	"math"
	"math/bits"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// commonSales is how many sales must reach a size for it to count in the curves.
const commonSales = 10

// refunds estimates how much of the sales so far will still be taken back. A sale is a positive reward,
// and a refund is a negative one after a sale of its visitor. They are no part of the stored state.
type refunds struct {
	seen  bool
	sizes [64]uint64       // how many sales have each saleEnd.size
	sales map[place]*sales // by variant and cell

	// After all visitors are surveyed:
	due      map[timed]*counts  // what they will add to the sums, so not above 0; n is 0
	variance map[uint16]float64 // that the estimate adds to a variant's sum
}

// sales are weighted amounts.
type sales struct {
	ends map[saleEnd]*counts
	open map[openSale]*counts // those that are not refunded, and still can be
}

// saleEnd is the bin of the time from a sale to its refund, or else to now.
type saleEnd struct {
	bin      uint8
	refunded bool
	size     uint8 // the bits of the sale's amount
}

// openSale is the exposure of a sale, and the bin of the sale's own age.
type openSale struct {
	timed
	bin uint8
}

// addSales counts a visitor's sales. A refund takes back the latest ones, whichever exposure it is credited to.
func (t *Table) addSales(j *Journey) {
	type sale struct {
		touch      int
		at, amount int64
		size       uint8
	}
	end := func(s sale, amount, at int64, refunded bool) {
		x, bin := &j.touches[s.touch], uint8(binOf(at-s.at))
		amount = int64(float64(amount) * class{n: len(j.touches)}.weight())
		of := entry(&t.refunds.sales, place{variant: x.Variant, cell: x.Cell})
		entry(&of.ends, saleEnd{bin, refunded, s.size}).give(amount)
		if !refunded && t.now-j.touches[len(j.touches)-1].At < t.rules.Window {
			k := timed{class{place{x.Variant, x.Holdout, x.Cell}, maxWeight}, t.momentOf(x.At), j.turn(&t.rules, s.touch)}
			net := min(amount, max(t.rules.value(x.hits, x.amount), 0)) // less after an earlier loss
			entry(&of.open, openSale{k, bin}).add(counts{1, sumOf(amount), squareOf(net)})
		}
	}
	left, last, total := make([]sale, 0, 4), -1, Amount(0)
	for _, g := range j.gains {
		i := j.credited(&t.rules, g.At)
		if i < 0 {
			continue
		}
		if i != last {
			last, total = i, 0
		}
		change := t.rules.value(1, total+g.Value) - t.rules.value(1, total) // within Rules.Max
		if total += g.Value; change > 0 {
			size := uint8(bits.Len64(uint64(change)))
			t.refunds.sizes[size]++
			left = append(left, sale{i, g.At, change, size})
		}
		for change < 0 && len(left) > 0 {
			s := &left[len(left)-1]
			back := min(-change, s.amount)
			end(*s, back, g.At, true)
			t.refunds.seen, change = true, change+back
			if s.amount -= back; s.amount == 0 {
				left = left[:len(left)-1]
			}
		}
	}
	for _, s := range left {
		end(s, s.amount, t.now, false)
	}
}

// lifeTable has amounts of sales by the bin of their end.
type lifeTable struct {
	refunded, unrefunded [delayBins]sum
	all                  counts
}

func (l *lifeTable) add(s *sales) {
	for e, c := range s.ends {
		if l.all.add(*c); e.refunded {
			l.refunded[e.bin].add(c.sum)
		} else {
			l.unrefunded[e.bin].add(c.sum)
		}
	}
}

// unit returns the amount that counts as one sale, Σy²/Σy.
func (l *lifeTable) unit() float64 { return max(l.all.square.float()/max(l.all.sum.float(), 1), 1) }

// refundCurve has by the bin of a sale's age the amount that reached it, the share of that which was
// refunded within it, and the share that will never be.
type refundCurve struct{ risk, hazard, stays [delayBins]float64 }

// curve returns the actuarial estimate (Kalbfleisch and Prentice, chapter 1). Each hazard is shrunk
// to that of a prior, which has the weight of an amount.
func (l *lifeTable) curve(prior *refundCurve, weight float64) (c refundCurve) {
	older, stays := 0.0, 1.0
	for b := delayBins - 1; b >= 0; b-- {
		refunded, unrefunded := l.refunded[b].float(), l.unrefunded[b].float()
		c.risk[b] = older + refunded + unrefunded/2 + weight
		h := (refunded + weight*prior.hazard[b]) / c.risk[b]
		c.hazard[b], c.stays[b] = h, stays*(1-h)/(1-h/2)
		older, stays = older+refunded+unrefunded, stays*(1-h)
	}
	return c
}

// variance returns what the curve's error adds to the variance of a sum with open sales, by Greenwood's
// formula. The older sales are in both the sum and the curve, so their errors add up.
func (c *refundCurve) variance(open *[delayBins]sum, unit float64) (variance float64) {
	younger := 0.0
	for b, h := range c.hazard {
		own := open[b].float() * c.stays[b]
		if y := younger + own/2; h < 1 {
			variance += y * (y + c.risk[b]*c.stays[b]*(1-h/2)) * h / (1 - h) * unit / c.risk[b]
		}
		younger += own
	}
	return variance
}

// dropLargest leaves the few largest sales out of the curves. One huge order that was a mistake
// would otherwise predict that most sales are refunded.
func (r *refunds) dropLargest() {
	var n uint64
	for size, count := range slices.Backward(r.sizes[:]) {
		if n += count; n >= commonSales {
			for _, s := range r.sales {
				maps.DeleteFunc(s.ends, func(e saleEnd, _ *counts) bool { return int(e.size) > size })
			}
			return
		}
	}
}

// estimate fills due and variance. A context's curve is shrunk to its variant's, and that to the one of all.
func (r *refunds) estimate() {
	if !r.seen {
		return
	}
	r.dropLargest()
	var all lifeTable
	byVariant := map[uint16][]*sales{}
	for p, s := range r.sales {
		all.add(s)
		byVariant[p.variant] = append(byVariant[p.variant], s)
	}
	pooled := all.curve(&refundCurve{}, all.unit())
	r.variance = map[uint16]float64{}
	for v, cells := range byVariant {
		var variant lifeTable
		for _, s := range cells {
			variant.add(s)
		}
		var open [delayBins]sum
		prior := variant.curve(&pooled, pooledRewards*variant.unit())
		for _, s := range cells {
			var cell lifeTable
			cell.add(s)
			c := cell.curve(&prior, pooledRewards*variant.unit())
			for k, x := range s.open {
				open[k.bin].add(x.sum)
				lost := counts{0, x.sum.times(1 - c.stays[k.bin]), x.square.times(1 - c.stays[k.bin])}
				entry(&r.due, k.timed).add(lost.negated())
			}
		}
		r.variance[v] = prior.variance(&open, variant.unit())
	}
}

// deduct takes the refunds that are due off counts by time. With pooled, all are in cell 0.
func (r *refunds) deduct(from map[timed]*counts, pooled bool) {
	for k, c := range r.due {
		if k.holdout = false; pooled {
			k.cell = 0
		}
		entry(&from, k).add(*c)
	}
}

// deductRefunds takes the refunds that are due off what was observed. It returns by variant what their
// error adds to its design effect.
func (t *Table) deductRefunds(observed []factorial.Observed) map[int]float64 {
	if t.refunds.due == nil {
		return nil
	}
	var due map[place]*counts
	for k, c := range t.refunds.due {
		entry(&due, place{variant: k.variant, cell: k.cell}).add(*c)
	}
	spread, unit := map[int]float64{}, t.rules.unit()
	for i := range observed {
		o := &observed[i]
		c := entry(&due, place{variant: uint16(o.Variant), cell: o.Cell})
		o.Sum += c.sum.float() * unit
		o.SumSq = max(o.SumSq+c.square.float()*unit*unit, o.Sum*o.Sum/float64(o.N))
		spread[o.Variant] += o.SumSq - o.Sum*o.Sum/float64(o.N)
	}
	effects := map[int]float64{}
	for v, s := range spread {
		if s > 0 {
			effects[v] = t.refunds.variance[uint16(v)] * unit * unit / s
		}
	}
	return effects
}

// RefundsDue returns by variant what the refunds that are still to come will add: 0 or less.
func (t *Table) RefundsDue() map[int]float64 {
	var totals map[int]*sum
	for k, c := range t.refunds.due {
		entry(&totals, int(k.variant)).add(c.sum)
	}
	due := map[int]float64{}
	for v, total := range totals {
		due[v] = total.float() * t.rules.unit()
	}
	return due
}

// addRefundsDue adds to the strata of the periods the refunds that are still to come.
func (t *Table) addRefundsDue(all []factorial.Stratum, periods Periods) {
	largest, due := largestStrata(all, periods), make([]map[place]*sum, len(all))
	totals, unit := t.RefundsDue(), t.rules.unit()
	for k, c := range t.refunds.due {
		if i := periods.index(k.slot); i >= 0 {
			entry(&due[largest[periods[i].Percent]], place{variant: k.variant, holdout: k.holdout}).add(c.sum)
		}
	}
	for i := range all {
		for _, p := range slices.SortedFunc(maps.Keys(due[i]), place.compare) {
			d, amount := &all[i].Due[side(p.holdout)], due[i][p].float()*unit
			d.Sum += amount
			d.SE = math.Hypot(d.SE, math.Sqrt(t.refunds.variance[p.variant])*unit*amount/cmp.Or(totals[int(p.variant)], 1))
		}
	}
}
