// Package logstore has the replicated log of a node on its disk, with Raft's term and vote.
//
// It finds what a disk can do wrong: damage (checksums on every record), a full disk
// (Raft waits instead of holding elections), a disk that hangs (Watchdog). No byte that
// fails its checksum leaves it, and nothing that was applied is ever replaced.
package logstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
)

// ErrDamaged is wrapped by the errors of records that are not what was written.
var ErrDamaged = errors.New("log is damaged")

// Store is the log and Raft's term and vote on disk. Around raft-boltdb it
// puts four things:
//
//   - Checksums. Every record carries a CRC-32C of its index, term, type and data
//     in the log's extension field, little endian. The leader computes it when it
//     appends the record. It is checked before a record is stored on any
//     node, when it is read from disk, and before it is applied.
//     Term and vote have theirs after the value.
//   - Compaction that never cuts off a retained snapshot: see DeleteRange.
//   - A cache of the newest records for the replication to followers.
//   - A way to remove deleted entries from the file: see Rewrite.
type Store struct {
	// mu is held to read by every use of bolt, and to write while Rewrite replaces it.
	mu      sync.RWMutex
	bolt    *raftboltdb.BoltStore
	file    fs.FileInfo   // of bolt
	unsafe  error         // set when it is not known which file a crash would leave
	deletes atomic.Uint64 // transactions that have deleted entries
	// rewriting is held by Rewrite. Close waits for it: afterwards the directory may be another process's.
	rewriting sync.Mutex

	Path   string
	Roster *Roster      // at the end of the log
	cache  *recordCache // nil: none

	// HeaderDamaged says that the last write before Open may be missing.
	HeaderDamaged bool

	// To be set before the first use:
	KeepAfter func() uint64       // entries after this index must stay
	Applied   func() uint64       // entries up to this index were applied, and must not be replaced
	OnFail    func(error)         // called with damage and failed fsyncs
	OnWrite   func(time.Duration) // called with the time of each append, with its fsync
}

var checksums = crc32.MakeTable(crc32.Castagnoli)

// FileName is the name of the log's file in the data directory.
const FileName = "raft.db"

// tempSuffix ends the name of a file that is not yet the log.
const tempSuffix = ".tmp"

// boltTimeout is how long opening waits for another process to let go.
const boltTimeout = time.Second

// Open opens the log in a data directory, and makes one where there is none.
func Open(dir string, readOnly bool) (s *Store, err error) {
	path := filepath.Join(dir, FileName)
	defer recoverDamage(path, &err)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) && !readOnly {
		if err := create(path); err != nil {
			return nil, fmt.Errorf("make the log %s: %w", path, err)
		}
	}
	if _, notLink := os.Readlink(path); notLink == nil { // a rewrite must replace the file, not the link
		if path, err = filepath.EvalSymlinks(path); err != nil {
			return nil, err
		}
	}
	if err := checkLength(path); err != nil {
		return nil, err
	}
	damaged := headerDamaged(path)
	bolt, err := openBolt(path, readOnly)
	if err != nil {
		return nil, decision.Errorf(decision.KindInternal, "log %s cannot be opened: %v; another process may hold it, or it is damaged: then rebuild this node from its peers", path, err)
	}
	file, err := os.Stat(path)
	if err != nil {
		return nil, errors.Join(err, bolt.Close())
	}
	return &Store{
		bolt: bolt, file: file, Path: path, Roster: new(Roster), HeaderDamaged: damaged,
		KeepAfter: func() uint64 { return 0 },
		Applied:   func() uint64 { return 0 },
		OnFail:    func(error) {},
		OnWrite:   func(time.Duration) {},
	}, nil
}

