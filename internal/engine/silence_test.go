package engine

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// expects is what a model expects of the travel card.
func (n *node) expects(model string) float64 {
	n.t.Helper()
	return n.answer(scoring.Request{ModelID: model, CustomerID: "C", Row: number("age", 38), Offers: []scoring.Offer{travel}}).Ranked[0].Expected
}

// A client that sends acceptances alone: the model expects the true rate within the first
// reward window, also where a quarter of the acceptances come late, and after it.
func TestSilenceCountsBeforeTheWindowEnds(t *testing.T) {
	t.Parallel()
	withBothIDs(t, testSilenceCountsBeforeTheWindowEnds)
}

func testSilenceCountsBeforeTheWindowEnds(t *testing.T, clientIDs bool) {
	n := fresh(t, quick).naming(clientIDs)
	m := n.model("m", decision.ContextualBandit)
	other := n.model("other", decision.EpsilonGreedy, "family", `"`+m.Family+`"`, "learningConfig", `{"reward":{"silence":"negative"}}`)
	x := n.experiment(definition("e", "active", m.ID, 100, other.ID, 0))
	const decisions, rate, lag = 3000, 0.1, 20
	var late []string
	accepted := 0
	for i := range decisions {
		id := strings.Clone(n.answer(scoring.Request{Family: m.Family, DecisionID: n.decisionID(), CustomerID: fmt.Sprint("c", i), Row: number("age", 38), Offers: []scoring.Offer{travel}}).DecisionID)
		if n.rng.Float64() < rate {
			if accepted++; n.rng.IntN(4) == 0 {
				late = append(late, id)
			} else {
				n.respond(id, "accept")
			}
		}
		if i%20 == 0 {
			n.Outcomes.CountSilence(n.ctx, now()+200)
		}
		if len(late) > lag {
			n.respond(late[0], "accept")
			late = late[1:]
		}
	}
	for _, id := range late {
		n.respond(id, "accept")
	}
	n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow/2)
	truth := float64(accepted) / decisions
	within := n.expects(m.ID)
	if math.Abs(within-truth) > 0.05 {
		t.Errorf("with acceptances alone the model expects %.3f, want about %.3f", within, truth)
	}
	n.wantCounted(decisions, accepted, 0.95)
	// An experiment compares models whose customers may take more or less time.
	if v := n.resultsAt(x.ID, now()).Variants[0]; v.Samples != 0 || v.Open != uint64(accepted) {
		t.Errorf("within the window the experiment has %d samples and %d that wait, want the %d acceptances to wait", v.Samples, v.Open, accepted)
	}
	if got := n.count(); got != int64(accepted) {
		t.Errorf("the history has %d interactions, want the %d acceptances", got, accepted)
	}
	n.Outcomes.RecordSilence(n.ctx, now()+2*60*60_000)
	n.wantCounted(decisions+1, accepted, 1) // expects made one, too
	if v := n.resultsAt(x.ID, now()+2*60*60_000).Variants[0]; v.Samples != decisions || v.Positives != uint64(accepted) || v.Open != 0 {
		t.Errorf("after the window the experiment has %d of %d decisions, want %d of %d", v.Positives, v.Samples, accepted, decisions)
	}
	if got := n.expects(m.ID); math.Abs(got-within) > 0.02 {
		t.Errorf("at the end of the window the model expects %.3f instead of %.3f: silence counted twice", got, within)
	}
	for _, arm := range n.answer(scoring.Request{ModelID: other.ID, Offer: scoring.Offer{ID: "travel"}, Explain: true}).Arms {
		if arm.OfferID == "travel" && math.Abs(arm.Mean-truth) > 0.001 {
			t.Errorf("a model that waits for the end of the window has the rate %.4f, want %.4f", arm.Mean, truth)
		}
	}
}

// wantCounted checks what the offers have counted, all of the acceptances and at least a share of
// the decisions.
func (n *node) wantCounted(decisions, accepted int, share float64) {
	n.t.Helper()
	offers, err := n.Monitoring.Offers(n.tenant, offers.Query{Days: 7}, core.Page{Limit: 1}, now()+2*oneHour) // silence may fall on the next day
	if err != nil {
		n.t.Fatal(err)
	}
	total := offers.Report.Total
	if total.Positives != uint64(accepted) || total.Responses > uint64(decisions) || float64(total.Responses) < share*float64(decisions) {
		n.t.Errorf("offers: %d of %d decisions succeeded, want %d of %d", total.Positives, total.Responses, accepted, decisions)
	}
}

