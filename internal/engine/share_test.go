package engine

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

// What a tenant with many models sends at once is in the log in portions as soon as
// another tenant writes too, and every outcome is there once.
func TestTenantsShareTheLog(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.newTenant("t2")
	const models, outcomes = 50, 1000
	for i := range models {
		n.model(fmt.Sprint("m", i), decision.ThompsonBandit)
	}
	all := make([]machine.OutcomeInput, outcomes)
	for i := range all {
		all[i].CustomerID, all[i].OfferID, all[i].Type = fmt.Sprint("c", i), "o", "accept"
	}
	commands := func(tenant string, all ...machine.OutcomeInput) uint64 {
		t.Helper()
		n.tenant = tenant
		defer func() { n.tenant = "t1" }()
		before := n.Stats().Node.Commands
		n.record(all...)
		return n.Stats().Node.Commands - before
	}
	if got := commands("t1", all...); got > 2 { // the engine writes too
		t.Errorf("alone: got %d commands, want one", got)
	}
	commands("t2", all[0])
	all[7].Type = "" // invalid ones have no part in it
	results, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), all, nil)
	if err != nil || len(results) != outcomes || results[7].Err == nil {
		t.Fatalf("Respond() = %d results, %v, want %d and an error of the eighth", len(results), err, outcomes)
	}
	for i, r := range results {
		if i != 7 && (r.Err != nil || i > 0 && i != 8 && !results[i-1].ID.Less(r.ID)) {
			t.Fatalf("outcome %d: got %+v after %+v, want it recorded in order", i, r, results[max(i-1, 0)])
		}
	}
	all[7].Type = "accept"
	if got, want := commands("t1", all...), uint64(outcomes*models/admission.CommandUpdates); got < want {
		t.Errorf("with a neighbour: got %d commands, want at least %d", got, want)
	}
	if got := commands("t2", all...); got > 2 {
		t.Errorf("a tenant without models: got %d commands, want one", got)
	}
	if got, want := n.count(), int64(3*outcomes-1); got != want {
		t.Errorf("got %d interactions, want %d", got, want)
	}
}

// The first request of a tenant counts too, and so does the width that models have already.
func TestWideOutcomesGoInSmallPortions(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	outcomes := func(count, width int) []machine.OutcomeInput {
		var row decision.Row
		for i := range width {
			row = append(row, decision.Field{Name: fmt.Sprintf("a%03d", i), Kind: decision.Text, Text: "v"})
		}
		all := make([]machine.OutcomeInput, count)
		for i := range all {
			all[i].Outcome = decision.Outcome{CustomerID: "c", OfferID: "o", Type: "accept", Attributes: row, OfferAttributes: row}
		}
		return all
	}
	for i := range 5 {
		n.model(fmt.Sprint("m", i), decision.ContextualBandit)
	}
	mixed := append(outcomes(1, 500), outcomes(1, 2)...)
	results, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), mixed, nil)
	if err != nil || decision.KindOf(results[0].Err) != decision.KindTooLarge || results[1].Err != nil {
		t.Fatalf("got %+v, %v, want only the first refused", results, err)
	}
	for _, c := range []struct{ count, width, entries int }{{1000, 5, 1}, {3, 200, 3}, {30, 0, 2}} {
		results, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), outcomes(c.count, c.width), nil)
		entries := map[uint64]bool{}
		for _, r := range results {
			entries[r.ID.Index] = true
		}
		if err != nil || entries[0] || len(entries) != c.entries {
			t.Errorf("%+v: got the entries %v, %v", c, entries, err)
		}
	}
}

// With blend, a model that does not learn scores each outcome while the log is applied.
func TestScoresOfBlendCountInPortions(t *testing.T) {
	t.Parallel()
	n := fresh(t, memoryByHand)
	const rule = `{"field":"a","operator":"contains","value":"x","points":1}`
	config := `{"rules":[` + strings.Repeat(rule+",", 499) + rule + `]}`
	card := func(key, family, adaptive string) string {
		return n.model(key, decision.Scorecard, "family", `"`+family+`"`, "config", config, "learningConfig", `{"adaptive":"`+adaptive+`"}`).ID
	}
	send := func(model string, count, length int) (entries int, err error) {
		t.Helper()
		all := make([]machine.OutcomeInput, count)
		for i := range all {
			row := decision.Row{{Name: "a", Kind: decision.Text, Text: strings.Repeat("y", length)}}
			all[i].Outcome = decision.Outcome{CustomerID: "c", OfferID: "o", Type: "accept", ModelID: model, Attributes: row}
		}
		results, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), all, nil)
		indexes := map[uint64]bool{}
		for _, r := range results {
			indexes[r.ID.Index], err = true, cmp.Or(err, r.Err)
		}
		return len(indexes), err
	}
	expect := func(what, model string, count, length, want int) {
		t.Helper()
		if got, err := send(model, count, length); got != want || err != nil {
			t.Errorf("%s: got %d entries, %v, want %d", what, got, err, want)
		}
	}
	first, other := card("first", "f", "blend"), card("other", "g", "ladder")
	expect("short texts", first, 400, 10, 1)
	expect("long texts", first, 20, 4000, 3)
	expect("a family without blend", other, 20, 4000, 1)
	n.Memory.Margin.Store(1 << 20)
	expect("scores need no memory", first, 20, 4000, 3)

	for i := range 8 {
		card(fmt.Sprint("m", i), "f", "blend")
	}
	if _, err := send(first, 1, 4000); decision.KindOf(err) != decision.KindTooLarge {
		t.Errorf("nine scorecards: got %v, want it too large", err)
	}
	if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), first, with(t, catalogue.ModelFields{}, "learningConfig", `{"adaptive":"off"}`)); err != nil {
		t.Fatal(err)
	}
	expect("eight scorecards", first, 2, 4000, 2)
}
