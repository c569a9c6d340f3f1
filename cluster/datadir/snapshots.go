package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/snapshot"
)

// Snapshots adapts a snapshot.Store to Raft.
//
// At its start Raft takes the first snapshot that restores, however old. So until ShowAll is
// set, List shows only the one in Start, which was verified with the log, or none.
type Snapshots struct {
	Store   *snapshot.Store
	high    *HighWater
	roster  *logstore.Roster
	applied func() uint64 // the last index that this node has applied
	fail    func(error)   // stops the node
	start   string        // the snapshot to start from; empty: none
	ShowAll atomic.Bool
}

// membership is the configuration in a snapshot's manifest.
type membership struct {
	Index   uint64   `json:"index"`
	Servers []server `json:"servers"`
}

type server struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
}

func encodeMembership(c raft.Configuration, index uint64) (json.RawMessage, error) {
	m := membership{Index: index, Servers: []server{}}
	for _, s := range c.Servers {
		m.Servers = append(m.Servers, server{string(s.ID), string(s.Address), s.Suffrage == raft.Voter})
	}
	return json.Marshal(m)
}

func decodeMembership(b json.RawMessage) (raft.Configuration, uint64, error) {
	var m membership
	if err := json.Unmarshal(b, &m); err != nil {
		return raft.Configuration{}, 0, fmt.Errorf("membership in the snapshot: %w", err)
	}
	var c raft.Configuration
	for _, s := range m.Servers {
		suffrage := raft.Nonvoter
		if s.Voter {
			suffrage = raft.Voter
		}
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(s.ID), Address: raft.ServerAddress(s.Address), Suffrage: suffrage})
	}
	return c, m.Index, nil
}

// FoundingMembers is the membership of a new cluster; local is the address of a node that
// founds it alone.
func FoundingMembers(nodeID string, peers []members.Peer, local raft.ServerAddress) raft.Configuration {
	var m raft.Configuration
	for _, p := range peers {
		m.Servers = append(m.Servers, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Address)})
	}
	if len(m.Servers) == 0 {
		m.Servers = []raft.Server{{ID: raft.ServerID(nodeID), Address: local}}
	}
	return m
}

func raftMeta(id string, m *snapshot.Manifest, size int64) (*raft.SnapshotMeta, error) {
	conf, index, err := decodeMembership(m.Configuration)
	if err != nil {
		return nil, err
	}
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: id, Index: m.Index, Term: m.Term,
		Configuration: conf, ConfigurationIndex: index, Size: size,
	}, nil
}

// List implements raft.SnapshotStore, the newest first.
func (s *Snapshots) List() ([]*raft.SnapshotMeta, error) {
	infos, err := s.Store.List()
	if err != nil {
		return nil, err
	}
	all := s.ShowAll.Load()
	var metas []*raft.SnapshotMeta
	for i := range infos {
		if infos[i].Err != nil || !all && infos[i].ID != s.start {
			continue
		}
		m, err := raftMeta(infos[i].ID, &infos[i].Manifest, infos[i].Manifest.Size())
		if err != nil {
			return nil, err
		}
		metas = append(metas, m)
	}
	return metas, nil
}

// Open implements raft.SnapshotStore. It returns a snapshot.Stream. Raft reads it to send the
// snapshot; a restore here uses the directory behind it.
func (s *Snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	src, err := s.Store.Open(id)
	if err != nil {
		return nil, nil, err
	}
	stream, err := src.Stream()
	if err != nil {
		return nil, nil, errors.Join(err, src.Close())
	}
	meta, err := raftMeta(id, src.Manifest(), stream.Size())
	if err != nil {
		return nil, nil, errors.Join(err, stream.Close())
	}
	return meta, stream, nil
}

// Create implements raft.SnapshotStore.
func (s *Snapshots) Create(version raft.SnapshotVersion, index, term uint64, c raft.Configuration, confIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	if version != raft.SnapshotVersionMax {
		return nil, fmt.Errorf("snapshot version is %d, want %d", version, raft.SnapshotVersionMax)
	}
	conf, err := encodeMembership(c, confIndex)
	if err != nil {
		return nil, err
	}
	return &Sink{store: s, meta: snapshot.Meta{Term: term, Index: index, Configuration: conf}}, nil
}

// keepAfter returns the index after which the log must stay, so that the older snapshot and the
// log can replace a damaged newer one: that of the oldest snapshot, or zero when there is
// only one.
func (s *Snapshots) keepAfter() uint64 {
	infos, err := s.Store.List()
	if err != nil || len(infos) < 2 {
		return 0
	}
	for _, info := range infos {
		if info.Err != nil {
			return 0
		}
	}
	return infos[len(infos)-1].Index
}

// Sink is a snapshot that is being written: by this node's state machine through Writer, or by
// the leader through Write.
type Sink struct {
	store    *Snapshots
	meta     snapshot.Meta
	id       string
	receiver *snapshot.Receiver
	content  interface { // the writer or the receiver; nil: nothing was written
		Commit() error
		Cancel() error
	}
	OnCommit func() // called after the commit; may be nil
}

// Writer returns the writer for this node's own snapshot.
func (s *Sink) Writer() (*snapshot.Writer, error) {
	w, err := s.store.Store.Create(s.meta)
	if err != nil {
		return nil, err
	}
	s.content, s.id = w, w.ID()
	return w, nil
}

// ID implements raft.SnapshotSink. Raft asks after Close.
func (s *Sink) ID() string { return s.id }

// Write implements raft.SnapshotSink.
func (s *Sink) Write(p []byte) (int, error) {
	if s.receiver == nil {
		if applied := s.store.applied(); s.meta.Index < applied {
			err := logstore.RolledBack(fmt.Sprintf("install its state of entry %d", s.meta.Index), applied)
			s.store.fail(err)
			return 0, err
		}
		r, err := s.store.Store.Receive(s.meta)
		if err != nil {
			return 0, err
		}
		s.receiver, s.content, s.id = r, r, r.ID()
	}
	return s.receiver.Write(p)
}

// Close implements raft.SnapshotSink: it commits. The high-water mark is raised
// before Raft drops the entries that the snapshot replaces.
func (s *Sink) Close() error {
	if s.content == nil {
		return errors.New("commit a snapshot without content")
	}
	if err := s.checkOrigin(); err != nil {
		return errors.Join(err, s.content.Cancel())
	}
	err := s.content.Commit()
	if err == nil {
		err = s.store.high.Raise(s.meta.Index)
	}
	if err != nil {
		if errors.Is(err, snapshot.ErrSync) {
			s.store.fail(err)
		}
		return err
	}
	if s.OnCommit != nil {
		s.OnCommit()
	}
	return nil
}

// checkOrigin refuses the leader's snapshot if it does not follow from what this node has applied, as after a
// second restore of one backup. A roster never forgets the data that a member had.
func (s *Sink) checkOrigin() error {
	if s.receiver == nil {
		return nil
	}
	src := s.receiver.Received()
	if src == nil {
		return nil // Commit says why
	}
	state, err := ReadState(src)
	if err != nil {
		return nil // the restore says why, and stops the node
	}
	applied := s.store.applied()
	for id, had := range s.store.roster.At(applied) {
		if had.Status == members.Member && members.Check(state.Roster, id, had.Incarnation) == members.OtherData {
			err := logstore.RolledBack(fmt.Sprintf("install a state in which node %s always had other data", id), applied)
			s.store.fail(err)
			return err
		}
	}
	return nil
}

// Cancel implements raft.SnapshotSink.
func (s *Sink) Cancel() error {
	if s.content == nil {
		return nil
	}
	return s.content.Cancel()
}
