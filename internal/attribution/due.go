package attribution

import (
	"maps"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

const (
	// maxReturns bounds what one visitor adds to converters.returns.
	maxReturns = 10
	// returnError is the standard error of what is due, as a share of it, for each return of a mean
	// visitor. It comes from simulations: with a half, daily visitors gave a false lift in 23 % of the runs.
	returnError = 2.0 / 3
)

// converters counts the visitors of one side who have a reward.
type converters struct {
	visitors, only uint64 // all, and those with only one rewarded exposure
	exposures      uint64 // that are rewarded
	returns        uint64 // exposures in the window before the visitor's last reward, less one
}

func (t *Table) addConverter(j *Journey) {
	if len(j.gains) == 0 {
		return
	}
	var rewarded, before [2]uint64
	last := j.gains[len(j.gains)-1].At
	for i := range j.touches {
		x := &j.touches[i]
		if x.hits > 0 {
			rewarded[side(x.Holdout)]++
		}
		if x.At <= last && last-x.At <= t.rules.Window {
			before[side(x.Holdout)]++
		}
	}
	for i, n := range rewarded {
		if n == 0 {
			continue
		}
		c := &t.converters[i]
		c.visitors, c.exposures = c.visitors+1, c.exposures+n
		c.returns += min(max(before[i], 1)-1, maxReturns)
		if n == 1 {
			c.only++
		}
	}
}

// addDue adds to the strata of the periods the rewards that are still to come, by the variants' curves.
//
// A visitor converts only once. So a boolean reward counts by the share of rewards that are their
// visitor's only one (I. J. Good, Biometrika 40, 1953).
//
// The curves have the delay after a visitor's latest exposure, but a reward may be that of an earlier
// one. Then more is due. The error allows for that, see returnError.
func (t *Table) addDue(all []factorial.Stratum, periods Periods) {
	largest := largestStrata(all, periods)
	young := make([]map[place]*ages, len(all))
	var everywhere map[place]*ages
	for p, n := range t.young {
		of := place{variant: p.variant, holdout: p.holdout}
		entry(&everywhere, of)[p.age] += n
		if i := periods.index(p.slot); i >= 0 {
			entry(&young[largest[periods[i].Percent]], of)[p.age] += n
		}
	}
	var totals map[place]*counts
	for p, c := range t.cells {
		entry(&totals, place{variant: p.variant, holdout: p.holdout}).add(*c)
	}
	for i := range all {
		for _, p := range slices.SortedFunc(maps.Keys(young[i]), place.compare) {
			c, total := t.curves[p.variant], entry(&totals, p)
			outstanding, _ := c.outstanding(everywhere[p])
			trials := max(float64(total.n)-outstanding, 1)
			rate := total.sum.float() * t.rules.unit() / trials
			if x := t.converters[side(p.holdout)]; !t.rules.Numeric {
				rate = min(rate, 1) * float64(x.only+1) / float64(x.exposures+1)
			}
			outstanding, variance := c.outstanding(young[i][p])
			due := &all[i].Due[side(p.holdout)]
			due.Sum += rate * outstanding
			due.SE = math.Hypot(due.SE, rate*math.Sqrt(variance)*float64(total.n)/trials)
		}
		for s, x := range t.converters {
			due := &all[i].Due[s]
			due.SE = math.Hypot(due.SE, returnError*due.Sum*float64(x.returns)/float64(max(x.visitors, 1)))
		}
	}
}

// largestStrata returns for each share of the holdout the period with the most weight.
// A visitor is counted in its first period with a share, so a later one may have no visitors.
func largestStrata(all []factorial.Stratum, periods Periods) map[float64]int {
	largest := map[float64]int{}
	for i, p := range periods {
		if at, ok := largest[p.Percent]; !ok || all[i].Weight() > all[at].Weight() {
			largest[p.Percent] = i
		}
	}
	return largest
}

// delaysKnown reports whether enough exposures are so old that every variant would have nearly all
// its rewards. Before that the curves are cut off, and a slow variant's rate is too low.
func (t *Table) delaysKnown() bool {
	own, _ := t.variantTimings()
	var old Age
	for _, x := range own {
		old = max(old, x.old())
	}
	n := t.Exposures()
	for p, young := range t.young {
		if Age(p.age) < old || p.age == ahead {
			n -= young
		}
	}
	return n >= delayExposures
}
