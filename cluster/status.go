package cluster

import (
	"encoding/hex"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/witness"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Member is a node of the cluster as this node knows it.
type Member struct {
	ID      string
	Address string
	Voter   bool
	Leader  bool
}

// Status is a look at the node, for people and monitoring.
type Status struct {
	NodeID        string
	Role          string // "leader", "follower", "candidate" or "stopped"
	Term          uint64 `metric:"term" help:"Raft's term: it grows with every election."`
	LeaderID      string `metric:"leader_known" help:"1 while this node knows a leader."`
	LeaderAddress string
	Members       []Member
	// Marks has, by id, the data of each member, and how far this node saw it apply the log; zero: not known.
	Marks         map[string]witness.Mark
	LastIndex     uint64 // of the log
	CommitIndex   uint64
	AppliedIndex  uint64 `metric:"applied_index" help:"Log index up to which everything is visible to reads."`
	SnapshotIndex uint64 // of the newest snapshot; 0: none
	HighWater     uint64 // recorded as applied
	// LastContact is how long ago the leader was heard; zero on the leader,
	// negative when never.
	LastContact time.Duration `metric:"leader_contact_seconds" help:"How long ago this node heard the leader; 0 on the leader, -1 before the first time."`
	Pending     int           // proposals not finished
	Entries     uint64        `metric:"log_entries_proposed_total" help:"Log entries this node proposed."`
	Commands    uint64        `metric:"log_commands_proposed_total" help:"Commands in the log entries this node proposed."`
	Ready       bool
	Problem     string // why it is not ready
	Level       uint8
	LevelsAhead int `metric:"build_levels_ahead" help:"How many levels the build of this node is ahead of the log: above 0 while a member has an older build or does not answer, and in the rollback window."`
	Version     string
	Cluster     string // the cluster's id; empty: not known
	// ClockSkew is how far this node's clock is ahead of what most voters' clocks say,
	// or on a node alone of the log's time.
	ClockSkew time.Duration `metric:"clock_skew_seconds" help:"How far the clock of this node is ahead of most nodes' clocks, on a node alone of the log's time; below 0: behind."`
	// LogAhead is a fact on every node. A log that seems behind may only have had no entry since this node started.
	LogAhead time.Duration `metric:"log_ahead_seconds" help:"How far the log's time is ahead of most nodes' clocks, if by more than a minute; else 0. On a node alone see clock_skew_seconds."`
	DiskFull bool          `metric:"disk_full" help:"1 while the disk with the log is full: the node takes no writes."`

	SnapshotsFail bool `metric:"snapshots_failing" help:"1 if the last snapshot or rewrite of the log failed: the log grows, and erased data stays in it."`

	Claimed bool `metric:"other_cluster" help:"1 while a node calls this one as a member of another cluster, or this node refuses writes after such a call."`
	// ClockSteps is how far the log's time has followed steps of the clocks, in sum:
	// time that does not count for lifetimes.
	ClockSteps time.Duration `metric:"clock_steps_seconds" help:"How far the log's time has followed steps of the clocks, downtime among them: it does not count for what is stored for a time."`

	LeaderChanges uint64           `metric:"leader_changes_total" help:"Leaders that this node has seen come since its start."`
	LogWrites     commit.Durations // appends to the log of this node, with their fsync
	Commits       commit.Durations // entries that this node proposed, until their effects were visible here
	SnapshotTime  time.Time        `metric:"snapshot_timestamp_seconds" help:"When the newest snapshot on this node was taken, Unix time; 0: there is none."`
	SnapshotBytes int64            `metric:"snapshot_bytes" help:"Size of the newest snapshot on this node, in bytes."`
	LogRewritten  time.Time        `metric:"log_rewritten_timestamp_seconds" help:"When this node last rewrote its log for --log-retention, or first started with it, Unix time; 0: there is no limit."`
	DiskBytes     uint64           `metric:"disk_bytes" help:"Size of the disk with the data directory, in bytes."`
	DiskFree      uint64           `metric:"disk_free_bytes" help:"Free bytes of the disk with the data directory."`
	InodesShort   bool             `metric:"disk_inodes_short" help:"1 if that disk has room for fewer than 1000 more files, and for less than a tenth of all."`
}

var roles = map[raft.RaftState]string{
	raft.Leader: "leader", raft.Follower: "follower", raft.Candidate: "candidate", raft.Shutdown: "stopped",
}

// Status describes the node.
func (n *Node) Status() Status {
	leader, leaderAddress := n.Leader()
	s := Status{
		NodeID: n.cfg.NodeID, Role: roles[n.raft.State()], Term: n.raft.CurrentTerm(),
		LeaderID: leader, LeaderAddress: leaderAddress,
		LastIndex: n.raft.LastIndex(), CommitIndex: n.raft.CommitIndex(), AppliedIndex: n.AppliedIndex(),
		HighWater: n.dir.HighWater.Index(), LastContact: -1,
		LevelsAhead:   int(n.cfg.Level) - int(n.Level()),
		DiskFull:      n.full.is.Load(),
		SnapshotsFail: n.snapshotFailed.Load() || n.renewalFailed.Load(),
		ClockSkew:     millis(n.clock.skew.Load()), ClockSteps: millis(n.fsm.Time().Steps),
		LogAhead:      n.logAhead(),
		LeaderChanges: n.leaderChanges.Load(), LogWrites: n.logWrites.Read(), Commits: n.commits.Read(),
	}
	s.Marks = n.witness.Marks(n.knows)
	for _, m := range n.raft.GetConfiguration().Configuration().Servers {
		id := string(m.ID)
		s.Marks[id] = witness.Mark{Data: n.fsm.Roster().Get(id).Incarnation, Index: s.Marks[id].Index}
		s.Members = append(s.Members, Member{
			ID: id, Address: string(m.Address),
			Voter: m.Suffrage == raft.Voter, Leader: id == leader,
		})
	}
	if infos, err := n.dir.Snapshots.Store.List(); err == nil && len(infos) > 0 {
		s.SnapshotIndex = infos[0].Index
		s.SnapshotTime, s.SnapshotBytes = time.UnixMilli(infos[0].Manifest.CreatedMS), infos[0].Manifest.Size()
	}
	if at := n.renewed.Load(); at != 0 {
		s.LogRewritten = time.UnixMilli(at)
	}
	s.DiskBytes, s.DiskFree = logstore.Space(n.cfg.DataDir)
	s.InodesShort = logstore.InodesShort(n.cfg.DataDir)
	if last := n.raft.LastContact(); s.Role == "leader" {
		s.LastContact = 0
	} else if !last.IsZero() {
		s.LastContact = time.Since(last)
	}
	if err := n.Ready(); err != nil {
		s.Problem = decision.Message(err)
	}
	s.Ready, s.Level, s.Version = s.Problem == "", n.cfg.Level, n.cfg.Version
	if c := n.dir.Owner.Cluster(); c.Known() {
		s.Cluster = hex.EncodeToString(c[:])
	}
	s.Claimed = n.claim().Recent() || n.caughtUp.Load() && n.checkClaim() != nil
	s.Pending, s.Entries, s.Commands = n.queue.Status()
	return s
}

// Leader returns the leader as this node knows it, empty when it knows none.
func (n *Node) Leader() (id, address string) {
	a, i := n.raft.LeaderWithID()
	return string(i), string(a)
}

// IsLeader says whether this node leads, as far as it knows.
func (n *Node) IsLeader() bool { return n.raft.State() == raft.Leader }

// Stale says that no leader is known: what this node answers may be old.
func (n *Node) Stale() bool {
	id, _ := n.Leader()
	return id == ""
}

// Outdated says that others may have writes that this node does not get: it is Stale, it lags, or its
// disk is full and there are others, or it has not caught up since.
func (n *Node) Outdated() bool {
	return n.Stale() || n.lags() || n.leftBehind() || n.full.is.Load() && len(n.raft.GetConfiguration().Configuration().Servers) > 1
}

// Ready returns nil when the node can take writes: it knows a leader and can connect to it, its log
// store answers, and it is Serving. The error says what is missing.
func (n *Node) Ready() error {
	if n.full.is.Load() {
		return &decision.Error{Kind: decision.KindUnavailable, Op: "cluster.Ready", Reason: ReasonDiskFull,
			Msg: "the disk is full: no writes until there is room"}
	}
	if n.stalls.Load() > 0 {
		return decision.Errorf(decision.KindUnavailable, "the disk with the log has not answered for %v", n.cfg.StallTimeout)
	}
	if n.IsLeader() && n.raft.CommitIndex() < n.stuck.Load() {
		return decision.Errorf(decision.KindUnavailable, "this node leads, but no majority has stored its entries for %v: look at the disks of the others", n.cfg.WriteTimeout)
	}
	if n.Stale() {
		return decision.Errorf(decision.KindUnavailable, "no leader is known%s", n.waitsFor())
	}
	if err := n.Serving(); err != nil {
		return err
	}
	if n.lags() {
		return errLag
	}
	return n.checkLeaderLink()
}

// Serving returns nil when reads can come from this node: it has not failed, and
// since its start it has caught up with what was committed when it first heard of
// a leader. It stays so when the leader is lost, but not when a majority goes on while its disk
// is full, nor in an empty cluster that is claimed (checkClaim). The error says what is missing.
func (n *Node) Serving() error {
	if err := n.Err(); err != nil {
		return &decision.Error{Kind: decision.KindUnavailable, Op: "cluster.Serving", Msg: "the node has stopped: " + err.Error(), Err: err}
	}
	if n.leftBehind() {
		return logentry.Unavailable(ReasonDiskFull, nil, "the others went on while its disk was full: it has applied index %d of %d, and catches up when there is room", n.AppliedIndex(), n.full.ahead.Load())
	}
	if n.caughtUp.Load() {
		return n.checkClaim()
	}
	target := n.target()
	if target == 0 {
		return decision.Errorf(decision.KindUnavailable, "no leader has said yet what is committed%s", n.waitsFor())
	}
	if at := n.AppliedIndex(); at < target {
		return decision.Errorf(decision.KindUnavailable, "has applied index %d, catching up to %d", at, target)
	}
	if !n.recorded() {
		return decision.Errorf(decision.KindUnavailable, "the log does not have the identity of this node's data yet")
	}
	n.caughtUp.Store(true)
	return n.checkClaim()
}

// recorded says that the log has this node's incarnation, if there are other members. If the
// node was removed before that, its id could never come back: no member could distinguish new
// data from the old.
func (n *Node) recorded() bool {
	return n.fsm.Roster().Get(n.cfg.NodeID).Incarnation.Known() || len(n.raft.GetConfiguration().Configuration().Servers) < 2
}

// waitsFor is why this node is not a member yet, as the end of a message.
func (n *Node) waitsFor() string {
	if c := n.certificates; c != nil && time.Now().After(c.Current().Expires) {
		return ": the certificate of its node port, or the CA, expired at " + c.Current().Expires.UTC().Format(time.RFC3339) + "; renew it"
	}
	if n.witness.Old() {
		return ": " + n.witness.Problem(n.voters())
	}
	if waits := n.waits.Load(); waits != nil {
		return ": " + *waits
	}
	return ""
}

// target is the index to catch up with after the start; 0: not known. A leader's
// own barrier comes after everything committed before its term.
func (n *Node) target() uint64 {
	if b := n.barrier.Load(); b > 0 {
		return b
	}
	if n.net != nil {
		return n.net.FirstCommitted()
	}
	return 0
}

// voters returns their ids.
func (n *Node) voters() (ids []string) {
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}

// DiskReserve returns how many bytes the log leaves free on a directory's disk; 0: not known.
func DiskReserve(dir string) uint64 {
	size, _ := logstore.Space(dir)
	return logstore.Reserve(size)
}
