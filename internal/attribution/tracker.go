package attribution

import (
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/wire"
)

// Tracker keeps the journeys of all visitors of one optimization in memory, and
// their table. Its times only move on, except for TurnBack: an event or a call with an
// earlier time is taken as of the latest. It belongs to one goroutine.
type Tracker struct {
	rules    Rules
	table    *Table
	visitors map[string]*Journey
	now      int64
	closed   int64        // events before it are too late
	events   int          // remembered
	surveys  atomic.Int32 // that have begun and not ended
}

// NewTracker returns a tracker that has seen nothing.
func NewTracker(rules Rules) *Tracker {
	return &Tracker{rules: rules, table: NewTable(rules), visitors: make(map[string]*Journey), closed: math.MinInt64}
}

// Expose records that a visitor was shown something. It keeps a copy of visitor when
// that is new.
func (t *Tracker) Expose(visitor string, e Exposure, now int64) Outcome {
	t.Advance(now)
	if e.At < t.closed {
		return TooLate
	}
	j := t.journey(visitor)
	outcome := j.Expose(t.table, e)
	if outcome == Recorded {
		t.events++
	}
	return outcome
}

// Reward records that a visitor brought something, before or after what it will be
// credited to.
func (t *Tracker) Reward(visitor string, r Reward, now int64) Outcome {
	t.Advance(now)
	if r.At < t.closed {
		return TooLate
	}
	outcome := t.journey(visitor).Reward(t.table, r)
	if outcome == Recorded {
		t.events++
	}
	return outcome
}

// journey returns a visitor's journey, to be changed. While a survey may read it, a copy takes its place.
func (t *Tracker) journey(visitor string) *Journey {
	j := t.visitors[visitor]
	switch {
	case j == nil:
		j = new(Journey)
	case t.surveys.Load() > 0:
		j = &Journey{slices.Clone(j.touches), slices.Clone(j.gains), j.totals}
	default:
		return j
	}
	t.visitors[strings.Clone(visitor)] = j
	return j
}

// Advance moves the time on.
func (t *Tracker) Advance(now int64) { t.now = max(t.now, now) }

// Now returns the latest time.
func (t *Tracker) Now() int64 { return t.now }

// TurnBack corrects a time that was ahead. What became mature by it stays so: a reward
// that still comes is credited.
func (t *Tracker) TurnBack(now int64) {
	t.now = min(t.now, now)
	t.closed = min(t.closed, t.now-t.rules.Window)
}

// Table returns a copy of what was counted up to now. It looks at every visitor that
// is remembered.
func (t *Tracker) Table(now int64) *Table { return t.Survey(now)() }

// Survey is Table in two steps. The slow one is finish, which must be called once. Any goroutine
// may do that, while the tracker takes further events.
func (t *Tracker) Survey(now int64) (finish func() *Table) {
	t.Advance(now)
	table := t.table.clone()
	table.now, table.closed = t.now, min(t.closed, t.now-t.rules.Window)
	journeys := slices.AppendSeq(make([]*Journey, 0, len(t.visitors)), maps.Values(t.visitors))
	t.surveys.Add(1)
	return func() *Table {
		defer t.surveys.Add(-1)
		for _, j := range journeys {
			table.survey(j)
		}
		table.curves = table.ownCurves()
		table.refunds.estimate()
		return table
	}
}

// Events returns how many exposures and rewards are remembered.
func (t *Tracker) Events() int { return t.events }

// Counts returns about how many counts its table has, with those that forgetting would add.
func (t *Tracker) Counts() int {
	n := len(t.table.cells) + 3*t.table.strata.mostOverlaps(t.events)
	if t.table.days != nil {
		n += len(t.table.days.counts)
	}
	return n
}

// Places returns how many pairs of a variant and a context have counts.
func (t *Tracker) Places() int { return len(t.table.cells) }

// EventsOf returns how many events are a visitor's.
func (t *Tracker) EventsOf(visitor string) int {
	if j := t.visitors[visitor]; j != nil {
		return j.events()
	}
	return 0
}

// Forget refuses events before a time from now on, and drops what they could have
// changed. It keeps what is younger than the window, whatever it is asked for.
func (t *Tracker) Forget(before int64) {
	t.closed = max(t.closed, min(before, t.now-t.rules.Window))
	t.events = 0
	for visitor, j := range t.visitors {
		if j.hasOld(&t.rules, t.closed) {
			j = t.journey(visitor)
			j.Forget(t.table, t.closed)
		}
		if j.Empty() {
			delete(t.visitors, visitor)
		}
		t.events += j.events()
	}
}

// ForgetVisitor drops what is remembered of a visitor. What it brought stays in the table, and
// counts as final: who returns is another.
func (t *Tracker) ForgetVisitor(visitor string) {
	if j := t.visitors[visitor]; j != nil {
		t.events -= j.events()
		t.journey(visitor).Forget(t.table, math.MaxInt64)
		delete(t.visitors, visitor)
	}
}

// ForgetVisitors is ForgetVisitor of all.
func (t *Tracker) ForgetVisitors() {
	for visitor := range t.visitors {
		t.ForgetVisitor(visitor)
	}
	t.visitors = make(map[string]*Journey) // a map does not shrink
}

// Append appends the binary form, which is canonical: two times, the table, the
// journeys by visitor, and the days and the periods where they are counted.
func (t *Tracker) Append(b []byte) []byte {
	b = wire.AppendVarint(b, t.now)
	b = wire.AppendVarint(b, t.closed)
	b = t.table.Append(b)
	b = wire.AppendUvarint(b, uint64(len(t.visitors)))
	for _, visitor := range slices.Sorted(maps.Keys(t.visitors)) {
		b = wire.AppendString(b, visitor)
		b = t.visitors[visitor].Append(b)
	}
	if t.table.days != nil {
		b = t.table.days.append(b)
	}
	if len(t.table.strata.periods) > 0 {
		b = t.table.strata.append(b)
	}
	return b
}

// Digest returns a hash of everything that Append writes. It does not depend on the
// order of the visitors, so that they need not be sorted.
func (t *Tracker) Digest() uint64 {
	b := t.table.Append(wire.AppendVarint(wire.AppendVarint(nil, t.now), t.closed))
	sum := keyOf(b)
	if t.table.days != nil {
		sum += keyOf(t.table.days.append(nil))
	}
	if len(t.table.strata.periods) > 0 {
		sum += keyOf(t.table.strata.append(nil))
	}
	for visitor, j := range t.visitors {
		b = j.Append(wire.AppendString(b[:0], visitor))
		sum += keyOf(b)
	}
	return sum
}

// DecodeTracker reads what Append wrote. It retains nothing of s.
func DecodeTracker(rules Rules, s string) (*Tracker, error) {
	r := wire.NewReader(s)
	t := &Tracker{rules: rules, now: r.Varint(), closed: r.Varint()}
	t.table = readTable(&r, rules)
	n := r.Count(10)
	t.visitors = make(map[string]*Journey, n)
	for range n {
		visitor := strings.Clone(r.String())
		j := readJourney(&r)
		t.visitors[visitor] = j
		t.events += j.events()
		if r.Err() != nil {
			break
		}
	}
	if r.Err() == nil && r.Len() > 0 {
		t.table.days = readDays(&r)
	}
	if r.Err() == nil && r.Len() > 0 {
		t.table.strata = readStrata(&r)
	}
	if err := r.Close(); err != nil {
		return nil, err
	}
	if string(t.Append(make([]byte, 0, len(s)))) != s {
		r.Fail("not canonical")
	}
	return t, r.Err()
}
