package engine

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Of 20 decisions 4 get a yes, half of them after their silence counted. All outcomes name the web.
func TestAnAnswerCountsInTheChannelOfItsSilence(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		ranking string
		model   decision.ModelType
		shown   bool
		level   uint8
		want    map[string]string // positives of responses; nil: the yeses stay in the web
	}{
		"the ranking has none":    {"", decision.ContextualBandit, false, command.Level, map[string]string{"": "4 of 20"}},
		"the ranking has another": {"mail", decision.ContextualBandit, false, command.Level, map[string]string{"mail": "4 of 20"}},
		"impressions have one":    {"", decision.ContextualBandit, true, command.Level, map[string]string{"": "0 of 16", "web": "4 of 4"}},
		"silence is not counted":  {"", decision.ThompsonBandit, false, command.Level, map[string]string{"web": "4 of 4"}},
		"before its level":        {"mail", decision.ContextualBandit, false, command.LevelChannel - 1, nil},
	} {
		n := fresh(t, quick)
		model := n.model("m", c.model).ID
		n.Machine.RLock()
		settings := n.Machine.Catalogue.Settings()
		n.Machine.RUnlock()
		settings.Level = c.level
		if _, _, err := core.Do[machine.Nothing](n.ctx, n.Outcomes.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
			t.Fatal(err)
		}
		var ids []string
		for i := range 20 {
			a := n.answer(scoring.Request{ModelID: model, CustomerID: fmt.Sprint("c", i), ChannelID: c.ranking, Offers: []scoring.Offer{travel}})
			ids = append(ids, strings.Clone(a.DecisionID))
		}
		report := func(kind string, ids []string) {
			var all []machine.OutcomeInput
			for _, id := range ids {
				all = append(all, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: kind, ChannelID: "web"}})
			}
			n.record(all...)
		}
		if c.shown {
			report("impression", ids)
		}
		report("accept", ids[:2])
		n.Outcomes.CountSilence(n.ctx, now()+learn.DefaultRewardWindow-1000)
		report("accept", ids[2:4])
		if got := n.newest().ChannelID; got != "web" {
			t.Errorf("%s: the history has the channel %q, want that of the outcome", name, got)
		}
		n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
		r, err := n.Monitoring.Offers(n.tenant, offers.Query{Days: 7, Details: true}, core.Page{Limit: 10}, now()+2*oneHour)
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, channel := range r.Channels {
			got[channel.ChannelID] = fmt.Sprint(channel.Positives, " of ", channel.Responses)
		}
		if c.want == nil && !strings.HasPrefix(got["web"], "4 of") || c.want != nil && !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
