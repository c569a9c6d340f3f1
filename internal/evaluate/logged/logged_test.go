package logged

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/evaluate"
	"github.com/praetor-engine/praetor/internal/learn"
)

const at = decision.Time(1_760_000_000_000)

// choose is a decision for the first of three offers, i minutes after the start.
func choose(id string, i int, change ...func(*decisionlog.Decision)) []byte {
	d := &decisionlog.Decision{
		ID: id, Node: "n1", Route: decisionlog.RouteOfferSet, At: at + decision.Time(i)*60_000, ModelID: "model_1", ModelKey: "nbo",
		ModelType: decision.EpsilonGreedy, Version: 2, Family: "f", CustomerID: "c", SamplePct: 100,
		Features: decision.Row{{Name: "age", Kind: decision.Number, Num: 40}}, Propensity: 0.8,
	}
	for _, offer := range []string{"a", "b", "c"} {
		d.Candidates = append(d.Candidates, decisionlog.Candidate{OfferID: offer, Score: 0.5, Own: math.NaN(), Propensity: 0.1})
	}
	d.Candidates[0].Propensity = 0.8
	for _, f := range change {
		f(d)
	}
	return decisionlog.AppendDecision(nil, d)
}

// respond is an outcome, i minutes after the start.
func respond(n uint64, id, offer, kind string, class decision.Classification, i int) []byte {
	return decisionlog.AppendOutcome(nil, "n2", &decision.Outcome{
		ID: decision.InteractionID{Index: n}, DecisionID: id, OfferID: offer, CustomerID: "c", Type: kind, Class: class,
		At: int64(at) + int64(i)*60_000, ConversionValue: 30, HasValue: kind == "convert",
	})
}

