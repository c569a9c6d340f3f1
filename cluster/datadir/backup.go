package datadir

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/snapshot"
)

// Founders is a new cluster that begins with a backup, as one of its nodes sees it. Each node
// restores the same backup with the same peers.
type Founders struct {
	DataDir string // empty, or not there yet
	NodeID  string
	Peers   []members.Peer // as Config.Peers; none: this node alone
	// Earlier is how many clusters were restored and used since the backup was taken.
	Earlier uint8
}

// restoreLeap is how many log indexes a restore leaves out at least. Ids of events and interactions are made
// of indexes, and other systems know those that the old cluster used after the backup. At 10,000
// entries a second it takes three years to use so many; 4,000 restores stay exact in a float64.
const restoreLeap = 1 << 40

// index is the log index after which the new cluster begins. It leaps once to twice restoreLeap,
// by the backup's time: a tenant that moved in after the backup brought the leaps of its old
// cluster along, and equal leaps would end at the same ids.
func (f *Founders) index(backup *snapshot.Manifest) uint64 {
	sum := sha256.Sum256(fmt.Append(nil, backup.CreatedMS, backup.Index))
	return backup.Index + (1+2*uint64(f.Earlier))*restoreLeap + binary.LittleEndian.Uint64(sum[:])%restoreLeap
}

// configuration is the membership of the new cluster. A node alone has its id for an
// address.
func (f *Founders) configuration() raft.Configuration {
	return FoundingMembers(f.NodeID, f.Peers, raft.ServerAddress(f.NodeID))
}

// RestoreBackup makes the data directory of a node from a backup: a snapshot as one stream,
// see package snapshot. The members in it are replaced by the founders.
// One that failed or was killed can be repeated; until then no node starts from the directory.
func RestoreBackup(f Founders, backup io.Reader) (m *snapshot.Manifest, err error) {
	if err := checkRestorable(f.DataDir); err != nil {
		return nil, err
	}
	mark := filepath.Join(f.DataDir, restoreName)
	if err := durable.MkdirAll(mark, 0o700); err != nil {
		return nil, err
	}
	lock, err := Lock(f.DataDir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := checkRestorable(f.DataDir); err != nil { // another process may have been faster
		return nil, err
	}
	received := filepath.Join(mark, "received")
	for _, left := range []string{received, filepath.Join(f.DataDir, SnapshotsName), filepath.Join(f.DataDir, logstore.FileName)} {
		if err := os.RemoveAll(left); err != nil {
			return nil, err
		}
	}
	if m, err = restoreInto(&f, received, backup); err != nil {
		return m, errors.Join(err, os.RemoveAll(received))
	}
	return m, os.RemoveAll(mark)
}

// restoring reports whether a restore into a directory began and is not finished.
func restoring(dir string) bool {
	_, mark := os.Stat(filepath.Join(dir, restoreName))
	_, identity := os.Stat(filepath.Join(dir, IdentityName))
	return mark == nil && errors.Is(identity, fs.ErrNotExist)
}

// checkRestored refuses a directory whose restore is not finished: it would found an empty cluster.
func checkRestored(dir string) error {
	if restoring(dir) {
		return decision.Errorf(decision.KindConflict, "the restore of a backup into %s is not finished; run praetor snapshot restore again, or empty the directory to begin without data", dir)
	}
	return nil
}

// checkRestorable accepts a directory that is empty, absent, or left by an unfinished restore.
func checkRestorable(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// Every new ext4 volume has this one.
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == durable.LostAndFound })
	if len(entries) > 0 && !restoring(dir) {
		return decision.Errorf(decision.KindConflict, "directory %s is not empty; a backup is restored into an empty one", dir)
	}
	return nil
}

