package machine

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/offers"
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

// Clicks have no weight here. "!" marks an outcome that knows that the silence counted. "again" repeats
// the ranking a minute later, at another node. "key" gives it an idempotency key.
func TestADecisionIsOneResponse(t *testing.T) {
	const at = 1_770_000_000_000
	for _, c := range []struct {
		level         uint8
		log           string
		offers, model uint64
	}{
		{labels.Level, "click silence no_response!", 1, 1},
		{labels.Level, "click silence convert!", 1, 1},
		{labels.Level, "silence click! no_response!", 1, 1},
		{labels.Level, "convert! silence", 1, 1},
		{labels.LevelRepeated, "convert silence no_response!", 1, 1},
		{labels.LevelRepeated, "click silence convert!", 1, 1},
		{labels.LevelRepeated, "convert! silence", 1, 1},
		{labels.LevelRepeated, "silence convert! again silence convert! no_response!", 1, 1},
		{labels.LevelRepeated, "key silence silence silence no_response! no_response!", 1, 1},
		{labels.LevelRepeated, "key silence silence convert!", 1, 1},
		{labels.LevelRepeated, "key convert! silence silence", 1, 1},
		{labels.LevelRepeated - 1, "key silence silence convert!", 2, 2},
		{labels.LevelRepeated - 1, "silence convert! again silence", 2, 2},
		{labels.Level - 1, "click silence convert!", 2, 2},
		{labels.Level - 1, "silence click! no_response!", 1, 0},
	} {
		l := newLogless(t)
		settings := catalogue.Settings{Pepper: "00", MaxHistoryRows: 1000, MaxHistoryDays: 400, MaxSummaryCustomers: 1000, MaxAnswerBytes: 1 << 20, Level: c.level}
		l.apply(encode(t, command.KindSetSettings, "", command.SetSettings{Settings: settings}), encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}))
		l.create("m", decision.ContextualBandit, "outcomeWeights", `{"click":0}`)
		o := outcome("dismiss", "c", "o") // one more response, as counts do not go below 0
		o.ModelID, o.At = "m", at-1000
		l.apply(recordCommand(o))
		o.DecisionID, o.Joined = "d", true
		for _, step := range strings.Fields(c.log) {
			switch step {
			case "again":
				o.At += 60_000
				continue
			case "key":
				o.DecisionID = "key_d"
				continue
			}
			kind, counted := strings.CutSuffix(step, "!")
			o.Type, o.Provisional, o.Counted = kind, kind == "silence", nil
			if o.Provisional {
				o.Type = decision.NoResponse
			}
			if counted {
				o.Counted = &decision.Counted{At: at, OfferID: "o"}
			}
			l.apply(recordCommand(o))
		}
		got, model := l.m.Offers.Report("t1", offers.Query{Days: 7}, at).Total.Responses-1, l.m.Monitor.Life("t1", "m").Days[0].Responses-1
		if got != c.offers || model != c.model {
			t.Errorf("got %d responses of offers and %d of the model, want %+v", got, model, c)
		}
	}
}

// An older node records every silence that comes, and all nodes record what a client sends.
func TestOneSilenceWaitsForItsLevel(t *testing.T) {
	for _, c := range []struct {
		level uint8
		key   string
		want  int64
	}{{labels.LevelOneSilence - 1, "", 2}, {labels.LevelOneSilence, "", 1}, {labels.LevelOneSilence, "key_1", 2}} {
		l := atLevel(t, c.level)
		o := outcome(decision.NoResponse, "c1", "o1")
		o.DecisionID, o.Joined = "d", true
		silence := recordOf(command.Header{Tenant: "t1", KeyID: c.key}, o)
		l.apply(silence, silence)
		if got := l.m.History.Count(l.m.tenants["t1"].Ordinal); got != c.want {
			t.Errorf("got %d interactions, want %+v", got, c)
		}
	}
}

// Silent decisions that are due while their family is missing are lost.
func TestSilentFamiliesStayDuringARestore(t *testing.T) {
	l := atLevel(t, command.Level)
	without := atLevel(t, command.Level).snapshotOf()
	l.create("a", decision.ContextualBandit, "family", `"cards"`)
	with, families := l.snapshotOf(), l.m.Directory.SilentFamilies()
	l.m.stopActors() // as a restore begins
	if !families.Has("t1", "cards") {
		t.Error("the family is missing during the restore")
	}
	if err := l.m.Restore(with); err != nil || !families.Has("t1", "cards") {
		t.Errorf("the family is missing after the restore: %v", err)
	}
	if err := l.m.Restore(without); err != nil || families.Any() {
		t.Errorf("the family outlives its model: %v", err)
	}
}
