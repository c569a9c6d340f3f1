package summaries

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// DiskOptions configure a Disk.
type DiskOptions struct {
	// Customers is how many customers of a table stay in memory, with four summaries each
	// on average.
	Customers int64
	// Open opens the database, or makes it.
	Open func() (*pebble.DB, error)
	// Fail notes a storage error, after which the log is not applied any more. Failed is
	// closed by it.
	Fail   func(error) error
	Failed <-chan struct{}
}

// Disk has the records of the customers who are not in memory, of all tables:
//
//	space(4) shard(1) number(8) ─▶ record
//
// Numbers are big endian. Which of them exist is in memory, in the shards.
//
// Only the writer of the tables writes. While a copy is made it writes nothing: so a copy is
// as of one log entry.
type Disk struct {
	opts DiskOptions
	db   atomic.Pointer[pebble.DB] // nil until there is a customer to write

	mu     sync.RWMutex // held shared by who reads, exclusively by Close
	closed bool
	reads  atomic.Uint64 // of customers, by Readers

	// The writer's alone.
	copying <-chan struct{} // closed when the copy is made; nil: there is none
	removed []diskKey       // while it was made
	record  []byte
	numbers []uint64
}

type diskKey [13]byte

func keyOf(space uint32, shard uint8, number uint64) (k diskKey) {
	binary.BigEndian.PutUint32(k[:], space)
	k[4] = shard
	binary.BigEndian.PutUint64(k[5:], number)
	return k
}

func (k *diskKey) number() uint64 { return binary.BigEndian.Uint64(k[5:]) }

// NewDisk returns a disk without customers. Its database is opened when the first one comes.
func NewDisk(o DiskOptions) *Disk { return &Disk{opts: o} }

// Open opens the database, to restore what it has.
func (d *Disk) Open() error {
	db, err := d.opts.Open()
	if err != nil {
		return fmt.Errorf("summaries: opening the customers' database: %w", err)
	}
	d.db.Store(db)
	return nil
}

// Used reports whether there may be customers on disk.
func (d *Disk) Used() bool { return d != nil && d.db.Load() != nil }

// Reads returns how often a Reader found its customer on disk.
func (d *Disk) Reads() uint64 { return d.reads.Load() }

// Bytes returns the size of the database.
func (d *Disk) Bytes() uint64 {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.closed || !d.Used() {
		return 0
	}
	return d.db.Load().Metrics().DiskSpaceUsage()
}

// Close waits for readers and a copy, and closes the database.
func (d *Disk) Close() error {
	if d.copying != nil {
		<-d.copying
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	open := d.Used() && !d.closed
	if d.closed = true; !open {
		return nil
	}
	return d.db.Load().Close()
}

var errClosed = errors.New("summaries: the customers' database is closed")

// get appends a record to b. It may be called on any goroutine.
func (d *Disk) get(k *diskKey, b []byte) ([]byte, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.closed {
		return b, errClosed
	}
	value, closer, err := d.db.Load().Get(k[:])
	if err != nil {
		return b, err
	}
	b = append(b, value...)
	return b, closer.Close()
}

// writable reports whether no copy is being made.
func (d *Disk) writable() bool {
	if d.copying == nil {
		return true
	}
	select {
	case <-d.copying:
		d.wait()
		return true
	default:
		return false
	}
}

// wait waits until the disk may be written.
func (d *Disk) wait() {
	if d.copying == nil {
		return
	}
	<-d.copying
	d.copying = nil
	for _, k := range d.removed {
		d.check(d.db.Load().Delete(k[:], pebble.NoSync))
	}
	d.removed = nil
}

// check notes an error and reports whether there was none.
func (d *Disk) check(err error) bool {
	if err != nil {
		_ = d.opts.Fail(fmt.Errorf("customers on disk: %w", err))
	}
	return err == nil
}

// put writes a record.
func (d *Disk) put(k diskKey, record []byte) bool {
	d.wait()
	if !d.Used() && !d.check(d.Open()) {
		return false
	}
	return d.check(d.db.Load().Set(k[:], record, pebble.NoSync))
}

// remove deletes a record that no shard names any more.
func (d *Disk) remove(k diskKey) {
	if !d.writable() {
		d.removed = append(d.removed, k)
		return
	}
	d.check(d.db.Load().Delete(k[:], pebble.NoSync))
}

// CompleteRemovals makes the deletions that wait for a copy, when that is made. The writer calls it.
func (d *Disk) CompleteRemovals() {
	if len(d.removed) > 0 {
		d.wait()
	}
}

// Compact removes the deleted records of a space from the files. It may be called on any
// goroutine, and must have returned before Close.
func (d *Disk) Compact(ctx context.Context, space uint32) error {
	if !d.Used() {
		return nil
	}
	start, end := keyOf(space, 0, 0), keyOf(space, Shards, 0)
	return d.db.Load().Compact(ctx, start[:], end[:], true)
}

// removeRange deletes the records from a key on up to another.
func (d *Disk) removeRange(start, end diskKey) {
	d.wait()
	d.check(d.db.Load().DeleteRange(start[:], end[:], pebble.NoSync))
}

// each calls f with the records from a key on up to another, in order or backwards, until it
// returns false.
func (d *Disk) each(start, end diskKey, backwards bool, f func(k diskKey, record []byte) (bool, error)) error {
	it, err := d.db.Load().NewIter(&pebble.IterOptions{LowerBound: start[:], UpperBound: end[:]})
	if err != nil {
		return err
	}
	first, next := it.First, it.Next
	if backwards {
		first, next = it.Last, it.Prev
	}
	for ok := first(); ok; ok = next() {
		if len(it.Key()) != len(diskKey{}) {
			return errors.Join(fmt.Errorf("key %x", it.Key()), it.Close())
		}
		if more, err := f(diskKey(it.Key()), it.Value()); err != nil || !more {
			return errors.Join(err, it.Close())
		}
	}
	return it.Close()
}

// Copy begins to copy the database as it is now into dir, which must not exist, by hard links
// where it can. complete waits for it. The writer calls Copy, and goes on: customers who would
// go to disk stay in memory until the copy is made.
func (d *Disk) Copy(dir string) (complete func() error) {
	d.wait()
	done := make(chan struct{})
	d.copying = done
	var err error
	go func() {
		defer close(done)
		err = d.copy(dir)
	}()
	return func() error { <-done; return err }
}

func (d *Disk) copy(dir string) error {
	// The database has no log of its own, so what it has in memory is written first.
	flushed, err := d.db.Load().AsyncFlush()
	if err != nil {
		return fmt.Errorf("summaries: flushing the customers' database: %w", err)
	}
	select {
	case <-flushed:
	case <-d.opts.Failed: // a flush that fails is never done
		return errors.New("summaries: the storage failed")
	}
	if err := d.db.Load().Checkpoint(dir); err != nil {
		return fmt.Errorf("summaries: copying the customers' database: %w", err)
	}
	return nil
}
