package outcomes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/pending"
)

// AnswerSilent answers core.AskSilent, unless the node may have lost decisions and has not said so yet.
func AnswerSilent(remembered *pending.Store, progress *pending.Progress, question []byte) ([]byte, error) {
	if !progress.Reported() {
		return nil, decision.Errorf(decision.KindUnavailable, "it has just started")
	}
	return remembered.AnswerSilent(string(question[1:]))
}

// OpenSilence asks all nodes for the open decisions without a label that a training may learn from.
func (s *Outcomes) OpenSilence(ctx context.Context, src *core.Source) (core.Silence, error) {
	if s.Level() < command.LevelOpenSilence {
		return nil, errors.New("the upgrade of the cluster is not complete")
	}
	all := &pending.Silent{Tenant: src.Ordinal, TenantID: src.TenantID}
	if others := src.Spec.Filter.Families; !slices.Contains(others, learn.AllFamilies) {
		all.Families = append([]string{src.Spec.Family}, others...)
	}
	for _, member := range s.Node.Status().Members {
		for part := range pending.Parts {
			answer, err := s.askSilent(ctx, member.ID, all.AppendQuestion([]byte{core.AskSilent}, part))
			if err == nil {
				err = all.Add(answer)
			}
			if err != nil {
				s.Log.Warn().Err(err).Str("member", member.ID).Str("model", src.ModelID).Msg("a node does not send its open decisions; the training leaves out all that are open")
				return nil, errors.New("a node did not send its open decisions")
			}
		}
	}
	if err := s.Barrier(ctx); err != nil { // for the losses that the nodes have reported
		return nil, fmt.Errorf("the node could not catch up with the log (%w)", err)
	}
	return openSilence{all, s}, nil
}

func (s *Outcomes) askSilent(ctx context.Context, member string, question []byte) ([]byte, error) {
	if member == s.NodeID {
		return AnswerSilent(s.pending, s.progress, question)
	}
	return s.Node.AskMember(ctx, member, question)
}

// openSilence implements core.Silence.
type openSilence struct {
	*pending.Silent
	outcomes *Outcomes
}

func (s openSilence) Each(f func(*decision.Outcome) error) error {
	var o decision.Outcome
	return s.Silent.Each(func(m *pending.Match) error {
		o = decision.Outcome{Type: decision.NoResponse, Class: decision.Neutral, DecisionID: m.ID, At: int64(m.At)}
		s.outcomes.complete(s.TenantID, &o, m)
		return f(&o)
	})
}
