package engine

import (
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/machine"
)

// Limits that are lower by mistake drop nothing until the operator says so; the other
// settings follow at once.
func TestALargeDropWaits(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	var click machine.OutcomeInput
	click.CustomerID, click.OfferID, click.Type = "c", "o", "click"
	const outcomes = 256
	for range outcomes {
		n.record(click)
	}
	rows := func() int64 {
		t.Helper()
		h, err := n.Machine.History.Stats()
		if err != nil {
			t.Fatal(err)
		}
		return h.Rows
	}
	restart := func(maxDrop float64, waits bool) {
		t.Helper()
		n.stop()
		n = start(t, n.dir, func(c *Config) { c.Limits.MaxHistoryRows, c.Limits.MaxModels, c.MaxDrop = 64, 77, maxDrop })
		until(t, n.ctx, func() bool {
			n.Machine.RLock()
			defer n.Machine.RUnlock()
			s := n.Machine.Catalogue.Settings()
			return s.MaxModels == 77 && (s.MaxHistoryRows != 64) == waits
		})
		if n.Stats().DropWaits != waits {
			t.Errorf("with MaxDrop %g the lower limits wait: %v, want %v", maxDrop, !waits, waits)
		}
		n.record(click) // what is over the limits goes with the next outcome
	}
	restart(DefaultMaxDrop, true)
	if got := rows(); got != outcomes+1 {
		t.Errorf("got %d interactions while the lower limit waits, want all %d", got, outcomes+1)
	}
	restart(1, false)
	if got := rows(); got > 64 {
		t.Errorf("got %d interactions once the operator agreed, want at most 64", got)
	}
}

func TestTheBuildBeforeCanTakeOverWithinTheRollbackWindow(t *testing.T) {
	t.Parallel()
	c := DefaultConfig(t.TempDir())
	upgraded := &catalogue.Settings{Pepper: "p", Level: command.Level - 1}
	for _, want := range []struct {
		have  *catalogue.Settings
		up    time.Duration
		level uint8
	}{
		{&catalogue.Settings{}, 0, command.Level},
		{upgraded, c.RollbackWindow - 1, command.Level - 1},
		{upgraded, c.RollbackWindow, command.Level},
		{&catalogue.Settings{Pepper: "p", Level: command.Level + 1}, c.RollbackWindow, command.Level + 1},
	} {
		if got := c.level(want.have, want.up); got != want.level {
			t.Errorf("level %d after %v: got %d, want %d", want.have.Level, want.up, got, want.level)
		}
	}
}

func TestTheRollbackWindowBeginsWithTheLastMember(t *testing.T) {
	t.Parallel()
	var upgrade upgradeEnd
	start := time.Now()
	for _, step := range []struct {
		after, age time.Duration
		least      uint8
		ends       bool
	}{
		{0, 0, command.Level - 1, false},
		{24 * time.Hour, 0, command.Level - 1, false}, // the leader was tried out for a day
		{25 * time.Hour, 0, command.Level, true},
		{25*time.Hour + time.Minute, time.Minute, command.Level, false},
		{25*time.Hour + 2*time.Minute, 0, command.Level - 1, false}, // a member went back
		{48 * time.Hour, 0, command.Level, true},
		{49 * time.Hour, time.Hour, command.Level, false},
	} {
		now := start.Add(step.after)
		if ends := upgrade.observe(step.least, now); ends != step.ends || upgrade.age(now) != step.age {
			t.Errorf("after %v: got the end %t, %v ago; want %t, %v", step.after, ends, upgrade.age(now), step.ends, step.age)
		}
	}
}
