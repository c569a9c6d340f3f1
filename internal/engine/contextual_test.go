package engine

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// taste records outcomes of customers who accept the offer of their own segment.
func (n *node) taste(count int) {
	n.t.Helper()
	all := make([]machine.OutcomeInput, 0, count)
	for i := range count {
		segment, offer := []string{"young", "old"}[i%2], []string{"surf", "golf"}[i/2%2]
		kind := "dismiss"
		if (segment == "young") == (offer == "surf") {
			kind = "accept"
		}
		o := outcome(kind, "c", offer)
		o.Attributes = decision.Row{{Name: "segment", Text: segment, Kind: decision.Text}}
		all = append(all, o)
	}
	n.record(all...)
}

// A contextual bandit has what the other types have: rankings, scores, batches, families
// with experiments, the decision log with propensities.
func TestContextualBanditScores(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick, func(c *Config) { c.ShadowShare = 1 })
	m := n.model("m", decision.ContextualBandit, "family", `"f"`)
	n.log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 100)
	other := n.model("other", decision.ContextualBandit, "family", `"f"`)
	n.taste(800)
	for _, segment := range []string{"young", "old"} {
		row := decision.Row{{Name: "segment", Text: segment, Kind: decision.Text}}
		a := n.answer(scoring.Request{ModelID: m.ID, CustomerID: "c", Row: row, Offers: named("golf", "surf"), DecisionID: segment})
		want := map[string]string{"young": "surf", "old": "golf"}[segment]
		total := 0.0
		for i := range a.Ranked {
			o := &a.Ranked[i]
			total += o.Propensity
			if first := []string{"golf", "surf"}[o.Index] == want; !o.HasPropensity || first != (o.Expected > 0.5) || first != (o.Propensity > 0.9) {
				t.Errorf("%s: %+v, want %s to be expected first", segment, o, want)
			}
		}
		if math.Abs(total-1) > 1e-6 {
			t.Errorf("propensities add up to %v", total)
		}
		single := n.answer(scoring.Request{ModelID: m.ID, Row: row, Offer: scoring.Offer{ID: want}, Explain: true})
		if !single.HasExpected || single.Expected < 0.5 || !single.Explained ||
			!slices.ContainsFunc(single.Result.Explanations, func(e learn.Explanation) bool { return e.Name == "segment" && e.Value > 0 }) {
			t.Errorf("%s: score of %s = %+v, expected %v", segment, want, single.Result, single.Expected)
		}
	}
	x := n.experiment(definition("e", "active", m.ID, 50, other.ID, 50))
	for i := range 40 {
		n.answer(scoring.Request{Family: "f", CustomerID: string(rune('a' + i)), Offers: named("golf", "surf")})
	}
	until(t, n.ctx, func() bool { return n.Stats().Scoring.ShadowScored == 40 })
	if r := n.results(x.ID).Shadow; len(r.Models) != 2 || r.Models[0].Samples != 40 {
		t.Errorf("shadow scores = %+v", r)
	}
	decisions, _ := n.logged()
	if d := decisions[0]; d.DecisionID != "young" || d.Propensity == nil || math.Abs(*d.Candidates[0].Propensity+*d.Candidates[1].Propensity-1) > 1e-6 {
		t.Errorf("the log has %+v", d)
	}
}

// Offers are ranked by score × value, and the propensities are those of this ranking: as
// often as they say each offer is first.
func TestRankingByValue(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.taste(800)
	fixed := n.model("fixed", decision.LogisticRegression, "modelState", `{"bias":0,"weights":{"x":1}}`)
	offers := []scoring.Offer{{ID: "a", Attributes: number("x", 2), Value: 1}, {ID: "b", Value: 10}, {ID: "c", Value: 0}}
	req := scoring.Request{ModelID: fixed.ID, Offers: offers, Valued: true}
	a := n.answer(req)
	if a.Ranked[0].Index != 1 || a.Ranked[2].Index != 2 || req.ExpectedValue(&a.Ranked[0]) != 5 {
		t.Errorf("ranked %+v, want b first with an expected value of 5, c last", a.Ranked)
	}
	for _, kind := range []decision.ModelType{decision.ThompsonBandit, decision.EpsilonGreedy, decision.ContextualBandit} {
		m := n.model(string(kind), kind)
		for i := range 60 {
			n.record(outcome([]string{"click", "dismiss", "dismiss"}[i%3], "c", []string{"a", "b"}[i%2]))
		}
		req := scoring.Request{ModelID: m.ID, Offers: offers, Valued: true}
		offers[0].Value, offers[1].Value = 1.2, 1
		const rounds = 20_000
		var first, said [3]float64
		for range rounds {
			a := n.answer(req)
			first[a.Ranked[0].Index]++
			for i := range a.Ranked {
				said[a.Ranked[i].Index] += a.Ranked[i].Propensity
			}
		}
		for i := range first {
			p := said[i] / rounds
			if tolerance := 5*math.Sqrt(p*(1-p)/rounds) + 1e-3; math.Abs(first[i]/rounds-p) > tolerance {
				t.Errorf("%s: offer %d is first with frequency %.4f, propensity %.4f", kind, i, first[i]/rounds, p)
			}
		}
	}
}

