package engine

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Three of ten customers accept. 100 are asked before an outage of writes, 100 in it and 100 after it.
func TestAnOutageOfWritesKeepsRatesTrue(t *testing.T) {
	t.Parallel()
	for _, c := range []outageCase{
		{name: "clients give up", length: 20_000, counted: 200, trained: 100},
		{name: "clients retry", length: 20_000, retry: true, counted: 200, trained: 100},
		{name: "restart", length: 20_000, retry: true, restart: true, counted: 200, trained: 100},
		{name: "all answers reach other nodes", length: 20_000, elsewhere: 30, counted: 200, trained: 100},
		{name: "one answer reaches another node", length: 20_000, elsewhere: 1, counted: 200, trained: 100},
		{name: "one slow answer is rejoined", length: 20_000, slow: 1, counted: 200, trained: 100},
		{name: "a stuck move", refuse: stuckMove, length: 20_000, counted: 200, trained: 100},
		{name: "a stuck move and a restart", refuse: stuckMove, length: 20_000, retry: true, restart: true, counted: 200, trained: 100},
		{name: "a short move", refuse: stuckMove, length: 5000, retry: true, counted: 300, trained: 300},
		{name: "beyond the quota", refuse: noRoom, length: 20_000, counted: 200, trained: 100},
		{name: "change of leader", length: 5000, retry: true, counted: 300, trained: 300},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			withBothIDs(t, c.test)
		})
	}
}

type outageCase struct {
	name             string
	length           decision.Time
	retry, restart   bool
	elsewhere, slow  int    // answers that another node records in the outage, and after it
	counted, trained uint64 // decisions
	// refuse begins or ends an outage of the tenant alone; nil: it is one of the node.
	refuse func(n *node, begin bool)
}

func stuckMove(n *node, begin bool) {
	if begin {
		n.place(catalogue.Copying, catalogue.Leaving, catalogue.Left)
	} else {
		n.place(catalogue.Home)
	}
}

func noRoom(n *node, begin bool) {
	if n.Memory.Room.Store(1 << 40); begin {
		n.Memory.Room.Store(-1 << 40)
	}
}

func (c outageCase) test(t *testing.T, clientIDs bool) {
	t.Parallel()
	n := fresh(t, memoryByHand).naming(clientIDs)
	n.Outcomes.RecordSilence(n.ctx, now())
	m := n.model("m", decision.ThompsonBandit, "learningConfig", `{"reward":{"silence":"negative"}}`)
	x := n.experiment(definition("e", "active", m.ID, 100, n.model("other", decision.ThompsonBandit, "family", `"`+m.Family+`"`).ID, 0))
	decide := func(at decision.Time) (accepts []machine.OutcomeInput) {
		for i := range 100 {
			o := outcome("accept", fmt.Sprint("c", at, i), travel.ID)
			a := n.answer(scoring.Request{Family: m.Family, At: at, DecisionID: n.decisionID(), CustomerID: o.CustomerID, Offers: []scoring.Offer{travel}})
			if o.DecisionID, o.ModelID, o.At = strings.Clone(a.DecisionID), m.ID, int64(at); i < 30 {
				accepts = append(accepts, o)
			}
		}
		return accepts
	}
	began := now() + 1000
	ended := began + c.length
	n.record(decide(now())...)
	watch := outcomes.NewOutages(n.Outcomes)
	watch.Look(Moment{At: began}, true)
	refused := decide(began + 2000)
	if c.refuse != nil {
		c.refuse(n, true)
	}
	watch.Look(Moment{At: ended}, c.refuse != nil)
	if c.refuse != nil {
		n.Outcomes.RecordSilence(n.ctx, ended+learn.DefaultRewardWindow) // all windows end in the outage
	}
	if c.elsewhere > 0 {
		n.recordUnjoined(refused[:c.elsewhere]...)
	}
	if c.restart {
		n = n.restart(t).naming(clientIDs)
	}
	if c.refuse != nil {
		c.refuse(n, false)
	}
	if c.restart {
		until(t, n.ctx, func() bool {
			n.Outcomes.RecordSilence(n.ctx, now())
			return len(n.losses()) > 0
		})
	} else {
		watch.Look(Moment{At: ended}, true)
	}
	if c.retry {
		n.record(refused...)
	}
	if c.slow > 0 {
		n.recordUnjoined(refused[:c.slow]...)
	}
	n.record(decide(ended + 2000)...)
	later := now() + 2*learn.DefaultRewardWindow
	until(t, n.ctx, func() bool {
		n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow/2)
		n.Outcomes.RecordSilence(n.ctx, later)
		return n.local.pending.Stats().Decisions == 0
	})
	want := func(what string, yes, all uint64) {
		t.Helper()
		if all != c.counted || yes*10 != all*3 {
			t.Errorf("%s: got %d of %d, want 30 %% of %d", what, yes, all, c.counted)
		}
	}
	wantMean := func(what string, all uint64) {
		t.Helper()
		got := n.answer(scoring.Request{ModelID: m.ID, Offer: scoring.Offer{ID: travel.ID}, Explain: true}).Arms[0].Mean
		if mean := (0.3*float64(all) + 1) / float64(all+2); math.Abs(got-mean) > 1e-4 {
			t.Errorf("%s expects %.4f, want %.4f", what, got, mean)
		}
	}
	wantMean("the model", c.counted)
	v := n.resultsAt(x.ID, later).Variants[0]
	want("experiment", v.Positives, v.Samples)
	var yes, all uint64
	for _, d := range n.Experiments.ResultsByDay(n.tenant, x.ID) {
		yes, all = yes+d.Variants[0].Positives, all+d.Variants[0].Samples
	}
	want("experiment by day", yes, all)
	total := must(n.Monitoring.Offers(n.tenant, offers.Query{Days: 7}, core.Page{Limit: 1}, later)).Report.Total
	want("offers", total.Positives, total.Responses)
	monitored := must(n.Monitoring.Report(n.tenant, m.ID, 7, later)).Total
	want("monitoring", monitored.Positives, monitored.Responses)
	n.Training.Clock = func() time.Time { return time.UnixMilli(int64(later)) }
	if rows := n.train(m.ID).SampleCount; uint64(rows) != c.trained {
		t.Errorf("a training has %d rows, want %d", rows, c.trained)
	}
	wantMean("the trained model", c.trained)
}

