package engine

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// answerCell is a tenant with 5 decisions. One is accepted at once, and 2 more as the cell says.
type answerCell struct {
	id, fields  string
	shown, away bool

	tenant, model, neighbour string // the neighbour is of another family
	decisions                []string
	foreign                  uint64 // how many outcomes the neighbour's key could record
}

func (c *answerCell) String() string {
	return fmt.Sprintf("id=%s fields=%s shown=%t away=%t", c.id, c.fields, c.shown, c.away)
}

func (c *answerCell) create(n *node) {
	n.t.Helper()
	n.tenant = c.tenant
	n.newTenant(c.tenant)
	const silence = `{"reward":{"silence":"negative"}}`
	c.model = n.model("m", decision.ThompsonBandit, "learningConfig", silence).ID
	if c.fields == "no model" || c.fields == "foreign" {
		c.neighbour = n.model("x", decision.ThompsonBandit, "learningConfig", silence).ID
	}
}

func (c *answerCell) rank(n *node) {
	n.t.Helper()
	n.tenant = c.tenant
	for i := range 5 {
		req := scoring.Request{ModelID: c.model, CustomerID: fmt.Sprint("c", i), Offers: []scoring.Offer{travel}}
		switch c.id {
		case "own":
			req.DecisionID = fmt.Sprint("order-", i)
		case "key":
			req.Key[0] = byte(i + 1)
		}
		c.decisions = append(c.decisions, strings.Clone(n.answer(req).DecisionID))
	}
}

func (c *answerCell) outcome(kind string, i int) machine.OutcomeInput {
	o := outcome(kind, fmt.Sprint("c", i), travel.ID)
	o.DecisionID, o.ModelID = c.decisions[i], c.model
	switch c.fields {
	case "no offer":
		o.OfferID = ""
	case "customer":
		o.OfferID, o.ModelID, o.Attributes = "", "", nil
	case "no model", "foreign":
		o.ModelID = ""
	case "import", "undone":
		o.ImportID, o.Attributes = kind, nil
	case "slow clock":
		o.At = int64(now() - 30_000)
	}
	return o
}

func (c *answerCell) answer(n *node) {
	n.t.Helper()
	n.tenant = c.tenant
	if c.fields == "foreign" {
		for _, i := range []int{1, 4} { // one is accepted later, one stays silent
			o := c.outcome("dismiss", i)
			o.ModelID = c.neighbour
			if _, err := n.respondFor("x", o.Outcome); err == nil {
				c.foreign++
			}
		}
	}
	var all []machine.OutcomeInput
	for i := 1; c.shown && i < 5; i++ {
		all = append(all, c.outcome("impression", i))
	}
	n.record(append(all, c.outcome("accept", 1), c.outcome("accept", 2))...)
}

func (c *answerCell) check(n *node, later decision.Time) {
	n.t.Helper()
	n.tenant = c.tenant
	yes, rows := uint64(3), int64(5+c.foreign)
	if c.fields == "undone" {
		yes = 1
	}
	if c.shown {
		rows += 4
	}
	wantMean := func(what, model string, yes, all uint64) {
		n.t.Helper()
		got := 0.5
		if arms := n.answer(scoring.Request{ModelID: model, Offer: scoring.Offer{ID: travel.ID}, Explain: true}).Arms; len(arms) > 0 {
			got = arms[0].Mean
		}
		if want := float64(yes+1) / float64(all+2); math.Abs(got-want) > 1e-4 {
			n.t.Errorf("%s: %s expects %.3f, want %.3f", c, what, got, want)
		}
	}
	if c.fields != "undone" { // a model has an undone import until it is trained
		wantMean("the model", c.model, yes, 5)
	}
	if c.neighbour != "" {
		wantMean("the neighbour", c.neighbour, 0, c.foreign)
	}
	if c.id == "engine" && c.foreign > 0 {
		n.t.Errorf("%s: the key of another family recorded %d outcomes, want none", c, c.foreign)
	}
	if got := must(n.Monitoring.Offers(n.tenant, offers.Query{Days: 7}, core.Page{Limit: 1}, later)).Report.Total; got.Positives != yes || got.Responses != 5+c.foreign {
		n.t.Errorf("%s: the offers have %d of %d, want %d of %d", c, got.Positives, got.Responses, yes, 5+c.foreign)
	}
	if got := n.count(); got != rows {
		n.t.Errorf("%s: the history has %d interactions, want %d", c, got, rows)
	}
	source, metrics := n.source(n.get(c.model), later), learn.Metrics{}
	var trained, successes uint64
	err := source.Scan(n.ctx, func(ex *learn.Example) error {
		if trained++; ex.Positive && ex.OfferID == travel.ID {
			successes++
		}
		return nil
	})
	if source.Describe(&metrics); err != nil || successes != yes || trained != 5 || metrics.Unjoined != 0 {
		n.t.Errorf("%s: a training has %d of %d and leaves out %d, %v; want %d of 5", c, successes, trained, metrics.Unjoined, err, yes)
	}
}

func TestWhatIsLearnedDoesNotDependOnTheDecidingNode(t *testing.T) {
	t.Parallel()
	var cells []*answerCell
	for _, id := range []string{"engine", "key", "own"} {
		for _, fields := range []string{"all", "no offer", "no model", "customer", "slow clock", "import", "undone", "foreign"} {
			for i := 1; i < 4; i++ { // a node that is up is the reference: once is enough
				cells = append(cells, &answerCell{id: id, fields: fields, shown: i&1 != 0, away: i&2 != 0, tenant: fmt.Sprint("cell", len(cells))})
			}
		}
	}
	lead, others := leader(t, trio(t))
	n := others[0]
	caughtUp := func(n *node) {
		t.Helper()
		if err := n.Barrier(n.ctx); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range cells {
		c.create(lead)
	}
	caughtUp(n)
	for _, c := range cells {
		c.rank(n)
		lead.tenant = c.tenant
		lead.record(machine.OutcomeInput{Outcome: decision.Outcome{Type: "accept", DecisionID: c.decisions[0]}})
	}
	caughtUp(n)
	n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow/2)
	caughtUp(lead)
	for _, away := range []bool{false, true} {
		if away {
			n.stop()
		}
		for _, c := range cells {
			if c.away == away {
				c.answer(lead)
			}
		}
	}
	n = n.again(t)
	caughtUp(n)
	until(t, n.ctx, func() bool {
		n.Outcomes.RecordSilence(n.ctx, now())
		done := n.local.progress.Rejoined()
		return len(done.Tenants) == 0 && done.Index >= n.Machine.Unjoined.Load()
	})
	for _, c := range cells {
		if lead.tenant = c.tenant; c.fields == "undone" {
			if done, _, err := lead.Outcomes.UndoImport(lead.ctx, lead.w(), "accept"); err != nil || done.Outcomes != 2 || done.DecisionsLost != 0 {
				t.Errorf("%s: got %+v, %v, want 2 outcomes undone and no decision lost", c, done, err)
			}
		}
	}
	caughtUp(n)
	later := now() + 2*learn.DefaultRewardWindow
	until(t, n.ctx, func() bool {
		n.Outcomes.RecordSilence(n.ctx, later)
		return n.local.pending.Stats().Decisions == 0
	})
	caughtUp(lead)
	for _, c := range cells {
		c.check(lead, later)
	}
}
