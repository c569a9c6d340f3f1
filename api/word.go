package api

import "slices"

// ModelType names how a model decides.
type ModelType string

// The model types of /api/v1.
const (
	Scorecard          ModelType = "scorecard"
	Bayesian           ModelType = "bayesian"
	LogisticRegression ModelType = "logistic_regression"
	GradientBoosted    ModelType = "gradient_boosted"
	ThompsonBandit     ModelType = "thompson_bandit"
	EpsilonGreedy      ModelType = "epsilon_greedy"
	NeuralCF           ModelType = "neural_cf"
	OnlineLearner      ModelType = "online_learner"
	ExternalEndpoint   ModelType = "external_endpoint"
	ContextualBandit   ModelType = "contextual_bandit"
)

// ModelTypes lists the model types in the order of the API's documentation.
var ModelTypes = []ModelType{
	Scorecard, Bayesian, LogisticRegression, GradientBoosted, ThompsonBandit,
	EpsilonGreedy, NeuralCF, OnlineLearner, ExternalEndpoint, ContextualBandit,
}

// Valid reports whether t is a model type.
func (t ModelType) Valid() bool { return slices.Contains(ModelTypes, t) }

// HasArms reports whether the type has an arm for each offer, and no features.
func (t ModelType) HasArms() bool { return t == ThompsonBandit || t == EpsilonGreedy }

// ModelStatus is where a model is in its life.
type ModelStatus string

// The statuses. Draft and active models score; paused and archived ones do not.
const (
	StatusDraft    ModelStatus = "draft"
	StatusActive   ModelStatus = "active"
	StatusPaused   ModelStatus = "paused"
	StatusArchived ModelStatus = "archived"
)

// Valid reports whether s is one of the four statuses.
func (s ModelStatus) Valid() bool {
	return s == StatusDraft || s == StatusActive || s == StatusPaused || s == StatusArchived
}

// Scores reports whether a model of this status answers scores.
func (s ModelStatus) Scores() bool { return s == StatusDraft || s == StatusActive }

// RegistryStatus is a model's status in its family.
type RegistryStatus string

// The registry's statuses.
const (
	RegistryDraft      RegistryStatus = "draft"
	RegistryChallenger RegistryStatus = "challenger"
	RegistryChampion   RegistryStatus = "champion"
	RegistryArchived   RegistryStatus = "archived"
)

// Valid reports whether s is one of the four statuses.
func (s RegistryStatus) Valid() bool {
	switch s {
	case RegistryDraft, RegistryChallenger, RegistryChampion, RegistryArchived:
		return true
	}
	return false
}
