package optimization

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

// Confounder returns the name of a context factor that explains the lead of a mab's winner, or "". A mab
// ignores the context, so it favours a variant to which another service gave the best visitors.
//
// The winner leads some rival clearly. But within the factor's levels less than half of that lead is left,
// and the rest may be chance. Where variants are given at random, both leads are about the same.
// Cost: O(observed) for each factor.
func (p *Plan) Confounder(trained *posterior.Trained, observed []factorial.Observed) string {
	if p.Model != posterior.MAB {
		return ""
	}
	winner := trained.Winner(0)
	all := sumBy(observed, func(uint64) int { return 0 })
	for i, f := range p.Space.Context {
		byLevel := sumBy(observed, func(cell uint64) int { return p.Space.CellLevel(cell, i) })
		for rival := range all {
			lead, se := leadOf(all[winner], all[rival])
			within, seWithin := leadOf(byLevel[winner], byLevel[rival])
			if !p.Space.Excluded(rival) && lead > shownErrors*se && within < lead/2 && within <= holdsErrors*seWithin {
				return f.Name
			}
		}
	}
	return ""
}

// stratum is what a variant brought among the visitors with one level.
type stratum struct {
	level              int
	trials, sum, sumSq float64
}

// sumBy returns the strata of each variant, ascending.
func sumBy(observed []factorial.Observed, level func(cell uint64) int) map[int][]stratum {
	sums := map[int][]stratum{}
	for _, o := range observed {
		l := level(o.Cell)
		at, found := findStratum(sums[o.Variant], l)
		if !found {
			sums[o.Variant] = slices.Insert(sums[o.Variant], at, stratum{level: l})
		}
		s := &sums[o.Variant][at]
		s.trials, s.sum, s.sumSq = s.trials+o.Trials(), s.sum+o.Sum, s.sumSq+o.SumSq
	}
	return sums
}

func findStratum(in []stratum, level int) (at int, found bool) {
	return slices.BinarySearchFunc(in, level, func(s stratum, level int) int { return s.level - level })
}

// leadOf returns how much more the winner brought than if both were equal within each stratum, and the
// standard error of that. It has the weights of duels.
func leadOf(winner, rival []stratum) (lead, se float64) {
	variance := 0.0
	for _, b := range rival {
		at, found := findStratum(winner, b.level)
		if !found || winner[at].trials <= 0 || b.trials <= 0 {
			continue
		}
		a := winner[at]
		n := a.trials + b.trials
		weight, mean := a.trials*b.trials/n, (a.sum+b.sum)/n
		lead += weight * (a.sum/a.trials - b.sum/b.trials)
		variance += weight * max((a.sumSq+b.sumSq)/n-mean*mean, 0)
	}
	return lead, math.Sqrt(variance)
}
