package logstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/praetor-engine/praetor/internal/durable"
)

// RewrittenKey is where a node stores when it last rewrote its log.
const RewrittenKey = "Rewritten"

// stableKeys are all keys of the stable store: raft-boltdb cannot list them.
// TestRewriteKnowsAllKeys (cluster) fails when Raft has another.
var stableKeys = []string{currentTermKey, "LastVoteTerm", "LastVoteCand", RewrittenKey}

// copyBytes is about how much one transaction of a rewrite copies.
const copyBytes = 4 << 20

// Rewrite replaces the file by a new one that has only the entries after an index, or after
// KeepAfter if that is lower. bbolt leaves what was deleted in free pages, so only a new file is without it.
//
// Applied entries do not change, so they are copied while the log goes on. Appends and reads wait
// only for the rest. The new file is complete and synced before it gets the log's name: a crash
// leaves the old file or the new one, each with all that was acknowledged.
func (s *Store) Rewrite(ctx context.Context, after uint64) (err error) {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	first, err := s.FirstIndex()
	if err != nil {
		return err
	}
	temp := s.Path + tempSuffix
	if err := os.RemoveAll(temp); err != nil { // of a crash
		return err
	}
	fresh, err := openBolt(temp, false)
	if err != nil {
		return errors.Join(err, os.RemoveAll(temp))
	}
	r := rewrite{store: s, other: fresh, deletes: s.deletes.Load()}
	defer func() { err = errors.Join(err, r.other.Close(), os.RemoveAll(temp)) }()
	r.next = max(first, min(after, s.KeepAfter())+1)
	if err := r.copyApplied(ctx); err != nil {
		return err
	}
	err = r.finish(temp)
	if r.unsafe {
		s.OnFail(err)
	}
	return err
}

// rewrite is a call of Store.Rewrite.
type rewrite struct {
	store   *Store
	other   *raftboltdb.BoltStore // the file that is not the log: the new one, and in the end the old one
	next    uint64                // the first entry that is not copied yet
	deletes uint64                // Store.deletes at the beginning
	unsafe  bool                  // it has set Store.unsafe
}

// copyApplied copies entries until it has caught up with those that are applied.
func (r *rewrite) copyApplied(ctx context.Context) error {
	s := r.store
	for more := true; more; {
		last, err := s.LastIndex()
		if err := errors.Join(err, ctx.Err(), CheckRoom(filepath.Dir(s.Path), true)); err != nil {
			return err
		}
		if more, err = r.copySome(s.Read, min(last, s.Applied())); err != nil {
			return err
		}
	}
	return nil
}

// copySome copies the next entries up to an index, and reports whether some of them are left.
func (r *rewrite) copySome(read func(uint64, *raft.Log) error, through uint64) (more bool, err error) {
	var logs []*raft.Log
	for size := 0; r.next <= through && size < copyBytes; r.next++ {
		l := new(raft.Log)
		if err := read(r.next, l); err != nil {
			return false, fmt.Errorf("entry %d: %w", r.next, err)
		}
		logs, size = append(logs, l), size+len(l.Data)
	}
	return r.next <= through, r.other.StoreLogs(logs)
}

// finish copies the rest and makes the new file the log.
func (r *rewrite) finish(temp string) error {
	s := r.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.deletes.Load() != r.deletes {
		return errors.New("entries were deleted meanwhile")
	}
	last, err := s.bolt.LastIndex()
	for more := true; more && err == nil; {
		more, err = r.copySome(s.read, last)
	}
	if err != nil {
		return err
	}
	// Raft remembers its last entry, and expects to find it.
	if copied, err := r.other.LastIndex(); err != nil || copied != last {
		return errors.Join(err, fmt.Errorf("the new file ends with entry %d, want %d", copied, last))
	}
	if err := r.copyStable(); err != nil {
		return err
	}
	file, err := os.Stat(temp)
	if err != nil {
		return err
	}
	if err := os.Rename(temp, s.Path); err != nil {
		return err
	}
	s.bolt, r.other, s.file = r.other, s.bolt, file
	if err := durable.SyncDir(filepath.Dir(s.Path)); err != nil {
		s.unsafe, r.unsafe = fmt.Errorf("replace the log %s: %w", s.Path, err), true
		return s.unsafe
	}
	return nil
}

// copyStable copies the term and the vote, with their checksums.
func (r *rewrite) copyStable() error {
	for _, key := range stableKeys {
		value, err := r.store.bolt.Get([]byte(key))
		if err == nil {
			err = r.other.Set([]byte(key), value)
		}
		if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return err
		}
	}
	return nil
}
