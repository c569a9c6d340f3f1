package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logtime"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The leader stamps entries with the time of the log. Package logtime has the rules,
// DESIGN.md their reasons.

const (
	// clockInterval is how often a node compares clocks.
	clockInterval = time.Second
	// clockPatience is how long a member may take to answer with its time.
	clockPatience = 500 * time.Millisecond
	// defaultStepAfter is how long the clocks must differ from a running log before it
	// follows them.
	defaultStepAfter = 10 * time.Minute
	// stepDownPause is the time between two attempts of a leader with a wrong clock to step
	// down: Raft takes no writes during one.
	stepDownPause = 10 * time.Second
)

// logClock has the offsets by which a leader stamps entries: times less the node's monotonic
// clock, in milliseconds.
type logClock struct {
	wall  func() time.Time
	start time.Time // the monotonic clock's zero

	// steps is locked for reading from the stamp of an entry until Raft has it, and for
	// writing while the time steps. So no entry with the time before follows a step.
	steps sync.RWMutex
	term  atomic.Uint64 // in which base is valid
	base  atomic.Int64  // of the log

	agreed atomic.Int64 // what a majority of the clocks agree on; 0: not known
	wrong  atomic.Bool  // this node's clock is not one of them
	skew   atomic.Int64 // this node's clock less agreed; alone: less base

	outvoted atomic.Bool // wrong, as of the last time that a majority agreed
}

func newLogClock(wall func() time.Time) *logClock {
	if wall == nil {
		wall = time.Now
	}
	return &logClock{wall: wall, start: time.Now()}
}

// monotonic is the time since the start of the node.
func (c *logClock) monotonic() int64 { return time.Since(c.start).Milliseconds() }

// own is this node's wall clock less the monotonic one.
func (c *logClock) own() int64 { return c.wall().UnixMilli() - c.monotonic() }

// Now returns the present time of the cluster in Unix milliseconds: that of a majority of the
// clocks. While that is not known it continues the time of the log.
func (n *Node) Now() int64 {
	if at := n.clock.agreed.Load(); at != 0 {
		return at + n.clock.monotonic()
	}
	if at := n.fsm.Pace(); at != 0 {
		return at + n.clock.monotonic()
	}
	return n.clock.wall().UnixMilli()
}

// ClockWrong reports whether the last majority of clocks that agreed had another time than this node.
func (n *Node) ClockWrong() bool { return n.clock.outvoted.Load() }

// LogTime returns the time of the last entry that was applied, and the same as lifetimes are measured: see Entry.
func (n *Node) LogTime() (at, steady int64) {
	m := n.fsm.Time()
	return m.At, m.Steady()
}

// compareClocks asks the other voters for their time.
func (n *Node) compareClocks(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, clockPatience)
	defer cancel()
	readings, voters, asked := []int64{n.clock.own()}, 0, 0
	answers := make(chan int64)
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if string(s.ID) == n.cfg.NodeID || n.links == nil {
			continue
		}
		asked++
		go func() {
			at := n.clockOf(ctx, s)
			select {
			case answers <- at:
			case <-ctx.Done():
			}
		}()
	}
	own, pace := readings[0], n.fsm.Pace()
	for ; asked > 0 && ctx.Err() == nil; asked-- {
		select {
		case at := <-answers:
			if at != 0 {
				readings = append(readings, at)
			}
		case <-ctx.Done():
		}
	}
	at, ok := logtime.Agreement(readings, voters)
	if !ok {
		n.clock.agreed.Store(0)
		n.clock.wrong.Store(false)
		if 2*len(readings) > voters && pace != 0 { // most have answered, and differ
			n.clock.skew.Store(own - pace)
		}
		return
	}
	n.clock.agreed.Store(at)
	if voters == 1 && pace != 0 && logtime.Apart(own, pace) { // the next entry makes up for less, as after a short stop
		at = pace
	}
	n.clock.skew.Store(own - at)
	wrong := voters > 1 && logtime.Apart(own, at)
	if n.cfg.TimeAgreed != nil {
		right := own
		if wrong {
			right = at
		}
		n.cfg.TimeAgreed(right + n.clock.monotonic())
	}
	n.clock.outvoted.Store(wrong)
	switch before := n.clock.wrong.Swap(wrong); {
	case wrong && !before:
		n.log.Error().Stringer("ahead", millis(own-at)).
			Msg("the clock of this node is wrong: a majority of the cluster has another time; this node does not lead until its clock is set; check NTP")
	case before && !wrong:
		n.log.Info().Msg("the clock of this node is right again")
	}
}

// logAhead returns how far the time of the log is ahead of clocks that agree, 0 if they agree
// with it too. A node alone has that as its skew.
func (n *Node) logAhead() time.Duration {
	agreed, pace := n.clock.agreed.Load(), n.fsm.Pace()
	if agreed == 0 || pace-agreed <= logtime.MaxSkew || len(n.voters()) < 2 {
		return 0
	}
	return millis(pace - agreed)
}

func millis(d int64) time.Duration { return time.Duration(d) * time.Millisecond }

