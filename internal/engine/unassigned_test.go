package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// The champion also answers visitors without an id and calls that name it. The challenger has no such
// traffic, so it must not count for the champion.
func TestDecisionsOutsideAnExperimentFavourNoVariant(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		n := fresh(t, quick).naming(clientIDs)
		a, b := n.windowed("a", decision.ContextualBandit, "f", "1h"), n.windowed("b", decision.ContextualBandit, "f", "1h")
		x := n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
		var accepts []machine.OutcomeInput
		rank := func(r scoring.Request, accept bool) (modelID string) {
			r.DecisionID, r.Offers = n.decisionID(), []scoring.Offer{travel}
			answer := n.answer(r)
			if accept {
				accepts = append(accepts, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: strings.Clone(answer.DecisionID), Type: "accept"}})
			}
			return answer.Model.ID
		}
		customers := map[string]uint64{}
		for i := range 40 {
			customer := fmt.Sprint("c", i)
			customers[rank(scoring.Request{Family: "f", CustomerID: customer}, false)]++
			rank(scoring.Request{ModelID: a.ID, CustomerID: customer}, true) // counts for the customer's variant
			rank(scoring.Request{ModelID: a.ID, CustomerID: "not met " + customer}, i%2 == 0)
			rank(scoring.Request{Family: "f"}, i%2 == 0)
		}
		n.record(accepts...)
		n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
		for _, v := range n.resultsAt(x.ID, now()+3*oneHour).Variants {
			if want := customers[v.ModelID]; v.Samples != 2*want || v.Positives != want || v.Excess != 0 {
				t.Errorf("%s: got %d of %d and an excess of %d, want %d of %d and none", v.Variant, v.Positives, v.Samples, v.Excess, want, 2*want)
			}
		}
	})
}

// An older node cannot read the mark, and counts such an outcome for the champion.
func TestUnassignedDecisionsWaitForTheirLevel(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	a, b := n.windowed("a", decision.EpsilonGreedy, "f", "1h"), n.windowed("b", decision.EpsilonGreedy, "f", "1h")
	x := n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
	id, _ := n.decide(a.ID, "not met", travel)
	n.Machine.RLock()
	settings := n.Machine.Catalogue.Settings()
	n.Machine.RUnlock()
	settings.Level = command.LevelUnassigned - 1
	if _, _, err := core.Do[machine.Nothing](n.ctx, n.Outcomes.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
		t.Fatal(err)
	}
	n.respond(id, "accept")
	if got := n.resultsAt(x.ID, now()+3*oneHour).Variants[0].Samples; got != 1 || n.newest().Unassigned {
		t.Errorf("got %d samples and the mark %v, want 1 and none", got, n.newest().Unassigned)
	}
}

// An outcome without a decision counts for its customer's variant, also right after the assignment.
func TestAnOutcomeThatNamesAnotherModelRightAfterTheAssignment(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	a, b := n.rivals()
	x := n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
	n.Engine.stop() // no task replicates the assignment
	n.Background.Wait()
	assigned := must(n.Experiments.Assignment("t1", x.ID, "c", now())).ModelID
	o := outcome("accept", "c", "o")
	o.ModelID, o.At = map[string]string{a.ID: b.ID, b.ID: a.ID}[assigned], int64(x.CreatedAt)
	n.record(o)
	for _, v := range n.results(x.ID).Variants {
		if own := v.ModelID == assigned; own != (v.Samples == 1) {
			t.Errorf("%s: got %d samples, and it is the customer's variant: %v", v.Variant, v.Samples, own)
		}
	}
}
