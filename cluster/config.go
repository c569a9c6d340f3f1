package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Peer is a node as the others reach it.
type Peer = members.Peer

// ParsePeers reads peers written as id=host:port.
func ParsePeers(list []string) ([]Peer, error) {
	var problems decision.Problems
	var peers []Peer
	for _, s := range list {
		id, address, ok := strings.Cut(s, "=")
		if !ok || id == "" {
			problems.Addf("peers", "must be id=host:port, got %q", s)
			continue
		}
		peers = append(peers, Peer{ID: id, Address: address})
	}
	return peers, problems.Err()
}

// Progress is how far Open has come with a large data directory.
type Progress = datadir.Progress

// Config configures a node. Begin with DefaultConfig.
type Config struct {
	NodeID  string // unique in the cluster; DataDir belongs to it for ever
	DataDir string

	// Listen is the host:port of the node port, which carries Raft and the requests of
	// other nodes. Only a node alone can leave it empty.
	Listen string
	// Advertise is the host:port under which the others reach the node port;
	// empty: this node's address in Peers, else Listen.
	Advertise string
	// TLS secures the node port; nil: plain connections, see PlainAddress.
	TLS *TLSConfig
	// JoinSecrets are what nodes prove to each other at the start of every connection, see
	// package nodeport. The first is this node's, each is accepted from others: so a secret
	// can be replaced node by node. None: no proof.
	JoinSecrets []string
	// Peers are the voters that found the cluster, with this node; each has the same list.
	// None: this node alone. Once there is state on the disk, the membership in the log
	// counts.
	Peers []Peer
	// Join has a node with an empty data directory join a running cluster instead
	// of founding one: the addresses of some members.
	Join []string
	// JoinNonvoter makes it a replica: a member without a vote. The data directory remembers
	// it; then only Node.Join gives it a vote.
	JoinNonvoter bool
	// NonvoterPatience is how long a member without a vote may be down before the leader
	// removes it; zero: for ever.
	NonvoterPatience time.Duration
	// Transport carries the connections of the node port instead of TCP on
	// Listen; the node closes it.
	Transport Transport

	// Level is the newest level of commands that this build can apply, Version
	// its name for people.
	Level   uint8
	Version string
	// LevelOf returns the least level of a build that can apply a command; nil:
	// zero for all. It must be quick.
	LevelOf func(command []byte) uint8
	// Detail returns what PeerStatus.Detail has of this node, at most 64 KiB; nil: nothing.
	Detail func() []byte
	// Answer answers Node.Ask of other nodes, with at most 256 KiB; nil: nothing.
	Answer func(ctx context.Context, question []byte) ([]byte, error)

	// HeartbeatTimeout is how long a follower waits for its leader before it
	// stands for election; zero: 10 ms for a node alone, 500 ms otherwise.
	HeartbeatTimeout time.Duration
	// ElectionTimeout is how long a candidate waits for votes; zero:
	// HeartbeatTimeout.
	ElectionTimeout time.Duration
	// LeaderLease is how long a leader that does not hear from a quorum waits before it steps
	// down; zero: four fifths of HeartbeatTimeout.
	LeaderLease time.Duration
	// WriteTimeout ends a proposal when the log has not moved for so long.
	WriteTimeout time.Duration
	// LeaderWait is how long a proposal waits for a leader to be known.
	LeaderWait time.Duration
	// StallTimeout is how long one append to the log may take before the node steps down and
	// is not ready. After six times as long it fails.
	StallTimeout time.Duration

	// A snapshot is taken once so many entries or bytes were applied since the
	// last one, or once that took so long, as the next start applies them again; but not
	// sooner than SnapshotInterval after it or after the start.
	SnapshotEntries  uint64
	SnapshotBytes    uint64
	SnapshotApply    time.Duration
	SnapshotInterval time.Duration
	// TrailingEntries stay in the log before the newest snapshot, so that followers can catch
	// up; at least 2 × SnapshotEntries. What the older of the retained snapshots needs stays
	// in any case, and only that when the log has more than 128 KiB for each of them.
	TrailingEntries uint64
	RetainSnapshots int // at least 2, so that one damaged snapshot is survived
	// LogRetention is how long entries and snapshots stay on the disk at most, whatever
	// TrailingEntries says; zero: no limit.
	LogRetention time.Duration

	// GroupBytes is how large an entry of several commands may become; zero
	// gives every command an entry of its own.
	GroupBytes int
	// AppendEntries is how many waiting entries Raft puts into one append, with
	// one fsync, at most 64. It matters where commands are not grouped.
	AppendEntries int
	// GroupDelay is how long a command waits for others while entries are in
	// flight.
	GroupDelay time.Duration
	// InFlight bounds the entries handed to Raft and not yet visible.
	InFlight int
	// MaxPending and MaxPendingBytes bound the proposals that are not finished;
	// one more is refused as overloaded.
	MaxPending      int
	MaxPendingBytes int

	// Joined is called on the leader with each node that it made a member; it may be nil. It
	// must be quick.
	Joined func(Peer)
	// Progress follows Open; it may be nil.
	Progress *Progress

	// Clock is the machine's wall clock; nil: time.Now. Log time does not depend on
	// it alone, see DESIGN.md.
	Clock func() time.Time
	// TimeAgreed is called with the present time in Unix milliseconds whenever a majority of the
	// clocks agrees: that of this node's clock, unless it is wrong. It may be nil, and must be quick.
	TimeAgreed func(now int64)
	// stepAfter replaces defaultStepAfter in tests; zero: it does not.
	stepAfter time.Duration
	// maxLag does the same for defaultMaxLag.
	maxLag time.Duration

	// faults is put between Raft and the log store by tests.
	faults func(raft.LogStore) raft.LogStore
}

