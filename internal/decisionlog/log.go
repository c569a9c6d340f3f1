package decisionlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/erasure"
)

// Format is that of complete files.
type Format string

// The formats.
const (
	NDJSON  Format = "ndjson"
	Parquet Format = "parquet"
)

// Valid reports whether it is a format.
func (f Format) Valid() bool { return f == NDJSON || f == Parquet }

// Options configure a log.
type Options struct {
	// Lock: other nodes may have been given the same Dir.
	Lock       bool
	Dir        string        // made when there is something to write
	Node       string        // its name is in the files'
	FileBytes  int64         // of lines, from which on a file is complete
	FileAge    time.Duration // from which on it is
	TotalBytes int64         // of all files of all tenants
	QueueBytes int           // that may wait to be written
	Flush      time.Duration // how long they wait
	Log        zerolog.Logger
	Now        func() decision.Time // the clock that dates decisions; nil: the wall clock
}

func (o *Options) now() decision.Time {
	if o.Now == nil {
		return decision.TimeOf(time.Now())
	}
	return o.Now()
}

// DefaultOptions are the defaults for a directory.
func DefaultOptions(dir, node string) Options {
	return Options{
		Dir: dir, Node: node, FileBytes: 64 << 20, FileAge: time.Hour, TotalBytes: 10 << 30,
		QueueBytes: 8 << 20, Flush: 250 * time.Millisecond, Log: zerolog.Nop(),
	}
}

// Validate names every problem of the options.
func (o *Options) Validate() error {
	var errs []error
	if o.Dir == "" || o.Node == "" {
		errs = append(errs, errors.New("decisionlog: Dir and Node are needed"))
	}
	if o.FileBytes < 1 || o.TotalBytes < 2*o.FileBytes {
		errs = append(errs, fmt.Errorf("decisionlog: TotalBytes must be at least twice FileBytes, got %d and %d", o.TotalBytes, o.FileBytes))
	}
	if o.FileAge <= 0 || o.Flush <= 0 {
		errs = append(errs, fmt.Errorf("decisionlog: FileAge and Flush must be above 0, got %v and %v", o.FileAge, o.Flush))
	}
	if o.QueueBytes < MaxRecord {
		errs = append(errs, fmt.Errorf("decisionlog: QueueBytes must be at least %d, got %d", MaxRecord, o.QueueBytes))
	}
	return errors.Join(errs...)
}

// MaxRecord bounds one record, in bytes: about 1 000 candidates with features.
const MaxRecord = 1 << 20

// Stats are a log's figures since it was opened, except for what is on disk.
type Stats struct {
	Records      uint64 `metric:"decision_log_records_total" help:"Decisions and outcomes that this node logged."`
	Dropped      uint64 `metric:"decision_log_dropped_total" help:"Decisions and outcomes not logged: the queue was full, or they were too large."`
	Lost         uint64 `metric:"decision_log_lost_total" help:"Decisions and outcomes not logged because the disk refused them."`
	DeletedFiles uint64 `metric:"decision_log_deleted_files_total" help:"Files of logged decisions deleted for the bound on all."`
	Files        int    `metric:"decision_log_files" help:"Files of logged decisions on this node."`
	Bytes        int64  `metric:"decision_log_bytes" help:"Their size, in bytes."`

	ErasuresFailing bool `metric:"decision_log_erasures_failing" help:"1 while something cannot be erased from the files of logged decisions."`
}

// Log takes records from any goroutine and writes them by its own.
type Log struct {
	lock    io.Closer
	options Options

	mu      sync.Mutex
	queue   []byte         // records: a tenant's length, a format's first letter, the record's length, tenant, record
	queued  map[string]int // its bytes, by tenant
	closed  bool
	dropped uint64

	urgent   chan struct{}      // the queue is half full
	complete chan chan struct{} // see Complete
	stop     chan struct{}
	done     chan struct{}
	files    *files

	// Of the apply goroutine.
	opened  time.Time
	clock   erasure.Clock
	unnoted bool // an erasure is not on disk: the next start must take it again
}

// Open opens a log, and completes what a crash left open.
func Open(options Options) (*Log, error) {
	if err := options.Validate(); err != nil {
		return nil, err
	}
	lock, err := lockDir(&options)
	if err != nil {
		return nil, err
	}
	l := &Log{options: options, lock: lock, queued: map[string]int{}, opened: time.Now(), urgent: make(chan struct{}, 1), complete: make(chan chan struct{}), stop: make(chan struct{}), done: make(chan struct{})}
	l.files = newFiles(&l.options)
	if err := l.files.recover(); err != nil {
		return nil, errors.Join(fmt.Errorf("decisionlog: %w", err), lock.Close())
	}
	go l.run()
	return l, nil
}

