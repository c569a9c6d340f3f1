package pending

import (
	"sort"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Moment is a time of the clock that dates decisions. As in the log (package logtime), dates may
// step, and windows are measured without the steps.
type Moment struct {
	At    decision.Time
	Steps decision.Time // by how much At has stepped since the start of the node, in sum
}

// Steady is the time without the steps. Only the monotonic clock moves it.
func (m Moment) Steady() decision.Time { return m.At - m.Steps }

// Now returns the present time for decisions. It reads the monotonic clock alone, and does not wait.
func (s *Store) Now() Moment {
	steps := decision.Time(s.clock.steps.Load())
	return Moment{s.clock.steady() + steps, steps}
}

// minStep is the smallest difference that SetClock corrects, in milliseconds. Less is rounding.
const minStep = 10

// SetClock says how late it is, in Unix milliseconds. It moves the end of no window.
func (s *Store) SetClock(now int64) {
	steps := now - int64(s.clock.steady())
	if by := steps - s.clock.steps.Load(); max(by, -by) >= minStep {
		s.clock.steps.Store(steps)
	}
}

type clock struct {
	start time.Time
	steps atomic.Int64
}

func (c *clock) steady() decision.Time { return decision.TimeOf(c.start.Add(time.Since(c.start))) }

// Resume says how late it is for the decisions that Load took up: only their dates tell their age.
// One with a date in the future counts as made at the start of the node. Resume comes before the
// first call of Due.
func (s *Store) Resume(now decision.Time) {
	steps := now - s.clock.steady()
	s.eachChunk(func(c *chunk) {
		if c.parts == nil { // only those of the file have no table
			c.runs, c.latest = []run{{0, steps}}, decision.TimeOf(s.clock.start)
		}
	})
}

// Through returns the date until which all windows have ended at a steady time. After a step
// forward, that is the date before the step for as long as decisions from then may be open.
func (s *Store) Through(steady decision.Time) decision.Time {
	steps := s.Now().Steps
	s.eachChunk(func(c *chunk) {
		steps = min(steps, c.stepsAt(c.next))
		for _, r := range c.runs[c.runAfter(c.next):] {
			steps = min(steps, r.steps)
		}
	})
	return steady + steps
}

func (s *Store) eachChunk(f func(*chunk)) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, q := range sh.queues {
			for _, c := range q.chunks {
				f(c)
			}
		}
		sh.mu.Unlock()
	}
}

// run has the Moment.Steps of a chunk's decisions, from a place up to the next run. Before the first
// run they are 0.
type run struct {
	from  int
	steps decision.Time
}

func (c *chunk) runAfter(at int) int {
	return sort.Search(len(c.runs), func(i int) bool { return c.runs[i].from > at })
}

func (c *chunk) stepsAt(at int) decision.Time {
	if i := c.runAfter(at); i > 0 {
		return c.runs[i-1].steps
	}
	return 0
}

// steady returns the steady time at which the decision was made.
func (v *view) steady() decision.Time {
	at := v.at - v.chunk.stepsAt(v.place)
	if v.chunk.latest != 0 {
		return min(at, v.chunk.latest)
	}
	return at
}