// Clients write what an outage refused to a file. Its import at another node must not count without the silence.
func TestAnImportOfTheAnswersOfAnOutage(t *testing.T) {
	t.Parallel()
	lead, others := leader(t, trio(t))
	n := others[0].naming(true)
	m := lead.model("m", decision.ThompsonBandit, "learningConfig", `{"reward":{"silence":"negative"}}`)
	x := lead.experiment(definition("e", "active", m.ID, 100, lead.model("other", decision.ThompsonBandit, "family", `"`+m.Family+`"`).ID, 0))
	if err := n.Barrier(n.ctx); err != nil {
		t.Fatal(err)
	}
	n.local.pending.BeginOutage(pending.AllTenants, now())
	o := outcome("accept", "c", travel.ID)
	o.DecisionID, o.ModelID, o.Attributes, o.ImportID = n.decisionID(), m.ID, number("age", 38), "refused"
	n.answer(scoring.Request{Family: m.Family, DecisionID: o.DecisionID, CustomerID: o.CustomerID, Offers: []scoring.Offer{travel}})
	lead.record(o)
	if v := lead.resultsAt(x.ID, now()+2*learn.DefaultRewardWindow).Variants[0]; v.Samples != 0 {
		t.Errorf("the experiment has %d successes of %d, want none", v.Positives, v.Samples)
	}
}

// A window that ended in an outage stays open for as long again, so a repeated outcome finds its decision.
func TestClientsHaveTimeToRetryAfterAnOutage(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.ContextualBandit)
	n.everyTenthAccepts(m, 100, now())
	end := now() + learn.DefaultRewardWindow
	watch := outcomes.NewOutages(n.Outcomes)
	watch.Look(Moment{At: end - 60_000}, true)
	watch.Look(Moment{At: end}, false)
	watch.Look(Moment{At: end}, true)
	if n.Outcomes.RecordSilence(n.ctx, end+29_000); n.Outcomes.Silent.Load() != 0 {
		t.Errorf("got %d silent decisions while clients may retry, want none", n.Outcomes.Silent.Load())
	}
	if n.Outcomes.RecordSilence(n.ctx, end+31_000); n.Outcomes.Silent.Load() != 90 {
		t.Errorf("got %d silent decisions after that, want 90", n.Outcomes.Silent.Load())
	}
}

