package actors

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
)

// learning is the evidence of a model that learns from every outcome.
func learning() evidence.Config {
	c := evidence.DefaultConfig()
	c.Learns = true
	return c
}

// expected is the rate that the learner expects of the offer.
func (s *shop) expected() float64 {
	view := s.a.learner.Publish()
	if v, ok := view.(learn.RankView); ok {
		return v.Rank(&learn.RankRequest{Offers: []learn.Candidate{{ID: "o", Value: 1}}}, nil)[0].Expected
	}
	var res learn.Result
	history := decision.Summary{Impressions: 1, Positives: 1, LastContactAt: int64(s.now - 24*window)}
	row := history.AppendFeatures(nil, s.a.spec.InteractionInputs, int64(s.now)).Sort()
	view.Score(&learn.Request{Row: s.a.spec.AppendOffer(row, "o", "k", "")}, &res)
	return res.Score
}

// install gives the model a state that knows 1000 outcomes at the true rate.
func (s *shop) install(t *testing.T, trained bool) {
	l, _ := s.a.typ.New(*s.a.spec, nil)
	for i := range 1000 {
		positive := int(float64(i+1)*s.rate) > int(float64(i)*s.rate)
		l.Observe(&learn.Example{Row: s.a.spec.AppendOffer(nil, "o", "k", ""), OfferID: "o", Positive: positive, Weight: 1, At: int64(s.now)})
	}
	if err := s.a.install(&Install{State: l.AppendState(nil), At: s.at()}); err != nil {
		t.Fatal(err)
	}
	s.since, s.trained = s.now, trained
}

func TestLearnersWithSilence(t *testing.T) {
	upgradeAfter := func(d decision.Time) func(*shop) {
		return func(s *shop) {
			older := s.older
			s.older = true
			s.create(*s.a.spec, s.a.evidence.Config())
			s.run(d)
			s.older = older
		}
	}
	cases := []struct {
		name  string
		also  decision.ModelType // a single run has the online learner and this type
		event func(*shop)
	}{
		{"start", decision.Bayesian, func(*shop) {}},
		{"steady", "", steady},
		{"growth", "", growth},
		{"slow answers", decision.Bayesian, slowAnswers},
		{"new model", decision.ThompsonBandit, func(s *shop) { steady(s); s.create(*s.a.spec, s.a.evidence.Config()) }},
		{"training", "", func(s *shop) { steady(s); s.install(t, true) }},
		{"restore", "", func(s *shop) { steady(s); s.install(t, false) }},
		{"pause", "", pause},
		{"upgrade", decision.ContextualBandit, upgradeAfter(6 * window)},
	}
	specs := []learn.Spec{{Type: decision.OnlineLearner}, {Type: decision.Bayesian, AutoLearn: true}, {Type: decision.ThompsonBandit}, {Type: decision.ContextualBandit}}
	for _, spec := range specs {
		for _, c := range cases {
			if *silenceRuns > 1 || spec.Type == decision.OnlineLearner || spec.Type == c.also {
				simulate(t, fmt.Sprint(spec.Type, ", ", c.name), spec, learning(), c.event, (*shop).expected)
			}
		}
	}
}

// Each decision has an impression, which changes the customer's history.
func TestInteractionFeaturesWithSilence(t *testing.T) {
	events := map[string]func(*shop){"start": func(*shop) {}}
	if *silenceRuns > 1 {
		events["steady"], events["growth"] = steady, growth
	}
	for _, kind := range []decision.ModelType{decision.OnlineLearner, decision.Bayesian} {
		spec := learn.Spec{Type: kind, AutoLearn: true, InteractionInputs: []string{decision.FeaturePositives, decision.FeatureDaysSinceContact}}
		for name, event := range events {
			simulate(t, fmt.Sprint(kind, ", ", name), spec, learning(), event, (*shop).expected)
		}
	}
}

// When all windows are over, a bayesian model has counted each decision once, or not at all.
func TestCountsAreExactAfterTheWindows(t *testing.T) {
	spec := learn.Spec{Type: decision.Bayesian, AutoLearn: true}
	f := func(name string, older bool, event func(*shop), want int) {
		t.Helper()
		s := newShop(spec, learning(), 10*minute, older, 1)
		s.perMinute = 600 // ten in the second of the event
		s.run(5 * minute)
		event(s)
		s.run(5 * minute)
		s.perMinute = 6
		s.run(window)
		s.perMinute = 0
		s.run(window + minute)
		var state struct {
			Counts struct{ Samples int }
		}
		text, _ := s.a.learner.StateJSON()
		if err := json.Unmarshal(text, &state); err != nil || state.Counts.Samples != want {
			t.Errorf("%s: %d samples (%v), want %d: %s", name, state.Counts.Samples, err, want, text)
		}
	}
	f("none", false, func(*shop) {}, 6360)
	f("level 12", true, func(*shop) {}, 6360)
	f("upgrade", true, func(s *shop) { s.older = false }, 6360)
	f("training", false, func(s *shop) { s.install(t, true) }, 1000+3360-10) // a decision's id has whole seconds
	f("restore", false, func(s *shop) { s.install(t, false) }, 1000+3360)
}

// Below level 13 only the bandits count silence before the window ends.
func TestLearnersWaitForTheLevel(t *testing.T) {
	for kind, early := range map[decision.ModelType]bool{
		decision.OnlineLearner: false, decision.Bayesian: false, decision.ThompsonBandit: true, decision.EpsilonGreedy: true, decision.ContextualBandit: true,
	} {
		s := newShop(learn.Spec{Type: kind, AutoLearn: true}, learning(), minute/2, true, 1)
		s.run(window / 4)
		if got := s.expected(); got < 0.5 != early {
			t.Errorf("%s expects %.3f for a rate of %v, counts early: want %v", kind, got, s.rate, early)
		}
	}
	s := newShop(learn.Spec{Type: decision.ThompsonBandit, InteractionInputs: decision.InteractionFeatures}, learning(), minute/2, true, 1)
	if s.run(window / 4); s.expected() < 0.5 {
		t.Errorf("a bandit with interaction features expects %.3f, want it to count no silence yet", s.expected())
	}
}
