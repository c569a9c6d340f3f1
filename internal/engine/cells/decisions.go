package cells

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/wire"
)

// From levelRejoined on, a piece of decisions may begin with rejoinedBegin and a uvarint: the log index up to
// which their node has rejoined the tenant's outcomes. It cannot go on while the tenant's writes wait. Rows
// keep their indexes in the new cluster, so the node that takes the decisions goes on from there.
const (
	levelRejoined = 16
	rejoinedBegin = '^' // no decision begins with it
)

// pieceOf returns one part of a tenant's decisions at this node, or a page of it. With the number 0 it has no index.
func pieceOf(s *pending.Store, progress *pending.Progress, number uint32, id string, part int, page *pending.Cursor) []byte {
	var head []byte
	if number != 0 {
		head = wire.AppendUvarint([]byte{rejoinedBegin}, progress.Rejoined().Of(number))
	}
	if piece := s.AppendTenant(head, id, part, page); len(piece) > len(head) {
		return piece
	}
	return nil
}

// readPiece returns the decisions of a piece and its index, which is the largest if it has none.
func readPiece(piece string, number uint32, id string) (all []pending.Moved, rejoined uint64, err error) {
	rejoined = math.MaxUint64
	if rest, ok := strings.CutPrefix(piece, string(rejoinedBegin)); ok {
		r := wire.NewReader(rest)
		if rejoined = r.Uvarint(); r.Err() != nil {
			return nil, 0, r.Err()
		}
		piece = r.Rest()
	}
	all, err = pending.ReadMoved(piece, number, id)
	return all, rejoined, err
}

// Answer answers another node.
func Answer(s *pending.Store, progress *pending.Progress, question []byte) ([]byte, error) {
	if question[0] == core.AskLost {
		return json.Marshal(unreported(progress))
	}
	r := wire.NewReader(string(question[1:]))
	if question[0] == core.AskMoving {
		part, id := r.Byte(), r.String()
		var number uint32
		if r.Len() > 0 {
			number = uint32(r.Uvarint())
		}
		if r.Len() == 0 {
			return pieceOf(s, progress, number, id, int(part), nil), r.Close()
		}
		page := pending.ReadCursor(&r)
		piece := pieceOf(s, progress, number, id, int(part), &page)
		return append(page.Append(nil), piece...), r.Close()
	}
	number, id := uint32(r.Uvarint()), r.String()
	if r.Err() != nil {
		return nil, r.Err()
	}
	all, rejoined, err := readPiece(r.Rest(), number, id)
	if err != nil {
		return nil, err
	}
	full := s.Take(all)
	progress.Rewind(number, rejoined)
	if full {
		return []byte(answerFull), nil
	}
	return nil, nil
}

// answerFull is the answer of a node that had no room for some decisions of a piece.
const answerFull = "full"

// Decisions calls write with the decisions of a tenant that wait for outcomes, on all nodes, and
// then with the losses of decisions. A node that does not answer is such a loss.
func (s *Cells) Decisions(ctx context.Context, id string, write func(piece []byte) error) error {
	t, err := s.Machine.Directory.Tenant(id)
	if err != nil {
		return err
	}
	var named []loss.Loss
	for _, member := range s.Node.Status().Members {
		losses, unanswered := s.unreportedAt(ctx, member.ID)
		var page pending.Cursor
		for part := 0; part < pending.Parts && unanswered == nil; {
			var all []byte
			if all, unanswered = s.decisionsAt(ctx, member.ID, &t, part, &page); unanswered == nil && len(all) > 0 {
				if err := write(s.plainIfJoined(ctx, &t, all)); err != nil {
					return err
				}
			}
			if page == (pending.Cursor{}) {
				part++
			}
		}
		if unanswered != nil {
			s.Log.Warn().Err(unanswered).Str("node", member.ID).Msg("a node does not answer; its decisions do not move with their tenant")
			losses = append(losses, s.LossOf(member.ID, s.pending.Now().At))
		}
		for _, l := range losses {
			l.Node = decision.NodeNumber(member.ID)
			named = append(named, l)
		}
	}
	return s.writeLosses(ctx, id, named, write)
}

