package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// cardShop has a bandit as its champion, and a rival that gives students the card and others the loan.
// A fifth of the customers are students. With cardRates, cashback for all has 22 % and the rival 18.4 %.
type cardShop struct {
	*node
	bandit, rival string
	rng           *rand.Rand
	rates         [2][3]float64 // of cashback, loan and card: for others, for students
}

var cardRates = [2][3]float64{{0.22, 0.08, 0.01}, {0.22, 0.08, 0.6}}

func newCardShop(t *testing.T, kind decision.ModelType, seed uint64) *cardShop {
	n := fresh(t, unmonitored)
	s := &cardShop{node: n, rng: rand.New(rand.NewPCG(seed, 1)), rates: cardRates}
	s.bandit = n.model("bandit", kind, "family", `"f"`).ID
	s.rival = n.model("rival", decision.LogisticRegression, "family", `"f"`, "modelState", `{"bias":-2.5,"weights":{"fit":1}}`).ID
	n.stand(s.rival, decision.RegistryChallenger)
	n.stand(s.bandit, decision.RegistryChallenger)
	n.stand(s.bandit, decision.RegistryChampion)
	return s
}

func (s *cardShop) sell(customers int) {
	for range customers / 100 {
		answers := make([]machine.OutcomeInput, 100)
		for i := range answers {
			student, offers := s.rng.IntN(5)/4, named("cashback", "loan", "card")
			offers[1+student].Attributes = number("fit", 1)
			a := s.answer(scoring.Request{Family: "f", DecisionID: s.decisionID(), CustomerID: fmt.Sprint(s.rng.Uint64()), Offers: offers, Rand: s.rng})
			answers[i].DecisionID, answers[i].Type = strings.Clone(a.DecisionID), "dismiss"
			if s.rng.Float64() < s.rates[student][a.Ranked[0].Index] {
				answers[i].Type = "accept"
			}
		}
		s.record(answers...)
		s.state(s.bandit) // waits until it has learned them
	}
}

func (s *cardShop) compare(key string, customers int) (id string) {
	id = s.experiment(definition(key, "active", s.bandit, 50, s.rival, 50)).ID
	s.alter(id, `{"autoPromote":true,"promoteAfterDays":1}`)
	s.sell(customers)
	return id
}

func (s *cardShop) setModelIDOnly() {
	if _, _, err := s.Registry.UpdateModel(s.ctx, s.w(), s.bandit, catalogue.ModelFields{LearningConfig: []byte(`{"filter":{"modelIdOnly":true}}`)}); err != nil {
		s.t.Fatal(err)
	}
}

func TestARivalThatMisleadsABanditIsNotPromoted(t *testing.T) {
	t.Parallel()
	s := newCardShop(t, decision.ThompsonBandit, 1)
	s.sell(1500)
	id := s.compare("first", 8000)
	held := func(when string) {
		r := s.resultsAt(id, now()+25*oneHour)
		if v := r.Variants[1]; r.Winner != nil || len(v.HeldBack) != 1 || v.HeldBack[0].Reason != "shared_learning" || !strings.Contains(v.Verdict(), "misled") {
			t.Errorf("%s: got %q, held back by %+v, want a warning and a hold", when, v.Verdict(), v.HeldBack)
		}
	}
	held("by default")
	s.setModelIDOnly()
	held("with the filter and the old samples")

	s.alter(id, `{"status":"completed"}`)
	s.train(s.bandit)
	if r := s.results(s.compare("second", 12000)); r.Variants[1].Verdict() != "worse" {
		t.Errorf("after the remedy: got %+v, want that the rival is worse", r.Variants)
	}
}
