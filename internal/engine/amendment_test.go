package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/scoring"
)

func word(name, value string) decision.Row {
	return decision.Row{{Name: name, Kind: decision.Text, Text: value}}
}

// Of 120 decisions every third gets a yes, and the others a no.
func TestModelsLearnTheInputsOfTheDecision(t *testing.T) {
	t.Parallel()
	home := scoring.Request{Row: word("page", "home"), Offers: []scoring.Offer{{ID: "a", Attributes: number("fee", 1)}}}
	bare := scoring.Request{Offers: named("a")}
	checkout := decision.Outcome{Attributes: number("basket", 3), Context: word("payment", "card"), OfferAttributes: number("paid", 9), ChannelID: "shop", CategoryID: "cards"}
	aged, moved := decision.Outcome{Attributes: number("age", 38)}, decision.Outcome{Context: word("page", "checkout")}
	const ofHome, silence = "fee offer.id page", `{"reward":{"silence":"negative"}}`
	for name, c := range map[string]struct {
		ranking         scoring.Request
		yes, no         decision.Outcome
		config          string
		old             bool
		inputs, warning string
	}{
		"yeses add fields":          {ranking: home, yes: checkout, inputs: ofHome},
		"below the level":           {ranking: home, yes: checkout, old: true, inputs: "basket channel.id fee offer.category offer.id page paid payment", warning: `only successes have "basket" (40 of 40`},
		"all add a field":           {ranking: home, yes: aged, no: aged, inputs: ofHome, warning: `left out "age"`},
		"yeses repeat a value":      {ranking: home, yes: decision.Outcome{Context: home.Row}, inputs: ofHome},
		"yeses change a value":      {ranking: home, yes: moved, inputs: ofHome, warning: `changed the value of "page" (40 of 40`},
		"all change a value":        {ranking: home, yes: moved, no: moved, inputs: ofHome},
		"rankings have none":        {ranking: bare, yes: aged, no: aged, inputs: "age offer.id"},
		"rankings and noes lack it": {ranking: bare, yes: aged, inputs: "age offer.id", warning: `only successes have "age"`},
		"silence would lack it":     {ranking: bare, yes: aged, config: silence, inputs: "offer.id", warning: `left out "age"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := shop{node: fresh(t, quick)}
			if c.old {
				s.Machine.RLock()
				settings := s.Machine.Catalogue.Settings()
				s.Machine.RUnlock()
				settings.Level = 15
				if _, _, err := core.Do[machine.Nothing](s.ctx, s.Outcomes.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
					t.Fatal(err)
				}
			}
			var config []string
			if c.config != "" {
				config = []string{"learningConfig", c.config}
			}
			m := s.model("m", decision.LogisticRegression, config...)
			var all []machine.OutcomeInput
			for i := range 120 {
				o, req := c.no, c.ranking
				if o.Type = "dismiss"; i%3 == 0 {
					o = c.yes
					o.Type = "accept"
				}
				req.ModelID, req.CustomerID = m.ID, fmt.Sprint("c", i)
				o.DecisionID = strings.Clone(s.answer(req).DecisionID)
				all = append(all, machine.OutcomeInput{Outcome: o})
			}
			s.record(all...)
			src, inputs := s.source(m, now()+2*oneHour), []string{}
			if err := src.Scan(s.ctx, func(ex *learn.Example) error {
				for _, f := range slices.Concat(ex.Row, ex.Offer) {
					inputs = append(inputs, strings.Clone(f.Name))
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			slices.Sort(inputs)
			if got := strings.Join(slices.Compact(inputs), " "); got != c.inputs {
				t.Errorf("got the inputs %q, want %q", got, c.inputs)
			}
			var metrics learn.Metrics
			src.Describe(&metrics)
			got := strings.Join(slices.DeleteFunc(metrics.Warnings, func(w string) bool { return strings.Contains(w, "reported answers") }), "\n")
			if !strings.Contains(got, c.warning) || c.warning == "" && got != "" {
				t.Errorf("got the warnings %q, want %q", got, c.warning)
			}
			monitoring.NewWatcher(s.Monitoring).Look(s.ctx, now())
			alerts := s.alertsOf(s.tenant, monitoring.AlertFilter{State: monitor.Open, Rule: "input_changed"})
			if want := strings.HasPrefix(c.warning, "changed"); want != (len(alerts) == 1 && alerts[0].Field == "page") || !want && len(alerts) > 0 {
				t.Errorf("got the alerts %+v, want one of page: %v", alerts, want)
			}
		})
	}
}

// The yes comes after the silence counted, so the bandit also takes that back.
func TestABanditLearnsNoFieldOfTheCheckout(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.ContextualBandit)
	id, _ := n.decide(m.ID, "C7", travel)
	n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow-1000)
	n.record(machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "accept", Context: word("payment", "card"), OfferAttributes: number("paid", 9)}})
	want := n.state(m.ID)
	if strings.Contains(want, "payment") || strings.Contains(want, "paid") || !strings.Contains(want, `"age"`) || !strings.Contains(want, `"fee"`) {
		t.Errorf("got the state %s, want the attributes of the ranking alone", want)
	}
	if row := n.newest(); row.Context.Get("payment") == nil || row.OfferAttributes.Get("paid") == nil {
		t.Errorf("the history has %+v, want what the client sent", row)
	}
	if got := n.restart(t).state(m.ID); got != want {
		t.Errorf("after a restart the state is %s, want %s", got, want)
	}
}