// With explain, each offer of a ranking has the reasons for its own score, and the inputs
// that no row of the request has are named.
func TestRankingsAreExplained(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.taste(400)
	for _, kind := range []decision.ModelType{decision.ContextualBandit, decision.OnlineLearner, decision.Bayesian, decision.LogisticRegression} {
		m := n.model(string(kind), kind, "learningConfig", `{"autoLearn":true}`)
		n.taste(400)
		if kind == decision.LogisticRegression {
			n.train(m.ID)
		}
		young := decision.Row{{Name: "segment", Text: "young", Kind: decision.Text}}
		a := n.answer(scoring.Request{ModelID: m.ID, Row: young, Offers: named("golf", "surf"), Explain: true})
		if slices.Contains(a.Missing, "segment") {
			t.Errorf("%s: missing %v, but the request has it", kind, a.Missing)
		}
		if kind == decision.ContextualBandit || kind == decision.OnlineLearner {
			if reflect.DeepEqual(a.Ranked[0].Explanations, a.Ranked[1].Explanations) || len(a.Ranked[0].Explanations) == 0 {
				t.Errorf("%s: both offers are explained by %v", kind, a.Ranked[0].Explanations)
			}
		}
		a = n.answer(scoring.Request{ModelID: m.ID, Row: number("x", 1), Offers: named("golf", "surf"), Explain: true})
		if !slices.Contains(a.Missing, "segment") || slices.Contains(a.Missing, "offer.id") {
			t.Errorf("%s: missing %v, want the segment and not the offer", kind, a.Missing)
		}
		if a = n.answer(scoring.Request{ModelID: m.ID, Offer: scoring.Offer{ID: "golf"}}); len(a.Missing) > 0 || a.Explained {
			t.Errorf("%s: without explain, missing %v", kind, a.Missing)
		}
	}
}

// A ranking that no input decides says so.
func TestUndistinguished(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.LogisticRegression, "modelState", `{"bias":0,"weights":{"x":1}}`)
	for _, tc := range []struct {
		offers []scoring.Offer
		want   bool
	}{{named("a", "b", "c"), true}, {named("a"), false}, {[]scoring.Offer{{ID: "a"}, {ID: "b", Attributes: number("x", 1)}}, false}} {
		if a := n.answer(scoring.Request{ModelID: m.ID, Row: number("y", 1), Offers: tc.offers}); a.Undistinguished != tc.want {
			t.Errorf("%+v: undistinguished %v, want %v", tc.offers, a.Undistinguished, tc.want)
		}
	}
}

// The category and the channel are inputs at scoring as at learning; the category of an
// offer is known from its outcomes.
func TestCategoryAndChannelAreInputs(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.Bayesian, "learningConfig", `{"autoLearn":true}`)
	for i := range 300 {
		o := outcome([]string{"accept", "dismiss"}[i%2], "c", "")
		o.CategoryID, o.ChannelID = []string{"cards", "loans"}[i%2], []string{"web", "mail"}[i/2%2]
		n.record(o)
	}
	score := func(offer scoring.Offer, channel string) float64 {
		return n.answer(scoring.Request{ModelID: m.ID, Offer: offer, ChannelID: channel}).Result.Score
	}
	if cards, loans := score(scoring.Offer{ID: "new", CategoryID: "cards"}, "web"), score(scoring.Offer{ID: "new", CategoryID: "loans"}, "web"); cards < 0.9 || loans > 0.1 {
		t.Errorf("a new card scores %v, a new loan %v", cards, loans)
	}
	o := outcome("accept", "c", "gold")
	o.CategoryID = "cards"
	n.record(o)
	if got, want := score(scoring.Offer{ID: "gold"}, ""), score(scoring.Offer{ID: "gold", CategoryID: "cards"}, ""); got != want || got < 0.9 {
		t.Errorf("an offer whose category is known scores %v, want %v", got, want)
	}
}

