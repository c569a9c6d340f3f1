package engine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Reports that come one after the other, as a node of three judges them.
func TestANodeThatDiffersIsOutOfService(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	c := n.Checker
	own := n.NodeID
	in := func(what string) {
		t.Helper()
		if err := n.Ready(); err != nil {
			t.Errorf("%s: Ready() = %v", what, err)
		}
	}
	c.Begin(100, 3)
	c.Report(100, own, "right")
	c.Report(100, "b", "right")
	in("as another node")
	if got := c.Checks.Load(); got != 1 {
		t.Errorf("%d digests were the same, want 1", got)
	}
	c.Report(100, "c", "wrong")
	in("the third differs")
	c.Report(90, "b", "of long ago")
	c.Report(110, "b", "of a mark that this node has not seen")

	c.Begin(150, 3)
	c.Report(150, "c", "wrong")
	c.Report(150, own, "right")
	in("one against one of three")
	c.Report(150, "b", "right")
	in("with most of three")

	c.Begin(200, 3)
	c.Report(200, own, "wrong")
	in("alone with its digest")
	c.Report(200, "b", "right")
	in("one against one of three")
	c.Report(200, "c", "right")
	wantError(t, "Ready() against most nodes", n.Ready(), decision.KindUnavailable, "")
	if !n.Stats().Diverged {
		t.Error("the figures do not tell")
	}

	c.Begin(300, 3)
	c.Report(300, "b", "right")
	wantError(t, "Ready() before the next comparison is made", n.Ready(), decision.KindUnavailable, "")
	c.Report(300, own, "right")
	in("equal again")

	c.Begin(400, 2)
	c.Report(400, own, "x")
	c.Report(400, "b", "y")
	in("two nodes that differ: nobody can tell")
}

// Without a majority all nodes go on, so the figures must tell.
func TestNodesThatAllDifferAreReported(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	for i, step := range []struct {
		members int
		digests []string // this node's is the first
		want    bool
	}{
		{3, []string{"x", "y"}, false},
		{3, []string{"x", "y", "z"}, true},
		{3, []string{"x", "y"}, true}, // nothing new is known
		{3, []string{"x", "x"}, false},
		{2, []string{"x", "y"}, true},
		{3, []string{"x", "y", "y"}, false}, // this node alone differs
	} {
		mark := uint64(100 + i)
		n.Checker.Begin(mark, step.members)
		for j, digest := range step.digests {
			n.Checker.Report(mark, []string{n.NodeID, "b", "c"}[j], digest)
		}
		if got := n.Stats().NoMajority; got != step.want {
			t.Errorf("step %d, %v of %d members: NoMajority = %v, want %v", i, step.digests, step.members, got, step.want)
		}
		if got := n.Describe(Load{}).NoMajority; got != step.want {
			t.Errorf("step %d: the cluster's status has NoMajority = %v, want %v", i, got, step.want)
		}
	}
}

// Equal state has equal digests, and anything that differs changes them.
func TestDigestCoversEverything(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	last := n.digest()
	for what, change := range map[string]func(){
		"a model":       func() { n.model("m", decision.OnlineLearner) },
		"an outcome":    func() { n.record(mixed(1)...) },
		"a key":         func() { _, _, _ = n.Access.CreateKey(n.ctx, n.w(), "k", "viewer", 0, nil) },
		"another model": func() { n.model("m2", decision.Scorecard) },
	} {
		again := n.digest()
		if again.Sum() != last.Sum() {
			t.Fatalf("nothing changed, but the digest did: %+v and %+v", last, again)
		}
		change()
		if last = n.digest(); last.Sum() == again.Sum() {
			t.Errorf("%s did not change the digest", what)
		}
	}
}
