package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Several nodes found a cluster once each of them has answered that it is empty. A majority
// is not enough: two of three nodes that lost their disks look like two of three new ones.
// They would found a second cluster, without the data of the third.
//
// The founder with the lowest id asks the others, binds them to the new cluster, and writes
// the first entry of the log. A node has no vote until it is bound to a new cluster or
// accepted by a running one.

// founding is the request of one founder to another.
type founding struct {
	founders string              // see foundersOf
	data     members.Incarnation // of the asking node
	cluster  members.ClusterID   // to bind the node to; zero: the question is only whether it is empty
}

func (f *founding) encode() []byte {
	return slices.Concat(wire.AppendString(nil, f.founders), f.data[:], f.cluster[:])
}

func decodeFounding(b []byte) (f founding, err error) {
	r := wire.NewReader(string(b))
	f.founders = r.String()
	if r.Len() != len(f.data)+len(f.cluster) {
		r.Fail("ids have %d bytes, want %d", r.Len(), len(f.data)+len(f.cluster))
	}
	ids := r.Rest()
	copy(f.cluster[:], ids[min(len(ids), copy(f.data[:], ids)):])
	return f, r.Close()
}

// foundersOf is the configured list of peers, sorted.
func foundersOf(peers []Peer) string {
	var list []string
	for _, p := range peers {
		list = append(list, p.ID+"="+p.Address)
	}
	slices.Sort(list)
	return strings.Join(list, ",")
}

// empty says whether this node has no log and has never voted.
func (n *Node) empty() bool { return n.raft.LastIndex() == 0 && n.raft.CurrentTerm() == 0 }

// answerFounder returns nil when this node can found a cluster with the peer, and binds it to
// the cluster in the request.
func (n *Node) answerFounder(payload []byte, peer string) error {
	f, err := decodeFounding(payload)
	if err != nil {
		return decision.Errorf(decision.KindBadRequest, "founding: %v", err)
	}
	if !n.empty() {
		if why := n.checkData(peer, f.data); why != members.Accepted {
			return decision.Errorf(decision.KindForbidden, "%s", why)
		}
		return decision.Errorf(decision.KindConflict, "node %s has the data of a cluster", n.cfg.NodeID)
	}
	if own := foundersOf(n.cfg.Peers); f.founders != own {
		return decision.Errorf(decision.KindBadRequest, "its peers are %q, those of node %s are %q; start all founders with the same --peers", f.founders, n.cfg.NodeID, own)
	}
	if !f.cluster.Known() {
		return nil
	}
	return n.dir.Owner.Accept(f.cluster)
}

// foundTimeout is how long a founder waits for the answers of the others.
const foundTimeout = 2 * time.Second

// found is one attempt of an empty founder to get into a cluster. A bound founder asks too:
// the cluster may have removed it before the first entry reached it.
func (n *Node) found(ctx context.Context) {
	first := slices.MinFunc(n.cfg.Peers, func(a, b Peer) int { return strings.Compare(a.ID, b.ID) })
	running, taken, missing := n.askFounders(ctx, members.ClusterID{})
	switch {
	case !n.empty():
	case running:
		n.askToJoin(ctx, true)
	case len(taken) > 0:
		n.waitFor("%s", strings.Join(taken, "; "))
	case len(missing) > 0:
		n.waitFor("waiting for all founders to answer: %s", strings.Join(missing, "; "))
	case first.ID != n.cfg.NodeID:
		n.waitFor("waiting for node %s to found the cluster", first.ID)
	default:
		if err := n.foundNow(ctx); err != nil {
			n.waitFor("the cluster cannot be founded: %v", err)
		}
	}
}

// foundNow binds all founders and writes the first entry. This node binds itself last: after a
// crash before that, the founding begins again.
func (n *Node) foundNow(ctx context.Context) error {
	cluster := members.NewClusterID()
	if running, taken, missing := n.askFounders(ctx, cluster); running || len(taken)+len(missing) > 0 {
		return errors.New("not all founders answer and are empty: " + strings.Join(append(taken, missing...), "; "))
	}
	if err := n.dir.Owner.Accept(cluster); err != nil {
		return err
	}
	n.log.Info().Int("founders", len(n.cfg.Peers)).Msg("founding the cluster")
	return n.await(ctx, "found the cluster", func() raft.Future { return n.raft.BootstrapCluster(datadir.FoundingMembers("", n.cfg.Peers, "")) })
}

// askFounders asks all other founders whether they are empty, or binds them. running: one of
// them has data. taken: those that know this node's id with other data. missing: those that
// did not answer.
func (n *Node) askFounders(ctx context.Context, cluster members.ClusterID) (running bool, taken, missing []string) {
	ctx, cancel := context.WithTimeout(ctx, foundTimeout)
	defer cancel()
	f := founding{foundersOf(n.cfg.Peers), n.dir.Owner.Incarnation, cluster}
	errs := make([]error, len(n.cfg.Peers))
	var wg sync.WaitGroup
	for i, p := range n.cfg.Peers {
		if p.ID != n.cfg.NodeID {
			wg.Go(func() { _, errs[i] = n.links.Ask(ctx, p.ID, p.Address, nodeport.OpFound, f.encode()) })
		}
	}
	wg.Wait()
	for i, err := range errs {
		if err == nil {
			continue
		}
		text := fmt.Sprintf("node %s: %v", n.cfg.Peers[i].ID, reason(err))
		var refused *nodeport.RefusedError
		switch {
		case decision.KindOf(err) == decision.KindConflict:
			running = true
		case decision.KindOf(err) == decision.KindForbidden, errors.As(err, &refused) && refused.KnowsOther():
			taken = append(taken, text)
		default:
			missing = append(missing, text)
		}
	}
	return running, taken, missing
}

// claim returns the last call of a node that has this one as a member of another cluster, or nil.
func (n *Node) claim() *nodeport.Claim {
	if n.net == nil {
		return nil
	}
	return n.net.Port.Claim()
}

// hasData says whether this node has applied a command: only commands give the log a time.
func (n *Node) hasData() bool { return n.fsm.Time().At != 0 }

// checkClaim keeps a cluster empty that lost disks have probably founded. A cluster with data is
// never stopped. The node must have caught up, or its state only seems empty.
func (n *Node) checkClaim() error {
	if n.hasData() {
		return nil
	}
	c := n.claim()
	if c == nil {
		return nil
	}
	return logentry.Unavailable(ReasonOtherCluster, nil, "node %[1]s began a new, empty cluster, but node %[2]s has it as a member of another cluster (%[3]s). "+
		"If %[1]s lost its disk, stop it, empty its data directory, and start it with --join. If you want the new cluster, stop %[2]s and restart %[1]s", n.cfg.NodeID, c.From, c.Cluster)
}

// waitFor records why this node is not a member yet, and logs it when it changes.
func (n *Node) waitFor(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if old := n.waits.Swap(&text); old == nil || *old != text {
		n.log.Warn().Msg(text)
	}
}

// reason is the part of an error for people.
func reason(err error) string {
	var refused *nodeport.RefusedError
	if errors.As(err, &refused) {
		return refused.Error()
	}
	return decision.Message(err)
}