// clockOf returns another node's wall clock less our monotonic one; 0: not known.
func (n *Node) clockOf(ctx context.Context, s raft.Server) int64 {
	before := n.clock.monotonic()
	b, err := n.links.Ask(ctx, string(s.ID), string(s.Address), nodeport.OpPing, nil)
	if err != nil {
		return 0
	}
	r := wire.NewReader(string(b))
	at := r.Varint()
	if r.Close() != nil {
		return 0
	}
	return at - (before+n.clock.monotonic())/2
}

// watchClock compares clocks while the node runs, and corrects the time of the log while it
// leads.
func (n *Node) watchClock() {
	ctx, cancel := n.untilStop()
	defer cancel()
	tick := time.NewTicker(clockInterval)
	defer tick.Stop()
	var since time.Time       // the clocks differ from the log
	var steppedDown time.Time // the last attempt
	for {
		n.compareClocks(ctx)
		if !n.timed() || !n.adjustClock(ctx, !since.IsZero() && time.Since(since) >= n.stepAfter()) {
			since = time.Time{}
		} else if since.IsZero() {
			since = time.Now()
			n.log.Warn().Stringer("ahead", millis(n.clock.agreed.Load()-n.clock.base.Load())).Stringer("after", n.stepAfter()).
				Msg("the clock has jumped: the time of the log continues as before, and follows if the clock stays")
		}
		if n.clock.wrong.Load() && n.timed() && time.Since(steppedDown) > stepDownPause {
			steppedDown = time.Now()
			n.stepDownForClock(ctx)
		}
		select {
		case <-tick.C:
		case <-n.stop:
			return
		}
	}
}

func (n *Node) stepAfter() time.Duration {
	if n.cfg.stepAfter > 0 {
		return n.cfg.stepAfter
	}
	return defaultStepAfter
}

// untilStop returns a context that ends with the node.
func (n *Node) untilStop() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		select {
		case <-n.stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// timed says whether this node leads and has set the time of the log for its term.
func (n *Node) timed() bool { return n.IsLeader() && n.clock.term.Load() == n.raft.CurrentTerm() }

// stepDownForClock transfers the leadership, and says whether another voter took it.
func (n *Node) stepDownForClock(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.LeaderWait)
	defer cancel()
	err := n.leadTransfer(ctx, "")
	n.log.Warn().Err(err).Msg("the clock of this node is wrong: stepping down")
	return err == nil
}

// beginClock sets the time of the log at the beginning of a term, when every entry of earlier
// terms has been applied.
func (n *Node) beginClock(ctx context.Context, term uint64) {
	n.compareClocks(ctx)
	if n.clock.wrong.Load() && n.stepDownForClock(ctx) {
		return
	}
	agreed := n.clock.agreed.Load()
	base, step := logtime.Begin(n.fsm.Pace(), agreed, n.clock.own())
	n.clock.base.Store(base)
	if step {
		n.stepClock(ctx, term, agreed)
	}
	n.clock.term.Store(term)
	n.queue.Signal()
}

// adjustClock has the time of the log follow the clocks, by a step only if step. It says
// whether one is needed.
func (n *Node) adjustClock(ctx context.Context, step bool) bool {
	agreed := n.clock.agreed.Load()
	base, needed := logtime.Follow(n.clock.base.Load(), agreed)
	n.clock.base.Store(base)
	if needed && step {
		n.stepClock(ctx, n.clock.term.Load(), agreed)
	}
	return needed
}

// stepClock writes a step of time into the log.
func (n *Node) stepClock(ctx context.Context, term uint64, to int64) {
	n.clock.steps.Lock()
	defer n.clock.steps.Unlock()
	by := millis(to - n.clock.base.Load())
	entry := logentry.Encode(nil, logentry.Header{Kind: logentry.KindTimeStep, ForTerm: term, At: to + n.clock.monotonic(), Seed: uint64(by.Milliseconds())})
	err := n.await(ctx, "step the time of the log", func() raft.Future { return n.raft.Apply(entry, n.cfg.WriteTimeout) })
	if err != nil {
		n.log.Warn().Err(err).Stringer("by", by).Msg("the time of the log could not follow the clock; trying again")
		return
	}
	n.clock.base.Store(to)
	n.log.Warn().Stringer("by", by).Msg("the time of the log has followed a step of the clock; nothing expires by it")
}

// appendTimed gives an entry to Raft, with the time if it has commands.
func (n *Node) appendTimed(entry []byte, term uint64, timeout time.Duration) (raft.ApplyFuture, error) {
	if !logentry.CarriesCommands(entry) {
		return n.raft.Apply(entry, timeout), nil
	}
	n.clock.steps.RLock()
	defer n.clock.steps.RUnlock()
	if n.clock.term.Load() != term {
		return nil, logentry.Retry(nil, "node %s has just been elected and compares clocks; try again", n.cfg.NodeID)
	}
	if err := n.checkClaim(); err != nil { // here, as a proposal may have waited since before the claim
		return nil, err
	}
	logentry.StampTime(entry, n.clock.base.Load()+n.clock.monotonic())
	return n.raft.Apply(entry, timeout), nil
}
