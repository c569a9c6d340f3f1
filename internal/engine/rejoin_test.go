package engine

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
	"github.com/praetor-engine/praetor/internal/wire"
)

// gap has 200 decisions of which 60 are accepted: 20 before their node is away, 20 meanwhile, 20 after.
type gap struct {
	silent, reported *catalogue.Model // the first learns from silence
	experiment       string
	accepts          []machine.OutcomeInput
}

// beforeGap ranks, records the first acceptances, and lets the silence of the others count.
func (n *node) beforeGap() *gap {
	n.t.Helper()
	g := &gap{silent: n.model("m", decision.ThompsonBandit, "learningConfig", `{"reward":{"silence":"negative"}}`)}
	g.reported = n.model("other", decision.ThompsonBandit, "family", `"`+g.silent.Family+`"`)
	g.experiment = n.experiment(definition("e", "active", g.silent.ID, 100, g.reported.ID, 0)).ID
	for i := range 200 {
		o := outcome("accept", fmt.Sprint("c", i), travel.ID)
		o.DecisionID = strings.Clone(n.answer(scoring.Request{Family: g.silent.Family, DecisionID: n.decisionID(), CustomerID: o.CustomerID, ChannelID: "web", Offers: []scoring.Offer{travel}}).DecisionID)
		if i%2 == 0 {
			o.ModelID = g.silent.ID
		}
		if i%3 == 0 {
			o.ChannelID = "app" // it counts in the channel of its decision
		}
		if i < 60 {
			g.accepts = append(g.accepts, o)
		}
	}
	n.record(g.accepts[:20]...)
	n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow/2)
	return g
}

// wantTruth ends all windows, and wants 60 of 200 everywhere.
func (n *node) wantTruth(g *gap) {
	n.t.Helper()
	later := now() + 2*learn.DefaultRewardWindow
	until(n.t, n.ctx, func() bool {
		n.Outcomes.RecordSilence(n.ctx, later)
		return n.local.pending.Stats().Decisions == 0
	})
	want := func(what string, yes, all uint64) {
		n.t.Helper()
		if yes != 60 || all != 200 {
			n.t.Errorf("%s: got %d of %d, want 60 of 200", what, yes, all)
		}
	}
	wantMean := func(what, model string, mean float64) {
		n.t.Helper()
		if got := n.answer(scoring.Request{ModelID: model, Offer: scoring.Offer{ID: travel.ID}, Explain: true}).Arms[0].Mean; math.Abs(got-mean) > 1e-4 {
			n.t.Errorf("%s expects %.4f, want %.4f", what, got, mean)
		}
	}
	wantMean("the model", g.silent.ID, 61.0/202)
	wantMean("the model that ignores silence", g.reported.ID, 61.0/62)
	v := n.resultsAt(g.experiment, later).Variants[0]
	want("experiment", v.Positives, v.Samples)
	n.Monitoring.Scores.Replicate(n.ctx, later)
	monitored := must(n.Monitoring.Report(n.tenant, g.silent.ID, 7, later)).Total
	want("monitoring", monitored.Positives, monitored.Responses)
	for _, channel := range []string{"", "web"} {
		total := must(n.Monitoring.Offers(n.tenant, offers.Query{Days: 7, ChannelID: channel}, core.Page{Limit: 1}, later)).Report.Total
		want("offers of the channel "+channel, total.Positives, total.Responses)
	}
	if l := must(n.Outcomes.Interactions(n.ctx, n.tenant, outcomes.HistoryFilter{Type: "accept"}, core.Page{Limit: 100})); len(l.Items) != 60 {
		n.t.Errorf("the history has %d acceptances, want 60", len(l.Items))
	}
	n.Training.Clock = func() time.Time { return time.UnixMilli(int64(later)) }
	if r := n.train(g.silent.ID); r.SampleCount != 200 || r.Metrics.Unjoined != 0 {
		n.t.Errorf("a training has %d rows and leaves out %d, want 200 and 0", r.SampleCount, r.Metrics.Unjoined)
	}
	wantMean("the trained model", g.silent.ID, 61.0/202)
}

// recordUnjoined records outcomes as another node does that gets no answer from this one.
func (n *node) recordUnjoined(all ...machine.OutcomeInput) {
	n.t.Helper()
	w := n.w()
	b := wire.AppendUvarint(command.AppendHeader(nil, w.Header(command.KindRecord)), uint64(len(all)))
	for _, o := range all {
		if o.At == 0 {
			o.At = int64(now())
		}
		b = command.AppendRecorded(b, &o.Outcome, 0)
	}
	must(n.Outcomes.Propose(n.ctx, command.KindRecord, n.tenant, b))
}

func TestAnswersWhileANodeRestarts(t *testing.T) {
	t.Parallel()
	lead, others := leader(t, trio(t))
	g := others[0].beforeGap()
	others[0].stop()
	lead.record(g.accepts[20:40]...)
	n := others[0].again(t)
	n.record(g.accepts[40:]...)
	n.wantTruth(g)
	if err := lead.Barrier(lead.ctx); err != nil {
		t.Fatal(err)
	}
	if got, want := lead.state(g.silent.ID), n.state(g.silent.ID); got != want || lead.count() != 200 {
		t.Errorf("the leader has %d interactions and the state %s, want 200 and %s", lead.count(), got, want)
	}
}

