package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Join makes a running node a member: first without a vote, then, when it has
// caught up, with one if voter. It may be called on any node, and repeated. The
// joining node must answer at its address under its id, with the state of no
// other cluster. A ctx that ends while it catches up leaves it without a vote.
func (n *Node) Join(ctx context.Context, p Peer, voter bool) error {
	j := joinRequest{peer: p, voter: voter}
	_, err := n.onLeader(ctx, nodeport.OpJoin, j.encode())
	return err
}

// Remove removes a node from the cluster. Its data can never come back; its id can, with an
// empty data directory. It may be called on any node, and repeated. A leader steps down before
// it is removed. The removed node stops and says why. A voter that the quorum needs is not removed.
func (n *Node) Remove(ctx context.Context, id string) error {
	// An attempt whose answer was lost is repeated, and the id may be back by then. So the
	// request names the data that the id has now.
	what := id
	if n.Barrier(ctx) == nil {
		if e := n.fsm.Roster().Get(id); e.Status == members.Member && e.Incarnation.Known() {
			what = members.FormerKey(id, e.Incarnation)
		}
	}
	_, err := n.onLeader(ctx, nodeport.OpRemove, []byte(what))
	return err
}

// TransferLeadership makes another voter the leader; an empty id: the most up-to-date one. It
// may be called on any node.
func (n *Node) TransferLeadership(ctx context.Context, id string) error {
	_, err := n.onLeader(ctx, nodeport.OpTransfer, []byte(id))
	return err
}

// joinRequest asks for a node to be made a member.
type joinRequest struct {
	peer  Peer
	voter bool
}

func (j *joinRequest) encode() []byte {
	b := wire.AppendString(nil, j.peer.ID)
	b = wire.AppendString(b, j.peer.Address)
	return wire.AppendBool(b, j.voter)
}

func decodeJoin(b []byte) (j joinRequest, err error) {
	r := wire.NewReader(string(b))
	j.peer.ID, j.peer.Address, j.voter = r.String(), r.String(), r.Bool()
	return j, r.Close()
}

// leadJoin is Join on the leader.
func (n *Node) leadJoin(ctx context.Context, j joinRequest) error {
	if !n.IsLeader() {
		return n.classify(raft.ErrNotLeader)
	}
	var problems decision.Problems
	validateID(&problems, "id", j.peer.ID)
	validateAddress(&problems, "address", j.peer.Address)
	if err := problems.Err(); err != nil {
		return err
	}
	if n.links == nil {
		return decision.Errorf(decision.KindBadRequest, "node %s has no node port; start it with one before others join", n.cfg.NodeID)
	}
	if err := n.introduceJoiner(ctx, j.peer); err != nil {
		return err
	}
	if err := n.addNonvoter(ctx, j.peer); err != nil || !j.voter {
		return err
	}
	return n.promote(ctx, j.peer)
}

// introduceJoiner makes sure that the joining node answers under its id, and writes into the
// log which data the id stands for from now on.
func (n *Node) introduceJoiner(ctx context.Context, p Peer) error {
	if p.ID == n.cfg.NodeID { // its own address has changed
		return nil
	}
	conn, err := n.links.To(p.ID, p.Address)
	if err != nil {
		var refused *nodeport.RefusedError
		if errors.As(err, &refused) {
			return &decision.Error{Kind: decision.KindConflict, Op: "cluster.Join", Msg: refused.Error(), Err: err}
		}
		return &decision.Error{Kind: decision.KindUnavailable, Op: "cluster.Join", Err: err,
			Msg: fmt.Sprintf("node %s cannot be reached at %s; start it, or correct its address", p.ID, p.Address)}
	}
	n.net.Heard(raft.ServerID(p.ID)) // removeLostReplicas may look before its first heartbeat
	if e := n.fsm.Roster().Get(p.ID); e.Incarnation == conn.Peer.Incarnation && e.Incarnation.Known() {
		return nil
	}
	return n.announce(ctx, p.ID, conn.Peer.Incarnation)
}

// announce writes into the log which data a node id stands for.
func (n *Node) announce(ctx context.Context, id string, i members.Incarnation) error {
	entry := logentry.Encode(nil, logentry.Header{Kind: logentry.KindMember}, members.EncodeRecord(id, i))
	_, results, err := n.appendAndWait(ctx, entry)
	if err != nil {
		return err
	}
	if refused, ok := results[0].(error); ok {
		return refused
	}
	return nil
}

