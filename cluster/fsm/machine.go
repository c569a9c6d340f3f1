package fsm

import (
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/snapshot"
)

// Machine is the replicated state machine. It must be deterministic: equal entries in equal
// order give equal state and equal results on every node.
//
// Apply, Capture and Restore are never called concurrently with each other.
type Machine interface {
	// Apply applies one entry. It runs on the apply goroutine, in the order of
	// the log. While it blocks nothing else is applied: so a machine with too much in
	// flight slows the log down. The machine may retain the entry and its commands. The
	// commands share one piece of memory, so clone what lives longer than the rest. After a
	// crash the entries after the last snapshot are applied again. A panic ends the process.
	Apply(e *logentry.Entry) Applied
	// Capture marks the state after the entry with this index, which is the last
	// one applied. It runs on the apply goroutine and must be quick; Persist does the work.
	Capture(index uint64) (Capture, error)
	// Restore replaces the whole state with the one in src, which is valid until
	// Restore returns; a nil src means the empty state. All effects are visible
	// to readers when it returns.
	Restore(src *snapshot.Source) error
}

// Applied is the outcome of an entry.
type Applied struct {
	Results []any // one for each command, given to its proposer; nil: none
	// Done is closed once all effects are visible to readers; nil: they are.
	Done <-chan struct{}
}

// Capture is a marked state on its way to a snapshot.
type Capture interface {
	// Persist writes the state, while Apply goes on. Section names that begin with
	// "cluster" are reserved.
	Persist(w *snapshot.Writer) error
	// Release is called once, after Persist or instead of it.
	Release()
}
