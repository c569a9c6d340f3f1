package cluster

import (
	"bytes"
	"context"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A question reaches every other member. An answer distinguishes a member that refuses from one
// that is down.
func TestAsk(t *testing.T) {
	t.Parallel()
	c := newTrio(t, func(i int, cfg *Config) {
		cfg.Answer = func(_ context.Context, question []byte) ([]byte, error) {
			if string(question) == cfg.NodeID {
				return nil, decision.Errorf(decision.KindNotFound, "not about me")
			}
			return append([]byte(cfg.NodeID+" heard "), question...), nil
		}
	})
	c.start(t, 0, 1, 2)
	c.leader(t)
	for _, n := range c.nodes {
		ready(t, n)
	}
	asker, down := c.nodes[0], c.cfgs[2].NodeID
	ask := func(question string, alive int) (answers []Answer) {
		eventually(t, "an answer of every node that runs", func() bool { // a busy one may need longer than askTimeout
			answers = asker.Ask(t.Context(), []byte(question))
			heard := 0
			for _, a := range answers {
				if decision.KindOf(a.Err) != decision.KindUnavailable {
					heard++
				}
			}
			return heard >= alive
		})
		return answers
	}
	for _, a := range ask("hello", 2) {
		if got, want := string(a.Reply), a.ID+" heard hello"; a.Err != nil || got != want {
			t.Errorf("got %q, %v of node %s, want %q", got, a.Err, a.ID, want)
		}
	}
	c.stop(t, 2)
	answers := ask(c.cfgs[1].NodeID, 1)
	if len(answers) != 2 {
		t.Fatalf("got %d answers, want those of the 2 others", len(answers))
	}
	for _, a := range answers {
		want := decision.KindNotFound
		if a.ID == down {
			want = decision.KindUnavailable
		}
		if got := decision.KindOf(a.Err); got != want {
			t.Errorf("node %s: got %v, want %v", a.ID, a.Err, want)
		}
	}
}

func TestLargeQuestionsAndAnswers(t *testing.T) {
	t.Parallel()
	c := newTrio(t, func(_ int, cfg *Config) {
		cfg.Answer = func(_ context.Context, question []byte) ([]byte, error) { return question, nil }
	})
	c.start(t, 0, 1, 2)
	c.leader(t)
	question := bytes.Repeat([]byte("q"), 1<<20)
	eventually(t, "the whole answer", func() bool {
		answer, _ := c.nodes[0].AskMember(t.Context(), c.cfgs[1].NodeID, question)
		return bytes.Equal(answer, question)
	})
}

// A member that runs and does not answer is not down: the caller can try again.
func TestASlowMemberIsNotDown(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	defer close(release)
	c := newTrio(t, func(_ int, cfg *Config) {
		cfg.Answer = func(context.Context, []byte) ([]byte, error) { <-release; return nil, nil }
	})
	c.start(t, 0, 1, 2)
	c.leader(t)
	c.stop(t, 2)
	ask := func(member int) error {
		_, err := c.nodes[0].AskMember(t.Context(), c.cfgs[member].NodeID, []byte("q"))
		return err
	}
	eventually(t, "the slow member to be overloaded", func() bool { return decision.Overloaded(ask(1)) })
	if err := ask(2); decision.KindOf(err) != decision.KindUnavailable || decision.Overloaded(err) {
		t.Errorf("a member that is down: got %v, want that it cannot be reached", err)
	}
}
