package cluster

import (
	"context"
	"errors"
	"io"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/snapshot"
)

// Founders is a new cluster that begins with a backup, as one of its nodes sees it. Each node
// restores the same backup with the same peers.
type Founders = datadir.Founders

// Recovered is what Recover made a cluster of.
type Recovered = datadir.Recovered

// Recover makes a stopped node the only member of a new cluster that has all its data,
// when the disks of a majority are lost. See datadir.Recover. A dry run changes nothing.
// The new cluster applies the command that first returns, of that level, before anything that is proposed.
func Recover(dataDir string, dry bool, first func(last int64) (command []byte, level uint8, err error), log zerolog.Logger) (Recovered, error) {
	return datadir.Recover(dataDir, dry, func(last int64) ([]byte, error) {
		command, level, err := first(last)
		return logentry.Encode(nil, logentry.Header{Level: level}, command), err
	}, log)
}

// Backup takes a snapshot of what this node has applied and returns it as a
// stream, verified; the caller closes it.
func (n *Node) Backup(ctx context.Context) (*snapshot.Stream, error) {
	src, err := n.Latest(ctx)
	if err != nil {
		return nil, err
	}
	if err := src.Verify(); err != nil {
		return nil, errors.Join(err, src.Close())
	}
	stream, err := src.Stream()
	if err != nil {
		return nil, errors.Join(err, src.Close())
	}
	return stream, nil
}

// Latest takes a snapshot of what this node has applied and opens it; the caller closes it.
func (n *Node) Latest(ctx context.Context) (*snapshot.Source, error) {
	if err := n.Snapshot(ctx); err != nil {
		return nil, err
	}
	infos, err := n.dir.Snapshots.Store.List()
	if err != nil {
		return nil, err
	}
	if last := n.raft.LastIndex(); len(infos) == 0 && n.Serving() != nil && last > 1 {
		return nil, decision.Errorf(decision.KindConflict, "this node has %d entries in its log, and applies them when there is a leader; "+
			"do not empty its data directory: if most nodes are lost, stop it and run `praetor cluster recover`", last)
	}
	if len(infos) == 0 {
		return nil, decision.Errorf(decision.KindConflict, "nothing was ever written to this node; there is nothing to back up")
	}
	return n.dir.Snapshots.Store.Open(infos[0].ID)
}

// RestoreBackup makes the data directory of a node from a backup. A directory that is not
// empty is refused. No node starts from a directory that could not be finished.
func RestoreBackup(f Founders, backup io.Reader) (*snapshot.Manifest, error) {
	cfg := DefaultConfig()
	cfg.NodeID, cfg.DataDir, cfg.Peers = f.NodeID, f.DataDir, f.Peers
	if len(f.Peers) > 0 {
		cfg.Listen = "127.0.0.1:0" // only a node alone can do without
	}
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return datadir.RestoreBackup(f, backup)
}

// CheckDataDir refuses the directory of another node, and one whose restore is not finished, as Open does.
// It is for callers that write into the directory before Open.
func CheckDataDir(dataDir, nodeID string) error { return datadir.Check(dataDir, nodeID) }

// LostMembers is a data directory, asked for the members that a restore or a recovery left behind.
type LostMembers string

// Read returns them, until Forget.
func (dir LostMembers) Read() (datadir.Lost, error) { return datadir.ReadLost(string(dir)) }

// Forget notes that their loss is dealt with.
func (dir LostMembers) Forget() error { return datadir.ForgetLost(string(dir)) }
