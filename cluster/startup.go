package cluster

import (
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/raftlogger"
	"github.com/praetor-engine/praetor/internal/decision"
)

// openStores opens the data directory and chooses what to start from.
func (n *Node) openStores() (datadir.Start, error) {
	d, err := datadir.Open(n.cfg.DataDir, datadir.Options{
		NodeID: n.cfg.NodeID, FoundsAlone: n.cfg.foundsAlone(), Retain: n.cfg.RetainSnapshots, Progress: n.cfg.Progress,
		Visible: n.AppliedIndex, Fail: n.fail,
	}, n.log)
	if err != nil {
		return datadir.Start{}, err
	}
	n.onClose(d.Close)
	n.dir = d
	n.openWitness()
	d.Log.OnWrite = n.logWrites.Add
	if err := n.cfg.checkPeers(&d.Start, n.log); err != nil {
		return datadir.Start{}, err
	}
	return d.Start, n.rememberReplica()
}

// rememberReplica makes JoinNonvoter last until Join gives the node a vote: a flag that is
// forgotten must not change the quorum. The log cannot say it, as a future voter catches up
// without a vote too.
func (n *Node) rememberReplica() error {
	voter := slices.ContainsFunc(n.dir.Start.Membership.Servers, func(s raft.Server) bool {
		return string(s.ID) == n.cfg.NodeID && s.Suffrage == raft.Voter
	})
	if n.dir.Start.Last > 0 && !voter && n.dir.Owner.Replica() && !n.cfg.JoinNonvoter {
		n.cfg.JoinNonvoter = true
		n.log.Warn().Msg("this node was started with --join-nonvoter before, and stays without a vote; praetor cluster join ID ADDRESS gives it one")
	}
	return n.dir.Owner.SetReplica(n.cfg.JoinNonvoter)
}

// start brings the machine and Raft up.
func (n *Node) start(from datadir.Start, m Machine) error {
	alone := n.cfg.alone(&from)
	if !alone {
		n.dir.Log.CacheRecords()
	}
	trans, local, err := n.openTransport()
	if err != nil {
		return err
	}
	store := &logstore.Watchdog{LogStore: n.dir.Log, Stable: n.dir.Log, Limit: n.cfg.StallTimeout, Stalled: n.storeStalled, Passed: n.storePassed,
		LogFull: n.logFull, TermFull: n.termFull, HasRoom: n.logHasRoom, CheckRoom: n.checkRoom}
	if n.cfg.faults != nil {
		store.LogStore = n.cfg.faults(n.dir.Log)
	}
	rc := n.raftConfig(alone)
	if from.Last == 0 {
		if err := n.begin(rc, store, trans, local); err != nil {
			return errors.Join(fmt.Errorf("found the cluster: %w", err), closeTransport(trans))
		}
	}
	if from.Snapshot == "" {
		if err := m.Restore(nil); err != nil {
			return errors.Join(fmt.Errorf("restore the empty state: %w", err), closeTransport(trans))
		}
	}
	n.work.Go(n.visible.Run)
	n.raft, err = raft.NewRaft(rc, n.fsm, store, store, n.dir.Snapshots, trans)
	if err != nil {
		// Raft only says that no snapshot could be restored; the machine said why.
		return errors.Join(fmt.Errorf("start Raft: %w", err), n.Err(), closeTransport(trans))
	}
	// Only the future of the first Shutdown waits for Raft to end.
	shutdown := sync.OnceValue(n.raft.Shutdown)
	n.shutdown.Store(&shutdown)
	n.onClose(func() error { return shutdown().Error() })
	if err := n.Err(); err != nil {
		return err // the node failed before shutdown was there to call
	}
	n.dir.Snapshots.ShowAll.Store(true)
	n.observeLeaders()
	if n.net != nil {
		n.startPort()
	}
	n.work.Go(n.watchLeadership)
	n.work.Go(n.watchClock)
	n.work.Go(n.housekeep)
	n.work.Go(n.queue.Run)
	return nil
}

func closeTransport(t raft.Transport) error {
	if c, ok := t.(raft.WithClose); ok {
		return c.Close()
	}
	return nil
}

