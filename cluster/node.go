package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/fsm"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/cluster/witness"
	"github.com/praetor-engine/praetor/internal/certificate"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Node is one member of the cluster.
type Node struct {
	cfg          Config
	log          zerolog.Logger
	process      uint64 // see PeerStatus
	raft         *raft.Raft
	dir          *datadir.Dir
	net          *nodeport.RaftTransport // nil: a node alone without a port
	certificates *certificate.Source     // of the node port; nil: none
	links        *nodeport.Links         // to the others; nil: without a port
	fsm          *fsm.FSM
	visible      *commit.Visibility
	queue        *commit.Queue
	clock        *logClock
	witness      *witness.Witness
	oneWay       oneWay
	lagsUntil    atomic.Uint64 // an index; see lag.go

	unconfirmed   *commit.Unconfirmed
	marks         readMarks
	logWrites     commit.Histogram // appends to the log, with their fsync
	commits       commit.Histogram // from sending an entry until its effects are visible
	leaders       changes          // of the known leader
	leaderChanges atomic.Uint64    // leaders that this node has seen come
	forwarded     atomic.Int64     // bytes of other nodes' entries that Raft has
	stalls        atomic.Int32     // reasons to be muted: calls of the log store that hang, a full disk
	hung          atomic.Bool      // the node failed because of one
	stuck         atomic.Uint64    // an entry of this leader that no majority stores; 0: none
	full          struct {         // the disk with the log
		is    atomic.Bool
		muted atomic.Bool   // and this node was muted, as a leader
		ahead atomic.Uint64 // the index that a majority has applied without this node; 0: none goes on
	}

	leadsSince atomic.Int64 // when this node became the leader, Unix milliseconds; 0: it is not, or only just
	renewed    atomic.Int64 // when the last renewal began, Unix milliseconds; see retention.go

	snapshotFailed, renewalFailed atomic.Bool // the last ones that were due

	barrier  atomic.Uint64          // index of this node's first entry as leader; 0: none
	caughtUp atomic.Bool            // latched: see Ready
	waits    atomic.Pointer[string] // what an empty node waits for; nil: nothing
	due      chan struct{}          // a snapshot is due; holds one

	shutdown atomic.Pointer[func() raft.Future] // stops Raft, once; nil: it does not run
	failure  atomic.Pointer[error]
	failed   chan struct{}
	failOnce sync.Once

	stop      chan struct{} // ends the background work
	work      sync.WaitGroup
	closeOnce sync.Once
	closeErr  error
	release   []func() error // what Close frees, in reverse
}

// Open starts a node: it checks what is on the disk, restores the machine, and
// joins or founds its cluster. It returns when the machine stands at the
// snapshot; Ready says when it has caught up with the log.
func Open(cfg Config, m Machine, log zerolog.Logger) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, log: log.With().Str("component", "cluster").Str("node", cfg.NodeID).Logger(),
		process: rand.Uint64(), due: make(chan struct{}, 1), failed: make(chan struct{}), stop: make(chan struct{}),
	}
	if n.cfg.Progress == nil {
		n.cfg.Progress = new(Progress)
	}
	n.visible = commit.NewVisibility(n.stop)
	n.clock = newLogClock(cfg.Clock)
	n.queue = commit.NewQueue(cfg.groupCommit(), theLog{n}, n.stop)
	n.unconfirmed = commit.NewUnconfirmed(cfg.WriteTimeout, func(index uint64) error { return n.visible.Wait(context.Background(), index) })
	n.marks.verify = n.verifyMark
	n.fsm = fsm.New(fsm.Config{
		Machine: m, Level: cfg.Level, Visible: n.visible, Unconfirmed: n.unconfirmed, Removed: n.memberRemoved, RosterChanged: n.rosterChanged,
		Fail: n.fail, Failed: n.Err, Applied: n.snapshotDue, Progress: n.cfg.Progress, Monotonic: n.clock.monotonic,
	})
	from, err := n.openStores()
	if err == nil {
		err = n.start(from, m)
	}
	if err != nil {
		close(n.stop)
		err = errors.Join(err, n.free())
		n.work.Wait()
		if cfg.Transport != nil {
			cfg.Transport.Close() // again, if it got that far
		}
		return nil, err
	}
	return n, nil
}

// onClose has Close call f.
func (n *Node) onClose(f func() error) { n.release = append(n.release, f) }

func (n *Node) free() error {
	var errs []error
	for i := len(n.release) - 1; i >= 0; i-- {
		errs = append(errs, n.release[i]())
	}
	n.release = nil
	return errors.Join(errs...)
}

// Propose replicates a command and returns once its effects are visible on this node,
// wherever the leader is. The command must not be changed afterwards. Errors:
//   - KindUnavailable: it never entered the log.
//   - KindIndeterminate: it may be in the log, and may still be applied.
//   - KindTooLarge: it is larger than MaxCommandBytes.
func (n *Node) Propose(ctx context.Context, command []byte) (Result, error) {
	if n.full.is.Load() {
		return Result{}, n.errFull()
	}
	if err := n.checkLevel(ctx, command); err != nil {
		return Result{}, err
	}
	return n.queue.Propose(ctx, command)
}

// AppliedIndex returns the last index whose effects are visible on this node.
func (n *Node) AppliedIndex() uint64 { return n.visible.Index() }