// checkLength refuses a file that is cut off: to read beyond its end would end the process. Other errors are left to openBolt.
func checkLength(path string) (short error) {
	if db, err := bbolt.Open(path, 0, &bbolt.Options{Timeout: boltTimeout, ReadOnly: true}); err == nil {
		defer db.Close()
		short = db.View(func(tx *bbolt.Tx) error {
			if info, err := os.Stat(path); err == nil && info.Size() < tx.Size() {
				return damagedLog(path, "the file is cut off at %d of %d bytes", info.Size(), tx.Size())
			}
			return nil
		})
	}
	return short
}

func openBolt(path string, readOnly bool) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{
		Path: path,
		BoltOptions: &bbolt.Options{
			Timeout:  boltTimeout,
			ReadOnly: readOnly,
			// With the free list on disk, appends become several times slower
			// after a burst and a truncation; in memory it is rebuilt at start.
			NoFreelistSync: true,
			FreelistType:   bbolt.FreelistMapType,
		},
	})
}

// Close closes the file.
func (s *Store) Close() error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	return s.bolt.Close()
}

// FirstIndex implements raft.LogStore.
func (s *Store) FirstIndex() (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.bolt.FirstIndex()
}

// LastIndex implements raft.LogStore.
func (s *Store) LastIndex() (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.bolt.LastIndex()
}

// write changes the file.
func (s *Store) write(change func() error) error {
	err := func() error {
		s.mu.RLock()
		defer s.mu.RUnlock()
		if s.unsafe != nil {
			return s.unsafe
		}
		return change()
	}()
	return s.writeFailed(err)
}

// create makes an empty log under another name first: bbolt cannot open a file whose first
// pages a power cut has torn.
func create(path string) error {
	temp := path + tempSuffix
	if err := os.RemoveAll(temp); err != nil {
		return err
	}
	db, err := bbolt.Open(temp, 0o600, &bbolt.Options{Timeout: boltTimeout})
	if err != nil {
		return err
	}
	if err := db.Close(); err != nil {
		return err
	}
	return durable.Rename(temp, path)
}

// recoverDamage turns a panic of the log store into an error: bbolt asserts the
// structure of its pages.
func recoverDamage(path string, err *error) {
	if p := recover(); p != nil {
		*err = damagedLog(path, "%v", p)
	}
}

// Damaged makes an error that wraps ErrDamaged.
func (s *Store) Damaged(format string, args ...any) error {
	return damagedLog(s.Path, format, args...)
}

func damagedLog(path, format string, args ...any) error {
	return &decision.Error{
		Kind: decision.KindInternal, Op: "cluster",
		Msg: fmt.Sprintf("%s: %s; the log cannot be trusted: rebuild this node from its peers, or restore a copy of the data directory",
			path, fmt.Sprintf(format, args...)),
		Err: ErrDamaged,
	}
}

// Bytes returns the size of the log's file without its free pages. The file grows in steps of up
// to 16 MiB, which count too.
func (s *Store) Bytes() (int64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	info, err := os.Stat(s.Path)
	if err != nil {
		return 0, err
	}
	return max(info.Size()-int64(s.bolt.Stats().FreeAlloc), 0), nil
}

// CacheRecords keeps the newest records in memory, for the replication to followers.
func (s *Store) CacheRecords() { s.cache = new(recordCache) }

const checksumSize = 4

func recordChecksum(l *raft.Log) uint32 {
	var head [17]byte
	binary.LittleEndian.PutUint64(head[0:], l.Index)
	binary.LittleEndian.PutUint64(head[8:], l.Term)
	head[16] = byte(l.Type)
	return crc32.Update(crc32.Checksum(head[:], checksums), checksums, l.Data)
}

