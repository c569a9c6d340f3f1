package datadir

import (
	"errors"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/snapshot"
)

// Start is what a node starts from: a snapshot and the log after it.
type Start struct {
	Snapshot   string // id; empty: the log alone
	Last       uint64 // the last entry, of the snapshot or of the log
	term       uint64 // of that entry
	Membership raft.Configuration
	index      uint64   // of the snapshot
	damaged    []string // ids of newer snapshots
}

// chooseStart verifies what is on the disk before Raft sees it. It takes the newest
// snapshot, if that and the log after it are whole. Instead of a damaged one it takes the
// next older one, or none, but only if the log from there on has every entry and reaches the
// high-water mark. Otherwise the error says what is wrong with each.
func chooseStart(snaps *snapshot.Store, logs *logstore.Store, high uint64, log zerolog.Logger) (Start, error) {
	infos, err := snaps.List()
	if err != nil {
		return Start{}, err
	}
	var bad []string
	var reasons []error
	for _, info := range infos {
		if err := verifyInfo(snaps, info); err != nil {
			bad, reasons = append(bad, info.ID), append(reasons, err)
			log.Error().Err(err).Str("snapshot", info.Path).Msg("snapshot cannot be used")
			continue
		}
		return startFrom(snaps, logs, high, info, bad, reasons)
	}
	return startFrom(snaps, logs, high, snapshot.Info{}, bad, reasons)
}

func verifyInfo(snaps *snapshot.Store, info snapshot.Info) error {
	if info.Err != nil {
		return info.Err
	}
	if _, _, err := decodeMembership(info.Manifest.Configuration); err != nil {
		return err
	}
	return snaps.Verify(info.ID)
}

// startFrom checks the newest whole snapshot and the log after it.
func startFrom(snaps *snapshot.Store, logs *logstore.Store, high uint64, from snapshot.Info, bad []string, reasons []error) (Start, error) {
	b := Start{Snapshot: from.ID, index: from.Index, damaged: bad}
	if from.ID != "" {
		conf, _, err := decodeMembership(from.Manifest.Configuration)
		if err != nil {
			return b, err
		}
		b.Membership, b.term = conf, from.Term
		if err := rosterOfSnapshot(snaps, from, logs.Roster); err != nil {
			return b, errors.Join(append(reasons, err)...)
		}
	}
	if err := b.follow(logs, from.Index, high); err != nil {
		return b, errors.Join(append(reasons, err)...)
	}
	return b, nil
}

// setAside takes the damaged snapshots out of the store.
func (b *Start) setAside(snaps *snapshot.Store, log zerolog.Logger) error {
	for _, id := range b.damaged {
		path, err := snaps.Quarantine(id)
		if err != nil {
			return err
		}
		log.Warn().Str("path", path).Uint64("from", b.index).Uint64("to", b.Last).
			Msg("damaged snapshot set aside; an older state and the log replace it, the directory can be removed")
	}
	return nil
}

// follow reads the log from the entry after from to its end.
func (b *Start) follow(logs *logstore.Store, from, high uint64) error {
	last, err := logs.LastIndex()
	if err != nil {
		return err
	}
	b.Last = max(from, last)
	for i := from + 1; i <= last; i++ {
		var l raft.Log
		if err := logs.Read(i, &l); err != nil {
			if errors.Is(err, raft.ErrLogNotFound) {
				err = logs.Damaged("entry %d is missing, want all from %d to %d", i, from+1, last)
			}
			return err
		}
		b.term = max(b.term, l.Term)
		if l.Type == raft.LogConfiguration {
			b.Membership = raft.DecodeConfiguration(l.Data)
		}
		if err := logs.Roster.Appended(&l); err != nil {
			return logs.Damaged("entry %d: %v", i, err)
		}
	}
	if b.Last < high {
		return decision.Errorf(decision.KindInternal, "the snapshots and the log reach entry %d, but this node has applied entry %d: committed entries are lost; rebuild this node from its peers, or restore a copy of the data directory", b.Last, high)
	}
	return nil
}

// checkTerm refuses a log that has lost its term. The node would use terms again and could vote
// twice. Its new snapshots would count as older ones, so backups would lack all later writes.
func (b *Start) checkTerm(logs *logstore.Store) error {
	term, err := logs.Term()
	if err != nil || term >= b.term {
		return err
	}
	return decision.Errorf(decision.KindInternal, "%s has term %d, but this node has data of term %d: the file was deleted or replaced; "+
		"put it back, or rebuild this node from its peers; a node alone can go on without it after praetor cluster recover", logs.Path, term, b.term)
}

// rosterOfSnapshot restores the roster of a snapshot.
func rosterOfSnapshot(snaps *snapshot.Store, info snapshot.Info, to *logstore.Roster) (err error) {
	src, err := snaps.Open(info.ID)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	state, err := ReadState(src)
	to.Restored(info.Index, state.Roster)
	return err
}
