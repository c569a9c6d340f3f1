package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Answer is the answer of one member.
type Answer struct {
	ID    string // of the member
	Reply []byte
	Err   error // the member's own, or KindUnavailable when it cannot be reached
}

// askTimeout is how long Ask waits for members that do not answer.
const askTimeout = time.Second

// slowAnswer is how long AskMember waits for a member that runs.
const slowAnswer = 3 * time.Second

// Ask sends a question to every other member and returns the answers. It is for what only one
// node knows and the log does not have.
func (n *Node) Ask(ctx context.Context, question []byte) []Answer {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var answers []Answer
	for _, m := range n.Status().Members {
		if m.ID != n.cfg.NodeID {
			answers = append(answers, Answer{ID: m.ID})
		}
	}
	var wg sync.WaitGroup
	for i := range answers {
		a := &answers[i]
		wg.Go(func() { a.Reply, a.Err = n.ask(ctx, a.ID, question) })
	}
	wg.Wait()
	return answers
}

// AskMember sends a question to one other member. Its error is the member's own, or
// KindUnavailable: with the reason "overloaded" when it runs and is too slow, else it cannot be reached.
func (n *Node) AskMember(ctx context.Context, id string, question []byte) ([]byte, error) {
	limited, cancel := context.WithTimeout(ctx, slowAnswer)
	defer cancel()
	reply, err := n.ask(limited, id, question)
	if errors.Is(err, nodeport.ErrLate) && ctx.Err() == nil {
		err = logentry.Unavailable(logentry.ReasonOverloaded, err, "node %s runs, but has not answered in %v; try again later", id, slowAnswer)
	}
	return reply, err
}

func (n *Node) ask(ctx context.Context, id string, question []byte) ([]byte, error) {
	m, ok := n.server(id)
	if !ok || n.links == nil {
		return nil, logentry.Unavailable("", nil, "node %s cannot be reached", id)
	}
	return n.links.Ask(ctx, id, string(m.Address), nodeport.OpAsk, question)
}

// answer answers a question of a member.
func (n *Node) answer(ctx context.Context, question []byte, peer string) ([]byte, error) {
	switch {
	case !n.knows(peer):
		return nil, decision.Errorf(decision.KindForbidden, "node %s is not a member of the cluster", peer)
	case n.cfg.Answer == nil:
		return nil, decision.Errorf(decision.KindBadRequest, "node %s answers no questions", n.cfg.NodeID)
	}
	return n.cfg.Answer(ctx, question)
}
