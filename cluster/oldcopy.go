package cluster

import (
	"context"
	"strconv"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/cluster/witness"
	"github.com/praetor-engine/praetor/internal/decision"
)

// A node that runs on an older copy of its data directory must not vote. Package witness has
// the rules.

// openWitness reads what this node remembers of its peers.
func (n *Node) openWitness() {
	marks, err := n.dir.PeerMarks.Read()
	if err != nil {
		n.log.Warn().Err(err).Msg("what this node knew of the others' progress is lost; it asks them again")
	}
	n.witness = witness.New(n.cfg.NodeID, witness.Mark{Data: n.dir.Owner.Incarnation, Index: n.dir.Start.Last}, marks)
}

// exchangeNotes talks to every other voter. One that does not answer delays no other.
func (n *Node) exchangeNotes() {
	ctx, cancel := n.untilStop()
	defer cancel()
	var busy sync.Map // ids
	for runs := true; runs; runs = n.pause(memberPoll) {
		for _, s := range n.raft.GetConfiguration().Configuration().Servers {
			if s.Suffrage != raft.Voter || string(s.ID) == n.cfg.NodeID {
				continue
			}
			if _, is := busy.LoadOrStore(s.ID, true); !is {
				n.work.Go(func() { n.exchangeNote(ctx, s); busy.Delete(s.ID) })
			}
		}
		if n.witness.Old() && !n.Stale() && n.Barrier(ctx) == nil {
			n.witness.CaughtUp()
			n.log.Info().Msg("this node has again what its older copy lacked, and votes")
		}
	}
}

func (n *Node) exchangeNote(ctx context.Context, s raft.Server) {
	peer := string(s.ID)
	b, err := n.links.Ask(ctx, peer, string(s.Address), nodeport.OpWitness, n.noteFor(peer))
	switch {
	case err == nil:
		_ = n.hearNote(peer, b) // a peer whose answer cannot be read stays unheard
	case decision.KindOf(err) == decision.KindBadRequest: // an older build
		n.witness.Hear(peer, witness.Note{})
	}
}

func (n *Node) noteFor(peer string) []byte {
	return n.witness.Tell(peer, max(n.AppliedIndex(), n.dir.HighWater.Index()), n.logEnd()).Encode()
}

func (n *Node) hearNote(peer string, b []byte) error {
	note, err := witness.DecodeNote(b)
	if err != nil || !n.knows(peer) {
		return err
	}
	if proof := n.witness.Hear(peer, note); proof != "" {
		n.log.Error().Msg(proof + "; it does not vote until it has caught up")
	}
	return nil
}

// logEnd returns the last entry. Raft has its term only in the statistics.
func (n *Node) logEnd() witness.End {
	stats := n.raft.Stats()
	number := func(name string) uint64 { v, _ := strconv.ParseUint(stats[name], 10, 64); return v }
	return witness.End{
		Term:  max(number("last_log_term"), number("last_snapshot_term")),
		Index: max(number("last_log_index"), number("last_snapshot_index")),
	}
}

// mayElect says whether this node may vote for a peer, or ask it for its vote.
func (n *Node) mayElect(candidate, peer string) bool {
	if n.witness.Old() {
		return n.witness.MayElect(candidate, n.logEnd(), n.voters())
	}
	return n.caughtUp.Load() || n.witness.Heard(peer) || n.raft.LastIndex() == 0 // a founder knows no members yet
}

// StartedOld says whether this node started from an older copy of its data directory. That is known
// when it leads or has heard the leader's note.
func (n *Node) StartedOld() (old, known bool) {
	leader, _ := n.Leader()
	known = leader == n.cfg.NodeID || n.witness.Heard(leader) // first: the note may come in between
	old = n.witness.StartedOld()
	return old, known || old
}
