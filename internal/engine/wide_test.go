package engine

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Nodes send each other decisions. Here there are far more than fit into one small frame.

// wideDecisions makes decisions of 40 KB each, and returns an acceptance of each.
func (n *node) wideDecisions(count int) (accepts []machine.OutcomeInput) {
	m := n.model("m", decision.ContextualBandit)
	var row decision.Row
	for i := range 40 {
		row = append(row, decision.Field{Name: fmt.Sprintf("a%02d", i), Kind: decision.Text, Text: strings.Repeat("x", 1000)})
	}
	for i := range count {
		a := n.answer(scoring.Request{ModelID: m.ID, CustomerID: fmt.Sprint("c", i), At: now(), Row: row, Offers: []scoring.Offer{{ID: "a"}}})
		accepts = append(accepts, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: strings.Clone(a.DecisionID), Type: "accept"}})
	}
	return accepts
}

func catchUp(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		patiently(t, n, "Barrier()", func() error { return n.Barrier(n.ctx) })
	}
}

func TestWideDecisionsAreJoinedAtAnotherNode(t *testing.T) {
	t.Parallel()
	nodes := trio(t)
	accepts, other := nodes[0].wideDecisions(20), nodes[1]
	catchUp(t, other)
	w, full := other.w(), errors.New("no memory")
	w.Budget = func(bytes int) error {
		if bytes > 0 {
			return full
		}
		return nil
	}
	if _, _, err := other.Outcomes.Respond(other.ctx, w, now(), slices.Clone(accepts), nil); !errors.Is(err, full) {
		t.Errorf("got %v without memory, want it refused", err)
	}
	other.record(accepts...)
	for i, o := range accepts {
		if o.CustomerID != fmt.Sprint("c", i) || len(o.Attributes) != 40 {
			t.Errorf("outcome %d has the customer %q and %d attributes", i, o.CustomerID, len(o.Attributes))
		}
	}
}

func TestWideDecisionsMove(t *testing.T) {
	t.Parallel()
	from, to := trio(t), trioOf(t, nil)
	accepts := from[0].wideDecisions(200)
	from[0].leave(to[0])
	catchUp(t, from[1], to[1])
	if lost := from[1].handOver(to[1]); len(lost) != 0 {
		t.Fatalf("got losses of the nodes %q, want none", lost)
	}
	to[0].place(catalogue.Home)
	for part := range slices.Chunk(accepts, 20) {
		to[0].record(part...)
	}
}

func TestAnOutcomeMeansTheNewestTryAtAnyNode(t *testing.T) {
	t.Parallel()
	nodes := trio(t)
	m := nodes[0].model("m", decision.Scorecard)
	catchUp(t, nodes...)
	for _, n := range nodes {
		for i, offer := range []string{"unseen", "shown"} {
			nodes[i].answer(scoring.Request{ModelID: m.ID, DecisionID: n.NodeID, CustomerID: "c", At: now() + decision.Time(i), Offers: []scoring.Offer{{ID: offer}}})
		}
		accept := []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: n.NodeID, ModelID: m.ID, CustomerID: "c", Type: "accept"}}}
		if n.record(accept...); accept[0].OfferID != "shown" {
			t.Errorf("at %s the outcome has the offer %q", n.NodeID, accept[0].OfferID)
		}
	}
}