// CheckRecord says whether a record is what its first writer computed.
func CheckRecord(l *raft.Log) error {
	if len(l.Extensions) != checksumSize {
		return fmt.Errorf("entry %d: checksum has %d bytes, want %d", l.Index, len(l.Extensions), checksumSize)
	}
	if got, want := recordChecksum(l), binary.LittleEndian.Uint32(l.Extensions); got != want {
		return fmt.Errorf("entry %d: checksum is %08x, want %08x", l.Index, got, want)
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (s *Store) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. A record without a checksum is new and
// gets one; a record with a wrong one came damaged from the leader and is
// refused before it does harm here.
func (s *Store) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if len(l.Extensions) == 0 {
			l.Extensions = binary.LittleEndian.AppendUint32(nil, recordChecksum(l))
		} else if err := CheckRecord(l); err != nil {
			return fmt.Errorf("refused from the leader: %w", err)
		}
	}
	if err := s.CheckFile(); err != nil {
		return err
	}
	start := time.Now()
	if err := s.write(func() error { return s.bolt.StoreLogs(logs) }); err != nil {
		return err
	}
	s.OnWrite(time.Since(start))
	s.cache.put(logs)
	for _, l := range logs {
		if err := s.Roster.Appended(l); err != nil { // the apply stops at it
			return fmt.Errorf("entry %d: %w", l.Index, err)
		}
	}
	return nil
}

// CheckFile stops the node if the open file is no longer at its path: no start could read its writes.
func (s *Store) CheckFile() error {
	s.mu.RLock()
	now, err := os.Stat(s.Path)
	gone := errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(now, s.file)
	s.mu.RUnlock()
	if !gone {
		return nil
	}
	err = fmt.Errorf("the log %s is gone, or was replaced by a copy; stop a node before you move its data", s.Path)
	s.OnFail(err)
	return err
}

// writeFailed stops the node after an I/O error: what a failed fsync did not write
// may be lost, and a later one that succeeds proves nothing. Other errors, such
// as a full disk, pass.
func (s *Store) writeFailed(err error) error {
	if errors.Is(err, syscall.EIO) {
		s.OnFail(fmt.Errorf("write the log %s: %w", s.Path, err))
	}
	return err
}

// GetLog implements raft.LogStore. Raft panics on any error except ErrLogNotFound. So
// damage stops the node through OnFail, and GetLog returns a record that fails its checksum
// wherever it goes.
func (s *Store) GetLog(index uint64, l *raft.Log) error {
	if s.cache.get(index, l) {
		return nil
	}
	err := s.Read(index, l)
	if errors.Is(err, ErrDamaged) {
		s.OnFail(err)
		// Without any checksum, a follower would take it as new and give it one.
		*l = raft.Log{Index: index, Type: raft.LogCommand, Extensions: []byte{0}}
		return nil
	}
	return err
}

// Read reads and checks one record.
func (s *Store) Read(index uint64, l *raft.Log) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.read(index, l)
}

func (s *Store) read(index uint64, l *raft.Log) (err error) {
	defer recoverDamage(s.Path, &err)
	if err := s.bolt.GetLog(index, l); err != nil {
		if errors.Is(err, raft.ErrLogNotFound) {
			return err
		}
		return s.Damaged("entry %d cannot be read: %v", index, err)
	}
	if l.Index != index {
		return s.Damaged("entry %d is stored in the place of entry %d", l.Index, index)
	}
	if err := CheckRecord(l); err != nil {
		return s.Damaged("%v", err)
	}
	return nil
}

// DeleteRange implements raft.LogStore. Raft deletes from the front to compact
// and up to the end to drop entries that lost an election. A compaction is cut
// short so that the log still reaches back to the older of the retained
// snapshots, however many entries came in while the newest was written: when
// the newest turns out damaged, the older one and the log give the same state.
//
// An entry that this node has applied was committed, and no election can take it
// back while a majority of the disks is whole. A leader that asks for it lacks
// committed entries: the node stops, and what it has stays.
func (s *Store) DeleteRange(from, to uint64) error {
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	if to < last {
		return s.compact(from, min(to, s.KeepAfter()))
	}
	if applied := s.Applied(); from <= applied {
		err := RolledBack(fmt.Sprintf("replace the log from entry %d on", from), applied)
		s.OnFail(err)
		return err
	}
	if err := s.delete(from, to); err != nil {
		return err
	}
	s.Roster.truncated(from)
	return nil
}