const defaultGroupBytes = 128 << 10

// DefaultConfig returns the configuration of a node alone, without its id and its data
// directory.
func DefaultConfig() Config {
	return Config{
		WriteTimeout: 1800 * time.Millisecond, // 2 s with the rest of a request
		// An election takes one to two heartbeat time-outs.
		LeaderWait:   1500 * time.Millisecond,
		StallTimeout: 5 * time.Second,

		NonvoterPatience: 24 * time.Hour,
		// With full entries 8192 of them are a gigabyte; the bytes trigger first.
		SnapshotEntries:  8192,
		SnapshotBytes:    256 << 20,
		SnapshotApply:    3 * time.Second,
		SnapshotInterval: 30 * time.Second,
		TrailingEntries:  16384,
		RetainSnapshots:  2,
		LogRetention:     24 * time.Hour,
		// An append of 128 KiB takes well below a millisecond of disk bandwidth. The delay is
		// about one append; a lone client never waits for it. With 64 clients entries had 60
		// commands, and 37 with a delay of 300 µs.
		AppendEntries:   logstore.CachedRecords,
		GroupBytes:      defaultGroupBytes,
		GroupDelay:      time.Millisecond,
		InFlight:        4,
		MaxPending:      1 << 16,
		MaxPendingBytes: 256 << 20,
	}
}

func (c *Config) groupCommit() commit.Config {
	return commit.Config{
		GroupBytes: c.GroupBytes, GroupDelay: c.GroupDelay, InFlight: c.InFlight, MaxPending: c.MaxPending, MaxPendingBytes: c.MaxPendingBytes,
		LeaderWait: c.LeaderWait, WriteTimeout: c.WriteTimeout, LevelOf: c.LevelOf,
	}
}

// Validate returns everything that is wrong.
func (c *Config) Validate() error {
	var p decision.Problems
	validateID(&p, "node_id", c.NodeID)
	if c.DataDir == "" {
		p.Addf("data_dir", "must be a directory")
	}
	c.validateNetwork(&p)
	c.validateTimes(&p)
	c.validateSizes(&p)
	return p.Err()
}

func (c *Config) validateNetwork(p *decision.Problems) {
	if c.Listen != "" {
		if _, _, err := net.SplitHostPort(c.Listen); err != nil {
			p.Addf("listen", "must be host:port, got %q", c.Listen)
		}
	}
	if c.Advertise != "" {
		validateAddress(p, "advertise", c.Advertise)
	}
	for i, a := range c.Join {
		validateAddress(p, fmt.Sprintf("join[%d]", i), a)
	}
	if len(c.Join) > 0 {
		if len(c.Peers) > 0 {
			p.Addf("join", "must be empty when there are peers: a node founds a cluster or joins one")
		}
		if c.Listen == "" && c.Transport == nil {
			p.Addf("listen", "must be host:port for a node that joins others")
		}
		if host, _, _ := net.SplitHostPort(c.Listen); c.Listen != "" && c.Advertise == "" && (host == "" || net.ParseIP(host).IsUnspecified()) {
			p.Addf("advertise", "must be an address that others can reach when listen is %q", c.Listen)
		}
	}
	for _, secret := range c.JoinSecrets {
		if len(secret) < nodeport.MinSecret {
			p.Addf("join_secret", "must have at least %d characters, got %d", nodeport.MinSecret, len(secret))
		}
	}
	seen := make(map[string]bool)
	for _, peer := range c.Peers {
		validateID(p, "peers", peer.ID)
		validateAddress(p, "peers", peer.Address)
		if seen[peer.ID] || seen[peer.Address] {
			p.Addf("peers", "must have each id and each address once, got %s=%s again", peer.ID, peer.Address)
		}
		seen[peer.ID], seen[peer.Address] = true, true
	}
	if len(c.Peers) > 0 && !slices.ContainsFunc(c.Peers, func(peer Peer) bool { return peer.ID == c.NodeID }) {
		p.Addf("peers", "must include this node, %q", c.NodeID)
	}
	if len(c.Peers) > 1 && c.Listen == "" && c.Transport == nil {
		p.Addf("listen", "must be host:port when there are peers")
	}
}

func validateID(p *decision.Problems, path, id string) {
	if !members.ValidID(id) {
		p.Addf(path, "must be 1 to %d letters, digits, '.', '-' and '_', got %q", members.MaxIDLength, id)
	}
}

