package experiment

import (
	"cmp"
	"slices"
)

// The limit on heavy customers is meant for a few robots. It also hits regular customers who bring
// most of the traffic, and they may prefer the other variant.

// robots is how many of a variant's heaviest groups stay limited when a verdict is checked.
const robots = 3

// means are those of a sample.
type means struct{ rate, value float64 }

// withRegulars returns the means where only the robots are limited to most outcomes.
func (g *groups) withRegulars(most uint64) (m means) {
	order, samples := make([]int, tallyGroups), 0.0
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(g.by[b].n, g.by[a].n) })
	for place, i := range order {
		n, share := float64(g.by[i].n), 1.0
		if place < robots {
			share = min(float64(most)/n, 1)
		}
		samples, m.rate = samples+share*n, m.rate+share*float64(g.by[i].x)
		if g.values != nil {
			m.value += share * g.values[i]
		}
	}
	return means{m.rate / samples, m.value / samples}
}

func (c Count) withRegulars() means { return *cmp.Or(c.regulars, &means{rate(c), c.meanValue()}) }

// allowForExcess withholds each verdict whose winner is behind with the regular customers.
func (r *Results) allowForExcess(champion Count) {
	for i, c := range r.counts {
		v, own, base := &r.Variants[i], c.withRegulars(), champion.withRegulars()
		check := func(a *Anytime, difference float64) {
			if a.Direction() != 0 && a.Lower*difference < 0 {
				undecide(a)
				v.ExcessWarning, v.Significant = true, false
			}
		}
		if check(&v.Anytime, own.rate-base.rate); v.Value != nil {
			check(v.Value.Anytime, own.value-base.value)
		}
	}
}
