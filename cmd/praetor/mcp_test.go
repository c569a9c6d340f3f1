package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/assistant"
)

// An assistant sees the tools that its key permits, and gets the engine's answers.
func TestToolServer(t *testing.T) {
	ctx := t.Context()
	engine, _, _ := runningEngine(t)
	if _, err := engine.Models.Create(ctx, api.NewModel{Key: "next", Name: "Next", ModelType: "contextual_bandit", Status: "active"}); err != nil {
		t.Fatal(err)
	}
	byFee := api.NewModel{Key: "fee", Name: "Fee", ModelType: "logistic_regression", ModelState: json.RawMessage(`{"bias":0,"weights":{"fee":-1,"hour":1}}`)}
	if _, err := engine.Models.Create(ctx, byFee); err != nil {
		t.Fatal(err)
	}
	byPlace := api.NewModel{Key: "place", Name: "Place", ModelType: "logistic_regression", ModelState: json.RawMessage(`{"bias":0,"weights":{"channel.id=email":2,"offer.category=cards":3}}`)}
	if _, err := engine.Models.Create(ctx, byPlace); err != nil {
		t.Fatal(err)
	}
	for offer, outcome := range map[string]string{"good": "accept", "bad": "dismiss"} {
		if _, err := engine.Respond(ctx, api.Outcome{CustomerID: "C7", OfferID: offer, ChannelID: "for-" + offer, Outcome: outcome}); err != nil {
			t.Fatal(err)
		}
	}
	decidedTest(t, engine, "old", "new")
	testWith(t, engine, "rich", "poor", func(o *api.Outcome, challenger, tenth int) { // equal rates
		if tenth < 4 {
			o.Outcome, o.ConversionValue = "accept", new(float64(100-90*challenger))
		}
	})
	connect := func(role string) *mcp.ClientSession {
		t.Helper()
		here, there := mcp.NewInMemoryTransports()
		if _, err := assistant.New(engine, role, version, explain).Connect(ctx, there, nil); err != nil {
			t.Fatal(err)
		}
		session, err := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(ctx, here, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = session.Close() })
		return session
	}
	changes := map[string][]string{"": nil, "viewer": nil, "editor": {"snooze_alert", "train"}, "admin": {"promote", "snooze_alert", "train"}}
	for role, want := range changes {
		tools, err := connect(role).ListTools(ctx, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, tool := range tools.Tools {
			if schema, _ := json.Marshal(tool.InputSchema); tool.Name == "snooze_alert" && strings.Contains(string(schema), "look back") {
				t.Errorf("snooze_alert: got %s, want days from now", schema)
			}
			if tool.Annotations == nil || !tool.Annotations.ReadOnlyHint {
				got = append(got, tool.Name)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, want) || len(tools.Tools) != 8+len(want) {
			t.Errorf("role %q: got %d tools, of them %v change something, want %v", role, len(tools.Tools), got, want)
		}
	}

	session := connect("admin")
	for _, c := range []struct {
		tool, arguments, want string
		fails                 bool
	}{
		{"models", `{}`, `"next"`, false},
		{"model", `{"model":"next"}`, `"contextual_bandit"`, false},
		{"monitoring", `{"model":"next","days":7}`, `"modelKey":"next"`, false},
		{"alerts", `{}`, `"data"`, false},
		{"offers", `{"days":3}`, `"total"`, false},
		{"offers", `{"order":"worst"}`, `"offerId":"bad"`, false},
		{"offers", `{"order":"worst"}`, `"channelId":"for-bad"`, false},
		{"offers", `{"channel":"for-good"}`, `"total":{"impressions":0,"responses":1,`, false},
		{"offers", `{"order":"oldest"}`, "responses", true},
		{"offers", `{"cursor":"none"}`, "400", true},
		{"rank", `{"model":"next","customer":"C7","offers":["a"]}`, `"customerId":"C7"`, false},
		{"rank", `{"model":"fee","context":{"hour":9},"offers":["a"]}`, `"contribution":9`, false},
		{"rank", `{"model":"fee","offers":["a","b"],"offerAttributes":{"b":{"fee":3}}}`, `"contribution":-3`, false},
		{"rank", `{"model":"place","channel":"email","offers":["a"]}`, `"contribution":2`, false},
		{"rank", `{"model":"place","offers":["a"],"offerCategories":{"a":"cards"}}`, `"contribution":3`, false},
		{"rank", `{"model":"fee","offers":["a","b"],"offerValues":{"a":0,"b":90}}`, `"expectedValue":45`, false},
		{"rank", `{"model":"fee","offers":["a","b"],"offerValues":{"b":90}}`, "value", true},
		{"experiments", `{}`, `"data"`, false},
		{"rank", `{"model":"next","attributes":{"age":30},"offers":["a","b"]}`, `"offerId":"b"`, false},
		{"experiment_results", `{"experiment":"none"}`, "none", true},
		{"model", `{"model":"nobody"}`, "nobody", true},
		{"model", `{}`, "model", true},
		{"promote", `{"model":"next"}`, "draft", true},
		{"promote", `{"model":"poor"}`, `earned less than another model in the experiment "rich-or-poor"`, true},
		{"promote", `{"model":"new"}`, `"newStatus":"champion"`, false},
		{"promote", `{"model":"old"}`, `worse than another model's in the experiment "old-or-new"`, true},
	} {
		result, err := session.CallTool(ctx, &mcp.CallToolParams{Name: c.tool, Arguments: json.RawMessage(c.arguments)})
		if err != nil {
			t.Errorf("%s %s: %v", c.tool, c.arguments, err)
			continue
		}
		text := ""
		for _, part := range result.Content {
			if part, ok := part.(*mcp.TextContent); ok {
				text += part.Text
			}
		}
		if result.IsError != c.fails || !strings.Contains(text, c.want) {
			t.Errorf("%s %s: got error %v, %s, want error %v and %q", c.tool, c.arguments, result.IsError, text, c.fails, c.want)
		}
	}
}

// decidedTest makes a champion and a challenger, and an experiment that the challenger wins.
func decidedTest(t *testing.T, engine *client.Client, champion, challenger string) {
	t.Helper()
	testWith(t, engine, champion, challenger, func(o *api.Outcome, challenger, tenth int) {
		if tenth <= 4*challenger { // 10 % and 50 %
			o.Outcome = "accept"
		}
	})
}

// testWith makes a champion, a challenger and their experiment. Its outcomes are refusals unless
// answer changes them; challenger is 0 or 1.
func testWith(t *testing.T, engine *client.Client, champion, challenger string, answer func(o *api.Outcome, challenger, tenth int)) {
	t.Helper()
	ctx := t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var ids []string
	for _, key := range []string{champion, challenger} {
		m, err := engine.Models.Create(ctx, api.NewModel{Key: key, Name: "Cards of " + champion, ModelType: "bayesian", Status: "active"})
		must(m, err)
		must(engine.Models.Transition(ctx, key, api.Transition{Status: "challenger"}))
		ids = append(ids, m.ID)
	}
	must(engine.Models.Transition(ctx, champion, api.Transition{Status: "champion"}))
	must(engine.Experiments.Create(ctx, api.ExperimentFields{
		Key: new(champion + "-or-" + challenger), Name: new("Cards"), Status: new("active"), ChampionModelID: &ids[0],
		TrafficSplit: &api.TrafficSplit{ChampionPct: 50}, Challengers: []api.Challenger{{ModelID: ids[1], TrafficPct: 50}},
	}))
	var outcomes []api.Outcome
	for i := range 800 {
		o := api.Outcome{CustomerID: fmt.Sprint("T", i), ModelID: ids[i%2], OfferID: "card", Outcome: "dismiss"}
		answer(&o, i%2, i/2%10)
		outcomes = append(outcomes, o)
	}
	must(engine.RespondBulk(ctx, outcomes))
}