// addNonvoter makes a node a member without a vote, unless it is being removed: the change
// applies only to the membership that was read here.
func (n *Node) addNonvoter(ctx context.Context, p Peer) error {
	id, address := raft.ServerID(p.ID), raft.ServerAddress(p.Address)
	seen := n.fsm.Configured() // before the membership; Raft's Index() is always 0
	servers := n.raft.GetConfiguration().Configuration().Servers
	at := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == id })
	if at < 0 {
		if n.fsm.Roster().Get(p.ID).Status == members.Member {
			return logentry.Retry(nil, "node %s is being removed", p.ID)
		}
		err := n.change(ctx, "add "+p.ID, func() raft.Future { return n.raft.AddNonvoter(id, address, seen, n.cfg.WriteTimeout) })
		if err == nil && n.cfg.Joined != nil {
			n.cfg.Joined(p)
		}
		return err
	}
	s := servers[at]
	if s.Address == address {
		return nil
	}
	if err := n.checkMove(ctx, p.ID, string(s.Address), p.Address); err != nil {
		return err
	}
	if s.Suffrage == raft.Voter { // it has moved
		return n.change(ctx, "change the address of "+p.ID, func() raft.Future { return n.raft.AddVoter(id, address, seen, n.cfg.WriteTimeout) })
	}
	return n.change(ctx, "change the address of "+p.ID, func() raft.Future { return n.raft.AddNonvoter(id, address, seen, n.cfg.WriteTimeout) })
}

// twoProcesses begins the refusal of a copy. The copy knows it by these words, also from an older build.
const twoProcesses = "two processes run as node"

// checkMove refuses another address for a member when one process answers there and another one
// still answers at the address before: a machine was copied with its data. Each copy would get a
// part of the log, and the leader would count both as one voter.
func (n *Node) checkMove(ctx context.Context, id, from, to string) error {
	var copied bool
	if id == n.cfg.NodeID { // it asks for the address that it has, if it is the one that asks
		own := n.advertised()
		copied = own != "" && own != to
	} else {
		ctx, cancel := context.WithTimeout(ctx, peersTimeout)
		defer cancel()
		before, now := n.processAt(ctx, id, from), n.processAt(ctx, id, to)
		if before != 0 && now == 0 {
			return logentry.Unavailable("", nil, "node %s runs at %s, and cannot be reached at %s; it keeps its address", id, from, to)
		}
		copied = before != 0 && before != now
	}
	if !copied {
		return nil
	}
	return decision.Errorf(decision.KindConflict, twoProcesses+" %s with the same data, at %s and %s: stop the copy, empty its data directory, and give it an id of its own", id, from, to)
}

// refuseCopy stops this node if another process answers as this node at the address that this
// one gives to others: the machine was copied with its data, and the others would take its
// requests for votes, and its log, for those of the original.
func (n *Node) refuseCopy() {
	if n.net.Port.Copied(peersTimeout) {
		n.fail(decision.Errorf(decision.KindConflict, "another process runs as node %s with the same data and answers at %s: this one is a copy; empty its data directory, and give it an id and an address of its own",
			n.cfg.NodeID, n.advertised()))
	}
}

// processAt returns the process that answers as a node at an address, 0 where none does.
func (n *Node) processAt(ctx context.Context, id, address string) uint64 {
	probe := nodeport.NewProbes(n.net.Port)
	defer probe.Close()
	conn, err := probe.To("", address)
	if err != nil || conn.Peer.From != id {
		return 0
	}
	var p PeerStatus
	if b, err := probe.Ask(ctx, "", address, nodeport.OpStatus, nil); err != nil || p.decode(b) != nil {
		return 0
	}
	return p.Process
}

const (
	// joinDistance is how far behind the leader's commit index a node may be and
	// still get a vote: an append or two.
	joinDistance = 64
	// joinPoll is how often a joining node is asked how far it has caught up.
	joinPoll = 20 * time.Millisecond
)

// promote gives a member its vote once it has caught up, at least to the entry that made it a
// member: before that it would not use the vote.
func (n *Node) promote(ctx context.Context, p Peer) error {
	added := n.raft.LastIndex() // or later; Raft does not say the index of its configuration
	tick := time.NewTicker(joinPoll)
	defer tick.Stop()
	var seen uint64
	for {
		seen = n.fsm.Configured()
		s, ok := n.server(p.ID)
		switch {
		case !n.IsLeader():
			return n.classify(raft.ErrNotLeader)
		case !ok:
			return decision.Errorf(decision.KindConflict, "node %s was removed while it caught up", p.ID)
		case s.Suffrage == raft.Voter:
			return nil
		}
		m := Member{ID: p.ID, Address: p.Address}
		status := n.peer(ctx, m)
		if status.Err == nil && status.AppliedIndex >= added && status.AppliedIndex+joinDistance >= n.raft.CommitIndex() {
			break
		}
		select {
		case <-tick.C:
		case <-n.stop:
			return logentry.Retry(logentry.ErrStopped, "the leader is stopping")
		case <-n.failed:
			return logentry.Retry(logentry.ErrStopped, "the leader has failed")
		case <-ctx.Done():
			return logentry.Unavailable("", ctx.Err(), "node %s is a member without a vote, and catches up: it has applied index %d of %d; repeat the request", p.ID, status.AppliedIndex, n.raft.CommitIndex())
		}
	}
	return n.change(ctx, "promote "+p.ID, func() raft.Future {
		return n.raft.AddVoter(raft.ServerID(p.ID), raft.ServerAddress(p.Address), seen, n.cfg.WriteTimeout)
	})
}

