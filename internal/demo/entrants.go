package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/decision"
)

// entrant is a model that takes part.
type entrant struct {
	title   string // of its column
	kind    decision.ModelType
	trained bool // learns by training; the others as the outcomes arrive, or not at all
	spec    api.NewModel
	id      string // once created
}

// object is a JSON object.
type object = map[string]any

// marketEntrants are one model of every type, as the market uses them. offers
// are the ids of this run's offers and families those of its bandits: a model learns
// from all decisions about the offers by these, and from no other traffic of the tenant.
func marketEntrants(offers, families []string) []*entrant {
	market := object{"offerIds": offers, "families": families}
	all := object{"filter": market}
	// A bandit learns from its own decisions, or it would be credited with what
	// the others explored.
	own := object{"filter": object{"modelIdOnly": true}}
	return []*entrant{
		{title: "scorecard", kind: decision.Scorecard, spec: api.NewModel{Config: analystsGuess, LearningConfig: all}},
		{title: "bayesian", kind: decision.Bayesian, trained: true, spec: api.NewModel{
			LearningConfig: object{"autoLearn": true, "filter": market},
		}},
		{title: "logistic", kind: decision.LogisticRegression, trained: true, spec: api.NewModel{LearningConfig: all}},
		{title: "online", kind: decision.OnlineLearner, spec: api.NewModel{LearningConfig: all}},
		{title: "thompson", kind: decision.ThompsonBandit, spec: api.NewModel{LearningConfig: own}},
		{title: "eps-greedy", kind: decision.EpsilonGreedy, spec: api.NewModel{
			Config: object{"epsilon": 0.1}, LearningConfig: own,
		}},
	}
}

// newcomer is the contextual bandit as somebody meets it: no settings, no features made
// by hand, no training. It learns from its own decisions.
func newcomer() *entrant { return &entrant{title: "contextual", kind: decision.ContextualBandit} }

// analystsGuess is the scorecard: what somebody who knows banking, but not the
// formula, would write down. 100 points are six units of log-odds.
var analystsGuess = object{
	"baseScore": 18,
	"rules": []object{
		rule("branch", "channel", "eq", "branch", 6),
		rule("email", "channel", "eq", "email", -8),
		rule("popular", "offer", "in", []string{"cashback-card", "instant-saver"}, 8),
		rule("own four walls", "offer_segment", "eq", "home-loan/family", 12),
		rule("savings for later", "offer_segment", "in", []string{"fixed-deposit/retired", "instant-saver/retired"}, 10),
		rule("no loans", "offer_segment", "in", []string{"personal-loan/retired", "home-loan/retired"}, -10),
		rule("students save little", "offer_segment", "in", []string{"fixed-deposit/student", "instant-saver/student"}, -8),
	},
	"bins": []object{{"field": "credit_score", "bins": []object{
		{"max": 600, "points": -6}, {"min": 600, "max": 720, "points": 0}, {"min": 720, "points": 4},
	}}},
}

func rule(id, field, operator string, value any, points float64) object {
	return object{"id": id, "field": field, "operator": operator, "value": value, "points": points}
}

// fileEntrants are the models for rows without offers. category marks the
// outcomes of this run.
func fileEntrants(category string) []*entrant {
	learning := object{"filter": object{"categoryIds": []string{category}}}
	return []*entrant{
		{title: "logistic", kind: decision.LogisticRegression, trained: true, spec: api.NewModel{LearningConfig: learning}},
		{title: "bayesian", kind: decision.Bayesian, trained: true, spec: api.NewModel{LearningConfig: learning}},
		{title: "online", kind: decision.OnlineLearner, spec: api.NewModel{LearningConfig: learning}},
	}
}

// family returns the name, and with it the family, of this run's model of a type.
func (s *session) family(kind decision.ModelType) string { return "Demo: " + string(kind) + s.run }

// The descriptions of the demo's models.
const (
	playedModel = "Made by praetor demo."
	shopModel   = "Of the demo's shop."
)

// refuseRealModels returns an error if the tenant has a model that the demo did not make. Many of
// the demo's outcomes name no model, and these teach all models.
func refuseRealModels(ctx context.Context, c *client.Client) error {
	for m, err := range c.Models.All(ctx) {
		if err != nil {
			return fmt.Errorf("listing the tenant's models: %w", err)
		}
		if m.Description != playedModel && m.Description != shopModel {
			return fmt.Errorf("the tenant has the model %q, which would learn the demo's made-up outcomes; use the key of an empty tenant: praetor sandbox create prints one", m.Key)
		}
	}
	return nil
}

// create creates the models.
func (s *session) create(ctx context.Context, entrants []*entrant) error {
	for _, e := range entrants {
		e.spec.ModelType = string(e.kind)
		e.spec.Key = "demo-" + e.spec.ModelType + s.run
		e.spec.Name = s.family(e.kind)
		e.spec.Description = playedModel
		m, err := s.client.Models.Create(ctx, e.spec, client.IdempotencyKey(rand.Text()))
		if err != nil {
			return fmt.Errorf("creating the %s model: %w", e.title, err)
		}
		e.id = m.ID
	}
	return nil
}

// reasonInsufficient is what a training answers that has too little to learn
// from.
const reasonInsufficient = "insufficient_data"

// train trains the models that learn by training. One that has too little to
// learn from yet stays as it is.
func (s *session) train(ctx context.Context, entrants []*entrant) error {
	for _, e := range entrants {
		if !e.trained {
			continue
		}
		_, err := s.client.Models.Train(ctx, e.id, client.IdempotencyKey(rand.Text()))
		var refused *client.Error
		if errors.As(err, &refused) && refused.Reason == reasonInsufficient {
			continue
		}
		if err != nil {
			return fmt.Errorf("training the %s model: %w", e.title, err)
		}
	}
	return nil
}
