package engine

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
)

// settingsInterval is how often a node looks whether it leads and the replicated
// settings are still to be proposed.
const settingsInterval = 20 * time.Millisecond

// levelInterval is the time between two questions whether all members' builds know a new
// level.
const levelInterval = time.Second

// upgradeEnd is when a leader saw that all members have its build's level. The rollback window
// counts from there: the leader itself may have had the new build for days.
type upgradeEnd struct{ at time.Time }

// observe takes the lowest level of the members' builds, and reports whether the upgrade ends now.
func (u *upgradeEnd) observe(least uint8, now time.Time) (ends bool) {
	if least < command.Level {
		u.at = time.Time{}
	} else if ends = u.at.IsZero(); ends {
		u.at = now
	}
	return ends
}

// age is 0 until the upgrade has ended.
func (u *upgradeEnd) age(now time.Time) time.Duration {
	if u.at.IsZero() {
		return 0
	}
	return now.Sub(u.at)
}

// replicateSettings proposes the replicated settings once in each term: with a new pepper in a new
// cluster, else when the leader's configuration has other limits, or its build a new
// level that all members know.
func (e *Engine) replicateSettings(ctx context.Context) {
	var upgrade upgradeEnd
	var doneIn uint64 // a term; the leader of another may have other limits
	tick := time.NewTicker(settingsInterval)
	defer tick.Stop()
	for {
		if !e.Node.IsLeader() {
			upgrade = upgradeEnd{} // a follower does not see a member go back
		} else if term := e.Node.Status().Term; term != doneIn && e.Node.Ready() == nil && (doneIn == 0 || e.Barrier(ctx) == nil) {
			done, err := e.proposeSettings(ctx, upgrade.age(time.Now()))
			if done {
				doneIn = term
				tick.Reset(levelInterval)
			} else if err != nil {
				e.Log.Warn().Err(err).Msg("cannot propose the settings; trying again")
			} else {
				tick.Reset(levelInterval)
				if least, err := e.Node.MinLevel(ctx); err == nil && upgrade.observe(least, time.Now()) && e.Node.Level() < command.Level {
					e.Log.Info().Time("until", upgrade.at.Add(e.config.RollbackWindow)).Msg("all members have the new build: the rollback window begins")
				}
			}
		}
		e.upgraded.Store(upgrade.at.UnixMilli())
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// proposeSettings is done when the settings are what this node wants. Without an error
// it is not within the rollback window, and while some member's build is older or does not
// answer.
func (e *Engine) proposeSettings(ctx context.Context, sinceUpgrade time.Duration) (done bool, err error) {
	e.Machine.RLock()
	have := e.Machine.Catalogue.Settings()
	e.Machine.RUnlock()
	pepper := have.Pepper
	if pepper == "" {
		raw := make([]byte, 32)
		_, _ = rand.Read(raw) // never fails since Go 1.24
		pepper = hex.EncodeToString(raw)
	}
	want := e.config.settings(pepper)
	want.Level = e.config.level(&have, sinceUpgrade)
	if e.dropWaits.Load() {
		want.Keep(&have)
	}
	for _, level := range [...]uint8{want.Level, have.Level} {
		want.Level = level
		if have == want {
			return level >= command.Level, nil
		}
		h := &command.Header{Kind: command.KindSetSettings, Level: level}
		c := command.SetSettings{Settings: want}
		if e.config.MaxDrop < 1 && want.Lowers(&have) {
			c.MaxDrop = e.config.MaxDrop
		}
		if _, _, err = core.Do[machine.Nothing](ctx, e.Core, h, c); err == nil {
			if have.Pepper != "" {
				e.Log.Info().Uint8("logLevel", level).Bool("lowersLimits", want.Lowers(&have)).Msg("the cluster has the limits and the level of this leader now")
			}
			return level >= command.Level, nil
		}
		if refused := (*decision.Error)(nil); errors.As(err, &refused) && refused.Reason == machine.ReasonDropsTooMuch {
			e.Log.Warn().Msg(refused.Msg + ": the limits before stay in force; to let this happen, start the nodes with a higher --max-drop")
			e.dropWaits.Store(true)
			return false, nil
		}
	}
	return false, err
}
