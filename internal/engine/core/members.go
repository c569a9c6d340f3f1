package core

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/part/loss"
)

// The first byte of a question to another node. Questions about jobs are JSON. Nodes of
// different builds ask each other, so a number never changes.
const (
	AskDecisions = 1 // for the decisions of outcomes, in the form of package pending
	AskMoving    = 2 // for the decisions of a tenant: part, tenant's id, from level 16 its number
	AskTake      = 3 // to take some: tenant's number and id, decisions
	AskLost      = 4 // for a loss that is not in the log yet
	AskSilent    = 5 // for pending.Silent
)

// MinAbsence is how long a member must be away to be absent, in milliseconds. A shorter time may be a slow answer.
const MinAbsence = 10_000

// Presence is the result of asking the other members whether they are there.
// It is empty while nobody asks: no model learns from silence.
type Presence struct {
	At   decision.Time
	Seen map[string]decision.Time // when each last answered, or was first asked if it never did
}

// Looked publishes a look.
func (c *Core) Looked(l Presence) { c.look.Store(&l) }

func (c *Core) lastLook() *Presence { return cmp.Or(c.look.Load(), &Presence{}) }

// LossOf returns the loss of a member's open decisions, as it is if the member never answers again.
func (c *Core) LossOf(member string, now decision.Time) loss.Loss {
	return c.lossOf(c.lastLook(), member, now)
}

func (c *Core) lossOf(l *Presence, member string, now decision.Time) loss.Loss {
	return loss.Loss{Node: decision.NodeNumber(member), Through: cmp.Or(l.Seen[member], now) - loss.Lag/2, Started: now, Members: c.MemberNumbers()}
}

// MemberNumbers returns the Members of a loss that happens now.
func (c *Core) MemberNumbers() (all []uint32) {
	if c.Level() < loss.LevelMembers {
		return nil
	}
	for _, m := range c.Node.Status().Members {
		all = append(all, decision.NodeNumber(m.ID))
	}
	return all
}

// Absent returns that loss for each member that is absent.
func (c *Core) Absent() (all []loss.Loss) {
	l := c.lastLook()
	for _, member := range slices.Sorted(maps.Keys(l.Seen)) {
		if l.At-l.Seen[member] >= MinAbsence {
			lost := c.lossOf(l, member, l.At)
			lost.Reported = l.At // a node that is cut off decides on
			all = append(all, lost)
		}
	}
	return all
}
