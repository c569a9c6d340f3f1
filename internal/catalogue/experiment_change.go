package catalogue

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// levelRecount is the level of the log from which a change of the split starts the counts again.
const levelRecount = 8

// recount says what an experiment counts after a change of its split. Rates can be compared only
// if the variants have the same shares at all times and among all kinds of customers.
type recount struct {
	since     decision.Time
	before    *experiment.Customers // assigned by earlier splits
	returning *experiment.Returning // which of these count
}

// recountFrom makes the rule for the present split, which began at a time.
func (x *experimentRecord) recountFrom(since decision.Time, before *experiment.Customers) {
	x.recount = &recount{since, before, x.planAt(since).Returning()}
}

// planAt returns the plan that knows which buckets are stable at a time.
func (x *experimentRecord) planAt(at decision.Time) *experiment.Plan {
	var earlier []*experiment.Plan
	for i := range x.earlier {
		if x.earlier[i].EndedAt+sticky > at {
			earlier = append(earlier, x.earlier[i].plan())
		}
	}
	return x.plan.After(earlier...)
}

// counts reports whether a decision for a customer counts. Unless its time is known, decided is
// that of its outcome, and an earlier split may have made it.
func (r *recount) counts(customer uint64, decided decision.Time, known bool, window decision.Time) bool {
	switch {
	case r == nil || decided >= r.since+sticky:
		return true
	case decided/1000 < r.since/1000: // ids of decisions have their second
		return false
	case decided < r.since && window > 0: // its early success may have gone with the old counts
		return false
	case r.before.Has(customer), !known && r.before.Len() == experiment.MaxSticky:
		return r.returning.Counts(customer)
	}
	return true
}