// WaitApplied returns once the effects of index are visible on this node. A ctx
// that ends first is KindUnavailable.
func (n *Node) WaitApplied(ctx context.Context, index uint64) error {
	if err := n.visible.Wait(ctx, index); err != nil {
		return &decision.Error{Kind: decision.KindUnavailable, Op: "cluster.WaitApplied", Err: err,
			Msg: fmt.Sprintf("this node has applied index %d, want %d; try again, or another node", n.AppliedIndex(), index)}
	}
	return nil
}

// Snapshot takes a snapshot now. With nothing applied since the last one it does
// nothing, unless that one was deleted.
func (n *Node) Snapshot(ctx context.Context) error {
	if err := n.Err(); err != nil {
		return err
	}
	if n.dir.LacksSnapshot() {
		if err := n.dir.Log.CheckFile(); err != nil {
			return err
		}
		if err := n.dir.Snapshots.Store.MakeDir(); err != nil {
			return err
		}
	} else if n.fsm.SinceSnapshot().Entries == 0 {
		return nil
	}
	if n.full.is.Load() { // Raft waits for room, and would not answer before
		return n.errFull()
	}
	if err := n.boundTrailing(); err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	err := n.await(ctx, "take a snapshot", func() raft.Future { return n.raft.Snapshot() })
	if errors.Is(err, raft.ErrNothingNewToSnapshot) && !n.dir.LacksSnapshot() {
		return nil
	}
	return err
}

// boundTrailing sets how many entries the next compaction leaves. Raft counts entries only, and
// one command may have many megabytes. A log that is larger than TrailingEntries full groups is
// cut back to the older snapshot.
func (n *Node) boundTrailing() error {
	size, err := n.dir.Log.Bytes()
	if err != nil {
		return err
	}
	c := n.raft.ReloadableConfig()
	if c.TrailingLogs = n.cfg.TrailingEntries; uint64(size)/defaultGroupBytes > c.TrailingLogs {
		c.TrailingLogs = min(c.TrailingLogs, leastTrailing)
	}
	return n.raft.ReloadConfig(c)
}

// result waits for a future until the node stops. When Raft ends, it never answers the entries
// that wait for the machine. Its futures have a field against that, but their type is not exported.
func (n *Node) result(f raft.Future) error {
	if stop := reflect.Indirect(reflect.ValueOf(f)).FieldByName("ShutdownCh"); stop.CanSet() {
		stop.Set(reflect.ValueOf(n.stop))
	}
	return f.Error()
}

// await waits for one of Raft's futures. Even the call that returns it may block.
func (n *Node) await(ctx context.Context, what string, ask func() raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- n.result(ask()) }()
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", what, ctx.Err())
	case <-n.stop:
		return fmt.Errorf("%s: %w", what, logentry.ErrStopped)
	}
}

// fail stops the node for a reason after which it must not continue. It returns at
// once and may be called from Raft's own goroutines.
func (n *Node) fail(err error) {
	n.failOnce.Do(func() {
		n.failure.Store(&err)
		n.log.Error().Err(err).Msg("the node stops: to continue could lose or change data")
		close(n.failed)
		n.queue.Close(err)
		n.unconfirmed.Close(err)
		if shutdown := n.shutdown.Load(); shutdown != nil {
			(*shutdown)()
		}
	})
}

// Failed is closed when the node stopped by itself; Err then says why. The process should
// close the node and exit.
func (n *Node) Failed() <-chan struct{} { return n.failed }

// Err returns why the node stopped by itself, nil while it has not.
func (n *Node) Err() error {
	if p := n.failure.Load(); p != nil {
		return *p
	}
	return nil
}

// Close stops the node: it refuses new proposals, waits for the pending ones, transfers the
// leadership, and takes a snapshot when much was applied since the last one. When ctx ends,
// the rest is skipped.
func (n *Node) Close(ctx context.Context) error {
	n.closeOnce.Do(func() { n.closeErr = n.close(ctx) })
	return n.closeErr
}

func (n *Node) close(ctx context.Context) error {
	idle := n.queue.Close(logentry.ErrStopped)
	full := n.full.is.Load() // then no proposal can finish, and nothing can be written
	if !full {
		select {
		case <-idle:
		case <-ctx.Done():
		case <-n.failed:
		}
	}
	var errs []error
	if n.Err() == nil && !full {
		errs = append(errs, n.leave(ctx))
	}
	close(n.stop)
	n.unconfirmed.Close(logentry.ErrStopped)
	freed := make(chan error, 1)
	go func() {
		err := n.free()
		n.work.Wait()
		freed <- err
	}()
	if !n.hung.Load() {
		return errors.Join(append(errs, <-freed)...)
	}
	select {
	case err := <-freed:
		return errors.Join(append(errs, err)...)
	case <-ctx.Done():
		return errors.Join(append(errs, fmt.Errorf("the disk with the log still hangs; only the end of the process frees it: %w", n.Err()))...)
	}
}

// leave is the part of closing that a failed node skips.
func (n *Node) leave(ctx context.Context) error {
	if n.IsLeader() && len(n.voters()) > 1 {
		if err := n.leadTransfer(ctx, ""); err != nil {
			n.log.Warn().Err(err).Msg("leadership not transferred; the others elect a leader after their time-out")
		}
	}
	// An eighth of the way to the next snapshot is worth one: it makes the next
	// start as much shorter.
	if n.worthSnapshot(8) || n.dir.LacksSnapshot() {
		if err := n.Snapshot(ctx); err != nil {
			n.log.Warn().Err(err).Msg("no snapshot at the stop; the next start applies the log instead")
		}
	}
	return n.writeMarks()
}