// validateAddress notes an address that others cannot dial.
func validateAddress(p *decision.Problems, path, address string) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || port == "" || port == "0" {
		p.Addf(path, "must be host:port, got %q", address)
	} else if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		p.Addf(path, "must be an address that others can reach, got %q", address)
	}
}

// PlainAddress returns an address outside this machine that the node port would use without
// TLS; empty: there is none.
func (c *Config) PlainAddress() string {
	if c.TLS != nil {
		return ""
	}
	addresses := append([]string{c.Listen, c.Advertise}, c.Join...)
	for _, p := range c.Peers {
		addresses = append(addresses, p.Address)
	}
	for _, a := range addresses {
		if a == "" {
			continue
		}
		host, _, err := net.SplitHostPort(a)
		ip := net.ParseIP(host)
		if err != nil || host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return a
		}
	}
	return ""
}

// advertised is the address that others reach this node under; empty: none.
func (c *Config) advertised() string {
	if c.Advertise != "" {
		return c.Advertise
	}
	for _, p := range c.Peers {
		if p.ID == c.NodeID {
			return p.Address
		}
	}
	return ""
}

// minTimeout is the least that Raft takes.
const minTimeout = 5 * time.Millisecond

func (c *Config) validateTimes(p *decision.Problems) {
	atLeast := func(path string, got, want time.Duration) {
		if got < want {
			p.Addf(path, "must be at least %v, got %v", want, got)
		}
	}
	for _, t := range []struct {
		path string
		d    time.Duration
	}{{"heartbeat_timeout", c.HeartbeatTimeout}, {"election_timeout", c.ElectionTimeout}, {"leader_lease", c.LeaderLease}} {
		if t.d != 0 {
			atLeast(t.path, t.d, minTimeout)
		}
	}
	t := c.times(false)
	if t.election < t.heartbeat {
		p.Addf("election_timeout", "must be at least heartbeat_timeout, %v, got %v", t.heartbeat, t.election)
	}
	if t.lease > t.heartbeat {
		p.Addf("leader_lease", "must be at most heartbeat_timeout, %v, got %v", t.heartbeat, t.lease)
	}
	atLeast("write_timeout", c.WriteTimeout, minTimeout)
	atLeast("leader_wait", c.LeaderWait, time.Millisecond)
	atLeast("stall_timeout", c.StallTimeout, minTimeout)
	atLeast("nonvoter_patience", c.NonvoterPatience, 0)
	atLeast("snapshot_interval", c.SnapshotInterval, 0)
	atLeast("log_retention", c.LogRetention, 0)
	atLeast("snapshot_apply", c.SnapshotApply, time.Nanosecond)
	atLeast("group_delay", c.GroupDelay, 0)
}

func (c *Config) validateSizes(p *decision.Problems) {
	atLeast := func(path string, got, want uint64) {
		if got < want {
			p.Addf(path, "must be at least %d, got %d", want, got)
		}
	}
	atLeast("snapshot_entries", c.SnapshotEntries, 1)
	atLeast("snapshot_bytes", c.SnapshotBytes, 1)
	if least := 2 * c.SnapshotEntries; c.TrailingEntries < least {
		p.Addf("trailing_entries", "must be at least %d (twice snapshot_entries), got %d", least, c.TrailingEntries)
	}
	if c.RetainSnapshots < 2 {
		p.Addf("retain_snapshots", "must be at least 2, got %d", c.RetainSnapshots)
	}
	if c.GroupBytes < 0 || c.GroupBytes > MaxCommandBytes {
		p.Addf("group_bytes", "must be 0 to %d, got %d", MaxCommandBytes, c.GroupBytes)
	}
	if c.AppendEntries < 1 || c.AppendEntries > logstore.CachedRecords {
		p.Addf("append_entries", "must be 1 to %d, got %d", logstore.CachedRecords, c.AppendEntries)
	}
	if c.InFlight < 1 {
		p.Addf("in_flight", "must be at least 1, got %d", c.InFlight)
	}
	if c.MaxPending < 1 {
		p.Addf("max_pending", "must be at least 1, got %d", c.MaxPending)
	}
	if c.MaxPendingBytes < MaxCommandBytes {
		p.Addf("max_pending_bytes", "must be at least %d, the largest command, got %d", MaxCommandBytes, c.MaxPendingBytes)
	}
}

// electionTimes are Raft's timers.
type electionTimes struct{ heartbeat, election, lease time.Duration }

// times fills in the defaults. A node alone has nobody to wait for. Among others half a second
// tolerates a pause of the runtime or a busy machine, and still replaces a lost leader within
// three.
func (c *Config) times(alone bool) electionTimes {
	t := electionTimes{c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLease}
	if t.heartbeat == 0 {
		t.heartbeat = 500 * time.Millisecond
		if alone {
			t.heartbeat = 10 * time.Millisecond
		}
	}
	if t.election == 0 {
		t.election = t.heartbeat
	}
	if t.lease == 0 {
		t.lease = max(t.heartbeat*4/5, minTimeout)
	}
	return t
}