// Clients repeat a 503, and not a 404.
func TestAnAnswerWithoutItsCustomerCanWaitForItsNode(t *testing.T) {
	t.Parallel()
	lead, others := leader(t, trio(t))
	m := others[0].model("m", decision.EpsilonGreedy)
	open, _ := others[0].decide(m.ID, "c1", travel)
	answered, _ := others[0].decide(m.ID, "c2", travel)
	w := lead.w()
	respond := func(id, key string) machine.OutcomeResult {
		results, _, err := lead.Outcomes.Respond(lead.ctx, w, now(), []machine.OutcomeInput{{Outcome: decision.Outcome{DecisionID: id, Type: "accept", IdempotencyKey: key}, Fingerprint: 1}}, nil)
		if err != nil {
			return machine.OutcomeResult{Err: err}
		}
		return results[0]
	}
	until(t, lead.ctx, func() bool { return respond(answered, "first").Err == nil })
	others[0].stop()
	for _, key := range []string{"", "second"} {
		until(t, lead.ctx, func() bool { return respond(open, key).Err == outcomes.ErrAway })
	}
	until(t, lead.ctx, func() bool { return respond(answered, "first").Duplicate })
	w.Principal.Scope = &catalogue.KeyScope{Families: []string{m.Family}}
	until(t, lead.ctx, func() bool { return respond(open, "second").Err == outcomes.ErrAway })
	others[0].again(t)
	until(t, lead.ctx, func() bool { return respond(open, "second").Err == nil })
}

func TestAnswersWhileANodeIsCutOff(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		t.Parallel()
		n := fresh(t).naming(clientIDs)
		n.Outcomes.RecordSilence(n.ctx, now())
		g := n.beforeGap()
		n.recordUnjoined(g.accepts[20:40]...)
		n.Outcomes.RecordSilence(n.ctx, now())
		n.record(g.accepts[40:]...)
		n.wantTruth(g)
	})
}

// A node that does not know how far it came sends its rejoins again.
func TestAnAnswerIsRejoinedOnce(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.Outcomes.RecordSilence(n.ctx, now())
	g := n.beforeGap()
	n.recordUnjoined(g.accepts[20:40]...)
	n.record(g.accepts[40:]...)
	n.Outcomes.RecordSilence(n.ctx, now())
	n.snapshot()
	n.stop()
	if err := os.Remove(filepath.Join(n.dir, "pending.progress.rejoined")); err != nil { // as after an upgrade
		t.Fatal(err)
	}
	n = start(t, n.dir)
	n.wantTruth(g)

	customer := g.accepts[20].CustomerID
	if l := must(n.Outcomes.Interactions(n.ctx, n.tenant, outcomes.HistoryFilter{CustomerID: customer}, core.Page{Limit: 10})); len(l.Items) != 1 || l.Total != 1 {
		t.Errorf("the customer has %d interactions and a total of %d, want 1", len(l.Items), l.Total)
	}
	must(n.Outcomes.EraseCustomer(n.ctx, n.w(), customer))
	if rows, total := n.train(g.silent.ID).SampleCount, n.count(); rows != 199 || total != 199 {
		t.Errorf("after an erasure: a training has %d rows and the history %d, want 199", rows, total)
	}
}

// A training learns a rejoined answer with the features of its decision. A late one stays out.
func TestARejoinHasTheFeaturesOfItsDecision(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.Outcomes.RecordSilence(n.ctx, now())
	m := n.model("m", decision.ContextualBandit)
	inTime, late := outcome("accept", "a", travel.ID), outcome("accept", "b", travel.ID)
	inTime.DecisionID, _ = n.decide(m.ID, "a", travel)
	late.DecisionID, _ = n.decide(m.ID, "b", travel)
	inTime.Attributes, late.At = nil, int64(now()+learn.DefaultRewardWindow+1000)
	n.recordUnjoined(inTime, late)
	n.Outcomes.RecordSilence(n.ctx, now())
	source, rows := n.source(m, 0), 0
	err := source.Scan(n.ctx, func(ex *learn.Example) error {
		if rows++; ex.CustomerID != "a" || !slices.Contains(ex.Row, number("age", 38)[0]) {
			t.Errorf("got the example %+v, want that of the customer a with the age", ex)
		}
		return nil
	})
	var metrics learn.Metrics
	if source.Describe(&metrics); err != nil || rows != 1 || metrics.Unjoined != 1 {
		t.Errorf("got %d rows, %d left out, %v; want 1 and 1", rows, metrics.Unjoined, err)
	}
}

// An answer counts on the day of its impression. Its rejoin takes it back there.
func TestARejoinOfTheNextDayCountsOnce(t *testing.T) {
	t.Parallel()
	const day = 24 * oneHour
	n := fresh(t, quick)
	m := n.model("m", decision.ThompsonBandit, "learningConfig", `{"reward":{"silence":"negative","window":"72h"}}`)
	shown := outcome("impression", "c", travel.ID)
	shown.DecisionID = strings.Clone(n.answer(scoring.Request{ModelID: m.ID, DecisionID: n.decisionID(), CustomerID: "c", Offers: []scoring.Offer{travel}}).DecisionID)
	accept := shown
	accept.Type, accept.At = "accept", int64(now()+day)
	n.record(shown, outcome("impression", "d", travel.ID))
	n.Outcomes.RecordSilence(n.ctx, now()) // a new node looks for outcomes from here on
	n.recordUnjoined(accept)
	until(t, n.ctx, func() bool {
		n.Outcomes.RecordSilence(n.ctx, now()+4*day)
		return n.local.pending.Stats().Decisions == 0
	})
	if got := must(n.Monitoring.Offers(n.tenant, offers.Query{Days: 7}, core.Page{Limit: 1}, now()+day)).Report.Total; got.Positives != 1 || got.Impressions != 2 {
		t.Errorf("the offer has %d positives of %d impressions, want 1 of 2", got.Positives, got.Impressions)
	}
}
