package machine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
)

// The families whose silence is learned follow from the models, as they come, change and go.
func TestSilentFamilies(t *testing.T) {
	l := newLogless(t)
	l.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}))
	families := l.m.Directory.SilentFamilies()
	check := func(when, family string, want bool) {
		t.Helper()
		if got := families.Has("t1", family); got != want {
			t.Errorf("%s: Has(%s) = %v, want %v", when, family, got, want)
		}
	}
	update := func(id string, pairs ...string) {
		l.apply(encode(t, command.KindUpdateModel, "t1", command.UpdateModel{ID: id, Fields: with(t, catalogue.ModelFields{}, pairs...)}))
	}
	l.create("a", decision.ContextualBandit, "family", `"cards"`)
	l.create("b", decision.ContextualBandit, "family", `"cards"`, "learningConfig", `{"filter":{"families":["loans"]}}`)
	l.create("c", decision.ThompsonBandit, "family", `"funds"`)
	check("at first", "cards", true)
	check("at first", "loans", true)
	check("at first", "funds", false)
	update("b", "learningConfig", `{"reward":{"silence":"ignore"}}`)
	check("one ignores silence", "cards", true)
	check("one ignores silence", "loans", false)
	update("a", "family", `"funds"`)
	check("the other moved", "cards", false)
	check("the other moved", "funds", true)
	update("b", "learningConfig", `{"filter":{"families":["*"]}}`)
	check("one learns from all", "cards", true)
	l.apply(encode(t, command.KindDeleteModel, "t1", command.DeleteModel{ID: "b", Force: true}))
	check("it is deleted", "cards", false)
	l.apply(encode(t, command.KindDeleteTenant, "", command.DeleteTenant{ID: "t1"}))
	if families.Any() {
		t.Errorf("there are silent families without models: %v", families)
	}
}
