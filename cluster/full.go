package cluster

import (
	"math"
	"time"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
)

// roomPoll is how often a node whose disk is full tries to write again.
const roomPoll = 500 * time.Millisecond

// checkRoom returns an error when the disk has no room for more entries.
func (n *Node) checkRoom() error { return logstore.CheckRoom(n.cfg.DataDir, n.full.is.Load()) }

// logFull waits after an append that found the disk full. A leader is muted meanwhile, so that
// another node can lead. Raft must not see the error on a follower either: it truncates its
// log before it appends, and after an error between the two it refuses every entry.
func (n *Node) logFull(err error) (again bool) {
	n.noteFull(err)
	switch {
	case n.shutdown.Load() == nil: // Raft is still being started
		return false
	case !n.IsLeader():
		n.unmuteFull()
	case n.full.muted.CompareAndSwap(false, true):
		n.mute()
	}
	return n.pause(roomPoll)
}

// termFull waits after the term or the vote could not be written.
func (n *Node) termFull(err error) (again bool) {
	n.noteFull(err)
	return n.pause(roomPoll)
}

func (n *Node) noteFull(err error) {
	if n.full.is.CompareAndSwap(false, true) {
		n.log.Error().Err(err).Str("file", n.dir.Log.Path).
			Msg("the disk is full: no writes at this node until there is room; scores are served")
	}
}

// logHasRoom is called after every append that succeeded.
func (n *Node) logHasRoom() {
	if !n.full.is.Load() {
		return
	}
	if n.full.is.CompareAndSwap(true, false) {
		n.log.Info().Msg("the disk has room again")
	}
	n.unmuteFull()
}

// unmuteFull ends the muting of a leader whose disk was full.
func (n *Node) unmuteFull() {
	if n.full.muted.CompareAndSwap(true, false) {
		n.unmute()
	}
}

func (n *Node) errFull() error {
	return logentry.Unavailable(ReasonDiskFull, nil, "the disk of node %s is full; nothing was written: make room, or ask another node", n.cfg.NodeID)
}

// leftBehind says that a majority has applied entries that this node lacks because of its full disk.
func (n *Node) leftBehind() bool { return n.AppliedIndex() < n.full.ahead.Load() }

// watchMajority asks how far the others are, from when the disk is full until this node has
// caught up. Raft cannot say it: its heartbeats have no commit index. On a leader it watches
// whether entries are committed: followers with full disks still answer heartbeats.
func (n *Node) watchMajority() {
	ctx, cancel := n.untilStop()
	defer cancel()
	var committed uint64
	moved := time.Now() // when the commit index last moved, or nothing waited for it
	for n.pause(roomPoll) {
		if at := n.raft.CommitIndex(); at != committed || at >= n.raft.LastIndex() || !n.IsLeader() {
			committed, moved = at, time.Now()
		}
		if time.Since(moved) > n.cfg.WriteTimeout {
			n.stuck.Store(committed + 1)
		}
		if n.full.is.Load() || n.leftBehind() {
			n.full.ahead.Store(majorityIndex(n.Peers(ctx)))
		}
	}
}

// majorityIndex returns what all voters that take writes have applied, 0 unless they are a
// majority. So full disks never take more than a minority of the voters out of service.
func majorityIndex(peers []PeerStatus) uint64 {
	index, voters, ready := uint64(math.MaxUint64), 0, 0
	for _, p := range peers {
		if !p.Voter {
			continue
		}
		if voters++; p.Ready {
			index, ready = min(index, p.AppliedIndex), ready+1
		}
	}
	if 2*ready <= voters {
		return 0
	}
	return index
}