// leadRemove is Remove on the leader, of an id or of an id with its data.
func (n *Node) leadRemove(ctx context.Context, what string) error {
	if !n.IsLeader() {
		return n.classify(raft.ErrNotLeader)
	}
	id, _, _ := strings.Cut(what, "~")
	s, ok := n.server(id)
	e := n.fsm.Roster().Get(id)
	switch {
	case !ok && e.Status == members.Removed, what != id && what != members.FormerKey(id, e.Incarnation):
		return nil
	case !ok && e.Status == members.Member:
		return logentry.Retry(nil, "the removal of node %s is not committed yet; try again", id)
	case !ok:
		return decision.Errorf(decision.KindNotFound, "no member has the node id %q", id)
	case s.Suffrage == raft.Voter && len(n.voters()) == 1:
		return decision.Errorf(decision.KindConflict, "node %s is the only voter; the cluster would end", id)
	case s.Suffrage == raft.Voter:
		if err := checkQuorumWithout(id, n.Peers(ctx)); err != nil {
			return err
		}
	}
	if id == n.cfg.NodeID {
		if err := n.leadTransfer(ctx, ""); err != nil {
			return err
		}
		return logentry.Retry(nil, "node %s was the leader and is about to be removed by the next one", id)
	}
	return n.change(ctx, "remove "+id, func() raft.Future { return n.raft.RemoveServer(raft.ServerID(id), 0, n.cfg.WriteTimeout) })
}

// checkQuorumWithout refuses to remove a voter that answers, unless most of the other voters are
// ready. Raft uses a membership before it is committed: the writes would stop, and the removal
// would take effect whenever a quorum is back. A voter that does not answer helps no quorum.
func checkQuorumWithout(id string, peers []PeerStatus) error {
	var others int
	var missing []string
	for _, p := range peers {
		switch {
		case p.ID == id && p.Err != nil:
			return nil
		case p.ID != id && p.Voter:
			if others++; !p.Ready {
				missing = append(missing, p.ID)
			}
		}
	}
	if 2*len(missing) < others {
		return nil
	}
	return logentry.Unavailable("", nil, "node %s runs and was not removed, since writes would stop without it; not ready: %s. Bring these back, or remove them first", id, strings.Join(missing, ", "))
}

// leadTransfer is TransferLeadership on the leader.
func (n *Node) leadTransfer(ctx context.Context, id string) error {
	s, ok := n.server(id)
	switch {
	case !n.IsLeader():
		return n.classify(raft.ErrNotLeader)
	case id == n.cfg.NodeID:
		return nil
	case len(n.voters()) < 2:
		return logentry.Unavailable(logentry.ReasonCannotLead, nil, "there is no other voter to lead")
	case id == "":
		return n.change(ctx, "transfer the leadership", n.raft.LeadershipTransfer)
	case !ok || s.Suffrage != raft.Voter:
		return decision.Errorf(decision.KindBadRequest, "node id must be that of a voter, got %q", id)
	}
	// Raft refuses writes during a transfer. A second one to a voter that takes no entries ends
	// only when that voter takes them again.
	ask, cancel := context.WithTimeout(ctx, peersTimeout)
	defer cancel()
	if committed, p := n.raft.CommitIndex(), n.peer(ask, Member{ID: id, Address: string(s.Address)}); !p.Ready && !p.Successor || p.LastIndex+joinDistance < committed {
		// onLeader repeats this for a moment, so clients need not.
		return logentry.Unavailable(logentry.ReasonCannotLead, errors.Join(logentry.ErrRetry, p.Err),
			"node %s cannot lead now: it is down, not ready or behind, see praetor cluster status; the leader stays", id)
	}
	return n.change(ctx, "transfer the leadership", func() raft.Future { return n.raft.LeadershipTransferToServer(s.ID, s.Address) })
}