func restoreInto(f *Founders, received string, backup io.Reader) (m *snapshot.Manifest, err error) {
	from, err := snapshot.Open(received, snapshot.Options{})
	if err != nil {
		return nil, err
	}
	id, err := from.Unpack(backup)
	if err != nil {
		return nil, err
	}
	src, err := from.Open(id)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	m = src.Manifest()
	if err := refound(f, src); err != nil {
		return m, err
	}
	// Raft takes no term below that of what it starts from.
	logs, err := logstore.Open(f.DataDir, false)
	if err != nil {
		return m, err
	}
	if err := errors.Join(logs.SetTerm(m.Term), logs.Close()); err != nil {
		return m, err
	}
	// The identity last: without it nothing starts from this directory.
	if err := writeDurably(filepath.Join(f.DataDir, HighWaterName), encodeHighWater(f.index(m))); err != nil {
		return m, err
	}
	return m, writeIdentity(filepath.Join(f.DataDir, IdentityName), identity{
		Format: dirFormat, NodeID: f.NodeID, Incarnation: members.NewIncarnation().String(), Cluster: restoredID(f, m).String(),
	})
}

// restoredID is the id of the cluster that a backup founds: the same on every
// founder, and another than that of the cluster it came from.
func restoredID(f *Founders, m *snapshot.Manifest) (c members.ClusterID) {
	h := sha256.New()
	founders := f.configuration().Servers
	slices.SortFunc(founders, func(a, b raft.Server) int { return strings.Compare(string(a.ID), string(b.ID)) })
	for _, s := range founders {
		fmt.Fprintf(h, "%s=%s\n", s.ID, s.Address)
	}
	fmt.Fprintf(h, "%d %d %d\n", m.Term, f.index(m), m.CreatedMS)
	for _, file := range m.Files {
		fmt.Fprintf(h, "%s %d %08x\n", file.Name, file.Size, file.CRC32C)
	}
	copy(c[:], h.Sum(nil))
	return c
}

// refound copies a snapshot into the data directory, with the founders as its
// members.
func refound(f *Founders, src *snapshot.Source) error {
	was, err := ReadState(src)
	if err != nil {
		return err
	}
	lost := Lost{At: was.At}
	for _, id := range slices.Sorted(maps.Keys(was.Roster)) {
		if was.Roster[id].Status == members.Member {
			lost.IDs = append(lost.IDs, id)
		}
	}
	if err := lost.write(f.DataDir); err != nil {
		return err
	}
	old := src.Manifest()
	founders := f.configuration()
	conf, err := encodeMembership(founders, f.index(old))
	if err != nil {
		return err
	}
	roster := make(map[string]members.Node)
	for _, s := range founders.Servers {
		roster[string(s.ID)] = members.Node{Status: members.Member}
	}
	to, err := snapshot.Open(filepath.Join(f.DataDir, SnapshotsName), snapshot.Options{})
	if err != nil {
		return err
	}
	w, err := to.Create(snapshot.Meta{Term: old.Term, Index: f.index(old), Configuration: conf})
	if err != nil {
		return err
	}
	if err := copySnapshot(w, src, encodeState(was.At, roster)); err != nil {
		return errors.Join(err, w.Cancel())
	}
	return w.Commit()
}

// copySnapshot copies everything but this package's own state.
func copySnapshot(w *snapshot.Writer, src *snapshot.Source, state []byte) error {
	m := src.Manifest()
	dirs := make(map[string]string) // in the copy
	for _, name := range m.Dirs {
		path, err := w.Dir(name)
		if err != nil {
			return err
		}
		if err := os.MkdirAll(path, 0o700); err != nil {
			return err
		}
		dirs[name] = path
	}
	for _, f := range m.Files {
		top, rest, _ := strings.Cut(f.Name, "/")
		if dir, ok := dirs[top]; ok {
			from, _ := src.Dir(top)
			rest = filepath.FromSlash(rest)
			if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, rest)), 0o700); err != nil {
				return err
			}
			if err := os.Link(filepath.Join(from, rest), filepath.Join(dir, rest)); err != nil {
				return err
			}
			continue
		}
		if err := copySection(w, src, f.Name, state); err != nil {
			return err
		}
	}
	return nil
}

func copySection(w *snapshot.Writer, src *snapshot.Source, name string, state []byte) (err error) {
	to := w.Section(name)
	defer func() { err = errors.Join(err, to.Close()) }()
	if name == stateSection {
		_, err := to.Write(state)
		return err
	}
	from, err := src.Section(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, from.Close())
}
