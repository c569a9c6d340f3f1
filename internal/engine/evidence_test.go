package engine

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
)

// evidenceOf returns the positives and negatives of a model's rows in a scope.
func (n *node) evidenceOf(id string, scope evidence.Scope) (text string) {
	n.t.Helper()
	rows, err := n.Monitoring.Adaptations(n.tenant, id, scope, core.Page{Limit: 100})
	if err != nil {
		n.t.Fatal(err)
	}
	for _, r := range rows.Items {
		text += fmt.Sprintf("%s %.6g:%.6g;", r.ScopeID, r.Positives, r.Negatives)
	}
	return text
}

// A client that sends acceptances alone, half of them after their silence has counted.
func TestEvidenceCountsSilenceBeforeTheWindowEnds(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	model := func(key, mode string) string {
		return n.model(key, decision.Scorecard, "family", `"f"`, "config", halfCard, "learningConfig", `{"adaptive":"`+mode+`","reward":{"silence":"negative"}}`).ID
	}
	ids := map[string]string{"blend": model("blend", "blend"), "ladder": model("ladder", "ladder")}
	var late []string
	for i := range 300 {
		switch id, _ := n.decide(ids["blend"], fmt.Sprint("c", i), travel); i % 6 {
		case 0:
			n.respond(id, "accept")
		case 1:
			late = append(late, id)
		}
	}
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	for _, id := range late {
		n.respond(id, "accept")
	}
	n.snapshot()
	n = n.restart(t)
	for name, id := range ids {
		if got := n.scoreOf(id, travel.ID).Score; math.Abs(got-1.0/3) > 0.03 {
			t.Errorf("%s: the score is %.3f within the window, want about 0.333", name, got)
		}
	}
	later := model("later", "ladder")
	if got := n.evidenceOf(later, evidence.ScopeGlobal); got != " 0:0;" {
		t.Errorf("a new model starts with %s, want nothing of open decisions", got)
	}
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	for name, id := range ids {
		if got := n.evidenceOf(id, evidence.ScopeOffer); got != "travel 100:200;" {
			t.Errorf("%s: the evidence is %s after the window, want 100:200", name, got)
		}
	}
}

// A silence is scored with the customer's history, as an answer is.
func TestBlendScoresSilenceWithTheHistory(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	card := `{"baseScore":30,"rules":[{"field":"interaction.impressions","operator":"gte","value":1,"points":40}]}`
	m := n.model("m", decision.Scorecard, "config", card, "interactionFeatures", `{"features":["impressions"]}`, "learningConfig", `{"adaptive":"blend","reward":{"silence":"negative"}}`)
	n.record(outcome("impression", "c", travel.ID))
	for i := range 20 {
		if id, _ := n.decide(m.ID, "c", travel); i%2 == 0 {
			n.respond(id, "accept")
		}
	}
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	rows, err := n.Monitoring.Adaptations(n.tenant, m.ID, evidence.ScopeGlobal, core.Page{Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	if r, want := rows.Items[0], n.scoreOf(m.ID, travel.ID).Own; want < 0.7 || r.Negatives == 0 || math.Abs(*r.MeanScore-want) > 1e-6 {
		t.Errorf("%v silences and the mean score %v, want some and %v", r.Negatives, *r.MeanScore, want)
	}
}

func TestUndoTakesAnImportOutOfTheEvidence(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	model := func(key, mode string) string {
		return n.model(key, decision.Scorecard, "config", halfCard, "learningConfig", `{"adaptive":"`+mode+`"}`).ID
	}
	ladder, blend, managed := model("ladder", "ladder"), model("blend", "blend"), model("managed", "ladder")
	for _, offer := range []string{"o1", "o2", "o3"} {
		n.record(append(in(9, "click", offer, "cards"), in(91, "dismiss", offer, "cards")...)...)
	}
	want := n.scoreOf(blend, "o1").Score
	adapt(t, n, managed, evidence.Body{Action: evidence.ActionPause, OfferID: "o2"})
	for _, offer := range []string{"o1", "o2", "o3"} {
		all := in(200, "click", offer, "cards") // more than one command takes back
		for i := range all {
			all[i].ImportID = "july"
		}
		n.record(all...)
	}
	adapt(t, n, managed, evidence.Body{OfferID: "o3", ResetTo: evidence.Zero})
	later := model("later", "ladder")
	n.snapshot()
	n = n.restart(t)
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july"); err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]string{ladder: "o1 9:91;o2 9:91;o3 9:91;", later: "o1 9:91;o2 9:91;o3 9:91;", managed: "o1 9:91;o2 9:91;o3 0:0;"} {
		if got := n.evidenceOf(id, evidence.ScopeOffer) + n.evidenceOf(id, evidence.ScopeGlobal); got != want+" 27:273;" {
			t.Errorf("the evidence is %s, want %s 27:273;", got, want)
		}
	}
	if got := n.scoreOf(blend, "o1").Score; math.Abs(got-want) > 1e-9 {
		t.Errorf("blend scores %v, want %v as before the import", got, want)
	}
}

// applyAtLevel has the state machine apply commands as at a level of the log.
func (n *node) applyAtLevel(level uint8) {
	n.t.Helper()
	n.Machine.RLock()
	settings := n.Machine.Catalogue.Settings()
	n.Machine.RUnlock()
	settings.Level = level
	if _, _, err := core.Do[machine.Nothing](n.ctx, n.Outcomes.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
		n.t.Fatal(err)
	}
}

// An older node counts neither silence early nor imports apart, and cannot read evidence that does.
func TestEvidenceWaitsForItsLevel(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	n.applyAtLevel(12)
	n.record(imported("july", in(5, "click", travel.ID, "")...)...)
	m := n.model("m", decision.Scorecard, "config", halfCard, "learningConfig", `{"adaptive":"blend","reward":{"silence":"negative"}}`)
	n.record(imported("august", in(5, "click", travel.ID, "")...)...)
	for i := range 100 {
		if id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel); i%2 == 0 {
			n.respond(id, "accept")
		}
	}
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	adapt(t, n, m.ID, evidence.Body{Action: evidence.ActionPause, OfferID: travel.ID})
	adapt(t, n, m.ID, evidence.Body{Action: evidence.ActionResume, OfferID: travel.ID})
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "august"); err != nil {
		t.Fatal(err)
	}
	mr, _ := n.Machine.Directory.Find(n.tenant, m.ID)
	if got, version := n.evidenceOf(m.ID, evidence.ScopeOffer), (<-mr.Actor.Capture()).Evidence[0]; got != "travel 60:0;" || version != 1 {
		t.Errorf("level 12: the evidence is %s in version %d, want 60:0 in version 1", got, version)
	}
	n.applyAtLevel(13)
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	if got := n.evidenceOf(m.ID, evidence.ScopeOffer); got != "travel 60:50;" {
		t.Errorf("the evidence is %s, want the silence of the decisions that were open at the upgrade, 60:50", got)
	}
}