// A tenant whose outcomes are refused holds up neither the silence nor the rejoins of another. Its own come later.
func TestATenantsOutageHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.Outcomes.RecordSilence(n.ctx, now()) // from here on it looks for outcomes to rejoin
	n.newTenant("other")
	own, end := n.tenant, now()+2*learn.DefaultRewardWindow
	models := map[string]*catalogue.Model{}
	for _, n.tenant = range []string{"other", own} {
		models[n.tenant] = n.model("m", decision.ThompsonBandit, "learningConfig", `{"reward":{"silence":"negative"}}`)
		for i := range 49 {
			n.decide(models[n.tenant].ID, fmt.Sprint("c", i), travel)
		}
	}
	o := outcome("accept", "c", travel.ID)
	o.DecisionID, _ = n.decide(models[own].ID, "c", travel)
	o.At = int64(now())
	n.recordUnjoined(o)
	stuckMove(n, true)
	n.Outcomes.RecordSilence(n.ctx, end)
	if n.tenant = "other"; n.count() != 49 {
		t.Errorf("the other tenant has %d silent decisions, want 49", n.count())
	}
	n.tenant = own
	stuckMove(n, false)
	n.Outcomes.RecordSilence(n.ctx, end)
	got := n.answer(scoring.Request{ModelID: models[own].ID, Offer: scoring.Offer{ID: travel.ID}, Explain: true}).Arms[0].Mean
	if want := 2.0 / 52; n.count() != 50 || math.Abs(got-want) > 1e-4 {
		t.Errorf("after its outage the tenant has %d interactions and expects %.4f, want 50 and %.4f", n.count(), got, want)
	}
}

// A crash loses the silence that was set aside. That is a loss for its tenant, and not for the others.
func TestACrashInATenantsOutage(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	own, made := n.tenant, now()-2*learn.DefaultRewardWindow
	m := n.model("m", decision.ContextualBandit)
	stuckMove(n, true)
	n.answer(scoring.Request{ModelID: m.ID, At: made, CustomerID: "c", Offers: []scoring.Offer{travel}})
	until(t, n.ctx, func() bool {
		n.Outcomes.RecordSilence(n.ctx, now())
		return len(n.local.pending.Aside()) == 1
	})
	n.Outcomes.RecordSilence(n.ctx, now())
	path := filepath.Join(n.dir, "pending.progress")
	n.stop()
	progress := must(os.ReadFile(path))
	progress[len(progress)-1] = 0 // not saved
	if err := os.WriteFile(path, progress, 0o600); err != nil {
		t.Fatal(err)
	}
	n = start(t, n.dir, n.options...)
	until(t, n.ctx, func() bool {
		n.Outcomes.RecordSilence(n.ctx, now())
		return n.local.progress.Reported()
	})
	end := made + learn.DefaultRewardWindow
	if all := n.losses(); len(all) != 2 || all[0].TenantID != own || all[0].Through >= end || all[1].TenantID != "" || all[1].Through <= end {
		t.Errorf("got the losses %+v, want one before %d for the tenant and a later one for all", all, end)
	}
}

// A tenant that grows by outcomes stops just below its quota. Its outage lasts until an outcome fits.
func TestAnOutageJustBelowTheQuota(t *testing.T) {
	t.Parallel()
	n := fresh(t, memoryByHand)
	m := n.model("m", decision.ContextualBandit)
	n.decide(m.ID, "C1", travel)
	n.Memory.Watch(n.Log)
	own := n.Machine.Shares.Account(n.tenant).Bytes()
	n.Memory.Room.Store(n.Machine.Shares.Charged() + own/4 + 10_000)
	if _, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), wide(0, 1), nil); !core.OverQuota(err) || n.Memory.Left(n.tenant) <= 0 {
		t.Fatalf("got %v with %d bytes left, want a refusal with some", err, n.Memory.Left(n.tenant))
	}
	end := now() + 2*learn.DefaultRewardWindow
	if n.Outcomes.RecordSilence(n.ctx, end); n.count() != 0 {
		t.Errorf("got %d silent decisions while answers are refused, want none", n.count())
	}
	noRoom(n, false)
	if n.Outcomes.RecordSilence(n.ctx, end); n.count() != 1 {
		t.Errorf("got %d silent decisions after that, want 1", n.count())
	}
}

// Waiting decisions are in no quota.
func TestATenantFarBeyondItsQuotaGetsNoDecisionsRemembered(t *testing.T) {
	t.Parallel()
	n := fresh(t, func(c *Config) { c.MaxMemory, c.MemoryInterval = 1<<36, time.Hour })
	m := n.model("m", decision.ContextualBandit)
	remembered := func() bool {
		before := n.Stats().Pending.Remembered
		n.decide(m.ID, "C1", travel)
		return n.Stats().Pending.Remembered > before
	}
	n.Machine.Shares.Account(n.tenant).Measured.Add(1 << 34)
	noRoom(n, true)
	until(t, n.ctx, func() bool { return !remembered() })
	noRoom(n, false)
	until(t, n.ctx, remembered)
}
