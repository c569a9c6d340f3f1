package attribution

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// cohortExposures is with how many exposures a visitor counts in its cohort, the first ones. The limit is
// against robots. It is above maxWeight, because here the number of exposures is what is compared.
const cohortExposures = 50

// Cohort has the visitors whose first exposures have the same slot and context. They have had about the
// same time to return, so its variants can be compared per visitor even if a bandit moves traffic.
type Cohort struct {
	Cell     uint64
	Variants []OfCohort // ascending
}

// OfCohort has the visitors whose first exposure showed a variant. Their later exposures count for it
// whatever they showed: only the first variant does not depend on whether a visitor returns.
type OfCohort struct {
	Variant            int
	Exposures, Rewards factorial.Arm // per visitor
}

// arrival is a visitor's first exposure.
type arrival struct {
	slot    int64
	cell    uint64
	variant uint16
}

type cohortCounts struct{ exposures, rewards counts }

// addToCohort counts a visitor, unless its first exposure is forgotten.
func (t *Table) addToCohort(j *Journey) {
	if len(j.touches) == 0 || j.turn(&t.rules, 0) == unknownTurn || len(t.cohorts) > maxTimed {
		return
	}
	touches, rewards := j.touches[:min(len(j.touches), cohortExposures)], int64(0)
	for i := range touches {
		rewards += t.rules.value(touches[i].hits, touches[i].amount)
	}
	first := &touches[0]
	c := entry(&t.cohorts, arrival{t.momentOf(first.At).slot, first.Cell, first.Variant})
	c.exposures.give(int64(len(touches)))
	c.rewards.give(rewards)
}

// Cohorts divides the remembered visitors, the oldest first. With pooled, contexts are ignored.
func (t *Table) Cohorts(pooled bool) (all []Cohort) {
	if len(t.cohorts) > maxTimed {
		return nil
	}
	var counted map[arrival]*cohortCounts
	for k, c := range t.cohorts {
		if pooled {
			k.cell = 0
		}
		sum := entry(&counted, k)
		sum.exposures.add(c.exposures)
		sum.rewards.add(c.rewards)
	}
	keys := slices.SortedFunc(maps.Keys(counted), func(a, b arrival) int {
		return cmp.Or(cmp.Compare(a.slot, b.slot), cmp.Compare(a.cell, b.cell), cmp.Compare(a.variant, b.variant))
	})
	for i, k := range keys {
		if i == 0 || k.slot != keys[i-1].slot || k.cell != keys[i-1].cell {
			all = append(all, Cohort{Cell: k.cell})
		}
		cohort, c := &all[len(all)-1], counted[k]
		exposures := factorial.Arm{Users: c.exposures.n, Sum: c.exposures.sum.float(), SumSq: c.exposures.square.float()}
		cohort.Variants = append(cohort.Variants, OfCohort{int(k.variant), exposures, t.arm(c.rewards)})
	}
	return all
}