// A wrong file answers open decisions, some of them after their silence has counted. After its undo
// they are open again: the corrected file answers some, and the others end in silence.
func TestUndoOpensTheDecisionsOfAnImportAgain(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.Scorecard, "config", halfCard, "learningConfig", `{"adaptive":"ladder","reward":{"silence":"negative"}}`)
	var yeses []machine.OutcomeInput
	for i := range 100 {
		id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel)
		yeses = append(yeses, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "accept"}})
	}
	n.record(imported("wrong", yeses[:35]...)...)
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	n.record(imported("wrong too", yeses[35:70]...)...)
	for _, name := range []string{"wrong", "wrong too"} {
		if done, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), name); err != nil || done.DecisionsLost != 0 {
			t.Fatalf("UndoImport() = %+v, %v, want no lost decision", done, err)
		}
	}
	n = n.restart(t)
	n.record(imported("right", yeses[30:40]...)...)
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)

	all := n.Machine.Offers.Report(n.tenant, offers.Query{Days: 2}, now()+2*oneHour).Total
	if got := n.evidenceOf(m.ID, evidence.ScopeOffer); got != "travel 10:90;" || all.Positives != 10 || all.Responses != 100 || n.count() != 100 {
		t.Errorf("the evidence is %s, the offers have %+v, and the history %d rows, want 10 yeses of 100 in all", got, all, n.count())
	}
}

// No node remembers a decision after its window, so its silence cannot be recorded any more.
func TestUndoCountsTheDecisionsThatItCannotOpen(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.Scorecard, "config", halfCard, "learningConfig", `{"reward":{"silence":"negative"}}`)
	old, other := outcome("accept", "c", travel.ID), outcome("accept", "c", travel.ID)
	old.DecisionID, old.ModelID, old.Joined, old.Decided = "old", m.ID, true, now()-2*oneHour
	n.record(imported("wrong", old, other)...)
	if done, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "wrong"); err != nil || done.Outcomes != 2 || done.DecisionsLost != 1 {
		t.Errorf("UndoImport() = %+v, %v, want 2 outcomes and 1 lost decision", done, err)
	}
}

// wantRates compares the evidence of a model and the figures of the offers with the truth.
func (n *node) wantRates(when, modelID string, yes, no int) {
	n.t.Helper()
	all := n.Machine.Offers.Report(n.tenant, offers.Query{Days: 2}, now()+2*oneHour).Total
	if got := n.evidenceOf(modelID, evidence.ScopeOffer); got != fmt.Sprintf("travel %d:%d;", yes, no) || int(all.Positives) != yes || int(all.Responses) != yes+no {
		n.t.Errorf("%s: the evidence is %s and the offers have %+v, want %d yeses and %d noes", when, got, all, yes, no)
	}
}

