package optimization

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/daycheck"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

// holdsErrors is the lead, in standard errors, that a winner needs among old exposures. It is that
// of a chance of 0.99.
const holdsErrors = 2.33

// CheckDelays returns a rival that may only be behind because its rewards take longer: trainings
// know no delay beyond the age of the oldest exposures. The rival is slower than a winner (Table.Slower), and
// the exposures that have nearly all their rewards do not show the winner's lead.
// Cost: that of Table.Peers, if a rival is slower.
func (p *Plan) CheckDelays(trained *posterior.Trained, table *attribution.Table) (rival int, found bool) {
	slower := table.Slower(trained.Winner)
	maps.DeleteFunc(slower, func(x attribution.Pair, _ attribution.Age) bool { return p.Space.Excluded(x.Rival) })
	if len(slower) == 0 {
		return 0, false
	}
	old := slices.Max(slices.Collect(maps.Values(slower)))
	for _, x := range p.duels(trained, table.PeersFrom(old, p.Model == posterior.MAB)) {
		if x.holds() {
			delete(slower, attribution.Pair{Winner: x.leader.variant, Rival: x.rival.variant})
		}
	}
	if len(slower) == 0 {
		return 0, false
	}
	return slices.MinFunc(slices.Collect(maps.Keys(slower)), func(a, b attribution.Pair) int { return cmp.Compare(a.Rival, b.Rival) }).Rival, true
}

// Provisional reports whether the winners rest on exposures whose rewards may still come: most are younger
// than the window, and the older ones do not show the lead. No statistic sees rewards that have not come,
// so until then a variant with a free trial looks just like a worse one. CheckDelays finds it later.
// Cost: that of Table.Peers, if most exposures are young.
func (p *Plan) Provisional(trained *posterior.Trained, table *attribution.Table) bool {
	if 2*table.Immature() <= table.Exposures() {
		return false
	}
	duels := p.duels(trained, table.PeersFrom(attribution.Mature, p.Model == posterior.MAB))
	return len(duels) == 0 || slices.ContainsFunc(duels, func(x *duel) bool { return !x.holds() })
}

// holds reports whether a duel shows the winner's lead.
func (x *duel) holds() bool {
	unit := x.unit()
	return unit > 0 && daycheck.Lead(x.leader.total(unit), x.rival.total(unit)) > holdsErrors
}

// total returns the sum of the days, in a unit.
func (s *side) total(unit float64) (all daycheck.Count) {
	for _, day := range s.scaled(unit) {
		all = all.Plus(day)
	}
	return all
}
