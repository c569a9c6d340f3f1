package optimization

import (
	"cmp"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

// Visits compares a winner with a rival per visitor.
type Visits struct{ Leader, Rival PerVisitor }

// PerVisitor is what a visitor who began with a variant had and brought, on average.
type PerVisitor struct {
	Variant            int
	Exposures, Rewards float64
}

// CheckVisits returns a rival that may only be behind a winner because its visitors return more often,
// or nil. Trainings rank variants per exposure, so a visit without a reward counts against its variant.
//
// The rival clearly has more exposures per visitor. Per visitor, less than half of the winner's lead is
// left, and the rest may be chance. Of several such rivals it returns the one that is most clearly ahead.
// Cost: that of Table.Cohorts.
func (p *Plan) CheckVisits(trained *posterior.Trained, table *attribution.Table) (clearest *Visits) {
	all, least := p.visitDuels(trained, table.Cohorts(p.Model == posterior.MAB)), holdsErrors
	limit := math.Sqrt(shownErrors*shownErrors + 2*math.Log(float64(len(all))))
	for _, x := range all {
		a := PerVisitor{x.Winner, x.exposures.leader / x.weight, x.rewards.leader / x.weight}
		b := PerVisitor{x.Rival, x.exposures.rival / x.weight, x.rewards.rival / x.weight}
		withEqualVisits := a.Rewards - b.Rewards*a.Exposures/b.Exposures
		if lead := x.rewards.lead(); -x.exposures.lead() > limit && a.Rewards-b.Rewards < withEqualVisits/2 && lead < least {
			least, clearest = lead, &Visits{a, b}
		}
	}
	return clearest
}

// visitDuel has a winner and a rival in the cohorts that have both. It has the weights of duels.
type visitDuel struct {
	attribution.Pair
	weight             float64
	exposures, rewards contrast
}

func (p *Plan) visitDuels(trained *posterior.Trained, cohorts []attribution.Cohort) (all []*visitDuel) {
	known := map[attribution.Pair]*visitDuel{}
	for _, c := range cohorts {
		winner := trained.Winner(c.Cell)
		at, shown := slices.BinarySearchFunc(c.Variants, winner, func(v attribution.OfCohort, w int) int { return cmp.Compare(v.Variant, w) })
		for _, b := range c.Variants {
			if !shown || b.Variant == winner || p.Space.Excluded(b.Variant) {
				continue
			}
			a, pair := c.Variants[at], attribution.Pair{Winner: winner, Rival: b.Variant}
			x := known[pair]
			if x == nil {
				x = &visitDuel{Pair: pair}
				known[pair], all = x, append(all, x)
			}
			weight := float64(a.Rewards.Users) * float64(b.Rewards.Users) / float64(a.Rewards.Users+b.Rewards.Users)
			x.weight += weight
			x.exposures.add(a.Exposures, b.Exposures, weight)
			x.rewards.add(a.Rewards, b.Rewards, weight)
		}
	}
	return all
}

// contrast has two weighted sums of means, and the variance of their difference if the visitors of each
// cohort were divided at random (N. Mantel, Journal of the American Statistical Association 58, 1963).
type contrast struct{ leader, rival, variance float64 }

func (c *contrast) add(a, b factorial.Arm, weight float64) {
	n, sum := float64(a.Users+b.Users), a.Sum+b.Sum
	c.leader += weight * a.Sum / float64(a.Users)
	c.rival += weight * b.Sum / float64(b.Users)
	c.variance += weight * max(a.SumSq+b.SumSq-sum*sum/n, 0) / (n - 1)
}

// lead is in standard errors.
func (c *contrast) lead() float64 {
	if c.variance == 0 {
		return 0
	}
	return (c.leader - c.rival) / math.Sqrt(c.variance)
}