// A state that began after a decision did not hear of its silence. Below level 13 it learns it at
// the end. From then on it leaves the decision out (TestLearnersWithSilence, actors).
func TestSilenceAndANewState(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	n.applyAtLevel(12)
	m := n.model("m", decision.ContextualBandit)
	var open []string
	for i := range 600 {
		id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel)
		if i%3 == 0 {
			n.respond(id, "accept")
		} else {
			open = append(open, id)
		}
		if i%30 == 0 {
			n.Outcomes.CountSilence(n.ctx, now()+200)
		}
	}
	n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow/2)
	if got := n.expects(m.ID); math.Abs(got-0.33) > 0.12 {
		t.Fatalf("the model expects %.3f, want about 0.33", got)
	}
	if _, _, err := n.Registry.ResetLearning(n.ctx, core.Write{Principal: n.w().Principal}, m.ID); err != nil {
		t.Fatal(err)
	}
	fresh := n.expects(m.ID)
	for _, id := range open[:20] {
		n.respond(id, "accept")
	}
	if got := n.expects(m.ID); got < 0.3 || fresh > 0.1 {
		t.Errorf("after a reset the model expects %.3f, and %.3f with 20 acceptances: silence was taken back that it never heard", fresh, got)
	}
	n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
	if got := n.expects(m.ID); got > 0.1 {
		t.Errorf("at the end of the window the model expects %.3f: it did not learn the silence of 380 decisions", got)
	}
}

// source is what a training of a model at a time would read.
func (n *node) source(m *catalogue.Model, at decision.Time) *core.Source {
	n.t.Helper()
	mr, err := n.Machine.Directory.Find(n.tenant, m.ID)
	if err != nil {
		n.t.Fatal(err)
	}
	spec, err := modelconfig.SpecOf(m)
	if err != nil {
		n.t.Fatal(err)
	}
	return &core.Source{Machine: n.Machine, TenantID: n.tenant, Ordinal: mr.Ordinal, ModelID: m.ID, Spec: &spec, Through: n.AppliedIndex(), At: at}
}

// While the reward window is open, a training would see the acceptances and not the silence. After
// it, a learner to which the newest outcomes count most would end with silence alone.
func TestTrainingWithSilence(t *testing.T) { withBothIDs(t, testTrainingWithSilence) }

func testTrainingWithSilence(t *testing.T, clientIDs bool) {
	n := fresh(t, quick).naming(clientIDs)
	const decisions, rate = 2000, 0.3
	m := n.model("m", decision.ContextualBandit)
	accepted := 0
	for i := range decisions {
		if id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel); n.rng.Float64() < rate {
			accepted++
			n.respond(id, "accept")
		}
	}
	rows := func(at decision.Time) (all, positive int) {
		if err := n.source(m, at).Scan(n.ctx, func(ex *learn.Example) error {
			if all++; ex.Positive {
				positive++
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return all, positive
	}
	if all, _ := rows(now()); all != 0 {
		t.Errorf("a training has %d rows of decisions whose windows are open", all)
	}
	later := now() + 2*learn.DefaultRewardWindow
	n.Outcomes.RecordSilence(n.ctx, later)
	if all, positive := rows(later); all != decisions || positive != accepted {
		t.Errorf("after the window a training has %d rows and %d positives, want %d and %d", all, positive, decisions, accepted)
	}
	src := n.source(m, later)
	typ, _ := types.Of(m.ModelType)
	trained, err := typ.Train(n.ctx, *src.Spec, src, learn.TrainOptions{Progress: func(float64) {}})
	if err != nil {
		t.Fatal(err)
	}
	learner, err := typ.Load(*src.Spec, string(trained.State))
	if err != nil {
		t.Fatal(err)
	}
	view, mean := learner.Publish(), 0.0
	const draws = 500 // a score is one
	for i := range draws {
		var res learn.Result
		view.Score(&learn.Request{Row: number("age", 38), CustomerID: fmt.Sprint("C", i), OfferID: travel.ID, Offer: travel.Attributes}, &res)
		mean += res.Score / draws
	}
	if truth := float64(accepted) / decisions; math.Abs(mean-truth) > 0.08 {
		t.Errorf("after a training the model expects %.3f, want about %.3f", mean, truth)
	}
}

// While one tenant cannot write, the silence of another is recorded once, however often it is tried.
func TestSilenceNextToATenantThatCannotWrite(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	n.decide(n.model("m", decision.ContextualBandit).ID, "C1", travel)
	own := n.tenant
	n.newTenant("moving")
	n.tenant = own
	for _, to := range []catalogue.Place{catalogue.Copying, catalogue.Leaving} {
		if _, _, err := n.Cells.Move(n.ctx, core.Write{}, "moving", "", to, time.Minute); err != nil {
			t.Fatal(err)
		}
	}
	for range 3 {
		due, _ := n.local.pending.Due(now()+2*learn.DefaultRewardWindow, func(string, string) bool { return true })
		due.Silent = append(due.Silent, pending.Match{ID: "d", TenantID: "moving", Tenant: n.Machine.Directory.Tenants()["moving"].Ordinal, CustomerID: "C2"})
		if err := n.Outcomes.ProposeSilence(n.ctx, &due); err == nil || n.count() != 1 {
			t.Fatalf("got %v and %d interactions, want an error and 1", err, n.count())
		}
	}
}

func TestALateOutcomeStaysInItsFamily(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.ContextualBandit, "family", `"web"`)
	other := n.model("other", decision.ThompsonBandit, "family", `"mail"`)
	id, _ := n.decide(m.ID, "C1", travel)
	n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
	before, late := n.state(other.ID), outcome("accept", "C1", travel.ID)
	late.DecisionID = id
	n.record(late)
	if got := n.state(other.ID); got != before || n.newest().Family != "web" {
		t.Errorf("the outcome is of the family %q, and a model of another has %s, want web and %s", n.newest().Family, got, before)
	}
}

// A click without weight answers a decision for the offers, while the model still learns its silence.
func TestAClickWithoutWeightCountsOnce(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.ContextualBandit, "outcomeWeights", `{"click":0}`)
	for i := range 100 {
		id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel)
		for _, kind := range [][]string{{"click", "convert"}, {"click"}, {"click"}, nil, nil}[i%5] {
			n.respond(id, kind)
		}
	}
	n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow/2)
	n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
	n.wantCounted(100, 60, 1)
}

