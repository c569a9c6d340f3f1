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
		if unit := x.unit(); unit > 0 && daycheck.Lead(x.leader.total(unit), x.rival.total(unit)) > holdsErrors {
			delete(slower, attribution.Pair{Winner: x.leader.variant, Rival: x.rival.variant})
		}
	}
	if len(slower) == 0 {
		return 0, false
	}
	return slices.MinFunc(slices.Collect(maps.Keys(slower)), func(a, b attribution.Pair) int { return cmp.Compare(a.Rival, b.Rival) }).Rival, true
}

// total returns the sum of the days, in a unit.
func (s *side) total(unit float64) (all daycheck.Count) {
	for _, day := range s.scaled(unit) {
		all = all.Plus(day)
	}
	return all
}
