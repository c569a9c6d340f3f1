package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

const oneHour = learn.DefaultRewardWindow

func rewardWindow(window string) string { return `{"reward":{"window":"` + window + `"}}` }

func (n *node) windowed(key string, typ decision.ModelType, family, window string) *catalogue.Model {
	return n.model(key, typ, "family", `"`+family+`"`, "learningConfig", rewardWindow(window))
}

func (n *node) setWindow(t *testing.T, id, window string) {
	t.Helper()
	if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), id, with(t, catalogue.ModelFields{}, "learningConfig", rewardWindow(window))); err != nil {
		t.Fatal(err)
	}
}

// Of each variant's two customers one accepts after half an hour. The bandit alone learns from silence.
func TestVariantsCountEqually(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ champion, challenger, family, changed string }{
		"short champion":   {"1m", "1h", "f", ""},
		"short challenger": {"1h", "1m", "f", ""},
		"changed":          {"1m", "1m", "f", "1h"},
		"two families":     {"1h", "1h", "g", ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := fresh(t, quick)
			a, b := n.windowed("a", decision.EpsilonGreedy, "f", c.champion), n.windowed("b", decision.ContextualBandit, c.family, c.challenger)
			x := n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
			if c.changed != "" {
				n.setWindow(t, b.ID, c.changed)
			}
			var ids []string
			for i := 0; len(ids) < 4; i++ {
				r := scoring.Request{Family: "f", CustomerID: fmt.Sprint("c", i), At: now() + 2000, Offers: []scoring.Offer{travel}, DryRun: true}
				if n.answer(r).Model.ID != []string{a.ID, b.ID}[len(ids)%2] {
					continue
				}
				r.DryRun = false
				id := strings.Clone(n.answer(r).DecisionID)
				n.respond(id, "impression")
				ids = append(ids, id)
			}
			n.Outcomes.RecordSilence(n.ctx, now()+oneHour/2)
			n.respond(ids[0], "accept")
			n.respond(ids[1], "accept")
			n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
			for i, v := range n.resultsAt(x.ID, now()+2*oneHour).Variants {
				if early := n.resultsAt(x.ID, now()+oneHour/2).Variants[i].Samples; early != 0 || v.Positives != 1 || v.Samples != 2 {
					t.Errorf("variant %d: got %d samples within the window, then %d of %d, want 0, then 1 of 2", i, early, v.Positives, v.Samples)
				}
			}
		})
	}
}

func TestAChangedWindowDropsOpenDecisions(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	a, b := n.windowed("a", decision.EpsilonGreedy, "f", "1m"), n.windowed("b", decision.ContextualBandit, "f", "1m")
	x := n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
	id, _ := n.decide(a.ID, "c", travel)
	n.respond(id, "accept")
	n.decide(a.ID, "d", travel)
	n.setWindow(t, b.ID, "1h")
	n.Outcomes.RecordSilence(n.ctx, now()+oneHour/2)
	if v := n.resultsAt(x.ID, now()+oneHour/2).Variants[0]; v.Samples+v.Open != 0 {
		t.Errorf("got %d samples and %d open, want none", v.Samples, v.Open)
	}
}

func TestOneWindowWaitsForItsLevel(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	a, b := n.windowed("a", decision.EpsilonGreedy, "f", "1m"), n.windowed("b", decision.ContextualBandit, "g", "1h")
	n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
	n.Machine.RLock()
	settings := n.Machine.Catalogue.Settings()
	n.Machine.RUnlock()
	for _, settings.Level = range []uint8{catalogue.LevelOneWindow - 1, catalogue.LevelOneWindow} {
		if _, _, err := core.Do[machine.Nothing](n.ctx, n.Outcomes.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
			t.Fatal(err)
		}
		f, want := n.Machine.Directory.SilentFamilies(), settings.Level == catalogue.LevelOneWindow
		if window, silence := f.Window(a.ID, n.source(a, 0).Spec), f.Has(n.tenant, "f"); (window == oneHour) != want || silence != want {
			t.Errorf("level %d: got the window %d and silence %v, want them shared: %v", settings.Level, window, silence, want)
		}
	}
}

