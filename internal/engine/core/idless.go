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
	early                  map[decision.Time]int // yeses without an id before since is known, by their minute
}

// A longer history begins idless.early again.
const oneMinute, maxEarlyMinutes = 60_000, 100_000

func (c *idless) count(o *decision.Outcome, positive bool) {
	if at, known := o.DecidedAt(); c.since == 0 && o.Joined && known {
		c.since = at
		for minute, n := range c.early {
			if minute >= at/oneMinute {
				c.yeses, c.without = c.yeses+n, c.without+n
			}
		}
	}
	switch {
	case o.Type == decision.NoResponse:
		c.silent++
	case positive && c.since == 0 && o.DecisionID == "":
		if c.early == nil || len(c.early) > maxEarlyMinutes {
			c.early = map[decision.Time]int{}
		}
		c.early[decision.Time(o.At)/oneMinute]++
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
