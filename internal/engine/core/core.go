package core

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part"
)

// Core is what every use case needs of its node.
type Core struct {
	NodeID      string
	Version     string // of the build
	Log         zerolog.Logger
	Node        *cluster.Node
	LostMembers cluster.LostMembers
	Machine     *machine.Machine
	Memory      *Memory
	Checker     *Checker
	Credentials *Credentials
	// Background is work that the node waits for when it closes.
	Background sync.WaitGroup

	look    atomic.Pointer[Presence]
	largest atomic.Pointer[string] // the tenant that CheckDisk refuses
}

// Ready is nil when the node can take writes: it is Serving and knows a leader.
func (c *Core) Ready() error {
	if err := c.Node.Ready(); err != nil {
		return err
	}
	return c.Serving()
}

// TakesWrites is nil when the node is Ready and has memory for outcomes.
func (c *Core) TakesWrites() error {
	if err := c.Ready(); err != nil {
		return err
	}
	return c.Memory.Admit("", 0)
}

// Serving is nil when scores can come from this node: it has restored and caught
// up, its state is that of most nodes, and the cluster's settings are there. It
// stays so without a leader.
func (c *Core) Serving() error {
	if err := c.Node.Serving(); err != nil {
		return err
	}
	if err := c.Checker.Err(); err != nil {
		return err
	}
	if c.Machine.Directory.Pepper() == nil {
		return decision.Errorf(decision.KindUnavailable, "the cluster has no settings yet")
	}
	return nil
}

// Part returns the part of the replicated state that has a type, as its readers see it.
func Part[P part.Part](c *Core) P { return machine.Part[P](&c.Machine.Directory) }

// Owner returns the tenant that made a sandbox, and any other id as it is.
func (c *Core) Owner(id string) string {
	return cmp.Or(c.Machine.Directory.Tenants()[id].SandboxOf, id)
}

// Leads reports whether this node leads the cluster, as far as it knows.
func (c *Core) Leads() bool { return c.Node.IsLeader() }

// Steady returns the present time as the log measures lifetimes.
func (c *Core) Steady() decision.Time {
	at, steady := c.Node.LogTime()
	return decision.Time(c.Node.Now() - at + steady)
}

// Stale reports that scores come from the last state: no leader is known, or a full disk stops the log.
func (c *Core) Stale() bool { return c.Node.Outdated() }

// AppliedIndex returns the log index up to which everything is visible to reads.
func (c *Core) AppliedIndex() uint64 { return c.Node.AppliedIndex() }

// levelLead is the level of the builds that know the lead. An older node would wait in vain for an
// index that has it.
const levelLead = 10

// Lead returns by how much the indexes that clients see are above the log's. They go on from
// those of the cluster that a tenant came from, as its clients still send these.
func (c *Core) Lead() uint64 {
	if c.Node.Level() < levelLead {
		return 0
	}
	return c.Machine.Lead()
}

// WaitApplied returns when everything up to the log index is visible, or ctx
// ends.
func (c *Core) WaitApplied(ctx context.Context, index uint64) error {
	return c.Node.WaitApplied(ctx, index)
}

// Barrier returns when every write acknowledged before, on any node, is visible
// here.
func (c *Core) Barrier(ctx context.Context) error { return c.Node.Barrier(ctx) }

// NewID makes an id of a kind: its prefix and 80 random bits.
func NewID(prefix string) string {
	var raw [10]byte
	_, _ = rand.Read(raw[:]) // never fails since Go 1.24
	return prefix + "_" + decision.IDEncoding.EncodeToString(raw[:])
}

// NewUUID makes a random UUID (RFC 9562, version 4).
func NewUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails since Go 1.24
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// MaxIDLength bounds the ids and keys that clients choose, in characters.
const MaxIDLength = 255

// tenantID is what a tenant's id may be: it appears in headers, in logs and in keys.
var tenantID = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,62}$`)

// CheckTenantID adds what cannot be the id of a tenant to the problems.
func CheckTenantID(p *decision.Problems, id string) {
	if !tenantID.MatchString(id) {
		p.Addf("id", "must be 1 to 63 characters of a-z, 0-9, - and _, starting with a letter or digit, got %q", id)
	}
}

// MaxClockAhead is how far in the future the time of an outcome or an event may lie.
const MaxClockAhead = decision.Time(24 * time.Hour / time.Millisecond)

// ErrScope refuses a request about what the key is not limited to.
var ErrScope = decision.Errorf(decision.KindForbidden, "the key is limited to other families or optimizations")

// Level returns the level of the log that the state machine applies commands with.
// Node.Level can be higher: one command of a new level raises that.
func (c *Core) Level() uint8 { return c.Machine.Directory.Level() }