// A snapshot that is installed leaves the node's writes in doubt, so it sends their silence again.
func TestSilenceThatIsSentAgainIsRecordedOnce(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		n := fresh(t).naming(clientIDs)
		m := n.model("m", decision.EpsilonGreedy, "learningConfig", `{"reward":{"silence":"negative"}}`)
		n.decide(m.ID, "C1", travel)
		due, _ := n.local.pending.Due(now()+2*oneHour, func(string, string) bool { return true })
		for range 3 {
			if err := n.Outcomes.ProposeSilence(n.ctx, &due); err != nil {
				t.Fatal(err)
			}
		}
		if rows, state := n.history(), n.state(m.ID); len(rows) != 1 || !strings.Contains(state, `"totalPulls":1`) {
			t.Errorf("got %d interactions and the state %s, want one silence", len(rows), state)
		}
	})
}

// The decision stays open for a model that gives the answer no weight. The others have their label.
func TestTheWeightsOfOneModelChangeNoOther(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		const silence = `{"reward":{"silence":"negative"}}`
		n := fresh(t, quick).naming(clientIDs)
		m := n.model("m", decision.EpsilonGreedy, "family", `"f"`, "learningConfig", silence)
		other := n.model("other", decision.EpsilonGreedy, "family", `"f"`, "learningConfig", silence, "outcomeWeights", `{"click":0,"dismiss":0}`)
		var ids []string
		for i := range 100 {
			id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel)
			if ids = append(ids, id); i < 60 {
				n.respond(id, []string{"click", "dismiss"}[i/40])
			}
		}
		for i, id := range ids[:30] {
			for i == 25 && n.Outcomes.Counted.Load() < 60 && n.ctx.Err() == nil { // now it knows how soon customers buy
				n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow*9/10)
			}
			n.respond(id, "convert")
		}
		n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
		for id, rate := range map[string]float64{m.ID: 0.4, other.ID: 0.3} {
			if state := n.state(id); !strings.Contains(state, `"totalPulls":100`) || math.Abs(n.expects(id)-rate) > 0.01 {
				t.Errorf("got %s, want 100 decisions with the rate %v", state, rate)
			}
		}
	})
}

func TestSilenceIsRecordedOnceInTurns(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	if _, _, err := n.Access.CreateTenant(n.ctx, core.Write{}, "other", "Other"); err != nil {
		t.Fatal(err)
	}
	m := n.model("m", decision.EpsilonGreedy, "learningConfig", `{"reward":{"silence":"negative"}}`)
	for i := range 200 {
		if id, _ := n.decide(m.ID, fmt.Sprint("c", i), travel); i%5 == 0 {
			n.respond(id, "accept")
		}
	}
	n.Outcomes.RecordSilenceInTurns(n.ctx, now()+2*learn.DefaultRewardWindow, time.Nanosecond)
	if rows, state := n.history(), n.state(m.ID); len(rows) != 200 || !strings.Contains(state, `"totalPulls":200`) {
		t.Errorf("got %d interactions and the state %s, want 200", len(rows), state)
	}
}