func write(t *testing.T, lines ...[]byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "log.ndjson")
	if err := os.WriteFile(path, slices.Concat(lines...), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func load(t *testing.T, path string, o Options) (map[string]evaluate.Decision, *Log) {
	t.Helper()
	all, log, err := Load(t.Context(), []string{path}, o)
	if err != nil {
		t.Fatal(err)
	}
	byID := map[string]evaluate.Decision{}
	for i, d := range all {
		byID[d.ID] = d
		if i > 0 && all[i-1].At > d.At {
			t.Errorf("%s comes after a later one", d.ID)
		}
	}
	return byID, log
}

func TestOutcomesAreJoined(t *testing.T) {
	path := write(t,
		respond(1, "clicked", "a", "click", decision.Positive, 2), // comes before its decision
		choose("clicked", 1), choose("clicked", 1), // twice, as of a file that was being completed
		respond(1, "clicked", "a", "click", decision.Positive, 2),
		respond(2, "clicked", "a", "impression", decision.Neutral, 1),
		choose("dismissed", 2), respond(3, "dismissed", "", "dismiss", decision.Negative, 3),
		choose("silent", 3),
		choose("slate", 4), respond(4, "slate", "a", "impression", decision.Neutral, 5), respond(5, "slate", "b", "click", decision.Positive, 5),
		choose("overridden", 5), respond(6, "overridden", "c", "impression", decision.Neutral, 6),
		choose("unnamed", 6), respond(7, "unnamed", "elsewhere", "click", decision.Positive, 7),
		choose("late", 7), respond(8, "late", "a", "convert", decision.Positive, 7+90),
		choose("score", 8, func(d *decisionlog.Decision) { d.Choice = -1 }),
		respond(9, "absent", "a", "click", decision.Positive, 9),
		choose("other", 9, func(d *decisionlog.Decision) { d.ModelID, d.ModelKey, d.Family = "model_2", "other", "g" }),
	)
	all, log := load(t, path, Options{})
	for id, want := range map[string]float64{"clicked": 1, "dismissed": 0, "silent": 0, "slate": 0, "unnamed": 0, "late": 1, "other": 0, "overridden": 0} {
		if d, ok := all[id]; !ok || d.Reward != want {
			t.Errorf("%s: %v, reward %v, want %v", id, ok, d.Reward, want)
		}
	}
	want := Log{
		Read: log.Read, Decisions: 8, From: at + 60_000, To: at + 9*60_000, Models: log.Models,
		Outcomes: 6, Unmatched: 1, Types: map[string]int{"click": 1, "convert": 1, "dismiss": 1, "impression": 3}, Rewarded: 2, Unanswered: 3, OtherOffer: 1, NoChoice: 1, Overridden: 1, Repeated: 1,
	}
	if fmt.Sprint(*log) != fmt.Sprint(want) {
		t.Errorf("log %+v, want %+v", *log, want)
	}
	if len(log.Models) != 2 || log.Models[0] != (Model{"model_1", "nbo", decision.EpsilonGreedy, 2, 7}) || log.Models[1].Key != "other" {
		t.Errorf("models %+v", log.Models)
	}
	d := all["clicked"]
	if d.Choice != 0 || d.Candidates[0].Propensity != 0.8 || d.Candidates[2].Propensity != 0.1 || d.Row[0].Num != 40 || d.CustomerID != "c" {
		t.Errorf("decision %+v", d)
	}

	if all, log := load(t, path, Options{Window: time.Hour, Answered: true}); all["late"].ID != "" || all["silent"].ID != "" || log.Unanswered != 4 || log.Decisions != 4 {
		t.Errorf("within an hour, answered alone: %+v", log)
	}
	rewards, err := ParseRewards(map[string]string{"click": "2", "convert": "value", "dismiss": "-1"})
	if err != nil {
		t.Fatal(err)
	}
	all, _ = load(t, path, Options{Rewards: rewards})
	for id, want := range map[string]float64{"clicked": 2, "dismissed": -1, "silent": 0, "late": 30} {
		if all[id].Reward != want {
			t.Errorf("%s: reward %v, want %v", id, all[id].Reward, want)
		}
	}
	for what, o := range map[string]Options{
		"a model by its id": {Model: "model_2"}, "by its key": {Model: "other"}, "a family": {Family: "g"}, "from then on": {Since: at + 9*60_000},
	} {
		if all, log := load(t, path, o); len(all) != 1 || all["other"].ID == "" || log.Decisions != 1 {
			t.Errorf("%s: %+v", what, log)
		}
	}
	if all, _ := load(t, path, Options{Until: at + 2*60_000}); len(all) != 1 || all["clicked"].ID == "" {
		t.Errorf("until the second: %v", all)
	}
	if _, log := load(t, path, Options{Mature: 92 * time.Minute}); log.Immature != 3 || log.Decisions != 5 {
		t.Errorf("92 minutes old: %+v", log)
	}
	if _, log := load(t, path, Options{Max: 2}); log.Decisions != 2 || log.Excess != 6 {
		t.Errorf("two at most: %+v", log)
	}
}

// A client repeats a ranking whose answer was lost, under its own id, and shows the second answer.
func TestTheNewestRankingOfAnIDCounts(t *testing.T) {
	lost := choose("own", 1, func(d *decisionlog.Decision) { d.Features, d.Degraded = nil, true })
	again := choose("own", 2, func(d *decisionlog.Decision) { d.Choice, d.Version = 1, 3 })
	click := respond(1, "own", "b", "click", decision.Positive, 3)
	for _, path := range []string{write(t, lost, again, click), write(t, click, again, lost)} {
		all, log := load(t, path, Options{Max: 1})
		if d := all["own"]; d.Choice != 1 || d.Reward != 1 {
			t.Errorf("choice %d with reward %v, want 1 with 1", d.Choice, d.Reward)
		}
		if log.Decisions != 1 || log.Repeated != 1 || log.Bare+log.Degraded != 0 || len(log.Models) != 1 || log.Models[0].Version != 3 {
			t.Errorf("log %+v, want only the second ranking", log)
		}
	}
}

// A page is drawn again after the click, with another offer.
func TestARankingAfterTheAnswerDoesNotCount(t *testing.T) {
	ranking := func(minute, choice int) []byte {
		return choose("own", minute, func(d *decisionlog.Decision) { d.Choice = choice })
	}
	click := func(minute int) []byte { return respond(1, "own", "b", "click", decision.Positive, minute) }
	for name, records := range map[string][][]byte{
		"after the click":        {ranking(1, 1), click(2), ranking(3, 0)},
		"before and after":       {ranking(1, 2), ranking(2, 1), click(3), ranking(4, 0)},
		"after an impression":    {ranking(1, 0), respond(2, "own", "a", "impression", decision.Neutral, 2), ranking(3, 1), click(4)},
		"between two answers":    {ranking(1, 1), click(2), ranking(3, 0), respond(2, "own", "a", "dismiss", decision.Negative, 4)},
		"a clock that is behind": {click(0), ranking(1, 1), ranking(3, 0)},
	} {
		for range 2 {
			all, log := load(t, write(t, records...), Options{Max: 1})
			if d := all["own"]; d.Choice != 1 || d.Reward != 1 || log.Decisions != 1 {
				t.Errorf("%s: choice %d with reward %v in %d decisions, want 1 with 1 in 1", name, d.Choice, d.Reward, log.Decisions)
			}
			slices.Reverse(records)
		}
	}
}

func TestWhatIsMissingIsTold(t *testing.T) {
	path := write(t, choose("bare", 1, func(d *decisionlog.Decision) { d.Features, d.Degraded = nil, true }),
		choose("unknown", 2, func(d *decisionlog.Decision) {
			d.Propensity = math.NaN()
			for i := range d.Candidates {
				d.Candidates[i].Propensity = math.NaN()
			}
		}))
	all, log := load(t, path, Options{})
	if log.Bare != 1 || log.Degraded != 1 || !math.IsNaN(all["unknown"].Candidates[0].Propensity) {
		t.Errorf("%+v, %+v", log, all["unknown"])
	}
	if _, _, err := Load(t.Context(), []string{filepath.Join(t.TempDir(), "absent")}, Options{}); err == nil {
		t.Error("a log that is not there was read")
	}
	for text, want := range map[string]string{"x": "x", "NaN": "NaN", "": `""`} {
		if _, err := ParseRewards(map[string]string{"click": text}); err == nil || !strings.Contains(err.Error(), "click") || !strings.Contains(err.Error(), want) {
			t.Errorf("a reward of %q: %v", text, err)
		}
	}
}

func TestFamiliesThatShareAnIDStayApart(t *testing.T) {
	web := choose("id", 1, func(d *decisionlog.Decision) { d.ModelID, d.Family, d.CustomerID = "model_2", "web", "w" })
	for name, o := range map[string]decision.Outcome{
		"by family":                 {Family: "web", CustomerID: "c"},
		"by model, as in old files": {ModelID: "model_2", CustomerID: "c"},
		"by customer":               {CustomerID: "w"},
	} {
		o.DecisionID, o.Type, o.Class, o.At = "id", "click", decision.Positive, int64(at)
		click := decisionlog.AppendOutcome(nil, "n1", &o)
		path := write(t, click, choose("id", 1), web)
		for family, want := range map[string][2]int{"": {2, 1}, "f": {1, 0}, "web": {1, 1}} {
			if _, log := load(t, path, Options{Family: family}); [2]int{log.Decisions, log.Rewarded} != want {
				t.Errorf("%s, family %q: %+v, want decisions and rewards %v", name, family, log, want)
			}
		}
		if _, log := load(t, write(t, click, choose("id", 1)), Options{}); name != "by customer" && (log.Rewarded != 0 || log.Unmatched != 1) {
			t.Errorf("%s, of a family that is not logged: %+v", name, log)
		}
	}
}

func TestFirstOfferOfAPageFailsWhenAnotherIsAccepted(t *testing.T) {
	shown := write(t, choose("1", 1), respond(1, "1", "a", "impression", decision.Neutral, 2), respond(2, "1", "b", "impression", decision.Neutral, 2), respond(3, "1", "b", "accept", decision.Positive, 3),
		choose("2", 1), respond(4, "2", "a", "impression", decision.Neutral, 2), respond(5, "2", "b", "impression", decision.Neutral, 2))
	if _, log := load(t, shown, Options{}); log.Decisions != 2 || log.Rewarded != 0 || log.OtherOffer != 1 {
		t.Errorf("with impressions: got %+v, want one page of two with another offer's success", log)
	}
	path := write(t, choose("1", 1), respond(1, "1", "a", "accept", decision.Positive, 2), choose("2", 1), respond(2, "2", "b", "accept", decision.Positive, 2))
	if _, log := load(t, path, Options{}); log.Decisions != 2 || log.Rewarded != 1 || log.OtherOffer != 1 {
		t.Errorf("got %+v, want one success of two", log)
	}
	if _, log := load(t, path, Options{Answered: true}); log.Decisions != 2 || log.Rewarded != 2 || log.Overridden != 1 {
		t.Errorf("answered: got %+v, want one overridden", log)
	}
}

// fieldCount scores a row by the number of its fields, on the web only.
type fieldCount struct{}

func (fieldCount) Score(req *learn.Request, res *learn.Result) {
	if slices.Contains(req.Row, decision.Field{Name: learn.FieldChannelID, Kind: decision.Text, Text: "web"}) {
		res.Score = float64(len(req.Row))
	}
}

func TestPolicySeesChannelAndCategory(t *testing.T) {
	all, _ := load(t, write(t, choose("id", 1, func(d *decisionlog.Decision) { d.ChannelID, d.Candidates[1].CategoryID = "web", "cards" })), Options{})
	d := all["id"]
	if got := evaluate.PolicyOf(fieldCount{}, &learn.Spec{Type: decision.Bayesian}).Choose(&d, nil); got[1] != 1 {
		t.Errorf("got %v, want the offer with a category", got)
	}
}

func TestTheTenantsOfANodeAreNotMixed(t *testing.T) {
	root := t.TempDir()
	for i, folder := range []string{"n1/acme", "n2/acme", "n3/acme", "n3/other"} {
		folder = filepath.Join(root, folder)
		if err := os.MkdirAll(folder, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(write(t, choose(string(rune('a'+i)), i)), filepath.Join(folder, "log.ndjson")); err != nil {
			t.Fatal(err)
		}
		all, _, err := Load(t.Context(), []string{root}, Options{})
		if mixed := i == 3; mixed && (err == nil || !strings.Contains(err.Error(), folder)) || !mixed && len(all) != i+1 {
			t.Errorf("with %s: got %d decisions, %v", folder, len(all), err)
		}
	}
	if all, _, err := Load(t.Context(), []string{filepath.Join(root, "n3/acme"), filepath.Join(root, "n3/other")}, Options{}); len(all) != 2 {
		t.Errorf("folders that are named: got %d decisions, %v, want 2", len(all), err)
	}
}

func TestNoOutcomeHidesACost(t *testing.T) {
	rewards := Rewards{"click": {Value: 0.5}, "accept": {Value: 1}, "dismiss": {Value: -1}, "complaint": {Value: -5}}
	for _, tt := range []struct {
		kinds []string
		want  float64
	}{
		{[]string{"impression", "complaint"}, -5},
		{[]string{"complaint", "dismiss"}, -5},
		{[]string{"impression", "click", "accept", "complaint"}, -4},
		{[]string{"accept", "click"}, 1},
	} {
		lines := [][]byte{choose("d", 1)}
		for i, kind := range tt.kinds {
			lines = append(lines, respond(uint64(i+1), "d", "a", kind, decision.Neutral, 2))
		}
		if all, _ := load(t, write(t, lines...), Options{Rewards: rewards}); all["d"].Reward != tt.want {
			t.Errorf("%v: got the reward %v, want %v", tt.kinds, all["d"].Reward, tt.want)
		}
	}
}

// A client scores a customer and then ranks offers, under one id of its own.
func TestAScoreDoesNotHideTheRankingOfItsID(t *testing.T) {
	records := [][]byte{choose("own", 1, func(d *decisionlog.Decision) { d.Choice = -1 }), choose("own", 2), respond(1, "own", "a", "click", decision.Positive, 3)}
	for range 2 {
		if all, log := load(t, write(t, records...), Options{}); all["own"].Reward != 1 || log.NoChoice != 0 || log.Repeated != 1 {
			t.Errorf("log %+v, want the ranking with its reward", log)
		}
		slices.Reverse(records)
	}
}

func TestDecisionsThatAreLeftOutAreNotBare(t *testing.T) {
	bare := func(d *decisionlog.Decision) { d.Features = nil }
	path := write(t, choose("x", 1, bare), choose("y", 2, bare), choose("z", 3), respond(1, "z", "a", "click", decision.Positive, 4))
	if _, log := load(t, path, Options{Answered: true}); log.Bare != 0 || log.Decisions != 1 {
		t.Errorf("%d of %d decisions are bare, want 0 of 1", log.Bare, log.Decisions)
	}
}

// The choice is "a". The client holds it back, and shows a page of the others.
func TestAnOverriddenDecisionHasTheRewardOfItsReplacement(t *testing.T) {
	for accepted, want := range map[string]float64{"b": 1, "c": 0} {
		all, log := load(t, write(t, choose("1", 1), respond(1, "1", "c", "impression", decision.Neutral, 3), respond(2, "1", "b", "impression", decision.Neutral, 2),
			respond(3, "1", accepted, "accept", decision.Positive, 4), respond(4, "1", "a", "not_presented", decision.Neutral, 2)), Options{})
		if d, ok := all["1"]; !ok || d.Reward != want || d.Choice != 0 || log.Overridden != 1 {
			t.Errorf("%s is accepted: got %+v and %+v, want the choice with a reward of %v", accepted, d, log, want)
		}
	}
}
