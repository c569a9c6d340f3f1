// Package fsm is the state machine's side of Raft. It checks each committed entry, gives it the
// time of the log, and applies it to a Machine or to the roster of members. It takes and restores
// their snapshots.
package fsm

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/logtime"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/snapshot"
)

// Config connects an FSM to its node.
type Config struct {
	Machine Machine
	Level   uint8 // of this build
	Visible *commit.Visibility
	Fail    func(error)  // stops the node
	Failed  func() error // why the node was stopped; nil: it was not
	Applied func()       // called after every entry

	// These may be nil.
	Unconfirmed   *commit.Unconfirmed // the entries that this node has proposed
	Removed       func(id string)     // called with each removed member
	RosterChanged func() error        // an error stops the node
	Progress      *datadir.Progress   // of restores
	Monotonic     func() int64        // the node's monotonic clock, in milliseconds
}

// FSM adapts a Machine to Raft. The methods that Raft calls, and the functions of Config, run on
// Raft's apply goroutine; Restore at the start runs before there is one.
type FSM struct {
	cfg Config

	roster     members.Roster
	reached    atomic.Uint32 // see Level
	momentMu   sync.Mutex
	moment     logtime.Moment // see Time
	pace       atomic.Int64
	term       atomic.Uint64
	index      uint64
	configured atomic.Uint64

	// See SinceSnapshot. A restore replaces the counter: a snapshot that is still being written
	// subtracts from the old one.
	since atomic.Pointer[workCounter]
}

type workCounter struct {
	entries, bytes atomic.Uint64
	took           atomic.Int64 // nanoseconds
}

// New returns an FSM that has applied nothing.
func New(cfg Config) *FSM {
	f := &FSM{cfg: cfg}
	f.since.Store(new(workCounter))
	return f
}

// Roster returns the members as of the last entry. Only the FSM changes it.
func (f *FSM) Roster() *members.Roster { return &f.roster }

// Level returns the level of the state: the greatest of the entries that made it.
func (f *FSM) Level() uint8 { return uint8(f.reached.Load()) }

// Time returns the time of the last entry, and by how much it has stepped in sum.
func (f *FSM) Time() logtime.Moment {
	f.momentMu.Lock()
	defer f.momentMu.Unlock()
	return f.moment
}

// setTime sets both parts at once: a reader must not see a step in one of them alone.
func (f *FSM) setTime(m logtime.Moment) {
	f.momentMu.Lock()
	defer f.momentMu.Unlock()
	f.moment = m
}

// Pace returns the time of the log less the monotonic clock; 0: the log has no time yet.
func (f *FSM) Pace() int64 { return f.pace.Load() }

// Term returns the term of the last entry.
func (f *FSM) Term() uint64 { return f.term.Load() }

// Index returns the index of the last entry. It is for the apply goroutine alone.
func (f *FSM) Index() uint64 { return f.index }

// Configured returns the index of the last change of membership; 0: it is in the snapshot.
func (f *FSM) Configured() uint64 { return f.configured.Load() }

// Work is an amount of entries, and the time that it took to apply them.
type Work struct {
	Entries, Bytes uint64
	Took           time.Duration
}

// SinceSnapshot returns what the next start would apply again.
func (f *FSM) SinceSnapshot() Work {
	c := f.since.Load()
	return Work{c.entries.Load(), c.bytes.Load(), time.Duration(c.took.Load())}
}

// response is what Apply returns, for Replay. Proposers get their results by Config.Unconfirmed.
type response struct{ err error }

// Apply implements raft.FSM. What cannot be applied stops the node: to continue
// would make its state differ from the others'.
func (f *FSM) Apply(l *raft.Log) any {
	if err := f.cfg.Failed(); err != nil {
		return response{err: err}
	}
	began, since := time.Now(), f.since.Load()
	e, a, err := f.apply(l)
	since.took.Add(int64(time.Since(began)))
	if err != nil {
		err = fmt.Errorf("apply entry %d: %w", l.Index, err)
		f.cfg.Fail(err)
		return response{err: err}
	}
	// Counted before anybody learns of the entry: a backup takes no new snapshot if none is counted.
	since.entries.Add(1)
	since.bytes.Add(uint64(len(l.Data)))
	f.term.Store(l.Term)
	f.cfg.Visible.Applied(l.Index, a.Done)
	if f.cfg.Unconfirmed != nil {
		f.cfg.Unconfirmed.Applied(e, e.Void(), a.Results)
	}
	f.cfg.Applied()
	return response{}
}

func (f *FSM) apply(l *raft.Log) (*logentry.Envelope, Applied, error) {
	var a Applied
	if err := logstore.CheckRecord(l); err != nil {
		return nil, a, fmt.Errorf("%w: %w", logstore.ErrDamaged, err)
	}
	e, err := logentry.Decode(string(l.Data))
	if err != nil {
		return nil, a, err
	}
	if e.Sent.Level > f.cfg.Level {
		return nil, a, errLevel("entry", e.Sent.Level, f.cfg.Level)
	}
	e.Index, e.Term = l.Index, l.Term
	f.index = l.Index
	if e.Void() {
		return e, a, nil
	}
	f.reached.Store(max(f.reached.Load(), uint32(e.Sent.Level)))
	f.passTime(e)
	switch {
	case e.Sent.Kind == logentry.KindTimeStep:
	case e.Sent.Kind == logentry.KindMember:
		a.Results, err = f.record(e.Commands)
	case len(e.Commands) > 0:
		a = f.cfg.Machine.Apply(&e.Entry)
		if a.Results != nil && len(a.Results) != len(e.Commands) {
			err = fmt.Errorf("machine gave %d results for %d commands", len(a.Results), len(e.Commands))
		}
	}
	return e, a, err
}

