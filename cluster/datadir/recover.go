package datadir

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/snapshot"
)

// Recovered is what Recover made a cluster of.
type Recovered struct {
	NodeID      string
	Index, Term uint64   // of the last entry that the node had
	Removed     []string // the former members
}

// Recover makes a stopped node the only member of a new cluster that has all its
// data, when the disks of a majority are lost and no quorum can ever be reached
// again. It writes what a leader would have written to remove the others, and gives
// the cluster a new id, so that a member thought lost cannot bring the old one
// back. The others join with empty data directories, also under their old ids.
//
// What only the lost disks had is lost. An entry that was being written when they were
// lost may count now. A dry run ends before anything is written.
// A node alone can be recovered too, after its volume was put back.
//
// first returns the data of the new cluster's first entry, see package logentry. It gets the time of
// the last entry in Unix milliseconds, 0 if there is none.
func Recover(dataDir string, dry bool, first func(last int64) ([]byte, error), log zerolog.Logger) (r Recovered, err error) {
	if _, err := os.Stat(filepath.Join(dataDir, logstore.FileName)); err != nil {
		return r, decision.Errorf(decision.KindNotFound, "%s has no log of a node: %v", dataDir, err)
	}
	lock, err := Lock(dataDir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	owner, err := readIdentity(dataDir)
	if err != nil {
		return r, err
	}
	high, err := openHighWater(dataDir)
	if err != nil { // a node alone has no other way back
		high = &HighWater{path: filepath.Join(dataDir, HighWaterName)}
		log.Warn().Str("path", high.path).Msg("the high-water mark cannot be read, and a recovery replaces it; if the log has lost its end, that goes unnoticed")
	}
	logs, err := logstore.Open(dataDir, false)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, logs.Close()) }()
	snaps, err := snapshot.Open(filepath.Join(dataDir, SnapshotsName), snapshot.Options{})
	if err != nil {
		return r, err
	}
	from, err := chooseStart(snaps, logs, high.Index(), log)
	if err != nil {
		return r, err
	}
	r.NodeID, r.Index, r.Term = owner.ID, from.Last, from.term
	address, err := r.check(owner, from.Membership)
	if err != nil || dry {
		return r, err
	}
	if err := from.setAside(snaps, log); err != nil {
		return r, err
	}
	at, err := from.lastTime(snaps, logs)
	if err != nil {
		return r, err
	}
	entry, err := first(at)
	if err != nil {
		return r, err
	}
	if len(r.Removed) > 0 { // a second run keeps the list of the first
		if err := (Lost{r.Removed, at}).write(dataDir); err != nil {
			return r, err
		}
	}
	if err := r.leaveAlone(owner, logs, address, entry); err != nil {
		return r, err
	}
	if err := high.Raise(r.Index); err != nil {
		return r, err
	}
	return r, errors.Join(os.RemoveAll(filepath.Join(dataDir, refusalName)), os.RemoveAll(filepath.Join(dataDir, copyName)))
}

// check says whether the node can be recovered, and returns its address.
func (r *Recovered) check(owner *Owner, members raft.Configuration) (address raft.ServerAddress, err error) {
	for _, s := range members.Servers {
		if string(s.ID) == owner.ID {
			address = s.Address
		} else {
			r.Removed = append(r.Removed, string(s.ID))
		}
	}
	if owner.NoVote.Load() || address == "" {
		return "", decision.Errorf(decision.KindConflict, "node %s was not a member of a cluster yet, and may lack much of what the others had; recover another one", owner.ID)
	}
	return address, nil
}

// leaveAlone removes the other members. The new cluster id comes first: after a crash in between
// the node refuses the others, and Recover can be repeated.
func (r *Recovered) leaveAlone(owner *Owner, logs *logstore.Store, address raft.ServerAddress, first []byte) error {
	term, err := logs.Term()
	if err != nil {
		return err
	}
	term = max(term, r.Term) + 1 // no leader has appended in it
	if err := owner.JoinCluster(members.NewClusterID()); err != nil {
		return err
	}
	if err := logs.SetTerm(term); err != nil {
		return err
	}
	alone := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(owner.ID), Address: address}}}
	logentry.StampOrigin(first, term, 0, 0)
	return logs.StoreLogs([]*raft.Log{ // both or none
		{Index: r.Index + 1, Term: term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(alone)},
		{Index: r.Index + 2, Term: term, Type: raft.LogCommand, Data: first},
	})
}