// plainIfJoined removes the index from a piece if no outcome after it can be rejoined. That is the usual
// case, and a cluster with an older build can then read the piece.
func (s *Cells) plainIfJoined(ctx context.Context, t *catalogue.Tenant, piece []byte) []byte {
	if piece[0] != rejoinedBegin {
		return piece
	}
	rejoined, size := binary.Uvarint(piece[1:])
	if size <= 0 || s.Machine.History.ScanFrom(ctx, t.Ordinal, rejoined, math.MaxUint64, func(o *decision.Outcome) error {
		if o.MayRejoin(s.Level()) {
			return errUnjoined
		}
		return nil
	}) != nil {
		return piece
	}
	return piece[1+size:]
}

var errUnjoined = errors.New("an outcome has no decision")

// decisionsAt returns a page of a member's decisions, and moves the cursor.
func (s *Cells) decisionsAt(ctx context.Context, member string, t *catalogue.Tenant, part int, page *pending.Cursor) ([]byte, error) {
	question := wire.AppendString([]byte{core.AskMoving, byte(part)}, t.ID)
	if s.Level() >= levelRejoined {
		question = wire.AppendUvarint(question, uint64(t.Ordinal))
	}
	if s.Level() < pending.LevelPages {
		return s.ask(ctx, member, question)
	}
	answer, err := s.ask(ctx, member, page.Append(question))
	if err != nil {
		return nil, err
	}
	r := wire.NewReader(string(answer))
	*page = pending.ReadCursor(&r)
	return []byte(r.Rest()), r.Err()
}

// ask tries a few times: one slow answer among hundreds must not lose a node's decisions. A piece may be taken twice.
func (s *Cells) ask(ctx context.Context, member string, question []byte) (answer []byte, err error) {
	const tries = 3
	if member == s.NodeID {
		return Answer(s.pending, s.progress, question)
	}
	for range tries {
		if answer, err = s.Node.AskMember(ctx, member, question); decision.KindOf(err) != decision.KindUnavailable {
			break
		}
	}
	return answer, err
}

// members returns the ids of the members by their numbers.
func (s *Cells) members() map[uint32]string {
	members := map[uint32]string{}
	for _, m := range s.Node.Status().Members {
		members[decision.NodeNumber(m.ID)] = m.ID
	}
	return members
}

// TakeDecisions takes a piece that Decisions wrote in another cluster. It returns the losses that are new here.
func (s *Cells) TakeDecisions(ctx context.Context, id string, piece []byte) ([]api.LostDecisions, error) {
	t, err := s.Machine.Directory.Tenant(id)
	if err != nil {
		return nil, err
	}
	if len(piece) > 0 && piece[0] == lossesBegin {
		return s.takeLosses(ctx, t.ID, piece)
	}
	return s.take(ctx, &t, piece)
}

// take gives each decision to the node that its outcome will be looked for at: to the one that its
// id names, or it stays here.
func (s *Cells) take(ctx context.Context, t *catalogue.Tenant, decisions []byte) ([]api.LostDecisions, error) {
	all, rejoined, err := readPiece(string(decisions), t.Ordinal, t.ID)
	if err != nil {
		return nil, decision.Errorf(decision.KindBadRequest, "the decisions cannot be read: %v", err)
	}
	members := s.members()
	var own []pending.Moved
	others := map[string][]byte{}
	for i := range all {
		made, _ := decision.ParseDecisionID(all[i].ID)
		if to := members[made.Node]; to == "" || to == s.NodeID {
			own = append(own, all[i])
		} else {
			others[to] = all[i].Append(others[to])
		}
	}
	var full []string
	if s.pending.Take(own) {
		full = append(full, s.NodeID)
	}
	s.progress.Rewind(t.Ordinal, rejoined)
	for member, b := range others {
		question := wire.AppendString(wire.AppendUvarint([]byte{core.AskTake}, uint64(t.Ordinal)), t.ID)
		question = append(wire.AppendUvarint(append(question, rejoinedBegin), rejoined), b...)
		if answer, err := s.ask(ctx, member, question); err != nil {
			return nil, err
		} else if string(answer) == answerFull {
			full = append(full, member)
		}
	}
	return s.reportFull(ctx, t.ID, full, all)
}
