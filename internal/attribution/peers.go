package attribution

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// ripe is the share of their rewards that exposures need to be among peers. Before that, a variant
// whose rewards take longer looks like one whose rewards get lost.
const ripe = 0.9

// Peers are exposures whose variants can be compared: they have the same slot, turn and context.
type Peers struct {
	Date     decision.Date
	Cell     uint64
	Variants []OfPeers // ascending
}

// OfPeers is what a variant brought among peers. Young exposures and heavy visitors count as in Weighted.
type OfPeers struct {
	Variant            int
	Trials, Sum, SumSq float64
	Effect             float64 // the variant's design effect
}

// Peers divides the exposures that are ripe and whose day is known, the newest first.
// With pooled, contexts are ignored.
func (t *Table) Peers(pooled bool) []Peers { return t.PeersFrom(0, pooled) }

// PeersFrom is Peers of the exposures that have at least an age.
func (t *Table) PeersFrom(age Age, pooled bool) (all []Peers) {
	if len(t.visits.timed) > maxTimed {
		return nil
	}
	counted, share, unit, effects := t.forgotten(pooled), t.shares(), t.rules.unit(), t.visits.designEffects()
	for k, c := range t.visits.timed {
		if pooled {
			k.cell = 0
		}
		entry(&counted, k).add(*c)
	}
	t.refunds.deduct(counted, pooled)
	maps.DeleteFunc(counted, func(k timed, _ *counts) bool {
		return k.slot == undated || Age(k.age) < age || share(k.variant, k.moment) < ripe
	})
	group := func(a, b timed) int {
		return cmp.Or(cmp.Compare(b.slot, a.slot), cmp.Compare(a.turn, b.turn), cmp.Compare(a.cell, b.cell))
	}
	keys := slices.SortedFunc(maps.Keys(counted), func(a, b timed) int { return cmp.Or(group(a, b), a.compare(b)) })
	for i, k := range keys {
		if i == 0 || group(k, keys[i-1]) != 0 {
			all = append(all, Peers{Date: decision.DateOf(decision.Time(k.slot)), Cell: k.cell})
		}
		p, variant := &all[len(all)-1], int(k.variant)
		if len(p.Variants) == 0 || k.variant != keys[i-1].variant {
			p.Variants = append(p.Variants, OfPeers{Variant: variant, Effect: cmp.Or(effects[variant], 1)})
		}
		v, c := &p.Variants[len(p.Variants)-1], counted[k]
		v.Trials += k.weight() * float64(c.n) * share(k.variant, k.moment)
		v.Sum += k.weight() * c.sum.float() * unit
		v.SumSq += k.weight() * c.square.float() * unit * unit
	}
	return all
}