// change waits for a change of the members or the leader. What Raft refuses because it does not
// lead, or is busy with another change, may be tried again.
func (n *Node) change(ctx context.Context, what string, f func() raft.Future) error {
	err := n.await(ctx, what, f)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost),
		errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return logentry.Retry(err, "%s: the leader changed or is busy; try again", what)
	case strings.Contains(err.Error(), "configuration changed since"): // Raft has no variable for this error
		return logentry.Retry(err, "%s: the members changed meanwhile; try again", what)
	}
	return &decision.Error{Kind: decision.KindUnavailable, Op: "cluster", Msg: err.Error(), Err: err}
}

// errRemoved is wrapped by the failure of a node that was removed from its cluster.
var errRemoved = errors.New("no longer a member")

// memberRemoved is called for every removal, on the apply goroutine. A node whose id came back
// also applies the removal of the id's former data.
func (n *Node) memberRemoved(id string) {
	if id == n.cfg.NodeID && n.fsm.Roster().Check(id, n.dir.Owner.Incarnation) != members.RemovedData {
		return // earlier data with this id
	}
	n.log.Info().Str("member", id).Msg("node removed from the cluster")
	if id == n.cfg.NodeID && !n.dir.Owner.NoVote.Load() {
		n.fail(fmt.Errorf("%w: %s", errRemoved, members.RemovedData))
	}
}

// checkData says whether a node with this incarnation may be a member under id.
func (n *Node) checkData(id string, i members.Incarnation) members.Verdict {
	return n.dir.Log.Roster.Check(id, i, n.fsm.Roster())
}

// refusedAsRemoved is called when a member refuses this node as removed: the entry that removes
// a node is rarely sent to it. An empty node joins again.
func (n *Node) refusedAsRemoved(r *nodeport.RefusedError) {
	if !n.dir.Owner.NoVote.Load() {
		n.fail(fmt.Errorf("%w: %w", errRemoved, r))
	}
}

// rosterChanged gives this node its vote once the log says that its id stands for its data.
// From then on it does not vote for a candidate whose log ends before that entry, and so not
// for one that lacks what the id had acknowledged with other data.
func (n *Node) rosterChanged() error {
	n.dir.Log.Roster.Restored(n.fsm.Index(), n.fsm.Roster().All())
	if !n.dir.Owner.NoVote.Load() || n.fsm.Roster().Get(n.cfg.NodeID).Incarnation != n.dir.Owner.Incarnation {
		return nil
	}
	return n.dir.Owner.Accept(members.ClusterID{})
}

const (
	// memberPoll is how often a node checks whether it is a member; foundPoll how often a new
	// one does.
	memberPoll = 250 * time.Millisecond
	foundPoll  = 50 * time.Millisecond
	// joinTimeout bounds one request to join; it is repeated.
	joinTimeout = time.Minute
)

// maintainMembership joins the cluster, announces this node's data and address, and finds out
// that it was removed.
func (n *Node) maintainMembership() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-n.stop:
		case <-n.failed:
		case <-ctx.Done():
		}
		cancel()
	}()
	for ctx.Err() == nil {
		n.checkMembership(ctx)
		pause := memberPoll
		if n.empty() || !n.recorded() {
			pause = foundPoll
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

func (n *Node) checkMembership(ctx context.Context) {
	me, in := n.server(n.cfg.NodeID)
	joined := in && (me.Suffrage == raft.Voter || n.cfg.JoinNonvoter)
	switch {
	case n.empty() && len(n.cfg.Peers) > 1:
		n.found(ctx)
	case !in && n.fsm.Roster().Get(n.cfg.NodeID).Status == members.Member: // it is being removed
		n.probe(ctx)
	case !joined && (len(n.cfg.Join) > 0 || len(n.cfg.Peers) > 1):
		n.askToJoin(ctx, !n.cfg.JoinNonvoter)
	case in && n.advertised() != "" && string(me.Address) != n.advertised(): // it has moved
		n.askToJoin(ctx, me.Suffrage == raft.Voter)
	case in && !n.fsm.Roster().Get(n.cfg.NodeID).Incarnation.Known() && !n.Stale():
		err := n.announce(ctx, n.cfg.NodeID, n.dir.Owner.Incarnation)
		if decision.KindOf(err) == decision.KindConflict {
			n.fail(fmt.Errorf("%w: %w", errRemoved, err))
		}
	case n.Stale():
		n.probe(ctx)
	default:
		n.waits.Store(nil)
		n.learnCluster()
		n.removeLostReplicas(ctx)
	}
}

// removeLostReplicas has the leader remove members without a vote that have been down for long,
// such as replicas that were started for a busy day.
func (n *Node) removeLostReplicas(ctx context.Context) {
	patience, since := n.cfg.NonvoterPatience, n.leadsSince.Load()
	if patience == 0 || since == 0 || !n.IsLeader() || time.Since(time.UnixMilli(since)) < patience {
		return
	}
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter || time.Since(n.net.LastHeard(s.ID)) < patience {
			continue
		}
		n.log.Warn().Str("member", string(s.ID)).Dur("for", patience).Msg("removing a member without a vote that has been down for too long")
		if err := n.leadRemove(ctx, string(s.ID)); err != nil {
			n.log.Warn().Err(err).Str("member", string(s.ID)).Msg("member not removed; trying again")
		}
	}
}

// probe connects to the members: one that knows that this node was removed says so in the
// handshake, and nowhere else.
func (n *Node) probe(ctx context.Context) {
	var why []string
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if string(s.ID) == n.cfg.NodeID || ctx.Err() != nil {
			continue
		}
		err := n.net.Port.Greet(string(s.ID), string(s.Address))
		if refused := (*nodeport.RefusedError)(nil); errors.As(err, &refused) {
			why = append(why, refused.Error())
		}
	}
	if len(why) > 0 {
		n.waitFor("%s", strings.Join(why, "; "))
	}
}