// A lost decision is in no rate, so that the outcome that is sent for it counts once.
func TestALateUndoPutsNoSilenceBack(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.Scorecard, "config", halfCard, "learningConfig", `{"adaptive":"ladder","reward":{"silence":"negative"}}`)
	n.record(in(1, "accept", travel.ID, "")...)
	old := outcome("dismiss", "c", travel.ID)
	old.DecisionID, old.ModelID, old.Joined, old.Decided = "old", m.ID, true, now()-2*oneHour
	old.Counted = &decision.Counted{At: int64(now()), OfferID: travel.ID}
	silent := old
	silent.Outcome = old.Silence()
	silent.Provisional, silent.Counted = true, nil
	n.record(silent)
	n.wantRates("in silence", m.ID, 1, 1)
	n.record(imported("wrong", old)...)
	if done, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "wrong"); err != nil || done.DecisionsLost != 1 {
		t.Fatalf("UndoImport() = %+v, %v, want 1 lost decision", done, err)
	}
	n.record(in(1, "accept", travel.ID, "")...)
	n.wantRates("after the repair", m.ID, 2, 0)
}

// The corrected file comes before the undo of the wrong one. Its answers are no labels, which the undo
// says. Their decisions are not silent, and are open again when the corrected file is undone too.
func TestUndoTellsOfOtherAnswers(t *testing.T) {
	t.Parallel()
	for _, wrong := range []string{"dismiss", "accept"} {
		n := fresh(t, quick)
		m := n.model("m", decision.Scorecard, "config", halfCard, "learningConfig", `{"adaptive":"ladder","reward":{"silence":"negative"}}`)
		var wrongs, yeses []machine.OutcomeInput
		for i := range 20 {
			id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel)
			wrongs = append(wrongs, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: wrong}})
			yeses = append(yeses, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "accept"}})
		}
		undo := func(name string, others int) {
			t.Helper()
			if done, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), name); err != nil || done.DecisionsWithOtherAnswers != others || done.DecisionsLost != 0 {
				t.Errorf("%s: UndoImport() = %+v, %v, want %d decisions with other answers", wrong, done, err, others)
			}
		}
		file := imported("wrong", slices.Concat(yeses[:2], wrongs[2:15], wrongs[12:15], yeses[14:15])...) // its own second answers are no others
		n.record(file[:2]...)
		n.Outcomes.CountSilence(n.ctx, now()+oneHour/2) // of some decisions: it needs the delays of yeses
		n.record(file[2:]...)
		n.record(imported("right", yeses[:8]...)...)
		n.record(yeses[8:10]...)
		n = n.restart(t)
		undo("wrong", 10)

		undo("right", 0)
		n.record(imported("right", yeses[1:8]...)...)
		n.record(in(2, "accept", travel.ID, "")...) // for the live answers
		n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
		n.wantRates(wrong+", after the repair", m.ID, 9, 11)
		if got := n.count(); got != 22 {
			t.Errorf("%s: the history has %d rows, want 11 answers and 11 silences", wrong, got)
		}
	}
}

// Clients may date outcomes up to a day ahead. All other evidence must not fade until then.
func TestAnOutcomeOfTheFutureFadesNoEvidence(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	model := func(key string) string {
		return n.model(key, decision.Scorecard, "config", halfCard, "learningConfig", `{"adaptive":"ladder","evidenceHalfLifeDays":0.05}`).ID
	}
	before := model("before")
	n.record(append(in(10, "click", "o1", "cards"), in(90, "dismiss", "o1", "cards")...)...)
	ahead := in(1, "click", "o1", "cards")
	ahead[0].At = int64(now() + 20*oneHour)
	n.record(ahead...)
	for _, id := range []string{before, model("after")} {
		if got := n.scoreOf(id, "o1").Score; math.Abs(got-11.0/101) > 0.02 {
			t.Errorf("the score is %.3f, want about 0.109", got)
		}
	}
}

// The decisions that are open then have their silence in the evidence already.
func TestSilenceThatIsSwitchedOffAndOnCountsOnce(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	config := func(silence string) string { return `{"adaptive":"ladder","reward":{"silence":"` + silence + `"}}` }
	m := n.model("m", decision.Scorecard, "config", halfCard, "learningConfig", config("negative"))
	var last decision.Time
	for i := range 200 {
		if id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel); i%10 < 3 {
			n.respond(id, "accept")
		}
		last = now()
	}
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	until(t, n.ctx, func() bool { return now() > last+10 })
	for _, silence := range []string{"ignore", "negative"} {
		if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), m.ID, with(t, catalogue.ModelFields{}, "learningConfig", config(silence))); err != nil {
			t.Fatal(err)
		}
	}
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	if got := n.scoreOf(m.ID, travel.ID).Score; math.Abs(got-0.3) > 0.03 {
		t.Errorf("the score is %.3f with the evidence %s, want about 0.3", got, n.evidenceOf(m.ID, evidence.ScopeOffer))
	}
}
