package training

import (
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
)

// The entry that installs a state also teaches it the outcomes since the training began, and all tenants wait
// for that. So the training learns most of them itself, in rounds, until one takes less than shortRound.
const shortRound = 100 * time.Millisecond

// catchUp advances the state of a command. If outcomes come nearly as fast as it learns them, those of the
// tenant wait at this node during the last round.
func (s *Training) catchUp(ctx context.Context, mr *machine.Model, spec *learn.Spec, c *command.InstallTraining) error {
	t, known := types.Of(spec.Type)
	paused := pausesOf(mr.Record(), mr.Actor.Published().Evidence, spec.Reward.Silence)
	// A learner outside of an actor follows the rules of the newest level.
	if !known || !t.Learns(spec) || c.State == nil || paused.unknown > 0 || s.Level() < command.Level || s.Machine.History.Applied() <= c.Through {
		return nil
	}
	l, err := t.Load(*spec, string(c.State))
	if _, needsOld := l.(learn.Successor); err != nil || needsOld {
		return err
	}
	round := func() (time.Duration, error) {
		var ex learn.Example
		var scratch decision.Row
		begin, now, from := time.Now(), s.Node.Now(), c.Through
		c.Through = s.Machine.History.Applied()
		err := s.Machine.History.ScanFrom(ctx, mr.Ordinal, from, c.Through, func(o *decision.Outcome) error {
			if !spec.WasOpen(o, now, false) && !paused.has(o) && spec.Example(mr.ID, o, &ex, &scratch) {
				l.Observe(&ex)
			}
			return ctx.Err()
		})
		return time.Since(begin), err
	}
	took, err := round()
	for before := 2 * took; err == nil && took > shortRound && took < before*3/4; {
		before = took
		took, err = round()
	}
	if err == nil && took > shortRound {
		err = s.Machine.Shares.Of(s.Owner(mr.TenantID)).Hold(ctx, func() error { _, err := round(); return err })
	}
	c.State = l.AppendState(nil)
	return err
}