// advertised is the address under which others can reach this node; empty: it listens on all
// addresses, and none is configured.
func (n *Node) advertised() string {
	var p decision.Problems
	a := n.net.Port.Addr().String()
	if validateAddress(&p, "advertise", a); p.Err() != nil {
		return ""
	}
	return a
}

// askToJoin asks the leader to make this node a member at its address. Without a known leader
// it asks the configured nodes and the known members, one after the other.
func (n *Node) askToJoin(ctx context.Context, voter bool) {
	j := joinRequest{peer: Peer{ID: n.cfg.NodeID, Address: n.advertised()}, voter: voter}
	if !n.Stale() {
		if _, err := n.onLeader(ctx, nodeport.OpJoin, j.encode()); err == nil {
			return
		}
	}
	addresses := slices.Clone(n.cfg.Join)
	for _, p := range n.cfg.Peers {
		if p.ID != n.cfg.NodeID {
			addresses = append(addresses, p.Address)
		}
	}
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if a := string(s.Address); string(s.ID) != n.cfg.NodeID && !slices.Contains(addresses, a) {
			addresses = append(addresses, a)
		}
	}
	var why []string
	for _, address := range addresses {
		err := n.askMember(ctx, address, j)
		if err == nil || ctx.Err() != nil {
			return
		}
		if strings.Contains(reason(err), twoProcesses) { // to ask again would succeed at the other's next restart
			n.fail(datadir.RememberCopy(n.cfg.DataDir, err))
			return
		}
		why = append(why, reason(err))
	}
	if len(why) == 0 {
		return // a node alone: there is nobody to ask
	}
	what := "no member has accepted this node yet"
	if _, in := n.server(n.cfg.NodeID); in {
		what = "no member has recorded this node's address yet"
	}
	n.waitFor("%s: %s", what, strings.Join(why, "; "))
}

func (n *Node) askMember(ctx context.Context, address string, j joinRequest) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	conn, err := n.links.To("", address)
	if err != nil {
		return err
	}
	if n.dir.Owner.NoVote.Load() { // a member that knows other data of this id says so, even without a leader
		f := founding{data: n.dir.Owner.Incarnation}
		if _, err := n.links.Ask(ctx, "", address, nodeport.OpFound, f.encode()); decision.KindOf(err) == decision.KindForbidden {
			return fmt.Errorf("node %s: %w", conn.Peer.From, err)
		}
	}
	if _, err = n.links.Ask(ctx, "", address, nodeport.OpJoin, j.encode()); err != nil {
		return err
	}
	return n.adoptCluster(conn.Peer.Cluster)
}

// learnCluster takes the cluster's id from the leader, on a member whose request to join got no answer.
func (n *Node) learnCluster() {
	id, address := n.Leader()
	if n.dir.Owner.Cluster().Known() || id == "" || id == n.cfg.NodeID {
		return
	}
	if conn, err := n.links.To(id, address); err == nil {
		_ = n.adoptCluster(conn.Peer.Cluster) // the next poll tries again
	}
}

// adoptCluster binds an empty node to the cluster that it joins.
func (n *Node) adoptCluster(c members.ClusterID) error {
	if !c.Known() || n.dir.Owner.Cluster().Known() {
		return nil
	}
	return n.dir.Owner.JoinCluster(c)
}