// compactStep is how many entries one transaction deletes. Appends wait for it, and it reads
// pages that may not be in memory any more.
const compactStep = 256

// compact deletes from the front, so after a crash between two steps the log has no gap.
func (s *Store) compact(from, to uint64) error {
	for ; from <= to; from += compactStep {
		if err := s.delete(from, min(from+compactStep-1, to)); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) delete(from, to uint64) error {
	s.cache.clear()
	return s.write(func() error {
		defer s.deletes.Add(1)
		return s.bolt.DeleteRange(from, to)
	})
}

// RolledBack is the error of a leader that wants this node to lose what it has applied.
func RolledBack(what string, applied uint64) error {
	e := decision.Errorf(decision.KindInternal, "the leader wants to %s, but this node has applied entry %d", what, applied)
	return fmt.Errorf("%w: %w", e, ErrRolledBack)
}

// ErrRolledBack is in every error of RolledBack.
var ErrRolledBack = errors.New("the leader lacks committed entries, as after the loss of several disks. Nothing was changed here; keep this data directory, and see praetor cluster recover")

// Set implements raft.StableStore.
func (s *Store) Set(key, value []byte) error {
	b := append([]byte(nil), value...)
	b = binary.LittleEndian.AppendUint32(b, stableChecksum(key, value))
	return s.write(func() error { return s.bolt.Set(key, b) })
}

// Get implements raft.StableStore.
func (s *Store) Get(key []byte) ([]byte, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	b, err := s.bolt.Get(key)
	if err != nil {
		return nil, err // Raft compares the text of "not found"
	}
	n := len(b) - checksumSize
	if n < 0 || binary.LittleEndian.Uint32(b[n:]) != stableChecksum(key, b[:n]) {
		return nil, s.Damaged("value of %q fails its checksum", key)
	}
	return b[:n], nil
}

func stableChecksum(key, value []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, checksums), checksums, value)
}

// SetUint64 implements raft.StableStore.
func (s *Store) SetUint64(key []byte, v uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, v))
}

// GetUint64 implements raft.StableStore.
func (s *Store) GetUint64(key []byte) (uint64, error) {
	b, err := s.Get(key)
	if err != nil {
		return 0, err
	}
	if len(b) != 8 {
		return 0, s.Damaged("value of %q has %d bytes, want 8", key, len(b))
	}
	return binary.BigEndian.Uint64(b), nil
}

// currentTermKey is where Raft stores its term.
const currentTermKey = "CurrentTerm"

// Term returns Raft's term; zero: it has none yet.
func (s *Store) Term() (uint64, error) {
	term, err := s.GetUint64([]byte(currentTermKey))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, nil
	}
	return term, err
}

// SetTerm stores it for the next start of Raft.
func (s *Store) SetTerm(term uint64) error { return s.SetUint64([]byte(currentTermKey), term) }

// recordCache holds the newest records, so that replication to followers does
// not read back what was just written. Its memory is bounded: large records are
// not cached.
type recordCache struct {
	mu   sync.Mutex
	logs [CachedRecords]raft.Log
}

const (
	// CachedRecords is as many as Raft sends in one message.
	CachedRecords   = 64
	maxCachedRecord = 1 << 20
)

func (c *recordCache) put(logs []*raft.Log) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range logs {
		slot := &c.logs[l.Index%CachedRecords]
		if *slot = *l; len(l.Data) > maxCachedRecord {
			*slot = raft.Log{}
		}
	}
}

func (c *recordCache) get(index uint64, l *raft.Log) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	slot := &c.logs[index%CachedRecords]
	if slot.Index != index || index == 0 {
		return false
	}
	*l = *slot
	return true
}

func (c *recordCache) clear() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.logs = [CachedRecords]raft.Log{}
}
