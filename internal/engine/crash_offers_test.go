package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// acceptance ranks, and returns the customer's yes without recording it.
func (n *node) acceptance(m *catalogue.Model, customer int, at decision.Time) machine.OutcomeInput {
	o := outcome("accept", fmt.Sprint("c", customer), travel.ID)
	o.DecisionID = strings.Clone(n.answer(scoring.Request{ModelID: m.ID, DecisionID: n.decisionID(), CustomerID: o.CustomerID, At: at, Offers: []scoring.Offer{travel}}).DecisionID)
	if n.clientIDs {
		o.ModelID = m.ID
	}
	return o
}

func (n *node) offersTotal() offers.Figures {
	return must(n.Monitoring.Offers(n.tenant, offers.Query{Days: 7}, core.Page{Limit: 1}, now()+3*oneHour)).Report.Total
}

func (n *node) lowerLevel(level uint8) {
	n.Machine.RLock()
	settings := n.Machine.Catalogue.Settings()
	n.Machine.RUnlock()
	settings.Level = level
	if _, _, err := core.Do[machine.Nothing](n.ctx, n.Outcomes.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
		n.t.Fatal(err)
	}
}

// 50 decisions are lost and 50 are not. Five of each are accepted, after the crash.
func TestOffersAfterACrash(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		clientIDs, oldLevel, ignored, shown, undone bool
		age, delay                                  decision.Time // of the lost decisions at the crash, and of their answers after it
		want                                        string
	}{
		"lost":                {want: "5 of 50"},
		"ids of the client":   {clientIDs: true, want: "5 of 50"},
		"after the window":    {delay: 2 * oneHour, want: "5 of 50"},
		"undone":              {undone: true, want: "5 of 50"},
		"impressions":         {shown: true, want: "10 of 100"},
		"silence is ignored":  {ignored: true, want: "10 of 10"},
		"older than the loss": {age: 3 * oneHour, want: "10 of 55"},
		"level 17":            {oldLevel: true, want: "10 of 55"},
	} {
		t.Run(name, func(t *testing.T) {
			n := fresh(t, quick).naming(c.clientIDs)
			kind := decision.ContextualBandit
			if c.ignored {
				kind = decision.ThompsonBandit
			}
			m := n.model("m", kind)
			rank := func(first int, at decision.Time) (yeses []machine.OutcomeInput) {
				var impressions []machine.OutcomeInput
				for i := range 50 {
					o := n.acceptance(m, first+i, at)
					yeses = append(yeses, o)
					o.Type = "impression"
					impressions = append(impressions, o)
				}
				if c.shown {
					n.record(impressions...)
				}
				return yeses[:5]
			}
			lost := rank(0, now())
			for i := range lost {
				if id, ok := decision.ParseDecisionID(lost[i].DecisionID); ok {
					id.Seconds -= uint32(c.age / 1000)
					lost[i].DecisionID = id.String()
				}
				if c.undone {
					lost[i].ImportID = "july"
				}
			}
			n = n.killed(t).naming(c.clientIDs)
			if c.oldLevel {
				n.lowerLevel(17)
			}
			if _, _, err := n.Outcomes.Respond(n.ctx, n.w(), now()+c.delay, lost, nil); err != nil {
				t.Fatal(err)
			}
			n.record(rank(50, now()+2000)...) // in the same second the seeded ids would repeat
			n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
			if c.undone {
				if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july"); err != nil {
					t.Fatal(err)
				}
			}
			total := n.offersTotal()
			if got := fmt.Sprint(total.Positives, " of ", total.Contacts); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// The yeses came before the crash, and their silence is lost.
func TestOffersSayWhenDecisionsWereLost(t *testing.T) {
	t.Parallel()
	for kind, want := range map[decision.ModelType]bool{decision.ContextualBandit: true, decision.ThompsonBandit: false} {
		n := fresh(t, quick)
		m := n.model("m", kind)
		n.record(n.acceptance(m, 0, now()))
		lostAt := func(at decision.Time) decision.Time {
			return must(n.Monitoring.Offers(n.tenant, offers.Query{Days: 7}, core.Page{Limit: 1}, at)).DecisionsLostAt
		}
		if at := lostAt(now()); at != 0 {
			t.Errorf("%s: got a loss at %v before the crash", kind, at)
		}
		n = n.killed(t)
		n.Outcomes.RecordSilence(n.ctx, now())
		if at := lostAt(now()); at != 0 != want {
			t.Errorf("%s: got a loss at %v, want one: %v", kind, at, want)
		}
		if at := lostAt(now() + 9*day); at != 0 {
			t.Errorf("%s: got a loss at %v, which is before the period", kind, at)
		}
	}
}