// begin prepares an empty log. A node alone founds its cluster here; several do
// it when all of them run, see founding.go. Raft stores a term before the first
// entry, and after a crash between the two refuses to write the entry. That term
// is the only one without an election, so it can be taken back.
func (n *Node) begin(rc *raft.Config, store *logstore.Watchdog, trans raft.Transport, local raft.ServerAddress) error {
	term, err := n.dir.Log.Term()
	if err == nil && term == 1 {
		err = n.dir.Log.SetTerm(0)
	}
	if err != nil {
		return err
	}
	switch {
	case !n.cfg.foundsAlone():
		return nil
	case !n.dir.Owner.FoundsAlone: // it would begin a second cluster
		return decision.Errorf(decision.KindInternal, "%s belongs to a member of a cluster that has no log yet; start it with the --peers or --join that it had", n.cfg.DataDir)
	}
	return raft.BootstrapCluster(rc, store, store, n.dir.Snapshots, trans, datadir.FoundingMembers(n.cfg.NodeID, n.cfg.Peers, local))
}

// foundsAlone says that with an empty directory this node founds a cluster of its
// own.
func (c *Config) foundsAlone() bool { return len(c.Join) == 0 && len(c.Peers) < 2 }

// commitTimeout is how soon an idle leader sends its followers what is committed, and so how
// far their reads lag behind the last write.
const commitTimeout = 20 * time.Millisecond

func (n *Node) raftConfig(alone bool) *raft.Config {
	t := n.cfg.times(alone)
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(n.cfg.NodeID)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = t.heartbeat, t.election, t.lease
	c.CommitTimeout = commitTimeout
	c.MaxAppendEntries = n.cfg.AppendEntries
	c.TrailingLogs = n.cfg.TrailingEntries
	// Raft counts entries only, and looks at random times: housekeep decides.
	c.SnapshotThreshold = math.MaxUint64
	c.SnapshotInterval = 365 * 24 * time.Hour
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true
	c.Logger = raftlogger.New(n.log, alone)
	return c
}

// alone says whether the node is the only member for as long as it runs: nobody can join a
// node without a port.
func (c *Config) alone(from *datadir.Start) bool {
	if c.Listen != "" || c.Transport != nil {
		return false
	}
	if from.Last > 0 {
		return len(from.Membership.Servers) <= 1
	}
	return len(c.Peers) <= 1
}

// checkPort warns when this node listens on another port than its peers call. That is mostly a
// typing error, but right behind NAT or a proxy.
func (c *Config) checkPort(log zerolog.Logger) {
	_, listens, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return // it has no listener of its own
	}
	for _, p := range c.Peers {
		if _, called, _ := net.SplitHostPort(p.Address); p.ID == c.NodeID && called != listens {
			log.Warn().Str("listen", c.Listen).Str("configured", p.Address).
				Msg("--raft-listen has another port than this node's address in --peers: correct one of them, unless NAT or a proxy forwards the port")
		}
	}
}

// checkPeers compares the configuration with the members in the log, which count. A node that
// was started without its peers listens at the address that they know.
func (c *Config) checkPeers(from *datadir.Start, log zerolog.Logger) error {
	c.checkPort(log)
	if from.Last == 0 {
		return nil
	}
	members := make(map[raft.ServerID]raft.ServerAddress)
	for _, s := range from.Membership.Servers {
		members[s.ID] = s.Address
		if s.Suffrage == raft.Voter && string(s.ID) != c.NodeID && len(c.Join) == 0 && !slices.ContainsFunc(c.Peers, func(p Peer) bool { return p.ID == string(s.ID) }) {
			log.Warn().Str("member", string(s.ID)).Msg("a voter is not in --peers, and there is no --join: set one of them, or lost disks can make a second cluster")
		}
	}
	// A node without a port has its id for an address. After a restore or a first start without
	// the peers, each of them would lead a cluster of its own behind one balancer.
	if len(members) == 1 && string(members[raft.ServerID(c.NodeID)]) == c.NodeID && len(c.Peers) > 1 {
		return decision.Errorf(decision.KindConflict, "%s has a cluster of one node, and --peers names %d. If it is from a backup, empty it and restore with the same --peers on every node. "+
			"To add nodes to this one, start it with --raft-listen and without --peers, and the others with empty directories and --join", c.DataDir, len(c.Peers))
	}
	if len(members) > 1 && c.Listen == "" && c.Transport == nil {
		c.Listen = string(members[raft.ServerID(c.NodeID)])
		if c.Listen == "" || c.PlainAddress() != "" { // only the operator can permit that
			return decision.Errorf(decision.KindInternal, "this node has %d peers and must listen for them: start it with --raft-listen HOST:PORT; they know it at %q", len(members)-1, c.Listen)
		}
	}
	for _, p := range c.Peers {
		if a, ok := members[raft.ServerID(p.ID)]; !ok || string(a) != p.Address {
			log.Warn().Str("peer", p.ID).Str("configured", p.Address).Str("member", string(a)).
				Msg(fmt.Sprintf("a peer is configured with another address than the member in the log has, or is no member; the %d members in the log count", len(members)))
		}
	}
	return nil
}