// A log of impressions and clicks, without decisions, is learned at its true rates. The
// clicks have no attributes: they are those of the impression.
func TestLogOfImpressionsAndClicks(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	rng := rand.New(rand.NewPCG(6, 4))
	truth := map[string]float64{"surf": 0.5, "golf": 0.1}
	var log []machine.OutcomeInput
	const each = 6000
	for i := range each {
		for _, offer := range []string{"golf", "surf"} {
			o := outcome("impression", "c"+strconv.Itoa(i), offer)
			o.At = int64(i+1) * 60_000
			o.Attributes = decision.Row{{Name: "age", Num: float64(20 + i%50), Kind: decision.Number}}
			log = append(log, o)
			if rng.Float64() < truth[offer] {
				o.Type, o.At, o.Attributes = "click", o.At+30_000, nil
				log = append(log, o)
			}
		}
	}
	for part := range slices.Chunk(log, outcomes.MaxOutcomes) {
		n.record(part...)
	}
	for _, of := range []struct {
		kind   decision.ModelType
		fields []string
	}{
		{decision.ContextualBandit, nil},
		{decision.LogisticRegression, []string{"learningConfig", `{"reward":{"silence":"negative"}}`}},
		{decision.Bayesian, []string{"learningConfig", `{"reward":{"silence":"negative"}}`}},
	} {
		m := n.model(string(of.kind), of.kind, of.fields...)
		n.train(m.ID)
		for offer, want := range truth {
			got := 0.0
			for age := range 50 {
				row := decision.Row{{Name: "age", Num: float64(20 + age), Kind: decision.Number}}
				a := n.answer(scoring.Request{ModelID: m.ID, Row: row, Offer: scoring.Offer{ID: offer}})
				if !a.HasExpected {
					a.Expected = a.Result.Score
				}
				got += a.Expected / 50
			}
			if math.Abs(got-want) > 0.03 {
				t.Errorf("%s: %s is expected to be clicked at %.3f, want %v", of.kind, offer, got, want)
			}
		}
	}
}

// A history that is sorted by its answers, such as a nightly file of clicks, is learned at its
// true rate by a training.
func TestTrainingOfASortedHistory(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	const noes, yeses = 5400, 600
	var log []machine.OutcomeInput
	for i := range noes + yeses {
		o := outcome("dismiss", "c"+strconv.Itoa(i), "travel")
		if i >= noes {
			o.Type = "accept"
		}
		o.At = int64(i+1) * 60_000
		o.Attributes = decision.Row{{Name: "age", Num: float64(20 + i%50), Kind: decision.Number}}
		log = append(log, o)
	}
	for part := range slices.Chunk(log, outcomes.MaxOutcomes) {
		n.record(part...)
	}
	m := n.model("m", decision.ContextualBandit)
	n.train(m.ID)
	a := n.answer(scoring.Request{ModelID: m.ID, Row: number("age", 38), Offer: scoring.Offer{ID: "travel"}})
	if want := yeses / float64(noes+yeses); math.Abs(a.Expected-want) > 0.03 {
		t.Errorf("the offer is expected to be accepted at %.3f, want %v", a.Expected, want)
	}
}

// The health of a contextual bandit is what it chose and what was answered. No offer is
// the best of all: that depends on the customer.
func TestHealthOfAContextualBandit(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.ContextualBandit)
	n.taste(800)
	for i := range 40 {
		row := decision.Row{{Name: "segment", Text: []string{"young", "old"}[i%2], Kind: decision.Text}}
		n.answer(scoring.Request{ModelID: m.ID, CustomerID: "c" + strconv.Itoa(i), Row: row, Offers: named("golf", "surf")})
	}
	b := n.banditOf(m.ID)
	if b == nil || b.Verdict != nil || b.Collapse != nil || b.Allocation.Served != 40 || len(b.Arms) != 2 {
		t.Fatalf("the bandit's health is %+v", b)
	}
	for _, a := range b.Arms {
		if a.Served < 10 || math.Abs(a.Rate-0.5) > 0.01 || a.Lower > 0.5 || a.Upper < 0.5 || a.Evidence != 400 {
			t.Errorf("offer %s: %+v, want half of the decisions and of the answers", a.OfferID, a)
		}
	}
}
