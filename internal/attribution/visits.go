package attribution

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// maxWeight is for how many exposures of a variant one visitor counts at most. Further ones
// make each count less.
const maxWeight = 10

// visits counts exposures by how many of the same variant their visitor had. The sums are integers,
// so the order of the visitors does not matter. They are no part of the stored state.
type visits struct {
	classes map[class]*classCounts // by variant
	heavy   map[timed]*counts      // by variant, cell and moment, of visitors with more than maxWeight
	timed   map[timed]*counts      // incomplete if there are more than maxTimed
	visitor []visit                // of the one who is being counted
}

// class has the visitors with n exposures of a variant.
type class struct {
	place
	n int
}

func (c class) compare(o class) int { return cmp.Or(c.place.compare(o.place), cmp.Compare(c.n, o.n)) }

// weight is that of each exposure.
func (c class) weight() float64 { return min(1, maxWeight/float64(c.n)) }

// classCounts has what each exposure brought, and what each visitor did.
type classCounts struct{ exposures, visitors counts }

type visit struct {
	place
	moment
	turn  turn
	value int64
}

// add notes an exposure of the present visitor.
func (v *visits) add(e *Exposure, m moment, turn turn, value int64) {
	v.visitor = append(v.visitor, visit{place{variant: e.Variant, cell: e.Cell}, m, turn, value})
}

// next counts the present visitor.
func (v *visits) next() {
	slices.SortFunc(v.visitor, func(a, b visit) int { return cmp.Compare(a.variant, b.variant) })
	for rest := v.visitor; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].variant == rest[0].variant {
			n++
		}
		c := entry(&v.classes, class{place{variant: rest[0].variant}, n})
		var total sum
		for _, x := range rest[:n] {
			c.exposures.give(x.value)
			total.add(sumOf(x.value))
			if len(v.timed) <= maxTimed {
				entry(&v.timed, timed{class{x.place, max(n, maxWeight)}, x.moment, x.turn}).give(x.value)
			}
			if n > maxWeight {
				if x.age == mature {
					x.slot = 0 // they all have their rewards
				}
				entry(&v.heavy, timed{class: class{x.place, n}, moment: x.moment}).give(x.value)
			}
		}
		const most = 1000 * maxAmount // fits into 64 bits
		c.visitors.give(int64(min(max(total.float(), -most), most)))
		rest = rest[n:]
	}
	v.visitor = v.visitor[:0]
}

func entry[K comparable, V any](m *map[K]*V, key K) *V {
	v := (*m)[key]
	if v == nil {
		if *m == nil {
			*m = map[K]*V{}
		}
		v = new(V)
		(*m)[key] = v
	}
	return v
}

// designEffects returns by variant how many weighted exposures are worth an independent one:
//
//	Σ_v w²·(Σ (y − m))² / Σ_v w·Σ (y − m)²
//
// over visitors v with the weight w and their rewards y (L. Kish, Survey Sampling, section 8.2).
// m is the mean of all variants: around its own mean, a variant with one visitor would have no
// variance. No variant is surer than with independent exposures.
func (v *visits) designEffects() map[int]float64 {
	classes := slices.SortedFunc(maps.Keys(v.classes), class.compare)
	var rewards, exposures float64
	for _, k := range classes {
		rewards += k.weight() * v.classes[k].exposures.sum.float()
		exposures += k.weight() * float64(v.classes[k].exposures.n)
	}
	mean, effects := rewards/exposures, map[int]float64{}
	var clustered, independent, weighted float64
	for i, k := range classes {
		if i > 0 && classes[i-1].variant != k.variant {
			clustered, independent, weighted = 0, 0, 0
		}
		c, w := v.classes[k], k.weight()
		clustered += w * w * c.visitors.around(mean*float64(k.n))
		independent += w * w * c.exposures.around(mean)
		if weighted += w * c.exposures.around(mean); weighted > 0 {
			effects[int(k.variant)] = max(clustered, independent) / weighted
		}
	}
	return effects
}

// around returns the sum of the squared distances of the values from m.
func (c *counts) around(m float64) float64 {
	return max(c.square.float()-2*m*c.sum.float()+m*m*float64(c.n), 0)
}

// Weighted is Observed with trials and rewards as so many independent ones as they are worth: the
// exposures of one visitor are alike. Visitors whom a tracker has forgotten are taken to be like
// those that it remembers. The season is taken out, and so are the refunds that are still to come.
func (t *Table) Weighted() []factorial.Observed {
	type sums struct{ n, trials, sum, square float64 }
	excess, unit, ripeness := map[place]sums{}, t.rules.unit(), t.shares()
	for _, k := range slices.SortedFunc(maps.Keys(t.visits.heavy), timed.compare) {
		c, x, share := t.visits.heavy[k], excess[k.place], 1-k.weight()
		n := share * float64(c.n)
		excess[k.place] = sums{x.n + n, x.trials + n*ripeness(k.variant, k.moment), x.sum + share*c.sum.float()*unit, x.square + share*c.square.float()*unit*unit}
	}
	observed, effects := t.Observed(), t.visits.designEffects()
	ofRefunds := t.deductRefunds(observed)
	ofCurves := t.curveEffects(observed)
	for i := range observed {
		o := &observed[i]
		x, effect := excess[place{variant: uint16(o.Variant), cell: o.Cell}], cmp.Or(effects[o.Variant], 1)+ofCurves[o.Variant]+ofRefunds[o.Variant]
		if x.n == 0 && effect == 1 {
			continue
		}
		n := float64(o.N)
		scale := min(1/effect, n/(n-x.n))
		trials := max(o.Trials()-x.trials, 0) * scale
		o.Sum, o.SumSq = (o.Sum-x.sum)*scale, max(o.SumSq-x.square, 0)*scale
		if !t.rules.Numeric { // no rate is above 1
			trials = max(trials, o.Sum)
		}
		o.Outstanding = max(n-trials, 0)
	}
	factorial.Adjust(observed, t.rules.Numeric, t.series(observed)...)
	return observed
}
