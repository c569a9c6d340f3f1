package core

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

// Replicas are equal by construction; the check is for what construction missed:
// a defect, a processor or a memory that errs. The leader puts a mark into the
// log; every node takes the digest of its state at that mark and sends it to the
// others, through the log too, so that every node judges the same reports in the
// same order. The digest that more than half of the members report is the right
// one. A node whose own is another raises an alarm, steps down as leader, and
// is not ready until it was rebuilt: its scores come from a state that nobody
// else has. Where no digest has a majority, nobody knows who is right: all
// raise the alarm and go on.

// DefaultCheckInterval is the time between two checks of a cluster that has
// changed meanwhile.
const DefaultCheckInterval = time.Minute

// Checker compares this node's state with the other nodes'.
type Checker struct {
	nodeID   string
	log      zerolog.Logger
	marked   chan *machine.PendingDigest  // this node's digest at the newest mark
	node     atomic.Pointer[cluster.Node] // nil until it is open
	diverged atomic.Pointer[divergence]
	Checks   atomic.Uint64 // marks at which another node's digest was the same
	// NoMajority is whether the last comparison that came to an end found no right digest.
	NoMajority atomic.Bool

	mu      sync.Mutex
	at      uint64 // log index of the mark that the reports are about; 0: none
	members int    // of the cluster at the mark
	reports []report
}

type report struct{ node, digest string }

// divergence is why a node is out of service.
type divergence struct {
	index uint64 // of the mark
	want  string // the digest of most nodes
	got   string
}

// NewChecker returns the checker of a node that is not open yet; see Open.
func NewChecker(nodeID string, log zerolog.Logger) *Checker {
	return &Checker{nodeID: nodeID, log: log.With().Str("component", "check").Logger(), marked: make(chan *machine.PendingDigest, 1)}
}

// Open gives the checker its node, whose log is open now.
func (c *Checker) Open(node *cluster.Node) { c.node.Store(node) }

// Wants reports whether this node takes part: one that still catches up would
// take digests of long ago.
func (c *Checker) Wants() bool {
	node := c.node.Load()
	return node != nil && node.Ready() == nil
}

// Begin begins the comparison at a mark.
func (c *Checker) Begin(index uint64, members int) {
	c.mu.Lock()
	c.at, c.members, c.reports = index, members, nil
	c.mu.Unlock()
}

// Mark begins the comparison at a mark and hands this node's digest to run; one
// that run has not begun is outdated.
func (c *Checker) Mark(d *machine.PendingDigest, members int) {
	c.Begin(d.Index, members)
	for {
		select {
		case c.marked <- d:
			return
		default:
		}
		select {
		case <-c.marked:
		default:
		}
	}
}

// Run reports this node's digests, and as the leader makes the marks.
func (c *Checker) Run(ctx context.Context, on *Core, interval time.Duration) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	last := uint64(0)
	for {
		select {
		case d := <-c.marked:
			if err := c.report(ctx, on, d); err != nil && ctx.Err() == nil {
				c.log.Warn().Err(err).Uint64("index", d.Index).Msg("the digest of this node could not be reported")
			}
		case <-tick.C:
			members := len(on.Node.Status().Members)
			if on.AppliedIndex() <= last || !on.Leads() || members < 2 {
				continue
			}
			_, receipt, err := Do[machine.Nothing](ctx, on, &command.Header{Kind: command.KindCheck}, command.Check{Members: members})
			if err != nil {
				continue // the next tick tries again
			}
			// The reports follow; nothing else happened if only they did.
			last = receipt.Index + uint64(members)
		case <-ctx.Done():
			return
		}
	}
}

func (c *Checker) report(ctx context.Context, on *Core, d *machine.PendingDigest) error {
	digest, err := d.Wait(ctx)
	if err != nil {
		return err
	}
	if len(digest.Outdated) > 0 { // the node serves all others
		c.log.Warn().Strs("models", digest.Outdated).Msg("this node is not compared with the others until the learning of these models, whose states it could not load, is reset")
		return nil
	}
	_, _, err = Do[machine.Nothing](ctx, on, &command.Header{Kind: command.KindReport}, command.Report{
		Index: d.Index, Node: c.nodeID, Digest: digest.Sum(),
	})
	return err
}

// Report compares the reports about the newest mark that this node has a digest
// of: older ones, and those of a log that is replayed, are history. It runs on
// the apply goroutine.
func (c *Checker) Report(index uint64, node, digest string) {
	r := report{node, digest}
	c.mu.Lock()
	defer c.mu.Unlock()
	if index != c.at {
		return
	}
	c.reports = append(slices.DeleteFunc(c.reports, func(o report) bool { return o.node == r.node }), r)
	own := slices.IndexFunc(c.reports, func(o report) bool { return o.node == c.nodeID })
	right, most := commonest(c.reports)
	if 2*most > c.members {
		c.NoMajority.Store(false)
	}
	switch {
	case own < 0 || len(c.reports) < 2:
	case 2*most <= c.members && most < len(c.reports) && len(c.reports) == c.members:
		c.NoMajority.Store(true)
		c.log.Error().Uint64("index", index).Msg("ALARM: the nodes' states differ, and no state is that of most of them; it is unknown which is right")
	case 2*most <= c.members: // there are more reports to come
	case c.reports[own].digest != right:
		c.diverge(&divergence{index: index, want: right, got: c.reports[own].digest})
	default:
		c.diverged.Store(nil)
		if r.digest != right {
			c.log.Error().Uint64("index", index).Str("node", r.node).Str("digest", r.digest).Str("others", right).
				Msg("another node's state differs from that of most nodes; it takes itself out of service")
		} else if r.node != c.nodeID {
			c.Checks.Add(1)
		}
	}
}

// commonest returns the digest that most reports have, of as many the one
// reported first, and how many have it.
func commonest(reports []report) (digest string, most int) {
	count := map[string]int{}
	for _, r := range reports {
		count[r.digest]++
	}
	for _, r := range reports {
		if count[r.digest] > most {
			digest, most = r.digest, count[r.digest]
		}
	}
	return digest, most
}

func (c *Checker) diverge(d *divergence) {
	c.diverged.Store(d)
	c.log.Error().Uint64("index", d.index).Str("digest", d.got).Str("others", d.want).
		Msg("ALARM: this node's state differs from that of most nodes; it is out of service until its data directory is rebuilt from them")
	if node := c.node.Load(); node.IsLeader() {
		go func() { // never wait on the apply goroutine
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			if err := node.TransferLeadership(ctx, ""); err != nil {
				c.log.Error().Err(err).Msg("the leadership could not be given up")
			}
		}()
	}
}

// Err is why this node is out of service, nil when it is not.
func (c *Checker) Err() error {
	d := c.diverged.Load()
	if d == nil {
		return nil
	}
	return decision.Errorf(decision.KindUnavailable,
		"the state of this node at log index %d differs from that of most nodes (%s, not %s): remove the node, empty its data directory, and let it join anew", d.index, d.got, d.want)
}
