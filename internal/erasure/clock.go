package erasure

import "github.com/praetor-engine/praetor/internal/decision"

// In milliseconds.
const (
	// margin is how far the time of the log can fall behind without a step (logtime.MaxSkew), as
	// it does for a moment after a restart.
	margin = 60_000
	// driftsAfter is the time in which two clocks drift apart by a millisecond at most.
	driftsAfter = 1000
	// rounding is the largest change between the wall and the monotonic clock that is no setting.
	rounding = 2
)

// Clock translates the time of an erasure, which is the log's, to the clock that dates the node's
// decisions, here called wall. In doubt it gives a later time. The zero value knows no entry yet. One
// goroutine uses it.
type Clock struct {
	wall, monotonic decision.Time // at the last Tick
	highest         decision.Time // the wall clock showed no later time before it was last set

	// An entry is applied after its time. So the wall clock was at most ahead of the log by so
	// much, at the wall time measured; 0: not known.
	ahead, measured decision.Time
	steps           decision.Time
}

// Tick sets the present time. It comes before Applied and Bound.
func (c *Clock) Tick(wall, monotonic decision.Time) {
	expected := c.wall + monotonic - c.monotonic
	if c.wall != 0 && max(wall-expected, expected-wall) > rounding {
		c.highest, c.measured = max(c.highest, expected, wall), 0
	}
	c.wall, c.monotonic = wall, monotonic
}

// Applied notes the time of an entry that is applied now, and the sum of the log's steps.
func (c *Clock) Applied(at, steps decision.Time) {
	if c.measured == 0 || steps != c.steps || c.wall-at < c.maxAhead() {
		c.ahead, c.measured, c.steps = c.wall-at, c.wall, steps
	}
}

func (c *Clock) maxAhead() decision.Time { return c.ahead + (c.wall-c.measured)/driftsAfter }

// Bound returns the latest time that a decision can have which was made before a time of the log.
func (c *Clock) Bound(at decision.Time) decision.Time {
	bound := c.wall
	if c.measured != 0 {
		bound = min(bound, at+max(c.maxAhead(), 0)+margin)
	}
	if c.wall+margin < at { // the clock is wrong, and earlier decisions may have the right time
		bound = at + margin
	}
	return max(bound, c.highest)
}
