// Package datadir is the data directory of a node: its identity, its high-water mark, its
// log and its snapshots, and what is done with them while no node runs.
//
// Purpose: a node starts from everything that it had, or not at all. Open verifies the
// newest snapshot and the log after it before Raft sees them; see Start.
//
// Invariants:
//   - One process at a time has a directory (LOCK), and a directory belongs to one node id.
//   - An empty directory has no vote until a cluster has accepted it: it may stand in for
//     one that was lost, with all that it had voted for and acknowledged.
//   - A start that ends below the high-water mark is refused, and changes nothing.
//   - Files are replaced so that a crash leaves the old or the new one. After a failed fsync
//     nothing is written any more.
package datadir

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/snapshot"
)

// The data directory, as far as this package owns it:
//
//	LOCK        held by the process that runs the node
//	node.json   which node the directory belongs to, see identity
//	high-water  an index that this node has applied, see HighWater
//	peer-marks  how far the other members had applied the log, see PeerMarks
//	raft.db     the log, and Raft's term and vote
//	snapshots/  see package snapshot
//	refused-leader  why the node stopped, see rememberRefusal
//	refused-copy  the same, see RememberCopy
//	lost-members  whom a restore or a recovery left behind, see Lost
//	restore.tmp a restore began; it is finished when node.json is there
const (
	lockName      = "LOCK"
	restoreName   = "restore.tmp"
	copyName      = "refused-copy"
	refusalName   = "refused-leader"
	IdentityName  = "node.json"
	HighWaterName = "high-water"
	PeerMarksName = "peer-marks"
	SnapshotsName = "snapshots"

	dirFormat = 1
)

var checksums = crc32.MakeTable(crc32.Castagnoli)

// Dir is an open data directory. This process holds its lock.
type Dir struct {
	Owner     *Owner
	HighWater *HighWater
	PeerMarks PeerMarks
	Log       *logstore.Store
	Snapshots *Snapshots
	Start     Start // what the node starts from

	visible func() uint64
	lock    io.Closer
}

// Options are those of Open.
type Options struct {
	NodeID      string
	FoundsAlone bool // a new directory founds a cluster by itself
	Retain      int  // snapshots
	Progress    *Progress
	Visible     func() uint64 // the last index that this process has applied
	Fail        func(error)   // called when the node must stop
}

// Open takes a data directory for this process, makes what is missing, and verifies
// what the node starts from. On an error nothing was changed, except in a new directory.
func Open(path string, o Options, log zerolog.Logger) (_ *Dir, err error) {
	if err := durable.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	lock, err := Lock(path)
	if err != nil {
		return nil, err
	}
	d := &Dir{lock: lock, visible: o.Visible, PeerMarks: PeerMarks{path: filepath.Join(path, PeerMarksName)}}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
		}
	}()
	if err := errors.Join(checkRestored(path), checkRefusal(path)); err != nil {
		return nil, err
	}
	if d.Owner, err = bindIdentity(path, o.NodeID, o.FoundsAlone); err != nil {
		return nil, err
	}
	if d.HighWater, err = openHighWater(path); err != nil {
		return nil, err
	}
	if d.Log, err = logstore.Open(path, false); err != nil {
		return nil, err
	}
	if d.Log.HeaderDamaged {
		log.Error().Str("file", d.Log.Path).Msg("a header of the log was damaged, so its last write may be missing. A node alone may have lost acknowledged outcomes: " +
			"send those of its last seconds again, with their idempotency keys, and check the disk")
	}
	store, err := snapshot.Open(filepath.Join(path, SnapshotsName), snapshot.Options{Retain: o.Retain, FS: countedFS{snapshot.OS{}, o.Progress}})
	if err != nil {
		return nil, err
	}
	o.Progress.check(store)
	if d.Start, err = chooseStart(store, d.Log, d.HighWater.Index(), log); err != nil {
		return nil, err
	}
	if err := d.Start.setAside(store, log); err != nil {
		return nil, err
	}
	if err := d.Start.checkTerm(d.Log); err != nil {
		return nil, err
	}
	if err := os.RemoveAll(filepath.Join(path, restoreName)); err != nil { // of a restore that was killed at its end
		return nil, err
	}
	fail := func(err error) { o.Fail(rememberRefusal(path, err)) }
	d.Snapshots = &Snapshots{Store: store, high: d.HighWater, roster: d.Log.Roster, applied: d.applied, fail: fail, start: d.Start.Snapshot}
	d.Log.KeepAfter, d.Log.Applied, d.Log.OnFail = d.Snapshots.keepAfter, d.applied, fail
	return d, nil
}

// LacksSnapshot reports whether a start would need a snapshot that is not there.
func (d *Dir) LacksSnapshot() bool {
	first, err := d.Log.FirstIndex()
	if err != nil || first == 1 || d.applied() == 0 {
		return false
	}
	infos, err := d.Snapshots.Store.List()
	return errors.Is(err, fs.ErrNotExist) || err == nil && (len(infos) == 0 || infos[0].Index+1 < first || lacksFiles(&infos[0]))
}

func lacksFiles(info *snapshot.Info) bool {
	lacks := func(f snapshot.FileInfo) bool {
		_, err := os.Stat(filepath.Join(info.Path, filepath.FromSlash(f.Name)))
		return errors.Is(err, fs.ErrNotExist)
	}
	return info.Err != nil || slices.ContainsFunc(info.Manifest.Files, lacks)
}

// applied returns the last index that this node is known to have applied, before a
// restart too.
func (d *Dir) applied() uint64 { return max(d.visible(), d.HighWater.Index()) }

// Close frees the directory for other processes.
func (d *Dir) Close() error {
	var err error
	if d.Log != nil {
		err = d.Log.Close()
	}
	return errors.Join(err, d.lock.Close())
}

// Lock keeps other processes out of a data directory. Where the system has no locks, that of raft.db does it.
func Lock(dir string) (io.Closer, error) {
	lock, taken, err := durable.Lock(filepath.Join(dir, lockName))
	switch {
	case taken:
		return nil, decision.Errorf(decision.KindInternal, "data directory %s is in use by another process; stop it first, or use another directory", dir)
	case err != nil:
		return nil, fmt.Errorf("lock the data directory %s: %w", dir, err)
	}
	return lock, nil
}