// The window is that of another model, or of an experiment that is over.
func TestTrainingWaitsForTheDecisionsWindow(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		n := fresh(t, quick).naming(clientIDs)
		a, b := n.windowed("a", decision.EpsilonGreedy, "f", "1h"), n.windowed("b", decision.ContextualBandit, "f", "1m")
		x := n.experiment(definition("e", "active", a.ID, 50, b.ID, 50))
		for i, model := range []string{a.ID, b.ID, a.ID, b.ID} {
			if id, _ := n.decide(model, fmt.Sprint("c", i), travel); i < 2 {
				n.respond(id, "accept")
			}
		}
		n.alter(x.ID, `{"status":"completed"}`)
		for i, at := range []decision.Time{now() + oneHour/2, now() + 2*oneHour} {
			n.Outcomes.RecordSilence(n.ctx, at)
			rows := 0
			if err := n.source(b, at).Scan(n.ctx, func(*learn.Example) error { rows++; return nil }); err != nil || rows != 4*i {
				t.Errorf("got %d rows, %v, want %d", rows, err, 4*i)
			}
		}
	})
}

// a had the window of c, as both were compared with b.
func TestTrainingFollowsExperimentsWithAModelInCommon(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	a, b, c := n.windowed("a", decision.ContextualBandit, "f", "1m"), n.windowed("b", decision.ContextualBandit, "g", "1m"), n.windowed("c", decision.ContextualBandit, "h", "1h")
	first, second := n.experiment(definition("ab", "active", a.ID, 50, b.ID, 50)), n.experiment(definition("cb", "active", c.ID, 50, b.ID, 50))
	accept := func() {
		id, _ := n.decide(a.ID, "c", travel)
		n.respond(id, "accept")
	}
	wantRows := func(when string, at decision.Time, want int) {
		t.Helper()
		rows := 0
		if err := n.source(a, at).Scan(n.ctx, func(*learn.Example) error { rows++; return nil }); err != nil || rows != want {
			t.Errorf("%s: got %d rows, %v, want %d", when, rows, err, want)
		}
	}
	accept()
	wantRows("while they run", now()+oneHour/2, 0)
	n.alter(first.ID, `{"status":"completed"}`)
	n.alter(second.ID, `{"status":"completed"}`)
	wantRows("after their end", now()+oneHour/2, 0)
	wantRows("after the window", now()+2*oneHour, 1)
}

// A training left out the successes of open decisions, so the model must not learn their silence.
func TestSilenceOfALongerWindowAfterATraining(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	a, b := n.windowed("a", decision.EpsilonGreedy, "f", "1h"), n.windowed("b", decision.ContextualBandit, "f", "1m")
	n.record(mixed(100)...)
	for i := range 50 {
		n.decide(a.ID, fmt.Sprint("c", i), travel)
	}
	n.train(b.ID)
	expects := func() float64 {
		return n.answer(scoring.Request{ModelID: b.ID, Row: number("age", 38), Offer: travel}).Expected
	}
	want := expects()
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	if got := expects(); got != want {
		t.Errorf("after the window the model expects %v, want %v", got, want)
	}
}

func TestTrainingCountsUnjoinedAnswers(t *testing.T) {
	t.Parallel()
	for _, silence := range []string{"ignore", "negative"} {
		n := fresh(t, quick)
		m := n.model("m", decision.ContextualBandit, "learningConfig", `{"reward":{"silence":"`+silence+`"}}`)
		other := n.windowed("other", decision.ContextualBandit, "g", "1h")
		n.record(mixed(100)...)
		for _, model := range []string{m.ID, other.ID} {
			id, _ := n.decide(model, "c", travel)
			n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
			for _, kind := range []string{"impression", "accept"} {
				n.record(machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, CustomerID: "c", OfferID: travel.ID, Type: kind}})
			}
		}
		if got := n.train(m.ID).Metrics.Unjoined; got != 1 {
			t.Errorf("%s: got %d unjoined answers, want 1", silence, got)
		}
	}
}
