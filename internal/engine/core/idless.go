package core

import (
	"fmt"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// idless counts the yeses without a decision id next to silence. Their rankings may have ended as noes.
type idless struct {
	since                  decision.Time // of the first remembered decision; earlier yeses are of a history
	yeses, without, silent int
}

func (c *idless) count(o *decision.Outcome, positive bool) {
	if at, known := o.DecidedAt(); c.since == 0 && o.Joined && known {
		c.since = at
	}
	switch {
	case o.Type == decision.NoResponse:
		c.silent++
	case positive && c.since != 0 && decision.Time(o.At) >= c.since:
		if c.yeses++; o.DecisionID == "" {
			c.without++
		}
	}
}

// warnings has one if 20 yeses, and a twentieth of all, have no id.
func (c *idless) warnings(spec *learn.Spec) []string {
	if c == nil || !spec.Reward.Silence || min(c.without, c.silent) < 20 || 20*c.without < c.yeses {
		return nil
	}
	return []string{fmt.Sprintf("%d of %d yeses have no decisionId. If rankings led to them, these were learned as noes too, and the yeses lack their attributes: "+
		"rates are then too low, and the AUC too high; send the decisionId with every outcome", c.without, c.yeses)}
}
