package engine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/part/lake"
)

func (n *node) lake() *lake.State { return core.Part[*lake.Lake](n.Core).State() }

// twoWritings waits for them. Days expire between two.
func (n *node) twoWritings() {
	n.t.Helper()
	for range 2 {
		written := n.lake().Written
		until(n.t, n.ctx, func() bool { return n.lake().Written != written })
	}
}

// Fewer days that would drop much of the lake wait for MaxDrop. The days before stay in force.
func TestALargeDropFromTheLakeWaits(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir), func(c *Config) { c.Lake.Days = 365 })
	n.twoWritings()
	all := mixed(80) // two complete files
	for i := range 60 {
		all[i].At = int64(now()) - int64(100+i/20*150)*int64(24*oneHour) // 100, 250 and 400 days old
	}
	n.record(all...)
	n.twoWritings()
	for _, step := range []struct {
		days    int
		maxDrop float64
		rows    int
		waits   bool
	}{
		{36, DefaultMaxDrop, 60, true},
		{300, DefaultMaxDrop, 60, false},
		{200, 0.6, 40, false},
		{36, 1, 20, false},
	} {
		n.stop()
		n = start(t, n.dir, into(dir), func(c *Config) { c.Lake.Days, c.MaxDrop = step.days, step.maxDrop })
		n.twoWritings()
		if ids, _ := inLake(t, dir, n.tenant); len(ids) != step.rows || n.Stats().DropWaits != step.waits {
			t.Fatalf("got %d interactions and waits %v, want %+v", len(ids), n.Stats().DropWaits, step)
		}
	}
}
