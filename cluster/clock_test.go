package cluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/snapshot"
)

// testClock is a wall clock that a test sets.
type testClock struct{ ahead atomic.Int64 }

func (c *testClock) now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

func (c *testClock) set(ahead time.Duration) { c.ahead.Store(int64(ahead)) }

// timeOf is the time of the log as a node has applied it, less the true one, and the
// same of the time that lifetimes are measured by.
func timeOf(n *Node) (at, steady time.Duration) {
	now := time.Now().UnixMilli()
	last := n.fsm.Time().At
	return time.Duration(last-now) * time.Millisecond, time.Duration(last-n.fsm.Time().Steps-now) * time.Millisecond
}

func near(d time.Duration) bool { return d.Abs() < 30*time.Second }

// The leader's clock is 500 days ahead, from the start or all at once: the log's time
// goes on as before, and another node leads.
func TestClockOfTheLeaderAhead(t *testing.T) {
	t.Parallel()
	var clocks [3]testClock
	clocks[0].set(500 * 24 * time.Hour)
	c := newTrio(t, func(i int, cfg *Config) { cfg.Clock, cfg.stepAfter = clocks[i].now, time.Nanosecond })
	c.start(t, 0, 1, 2)
	proposeUntil(t, c.nodes[0], "first")
	if at, _ := timeOf(c.nodes[0]); !near(at) {
		t.Errorf("got a log founded %v ahead, want the time of the others", at)
	}
	clocks[0].set(0)
	eventually(t, "a clock that is right", func() bool { return !c.nodes[0].clock.wrong.Load() })
	for range 2 {
		lead := c.leader(t)
		proposeUntil(t, c.nodes[lead], "before")
		clocks[lead].set(500 * 24 * time.Hour)
		for range 20 {
			proposeUntil(t, c.nodes[lead], "with the clock ahead")
		}
		eventually(t, "another leader", func() bool { return c.leader(t) != lead })
		next := c.leader(t)
		last := proposeUntil(t, c.nodes[next], "after")
		c.agree(t, last.Index)
		for i, n := range c.nodes {
			if at, steady := timeOf(n); !near(at) || !near(steady) {
				t.Errorf("node %d: got a log that is %v ahead, %v for lifetimes, want neither", i+1, at, steady)
			}
			if ahead := time.Duration(n.Now()-time.Now().UnixMilli()) * time.Millisecond; !near(ahead) {
				t.Errorf("node %d: got a present that is %v ahead, want what the others say", i+1, ahead)
			}
		}
		if !c.logs[lead].contains("the clock of this node is wrong") {
			t.Errorf("node %d says nothing of its clock", lead+1)
		}
		clocks[lead].set(0)
		eventually(t, "a clock that is right again", func() bool { return !c.nodes[lead].clock.wrong.Load() })
	}
}

// proposeUntil proposes again while the answer is that nothing was written, as a client
// does when the leadership moves.
func proposeUntil(t *testing.T, n *Node, command string) (r Result) {
	t.Helper()
	eventually(t, "a write of "+command, func() bool {
		var err error
		r, err = n.Propose(t.Context(), []byte(command))
		if err != nil && decision.KindOf(err) != decision.KindUnavailable {
			t.Fatalf("propose %q: %v", command, err)
		}
		return err == nil
	})
	return r
}

// Founded, restarted and set right together: what a majority says counts, and nothing
// of it passes as time.
func TestAllClocksJumpTogether(t *testing.T) {
	t.Parallel()
	var clock testClock
	clock.set(-500 * 24 * time.Hour)
	c := newTrio(t, func(_ int, cfg *Config) { cfg.Clock, cfg.stepAfter = clock.now, time.Nanosecond })
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	propose(t, c.nodes[lead], "in the past")
	if at, _ := timeOf(c.nodes[lead]); !near(at + 500*24*time.Hour) {
		t.Errorf("got a log that is %v ahead, want the time of all clocks", at)
	}
	clock.set(0)
	var last Result
	eventually(t, "the right time", func() bool {
		last = propose(t, c.nodes[c.leader(t)], "now")
		at, _ := timeOf(c.nodes[c.leader(t)])
		return near(at)
	})
	c.agree(t, last.Index)
	for i, n := range c.nodes {
		if _, steady := timeOf(n); !near(steady + 500*24*time.Hour) {
			t.Errorf("node %d: got lifetimes %v ahead, want them to go on without the step", i+1, steady)
		}
	}
}

