package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/praetor-engine/praetor/cluster/logstore"
)

// A quiet cluster takes no snapshots and cuts no entries, so its disks would have erased data for
// ever. A renewal takes a snapshot, and rewrites the log from the oldest snapshot on. After
// RetainSnapshots renewals, no snapshot and no entry from before the first is left.

// renewalPeriod is the time between two renewals.
func (n *Node) renewalPeriod() time.Duration {
	return n.cfg.LogRetention / time.Duration(n.cfg.RetainSnapshots)
}

// firstRenewal returns when the first renewal after a start is due; nil: never. Restarts do not
// put it off.
func (n *Node) firstRenewal() <-chan time.Time {
	if n.cfg.LogRetention == 0 {
		return nil
	}
	last, err := n.dir.Log.GetUint64([]byte(logstore.RewrittenKey))
	if err != nil { // the first start with a retention
		n.noteRenewal(time.Now())
		return time.After(n.renewalPeriod())
	}
	n.renewed.Store(int64(last))
	return time.After(n.renewalPeriod() - max(time.Since(time.UnixMilli(int64(last))), 0))
}

func (n *Node) noteRenewal(at time.Time) {
	n.renewed.Store(at.UnixMilli())
	if err := n.dir.Log.SetUint64([]byte(logstore.RewrittenKey), uint64(at.UnixMilli())); err != nil {
		n.log.Warn().Err(err).Msg("cannot store when the log was rewritten")
	}
}

// renewNow tries a renewal, and returns when the next is due.
func (n *Node) renewNow() <-chan time.Time {
	period, start := n.renewalPeriod(), time.Now()
	if n.Ready() != nil {
		return time.After(min(period, time.Second))
	}
	ctx, cancel := n.untilStop()
	defer cancel()
	err := n.renew(ctx)
	if n.renewalFailed.Store(err != nil); err != nil {
		if ctx.Err() == nil {
			n.log.Warn().Err(err).Msg("the log was not rewritten, and may have erased data for longer than --log-retention; trying again later")
		}
		return time.After(min(period, 10*time.Minute))
	}
	n.noteRenewal(start)
	n.snapshotFailed.Store(false)
	n.log.Info().Dur("took", time.Since(start)).Msg("snapshot taken and log rewritten")
	return time.After(period - time.Since(start))
}

// leastTrailing is how many entries follow a cut of the log: more than one of Raft's messages. A leader
// that missed an answer sends its last message again, and both nodes need the entry before it. Without
// that entry the leader would send a snapshot, which may be older than the follower's state.
const leastTrailing = logstore.CachedRecords + 1

// renew first appends empty entries until leastTrailing follow what it cuts.
func (n *Node) renew(ctx context.Context) error {
	cut := n.AppliedIndex()
	for n.AppliedIndex() < cut+leastTrailing {
		appending, cancel := context.WithTimeout(ctx, n.cfg.WriteTimeout)
		_, err := n.sync(appending)
		cancel()
		if err != nil {
			return fmt.Errorf("append an entry: %w", err)
		}
	}
	if err := n.Snapshot(ctx); err != nil {
		return err
	}
	return n.dir.Log.Rewrite(ctx, cut)
}
