package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/snapshot"
)

// watchLeadership begins each term that this node leads.
func (n *Node) watchLeadership() {
	for {
		select {
		case leads := <-n.raft.LeaderCh():
			n.log.Info().Bool("leader", leads).Uint64("term", n.raft.CurrentTerm()).Msg("leadership changed")
			if !leads {
				n.leadsSince.Store(0)
				continue
			}
			n.leadsSince.Store(time.Now().UnixMilli())
			n.beginTerm()
		case <-n.stop:
			return
		}
	}
}

// beginTerm appends an entry without commands, a barrier. State machines do not see Raft's
// own first entry of a term, so without the barrier an idle cluster would never show that it
// has caught up.
func (n *Node) beginTerm() {
	ctx, cancel := n.untilStop()
	defer cancel()
	for n.IsLeader() {
		term := n.raft.CurrentTerm()
		index, err := n.sync(ctx)
		if err == nil {
			n.beginClock(ctx, term)
			n.barrier.CompareAndSwap(0, index)
			return
		}
		if !n.pause(commit.RetryPause) {
			return
		}
	}
}

// highWaterInterval is how old the high-water mark may be. Each update costs two fsyncs.
const highWaterInterval = 5 * time.Second

// worthSnapshot reports whether a part of what makes a snapshot due was applied since the
// last one: the whole, or an eighth.
func (n *Node) worthSnapshot(part uint64) bool {
	w := n.fsm.SinceSnapshot()
	return w.Entries >= max(n.cfg.SnapshotEntries/part, 1) || w.Bytes >= max(n.cfg.SnapshotBytes/part, 1) ||
		w.Took >= n.cfg.SnapshotApply/time.Duration(part)
}

// snapshotDue is called after each entry.
func (n *Node) snapshotDue() {
	if !n.worthSnapshot(1) {
		return
	}
	select {
	case n.due <- struct{}{}:
	default:
	}
}

// housekeep takes the snapshots and makes the renewals that are due, and raises the high-water mark.
func (n *Node) housekeep() {
	tick := time.NewTicker(highWaterInterval)
	defer tick.Stop()
	earliest := time.Now().Add(n.cfg.SnapshotInterval) // for the next snapshot
	var at <-chan time.Time
	renewal, renewing := n.firstRenewal(), false
	for {
		select {
		case <-renewal:
			// It waits like a snapshot, so the log still reaches back an interval for followers.
			// The wait counts from when it was due, so restarts do not begin it again.
			latest := time.UnixMilli(n.renewed.Load()).Add(n.renewalPeriod() + n.cfg.SnapshotInterval)
			at, renewing = time.After(min(time.Until(earliest), time.Until(latest))), true
		case <-n.due:
			if at == nil {
				at = time.After(time.Until(earliest))
			}
		case <-at:
			at = nil
			if renewing {
				renewal, renewing = n.renewNow(), false
			} else {
				n.snapshotNow()
			}
			earliest = time.Now().Add(n.cfg.SnapshotInterval)
			select {
			case <-n.due: // from before the snapshot
			default:
			}
		case <-tick.C:
			if n.raiseHighWater(); n.dir.LacksSnapshot() {
				n.log.Error().Msg("the newest snapshot is missing or lacks files, and this node may not start again; it takes a new one")
				n.snapshotNow()
			}
		case <-n.stop:
			return
		}
	}
}

func (n *Node) snapshotNow() {
	start := time.Now()
	ctx, cancel := n.untilStop()
	defer cancel()
	err := n.Snapshot(ctx)
	if n.snapshotFailed.Store(err != nil); err != nil {
		if !errors.Is(err, context.Canceled) && !errors.Is(err, logentry.ErrStopped) {
			n.log.Error().Err(err).Msg("snapshot failed; the log grows until one succeeds")
		}
		return
	}
	n.log.Info().Dur("took", time.Since(start)).Uint64("index", n.dir.HighWater.Index()).Msg("snapshot taken")
}

func (n *Node) raiseHighWater() {
	if n.dir.Log.CheckFile() != nil || n.full.is.Load() {
		return
	}
	_, err := os.Stat(filepath.Join(n.cfg.DataDir, logstore.FileName)) // it may be a link to the log
	if err == nil {
		err = n.writeMarks()
	}
	switch {
	case errors.Is(err, snapshot.ErrSync):
		n.fail(err)
	case errors.Is(err, fs.ErrNotExist):
		n.fail(fmt.Errorf("the data directory %s or its log is gone: %w", n.cfg.DataDir, err))
	case err != nil:
		n.log.Error().Err(err).Msg("high-water mark not written")
	}
}

// writeMarks records how far this node and its peers have applied the log.
func (n *Node) writeMarks() error {
	if err := n.dir.HighWater.Raise(n.AppliedIndex()); err != nil {
		return err
	}
	return n.dir.PeerMarks.Write(n.witness.Marks(n.knows))
}

// pause waits, and says whether the node still runs.
func (n *Node) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-n.stop:
	case <-n.failed:
	}
	return false
}

// changes wakes any number of waiters when something changed.
type changes struct {
	mu   sync.Mutex
	next chan struct{}
}

// wait returns a channel that is closed at the next change.
func (c *changes) wait() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.next == nil {
		c.next = make(chan struct{})
	}
	return c.next
}

func (c *changes) notify() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.next != nil {
		close(c.next)
		c.next = nil
	}
}

// leaderChanged returns a channel that is closed when another leader, or none, is
// known.
func (n *Node) leaderChanged() <-chan struct{} { return n.leaders.wait() }

// observeLeaders wakes what waits for a leader.
func (n *Node) observeLeaders() {
	seen := make(chan raft.Observation, 1)
	n.raft.RegisterObserver(raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	}))
	n.work.Go(func() {
		for {
			select {
			case o := <-seen:
				if l, ok := o.Data.(raft.LeaderObservation); ok && l.LeaderID != "" {
					n.leaderChanges.Add(1)
				}
				n.leaders.notify()
				n.queue.Signal()
			case <-n.stop:
				return
			}
		}
	})
}
