package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// withBothIDs runs a test with the engine's ids of decisions, and with the client's.
func withBothIDs(t *testing.T, test func(t *testing.T, clientIDs bool)) {
	t.Run("ids=engine", func(t *testing.T) { test(t, false) })
	t.Run("ids=client", func(t *testing.T) { test(t, true) })
}

func (n *node) naming(clientIDs bool) *node {
	n.clientIDs = clientIDs
	return n
}

func (n *node) decisionID() string {
	if !n.clientIDs {
		return ""
	}
	return fmt.Sprint("request-", rand.Uint64())
}

// The champion serves everybody before the start and in a pause. Late answers to that do not
// count, wherever they arrive and whatever they bring.
func TestEarlierDecisionsDoNotCount(t *testing.T) { withBothIDs(t, testEarlierDecisionsDoNotCount) }

func testEarlierDecisionsDoNotCount(t *testing.T, clientIDs bool) {
	n, others := leader(t, trio(t))
	n.naming(clientIDs)
	champion, challenger := n.rivals()
	x := n.experiment(definition("e", "draft", champion.ID, 100, challenger.ID, 0))
	accept := func(decided decision.Time) (samples uint64) {
		for _, to := range []*node{n, others[0]} {
			for _, model := range []string{"", champion.ID} {
				a := n.answer(scoring.Request{Family: "f", DecisionID: n.decisionID(), CustomerID: "c", At: decided, Offers: []scoring.Offer{travel}})
				o := outcome("accept", "c", travel.ID)
				o.DecisionID, o.ModelID, o.Attributes, o.At = strings.Clone(a.DecisionID), model, number("age", 38), int64(now()+1000)
				to.record(o)
			}
		}
		return others[0].results(x.ID).Variants[0].Samples
	}
	for round := range uint64(2) {
		before := now() - 2000
		if err := others[0].WaitApplied(n.ctx, n.alter(x.ID, `{"status":"active"}`)); err != nil {
			t.Fatal(err)
		}
		if early, all := accept(before), accept(now()+1000); early != 4*round || all != early+4 {
			t.Errorf("round %d: got %d samples, then %d, want %d and 4 more", round, early, all, 4*round)
		}
		n.alter(x.ID, `{"status":"paused"}`)
	}
}

// An older node cannot read the time of a decision.
func TestTheTimeOfADecisionWaitsForItsLevel(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint8]bool{command.LevelDecided - 1: false, command.LevelDecided: true} {
		n := fresh(t, quick).naming(true)
		id, _ := n.decide(n.model("m", decision.EpsilonGreedy).ID, "c", travel)
		n.Machine.RLock()
		settings := n.Machine.Catalogue.Settings()
		n.Machine.RUnlock()
		settings.Level = level
		if _, _, err := core.Do[machine.Nothing](n.ctx, n.Outcomes.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
			t.Fatal(err)
		}
		n.respond(id, "accept")
		if got := n.newest().Decided; (got != 0) != want {
			t.Errorf("level %d: the history has the time %d, want one: %v", level, got, want)
		}
	}
}
