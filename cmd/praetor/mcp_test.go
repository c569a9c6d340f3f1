package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/assistant"
)

// An assistant sees the tools that its key permits, and gets the engine's answers.
func TestToolServer(t *testing.T) {
	ctx := t.Context()
	engine, _, _ := runningEngine(t)
	if _, err := engine.Models.Create(ctx, api.NewModel{Key: "next", Name: "Next", ModelType: "contextual_bandit", Status: "active"}); err != nil {
		t.Fatal(err)
	}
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
		{"experiments", `{}`, `"data"`, false},
		{"rank", `{"model":"next","attributes":{"age":30},"offers":["a","b"]}`, `"offerId":"b"`, false},
		{"experiment_results", `{"experiment":"none"}`, "none", true},
		{"model", `{"model":"nobody"}`, "nobody", true},
		{"model", `{}`, "model", true},
		{"promote", `{"model":"next"}`, "draft", true},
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