// One node alone has only its own clock. Whatever that does, while the node runs or
// before it starts, no time passes by it, and the log has the right time again soon
// after the clock has.
func TestClockOfANodeAlone(t *testing.T) {
	const wrong = 500 * 24 * time.Hour
	for name, ahead := range map[string]time.Duration{"ahead": wrong, "behind": -wrong} {
		for _, restart := range []bool{false, true} {
			t.Run(name+map[bool]string{true: ", restarted"}[restart], func(t *testing.T) {
				var clock testClock
				cfg := testConfig(t)
				cfg.Clock, cfg.stepAfter = clock.now, time.Nanosecond
				m := &steadyMachine{}
				n := open(t, cfg, m)
				ready(t, n)
				propose(t, n, "before")
				turn := func(to time.Duration) {
					clock.set(to)
					if restart {
						must(t, n.Snapshot(t.Context()))
						shut(t, n)
						n = open(t, cfg, m)
						ready(t, n)
					}
					eventually(t, "the time of the clock", func() bool {
						propose(t, n, "x")
						at, steady := timeOf(n)
						if !near(steady) {
							t.Fatalf("got lifetimes that are %v ahead, want none of the step", steady)
						}
						return near(at - to)
					})
				}
				turn(ahead)
				turn(0)
				if m.back.Load() {
					t.Error("the time for lifetimes went back")
				}
			})
		}
	}
}

// steadyMachine looks at the time that lifetimes are measured by.
type steadyMachine struct {
	last atomic.Int64
	back atomic.Bool
}

func (m *steadyMachine) Apply(e *Entry) Applied {
	if m.last.Swap(e.Steady) > e.Steady {
		m.back.Store(true)
	}
	return Applied{}
}

func (m *steadyMachine) Capture(uint64) (Capture, error) { return emptyCapture{}, nil }
func (m *steadyMachine) Restore(*snapshot.Source) error  { return nil }

type emptyCapture struct{}

func (emptyCapture) Persist(*snapshot.Writer) error { return nil }
func (emptyCapture) Release()                       {}

// Where no majority of the clocks agrees, each is compared with the time of the log.
func TestSkewOfClocksThatAllDiffer(t *testing.T) {
	t.Parallel()
	var clocks [3]testClock
	c := newTrio(t, func(i int, cfg *Config) { cfg.Clock = clocks[i].now })
	c.start(t, 0, 1, 2)
	c.agree(t, proposeUntil(t, c.nodes[c.leader(t)], "a").Index)
	ahead := []time.Duration{time.Hour, -time.Hour, 0}
	for i := range ahead {
		clocks[i].set(ahead[i])
	}
	eventually(t, "the skew of each clock", func() bool {
		for i, n := range c.nodes {
			if n.compareClocks(t.Context()); !near(n.Status().ClockSkew - ahead[i]) {
				return false
			}
		}
		return true
	})
}

// All clocks were a year ahead and are corrected. They have no skew, and the log follows only later.
func TestLogAheadOfCorrectedClocks(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	var clock testClock
	clock.set(year)
	c := newTrio(t, func(_ int, cfg *Config) { cfg.Clock = clock.now })
	c.start(t, 0, 1, 2)
	c.agree(t, proposeUntil(t, c.nodes[c.leader(t)], "a").Index)
	for _, ahead := range []time.Duration{year, 0} {
		clock.set(year - ahead)
		for _, n := range c.nodes {
			eventually(t, "how far the log is ahead", func() bool {
				n.compareClocks(t.Context())
				return near(n.Status().LogAhead - ahead)
			})
		}
	}
}

// The time of the log stands still while a node alone is stopped. That is no fault of its clock.
func TestNoSkewAfterAShortStop(t *testing.T) {
	t.Parallel()
	var clock testClock
	cfg := testConfig(t)
	cfg.Clock = clock.now
	n := open(t, cfg, &steadyMachine{})
	ready(t, n)
	propose(t, n, "before")
	shut(t, n)
	clock.set(30 * time.Second)
	n = open(t, cfg, &steadyMachine{})
	ready(t, n)
	n.compareClocks(t.Context())
	if got := n.Status().ClockSkew; got != 0 {
		t.Errorf("got a skew of %v, want none", got)
	}
}
