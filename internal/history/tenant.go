package history

import (
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// tenant is one life of a tenant, from its first entry to its end.
type tenant struct {
	ordinal, space uint32

	summaries *summaries.Table

	segments []segment // the apply goroutine's alone
	// floor is the last id that retention dropped; nothing up to it is shown.
	floor atomic.Pointer[decision.InteractionID]
	rows  atomic.Int64 // from the floor on, with those of customers who were erased without Uncount

	erased erased

	totals

	statesMu sync.RWMutex
	states   map[string][]stateRef // by model, in order of being put
}

func newTenant(ordinal, space uint32, disk *summaries.Disk) *tenant {
	t := &tenant{ordinal: ordinal, space: space, states: make(map[string][]stateRef)}
	t.summaries = summaries.New(&t.totals.Counters, disk, space)
	t.floor.Store(&decision.InteractionID{})
	return t
}

// segment is a run of rows in log order that is dropped as a whole.
type segment struct {
	first, last    decision.InteractionID
	rows           int64
	opened, newest int64 // times of the first and the last entry, Unix milliseconds
}

// segmentRows is how many rows a full segment has. A smaller MaxRows makes
// smaller ones, so that a drop is never much of the whole.
const segmentRows = 4096

// retentionSteps is into how many segments a limit is divided at least: what is
// retained stays within a sixty-fourth of the limit.
const retentionSteps = 64

func (l *Limits) segmentFull(s *segment, at int64) bool {
	return s.rows >= min(max(l.MaxRows/retentionSteps, 1), segmentRows) ||
		at-s.opened > l.MaxAge.Milliseconds()/retentionSteps
}

// addRow puts a row into the last segment or a new one, where it counts as so many rows.
func (t *tenant) addRow(id decision.InteractionID, rows, at int64, limits *Limits) {
	n := len(t.segments)
	if n == 0 || limits.segmentFull(&t.segments[n-1], at) {
		t.segments = append(t.segments, segment{first: id, opened: at})
		n++
	}
	s := &t.segments[n-1]
	s.last, s.newest = id, at
	s.rows += rows
	t.rows.Add(rows)
}

// retain drops the segments that are over the limits at a time and calls drop
// with each. It reads nothing from disk.
func (t *tenant) retain(at int64, limits *Limits, copied func(uint32) uint64, drop func(*segment)) {
	for n := t.excess(at, limits, copied, len(t.segments)-1); n > 0; n-- {
		s := &t.segments[0]
		floor := s.last
		t.segments = t.segments[1:]
		t.floor.Store(&floor)
		t.rows.Add(-s.rows)
		t.droppedRows.Add(s.rows)
		drop(s)
	}
}

// excess returns how many segments are over the limits at a time. Only the first full ones
// are complete: too many rows do not drop the others. What is not copied yet (see Keep) does
// not grow too old, and may be twice as many.
func (t *tenant) excess(at int64, limits *Limits, copied func(uint32) uint64, full int) int {
	rows := t.rows.Load()
	for i := range t.segments {
		s := &t.segments[i]
		tooMany := rows > limits.MaxRows && i < full
		tooOld := s.newest < at-limits.MaxAge.Milliseconds()
		if !tooMany && !tooOld {
			return i
		}
		if copied(t.ordinal) < s.last.Index && (!tooMany || rows <= 2*limits.MaxRows) {
			return i
		}
		rows -= s.rows
	}
	return len(t.segments)
}

// loss returns the share of the interactions, or of the customers with summaries, that
// the limits would drop at a time, with the next outcome.
func (t *tenant) loss(at int64, limits *Limits, copied func(uint32) uint64) float64 {
	dropped, full := int64(0), len(t.segments)
	if full > 0 && !limits.segmentFull(&t.segments[full-1], at) {
		full--
	}
	for _, s := range t.segments[:t.excess(at, limits, copied, full)] {
		dropped += s.rows
	}
	customers, _, _ := t.summaries.Counts()
	return max(float64(dropped)/float64(max(t.rows.Load(), 1)), 1-float64(limits.MaxCustomers)/float64(max(customers, 1)))
}