func errLevel(what string, needs, has uint8) error {
	return decision.Errorf(decision.KindInternal, "%s needs level %d, this build has level %d; start a build of the newer level", what, needs, has)
}

// passTime sets the time of an entry, the same on every node.
func (f *FSM) passTime(e *logentry.Envelope) {
	now := f.Time()
	if e.Sent.Kind == logentry.KindTimeStep {
		now = now.Step(e.At, int64(e.Sent.Seed))
	} else {
		now = now.Next(e.At)
	}
	f.setTime(now)
	e.At, e.Steady = now.At, now.Steady()
	if f.cfg.Monotonic == nil || e.At == 0 {
		return
	}
	// An entry is applied a little after its time; less than a second is no difference.
	const late = 1000
	if at, pace := e.At-f.cfg.Monotonic(), f.pace.Load(); at > pace || at < pace-late {
		f.pace.Store(at)
	}
}

// record applies the records of members. The results are errors or nil.
func (f *FSM) record(commands []string) ([]any, error) {
	results := make([]any, len(commands))
	for i, c := range commands {
		id, inc, err := members.DecodeRecord(c)
		if err != nil {
			return nil, fmt.Errorf("record: %w", err)
		}
		if err := f.roster.Announce(id, inc); err != nil {
			results[i] = err
		}
	}
	return results, f.rosterChanged()
}

func (f *FSM) rosterChanged() error {
	if f.cfg.RosterChanged == nil {
		return nil
	}
	return f.cfg.RosterChanged()
}

// StoreConfiguration implements raft.ConfigurationStore: a change of membership
// counts as an entry that was applied.
func (f *FSM) StoreConfiguration(index uint64, c raft.Configuration) {
	if f.cfg.Failed() != nil {
		return
	}
	f.index = index
	f.configured.Store(index)
	gone := f.roster.Configure(logstore.ServerIDs(c))
	f.cfg.Visible.Applied(index, nil)
	for _, id := range gone {
		if f.cfg.Removed != nil {
			f.cfg.Removed(id)
		}
	}
}

// Snapshot implements raft.FSM.
func (f *FSM) Snapshot() (raft.FSMSnapshot, error) {
	if err := f.cfg.Failed(); err != nil {
		return nil, err
	}
	c, err := f.cfg.Machine.Capture(f.index)
	if err != nil {
		return nil, fmt.Errorf("capture at %d: %w", f.index, err)
	}
	now := f.Time()
	return &capture{
		Capture: c, state: datadir.State{At: now.At, Steps: now.Steps, Level: f.Level(), Roster: f.roster.All()},
		work: f.SinceSnapshot(), since: f.since.Load(),
	}, nil
}

// Restore implements raft.FSM. The reader is a snapshot.Stream in Raft's
// wrapping, and what is restored is the directory behind it.
func (f *FSM) Restore(rc io.ReadCloser) error {
	if w, ok := rc.(raft.ReadCloserWrapper); ok {
		rc = w.WrappedReadCloser()
	}
	stream, ok := rc.(*snapshot.Stream)
	if !ok {
		return fmt.Errorf("restore from %T, want a snapshot", rc)
	}
	if err := f.restore(stream.Source()); err != nil {
		err = fmt.Errorf("restore the snapshot at %d: %w", stream.Source().Manifest().Index, err)
		f.cfg.Fail(err) // the machine may be neither the old nor the new one
		return err
	}
	return nil
}

func (f *FSM) restore(src *snapshot.Source) error {
	f.cfg.Progress.BeginRestore(src.Manifest())
	state, err := datadir.ReadState(src)
	if err != nil {
		return err
	}
	if state.Level > f.cfg.Level {
		return errLevel("the state", state.Level, f.cfg.Level)
	}
	f.cfg.Visible.Drain()
	if err := f.cfg.Machine.Restore(src); err != nil {
		return err
	}
	f.reached.Store(uint32(state.Level))
	f.setTime(logtime.Moment{At: state.At, Steps: state.Steps})
	if f.cfg.Monotonic != nil && state.At != 0 {
		f.pace.Store(state.At - f.cfg.Monotonic())
	}
	f.roster.Replace(state.Roster)
	f.index = src.Manifest().Index
	f.configured.Store(0)
	f.since.Store(new(workCounter))
	f.cfg.Visible.Set(f.index)
	if f.cfg.Unconfirmed != nil {
		f.cfg.Unconfirmed.Restored()
	}
	return f.rosterChanged()
}

// capture writes a Capture of the machine, and the state of the FSM.
type capture struct {
	Capture
	state datadir.State
	work  Work // since the snapshot before, at the capture
	since *workCounter
}

// Persist implements raft.FSMSnapshot. Raft closes the sink.
func (c *capture) Persist(sink raft.SnapshotSink) error {
	s, ok := sink.(*datadir.Sink)
	if !ok {
		return fmt.Errorf("persist to %T, want our own sink", sink)
	}
	w, err := s.Writer()
	if err != nil {
		return err
	}
	if err := c.state.Write(w); err != nil {
		return err
	}
	if err := c.Capture.Persist(w); err != nil {
		return err
	}
	s.OnCommit = func() { // what was applied since the capture still counts
		c.since.entries.Add(-c.work.Entries)
		c.since.bytes.Add(-c.work.Bytes)
		c.since.took.Add(-int64(c.work.Took))
	}
	return nil
}