// entryHeader is what stands before a record in the queue.
const entryHeader = 1 + 1 + 4

// Append takes a record, a whole line, for a tenant (whose name is a directory's)
// and reports whether there was room for it. It copies the record, never waits and
// in the steady state allocates nothing.
func (l *Log) Append(tenant string, format Format, record []byte) bool {
	size := entryHeader + len(tenant) + len(record)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || len(record) > MaxRecord || len(tenant) > 255 || len(l.queue)+size > l.room(tenant) {
		l.dropped++
		return false
	}
	before := len(l.queue)
	l.queued[tenant] += size
	l.queue = append(l.queue, byte(len(tenant)), format[0])
	l.queue = binary.LittleEndian.AppendUint32(l.queue, uint32(len(record)))
	l.queue = append(append(l.queue, tenant...), record...)
	if half := l.options.QueueBytes / 2; before < half && len(l.queue) >= half {
		l.hurry()
	}
	return true
}

// room returns how long a tenant may make the queue. Its last eighth is for those who have little in it.
func (l *Log) room(tenant string) int {
	all := l.options.QueueBytes
	if l.queued[tenant] > all/32 {
		return all - all/8
	}
	return all
}

// hurry has the queue written now.
func (l *Log) hurry() {
	select {
	case l.urgent <- struct{}{}:
	default:
	}
}

// run writes until the log is closed.
func (l *Log) run() {
	tick := time.NewTicker(l.options.Flush)
	defer tick.Stop()
	var spare []byte
	for open := true; open; {
		var completed chan struct{}
		select {
		case completed = <-l.complete:
		case <-tick.C:
		case <-l.urgent:
		case <-l.stop:
			open = false
		}
		deleted := l.files.dropped(completed != nil) // before the queue, which then has all that came before them
		l.mu.Lock()
		full := l.queue
		l.queue = spare[:0]
		clear(l.queued)
		l.mu.Unlock()
		l.write(full)
		l.files.turn(time.Now(), deleted)
		spare = full
		if completed != nil {
			l.files.completeAll(completed)
		}
	}
	l.files.turn(time.Now(), l.files.dropped(true))
	l.files.completeAll(l.done)
}

// write writes what was queued, the records of one file together where they stand
// next to each other.
func (l *Log) write(queue []byte) {
	for len(queue) > 0 {
		tenant, format, size := int(queue[0]), queue[1], int(binary.LittleEndian.Uint32(queue[2:]))
		record := entryHeader + tenant
		f := NDJSON
		if format == Parquet[0] {
			f = Parquet
		}
		l.files.write(string(queue[entryHeader:record]), f, queue[record:record+size])
		queue = queue[record+size:]
	}
	l.files.flush()
}

// Complete writes what is queued and completes the files. Later records begin new ones.
func (l *Log) Complete() {
	completed := make(chan struct{})
	select {
	case l.complete <- completed:
		<-completed
	case <-l.done:
	}
}

// Close writes what is queued and completes the files.
func (l *Log) Close() {
	l.mu.Lock()
	closed := l.closed
	l.closed = true
	l.mu.Unlock()
	if !closed {
		close(l.stop)
		defer l.lock.Close()
	}
	<-l.done
}

// DropTenant deletes, later, what was logged for a tenant that was deleted at a time.
func (l *Log) DropTenant(tenant string, before decision.Time) { l.files.drop(tenant, before) }

// StopGrowing with true holds the log at its present size, or at least bytes, as its disk is nearly full.
func (l *Log) StopGrowing(stop bool, least int64) {
	f := l.files
	f.mu.Lock()
	defer f.mu.Unlock()
	if !stop {
		f.bound = l.options.TotalBytes
	} else if size := max(f.bytes+f.open, least); f.bound == l.options.TotalBytes && size < f.bound {
		f.bound = size
		f.warn(fmt.Errorf("the data disk has little room left: beyond %d bytes the oldest files are deleted", size))
	}
}

// Stats returns the present figures.
func (l *Log) Stats() Stats {
	s := l.files.stats()
	l.mu.Lock()
	s.Dropped += l.dropped
	l.mu.Unlock()
	return s
}

// Node returns the node's name.
func (l *Log) Node() string { return l.options.Node }
