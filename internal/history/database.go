package history

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/summaries"
)

// openDatabase opens a new database for im, made of a checkpoint unless that is
// empty.
func (s *Store) openDatabase(im *image, checkpoint string) error {
	fs := s.opts.fs
	s.images++
	im.dir = fs.PathJoin(s.dir, fmt.Sprintf("%s%06d", livePrefix, s.images))
	err := fs.RemoveAll(im.dir) // what a restore that failed before may have left
	if err == nil {
		err = fs.MkdirAll(im.dir, 0o755)
	}
	if err == nil && checkpoint != "" {
		err = linkCheckpoint(fs, checkpoint, im.dir)
	}
	if err == nil {
		im.db, err = openPebble(im.dir, s.databaseOptions(checkpoint != ""))
	}
	if err != nil {
		return errors.Join(err, fs.RemoveAll(im.dir))
	}
	customers := fs.PathJoin(im.dir, customersDir)
	im.disk = summaries.NewDisk(summaries.DiskOptions{
		Customers: s.opts.CustomersInMemory, Fail: s.fail, Failed: s.failed,
		Open: func() (*pebble.DB, error) { return openPebble(customers, s.customerOptions()) },
	})
	if _, err := fs.Stat(customers); err == nil {
		if err := im.disk.Open(); err != nil {
			return errors.Join(err, im.db.Close(), fs.RemoveAll(im.dir))
		}
	}
	im.place, _ = os.Stat(im.dir)
	im.sweep = newSweeper(s, im)
	im.index.store, im.index.db = s, im.db
	return nil
}

// checkPlace fails the store if its directory was moved. The open files are then not those that a checkpoint gets.
func (s *Store) checkPlace(im *image) error {
	if now, err := os.Stat(im.dir); err == nil && im.place != nil && !os.SameFile(now, im.place) {
		s.fail(fmt.Errorf("%s was replaced by a copy; stop a node before you move its data", im.dir))
	}
	return s.Err()
}

// openPebble opens a database. Pebble calls Fatalf when it cannot write its first files, as on a
// full disk. Nothing uses the database yet, so that is an ordinary error.
func openPebble(dir string, opts *pebble.Options) (db *pebble.DB, err error) {
	defer func() {
		p := recover()
		if f, ok := p.(fatal); ok {
			err = errors.Unwrap(f.error) // the cause, without the words of Store.fail
		} else if p != nil {
			panic(p)
		}
	}()
	return pebble.Open(dir, opts)
}

// fatal is the panic of Fatalf.
type fatal struct{ error }

// customersDir is the database of the customers who are not in memory, in the directory of the
// database of the rest.
const customersDir = "customers"

// linkCheckpoint brings a checkpoint's files into dir. Tables are never written
// again, so they are linked (or copied, where linking cannot be); the database
// appends to some of the others, so they are copied.
func linkCheckpoint(fs vfs.FS, checkpoint, dir string) error {
	names, err := fs.List(checkpoint)
	if err == nil {
		err = fs.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if name == customersDir {
			if err := linkCheckpoint(fs, fs.PathJoin(checkpoint, name), fs.PathJoin(dir, name)); err != nil {
				return err
			}
			continue
		}
		bring := vfs.Copy
		if strings.HasSuffix(name, tableSuffix) || strings.HasSuffix(name, ".blob") {
			bring = vfs.LinkOrCopy
		}
		if err := bring(fs, fs.PathJoin(checkpoint, name), fs.PathJoin(dir, name)); err != nil {
			return fmt.Errorf("bringing back %s: %w", fs.PathJoin(checkpoint, name), err)
		}
	}
	return nil
}

func (s *Store) databaseOptions(mustExist bool) *pebble.Options {
	opts := &pebble.Options{
		FS:                 s.opts.fs,
		DisableWAL:         true,
		ErrorIfNotExists:   mustExist,
		FormatMajorVersion: pebble.FormatNewest,
		CacheSize:          s.opts.CacheBytes,
		MemTableSize:       uint64(s.opts.MemTableBytes),
		// One memtable is written, two wait: a burst is not stopped by one flush.
		MemTableStopWritesThreshold: 4,
		// Rows arrive in key order and cost level 0 little; the customers' keys do
		// not, and are small. Each compaction writes most of them again: make few,
		// and stop writes late.
		L0CompactionThreshold: 12,
		L0StopWritesThreshold: 64,
		LBaseMaxBytes:         256 << 20,
		CompactionConcurrencyRange: func() (lower, upper int) {
			return 1, max(1, runtime.GOMAXPROCS(0)/2)
		},
		Logger:        databaseLogger{s, s.opts.Logger},
		EventListener: &pebble.EventListener{BackgroundError: s.backgroundError, DataCorruption: s.dataCorruption},
	}
	// Keys without values gain nothing from columns, which cost more to write. Both forms are read.
	opts.Experimental.EnableColumnarBlocks = func() bool { return false }
	for i := range opts.Levels {
		level := &opts.Levels[i]
		level.BlockSize = 32 << 10
		level.IndexBlockSize = 256 << 10
		// 10 bits a key: 1 % of lookups read a block in vain.
		level.FilterPolicy = bloom.FilterPolicy(10)
	}
	return opts
}

// customerOptions are for single reads of small records.
func (s *Store) customerOptions() *pebble.Options {
	opts := s.databaseOptions(false)
	opts.CacheSize, opts.MemTableSize = s.opts.CacheBytes/2, uint64(s.opts.MemTableBytes/4)
	opts.L0CompactionThreshold = 4 // a read looks into each part of level 0
	for i := range opts.Levels {
		opts.Levels[i].BlockSize = 4 << 10
	}
	return opts
}

func (s *Store) backgroundError(err error) {
	if errors.Is(err, pebble.ErrCancelledCompaction) {
		return // by a drop of what it was compacting; it is tried again
	}
	_ = s.fail(fmt.Errorf("in the background: %w", err))
}

func (s *Store) dataCorruption(info pebble.DataCorruptionInfo) {
	_ = s.fail(fmt.Errorf("corrupt file: %v", info))
}

// databaseLogger passes on what the database has to say.
type databaseLogger struct {
	store *Store
	log   zerolog.Logger
}

func (l databaseLogger) Infof(format string, args ...any) {
	l.log.Trace().Msgf("history: "+format, args...)
}
func (l databaseLogger) Errorf(format string, args ...any) {
	l.log.Error().Msgf("history: "+format, args...)
}

// Fatalf must not return: the database's memory no longer agrees with its files.
// The process ends, and its next start begins from a snapshot and the log.
func (l databaseLogger) Fatalf(format string, args ...any) {
	panic(fatal{l.store.fail(fmt.Errorf(format, args...))})
}
