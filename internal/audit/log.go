package audit

import (
	"fmt"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Log is what is known of a log without its entries.
type Log struct {
	Chain    Chain
	segments []segment // oldest first
}

// Bounds are how many entries a log retains, and for how long. Ages are measured by a time that
// no clock makes jump.
type Bounds struct {
	Entries uint64
	Age     decision.Time
}

// segment is a run of entries that is dropped as a whole: the log stores a
// hash for each run, to be the anchor once the run is dropped, and none for each
// entry.
type segment struct {
	Last   uint64        `json:"last"` // position of its newest entry
	Hash   Hash          `json:"hash"` // of that entry
	Opened decision.Time `json:"opened"`
	Newest decision.Time `json:"newest"`
}

// Steps is into how many segments a bound is divided at least: what is stored
// stays within a sixty-fourth of the bound.
const Steps = 64

// NewLog returns the empty log of a tenant.
func NewLog(tenantID string) Log { return Log{Chain: NewChain(tenantID)} }

// Append makes the entry the newest: it gives the entry its id, its tenant and its hashes. Then it
// drops the segments that are over the bounds, never the last one.
func (l *Log) Append(e *Entry, at decision.Time, b Bounds) error {
	e.ID = fmt.Sprintf("aud_%d", l.Chain.Length+1)
	if err := l.Chain.Link(e); err != nil {
		return err
	}
	n := len(l.segments)
	if n == 0 || l.entriesOf(n-1) >= max(b.Entries/Steps, 1) || at-l.segments[n-1].Opened > b.Age/Steps {
		l.segments = append(l.segments, segment{Opened: at})
		n++
	}
	s := &l.segments[n-1]
	s.Last, s.Hash, s.Newest = l.Chain.Length, l.Chain.Head, max(s.Newest, at)
	if n := l.excess(at, b); n > 0 {
		last := &l.segments[n-1]
		l.Chain.Anchor, l.Chain.Dropped = last.Hash, last.Last
		l.segments = slices.Delete(l.segments, 0, n)
	}
	return nil
}

// entriesOf returns how many entries the i-th segment has.
func (l *Log) entriesOf(i int) uint64 {
	before := l.Chain.Dropped
	if i > 0 {
		before = l.segments[i-1].Last
	}
	return l.segments[i].Last - before
}

// excess returns how many segments are over the bounds.
func (l *Log) excess(at decision.Time, b Bounds) int {
	dropped := l.Chain.Dropped
	for i := 0; i < len(l.segments)-1; i++ {
		s := &l.segments[i]
		if l.Chain.Length-dropped <= b.Entries && at-s.Newest <= b.Age {
			return i
		}
		dropped = s.Last
	}
	return max(len(l.segments)-1, 0)
}

// Loss returns the share of the log that other bounds would drop.
func (l *Log) Loss(at decision.Time, b Bounds) float64 {
	n := l.excess(at, b)
	if n == 0 {
		return 0
	}
	return float64(l.segments[n-1].Last-l.Chain.Dropped) / float64(l.Chain.Length-l.Chain.Dropped)
}

// Shift adds to the times by which the log measures ages.
func (l *Log) Shift(by decision.Time) {
	for i := range l.segments {
		l.segments[i].Opened += by
		l.segments[i].Newest += by
	}
}

// Document is a log in a snapshot.
type Document struct {
	Anchor   Hash      `json:"anchor"`
	Head     Hash      `json:"head"`
	Length   uint64    `json:"length"`
	Dropped  uint64    `json:"dropped"`
	Segments []segment `json:"segments"`
}

// Document returns the log as a snapshot has it, nil while it is empty.
func (l *Log) Document() *Document {
	if l.Chain.Length == 0 {
		return nil
	}
	return &Document{
		Anchor: l.Chain.Anchor, Head: l.Chain.Head, Length: l.Chain.Length, Dropped: l.Chain.Dropped,
		Segments: slices.Clone(l.segments),
	}
}

// Log makes the log, or says what in the document cannot have come from one.
func (d *Document) Log(tenantID string) (Log, error) {
	l := NewLog(tenantID)
	if d == nil { // empty, or written before there were any
		return l, nil
	}
	l.Chain.Anchor, l.Chain.Head, l.Chain.Length, l.Chain.Dropped = d.Anchor, d.Head, d.Length, d.Dropped
	l.segments = d.Segments
	last, hash := d.Dropped, d.Anchor
	for _, s := range d.Segments {
		if s.Last <= last {
			return l, fmt.Errorf("a segment of the audit log ends at %d after one that ends at %d", s.Last, last)
		}
		last, hash = s.Last, s.Hash
	}
	if last != d.Length || hash != d.Head {
		return l, fmt.Errorf("the audit log ends at %d with %s, its chain at %d with %s", last, hash, d.Length, d.Head)
	}
	return l, nil
}
