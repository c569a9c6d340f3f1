package api

import (
	"encoding/json"
	"fmt"
	"time"
)

// Factor is something that varies: its levels are strings or booleans.
type Factor struct {
	Name   string `json:"name"`
	Dtype  string `json:"dtype"` // str or bool
	Levels []any  `json:"levels"`
}

// TrainingDataConfig says what an optimization learns from.
type TrainingDataConfig struct {
	DesignFactors  []Factor          `json:"design_factors"`
	ContextFactors []Factor          `json:"context_factors,omitempty"`
	Reward         RewardConfig      `json:"reward"`
	Attribution    AttributionConfig `json:"attribution"`
}

// RewardConfig says what an optimization is to increase.
type RewardConfig struct {
	Name string `json:"name"`
	Type string `json:"type"` // bool or numeric
	// MaxValue is the most that the numeric rewards of one exposure count for, in magnitude; 0: no bound.
	MaxValue float64 `json:"max_value,omitempty" since:"7"`
}

// AttributionConfig says which exposure a reward is credited to.
type AttributionConfig struct {
	Type                  string `json:"type"` // last_touch or first_touch
	ConversionWindowHours int    `json:"conversion_window_hours"`
}

// AutoTrain says when a model is trained without being asked to.
type AutoTrain struct {
	EveryObservations uint64 `json:"every_observations,omitempty"`
	EveryMinutes      uint64 `json:"every_minutes,omitempty"`
}

// Combination is a variant, or a part of one: levels by their factors' names.
type Combination map[string]any

// NewOptimization is what an optimization is made of.
type NewOptimization struct {
	Name                 string             `json:"name"`
	ModelType            string             `json:"model_type"` // mab or cmab
	TrainingDataConfig   TrainingDataConfig `json:"training_data_config"`
	HoldoutPercentage    float64            `json:"holdout_percentage"`
	ExcludedCombinations []Combination      `json:"excluded_combinations,omitempty"`
	AutoTrain            *AutoTrain         `json:"auto_train,omitempty"`
	PublicServe          bool               `json:"public_serve,omitempty"`
	AllowedOrigins       []string           `json:"allowed_origins,omitempty"` // of web pages that may call it without a key
}

// Optimization looks for the variant that brings most, by context.
type Optimization struct {
	NewOptimization
	ID          string               `json:"id"`
	Status      string               `json:"status"` // live, completed or archived
	ModelID     string               `json:"model_id"`
	ModelStatus string               `json:"model_status"` // created, training, trained, failed or archived
	Summary     *OptimizationSummary `json:"summary"`      // nil until trained
	CreatedAt   time.Time            `json:"created_at"`
	UpdatedAt   time.Time            `json:"updated_at"`
	Winner      *Winner              `json:"winner,omitempty"` // of a completed one that was trained; not in lists
}

// Winner is what an optimization serves when it is completed, by its last training.
type Winner struct {
	Number     int                  `json:"variant_number,omitempty"`        // 0: the contexts have different winners
	ProbBest   float64              `json:"prob_best"`                       // the chance that a visitor's winner is the best variant
	Warning    bool                 `json:"warning"`                         // it is not shown to be best
	Reason     string               `json:"reason,omitempty"`                // of the warning
	Days       *WinnerDaysWarning   `json:"days_warning,omitempty"`          // with the reason WinnerDays
	Slower     int                  `json:"slower_variant_number,omitempty"` // with the reason WinnerDelays
	Confounder string               `json:"confounding_factor,omitempty"`    // with the reason WinnerConfounded
	Visits     *WinnerVisitsWarning `json:"visits_warning,omitempty"`        // with the reason WinnerVisits
	Contexts   []ContextWinner      `json:"contexts,omitempty"`              // if Number is 0: the 20 that were seen most
}

// The reasons of a Winner's warning. It has the first one that applies.
const (
	WinnerDays           = "days"            // some days contradict it
	WinnerLate           = "late_rewards"    // many rewards came after the conversion window
	WinnerVisits         = "visits"          // it leads per exposure, but a rival has more exposures per visitor
	WinnerChance         = "chance"          // it may lead by chance
	WinnerConfounded     = "confounded"      // it may only lead because it had the better visitors
	WinnerDelays         = "delays"          // it may only lead because the rewards of a rival take longer
	WinnerEarly          = "early_rewards"   // many rewards have a time before their exposures
	WinnerUnknownContext = "unknown_context" // a context factor is unknown for nearly all visitors
	WinnerProvisional    = "provisional"     // it rests on exposures that are younger than the conversion window
)

func (w *Winner) String() string {
	who := "by context"
	if w.Number > 0 {
		who = fmt.Sprint("variant ", w.Number)
	}
	text := fmt.Sprintf("%s, best with a chance of %.3f", who, w.ProbBest)
	why := "another variant may bring more. A live optimization goes on learning"
	switch {
	case !w.Warning:
		return text
	case w.Days != nil:
		why = w.Days.String()
	case w.Visits != nil:
		why = w.Visits.String()
	case w.Reason == WinnerLate:
		why = "many rewards came after the conversion window, and do not count"
	case w.Reason == WinnerEarly:
		why = "many rewards seem to have a wrong time, and do not count"
	case w.Reason == WinnerUnknownContext:
		why = "a context factor is unknown for nearly all visitors, and its levels may have other winners"
	case w.Reason == WinnerProvisional:
		why = "it is provisional, as most exposures are younger than the conversion window. Later rewards, as after a free trial, could change it. Let it run, and train again"
	case w.Reason == WinnerConfounded:
		why = fmt.Sprintf("it had the better visitors by the context factor %q, and a mab ignores that. Import the observations into a cmab", w.Confounder)
	case w.Reason == WinnerDelays:
		why = fmt.Sprintf("the rewards of variant %d take longer, and the exposures that have had enough time do not show that it is worse. Let it run, and train again", w.Slower)
	}
	return text + ". It is NOT SHOWN TO BE BEST: " + why
}

// ContextWinner is the winner in one context.
type ContextWinner struct {
	Context  map[string]any `json:"context"` // without the factors that are unknown
	Share    float64        `json:"share"`   // of the exposures
	Number   int            `json:"variant_number"`
	ProbBest float64        `json:"prob_best"`
	// LevelProbBest has by design factor the chance that the best variant has the winner's level.
	LevelProbBest map[string]float64 `json:"level_prob_best,omitempty"`
}

// WinnerDaysWarning names the days that put a winner in doubt.
type WinnerDaysWarning struct {
	Reason string      `json:"reason"` // DaysBehind, DaysFell, DaysCollapsed or DaysFaded
	From   Date        `json:"from"`
	To     Date        `json:"to"`     // included
	Leader RatesOfDays `json:"leader"` // the winner
	Rival  RatesOfDays `json:"rival"`
	// Context has a factor and its level, if the warning and its rates are of these visitors alone.
	Context map[string]any `json:"context,omitempty"`
}

// String says what was found, and what to do.
func (w *WinnerDaysWarning) String() string {
	found := fmt.Sprintf("variant %d is behind variant %d: %.4f against %.4f", w.Leader.Number, w.Rival.Number, w.Leader.Rate, w.Rival.Rate)
	if w.Reason == DaysFell {
		found = fmt.Sprintf("variant %d has %.4f, and %.4f on its other days", w.Rival.Number, w.Rival.Rate, w.Rival.OtherRate)
	}
	if w.Reason == DaysCollapsed {
		found = fmt.Sprintf("variant %d has fallen from %.4f to %.4f, below the %.4f that variant %d had before", w.Leader.Number, w.Leader.OtherRate, w.Leader.Rate, w.Rival.OtherRate, w.Rival.Number)
	}
	if w.Reason == DaysFaded {
		found = fmt.Sprintf("the lead of variant %d over variant %d has faded: %.4f against %.4f, and before %.4f against %.4f", w.Leader.Number, w.Rival.Number, w.Leader.Rate, w.Rival.Rate, w.Leader.OtherRate, w.Rival.OtherRate)
	}
	for factor, level := range w.Context {
		found += fmt.Sprintf(", where %s is %v", factor, level)
	}
	return fmt.Sprintf("from %s to %s %s. Check that the rewards of both arrive, and train again. If the warning stays, make a new optimization", w.From, w.To, found)
}

// RatesOfDays is what an exposure of a variant brought on the days of a warning.
type RatesOfDays struct {
	Number    int     `json:"variant_number"`
	Rate      float64 `json:"rate"`
	OtherRate float64 `json:"other_rate"` // on the other days; 0 without any
}

// WinnerVisitsWarning compares a winner per visitor with a rival whose visitors return more often.
type WinnerVisitsWarning struct {
	Leader PerVisitor `json:"leader"` // the winner
	Rival  PerVisitor `json:"rival"`
}

// String says what was found, and what to do.
func (w *WinnerVisitsWarning) String() string {
	return fmt.Sprintf("variants are ranked per exposure, and the visitors of variant %d return more often. Per visitor it has %.2f exposures and brings %.4f; variant %d has %.2f and brings %.4f. To rank per visitor, make an optimization with first_touch",
		w.Rival.Number, w.Rival.Exposures, w.Rival.Reward, w.Leader.Number, w.Leader.Exposures, w.Leader.Reward)
}

// PerVisitor is what a visitor who began with a variant had and brought, on average.
type PerVisitor struct {
	Number    int     `json:"variant_number"`
	Exposures float64 `json:"exposures_per_visitor"`
	Reward    float64 `json:"reward_per_visitor"` // conversions, or the sum of numeric rewards
}

// OptimizationSummary is the result of the last training.
type OptimizationSummary struct {
	VariantsCount int      `json:"variants_count"`
	Lift          *float64 `json:"lift"`       // measured against the holdout, in percent
	Confidence    *float64 `json:"confidence"` // one less p of the lift
	Exposures     uint64   `json:"exposures"`
}

// OptimizationPatch changes an optimization; what is nil stays.
type OptimizationPatch struct {
	Name              *string    `json:"name,omitempty"`
	Status            *string    `json:"status,omitempty"`
	HoldoutPercentage *float64   `json:"holdout_percentage,omitempty"`
	PublicServe       *bool      `json:"public_serve,omitempty"`
	AllowedOrigins    *[]string  `json:"allowed_origins,omitempty"`
	AutoTrain         *AutoTrain `json:"auto_train,omitempty"`
}

// OptimizationList is a part of a list.
type OptimizationList struct {
	Optimizations []Optimization `json:"optimizations"`
	Total         int            `json:"total"`
}

// ServeRequest asks for a visitor's variant.
type ServeRequest struct {
	AnonymousID string         `json:"anonymous_id"`
	Context     map[string]any `json:"context,omitempty"`
	DryRun      bool           `json:"dry_run,omitempty"` // records no exposure
}

// Served is a visitor's variant.
type Served struct {
	OptimizationID string      `json:"optimization_id"`
	ModelID        string      `json:"model_id"`
	Variant        Combination `json:"variant"`
	VariantNumber  int         `json:"variant_number"`
	IsHoldout      bool        `json:"is_holdout"`
	Propensity     float64     `json:"propensity"`
	RewardToken    string      `json:"reward_token,omitempty"` // for a page without a key, to report its reward
}

// OptimizationResults are the results of an optimization so far.
type OptimizationResults struct {
	OptimizationID string             `json:"optimization_id"`
	ModelID        string             `json:"model_id"`
	ModelStatus    string             `json:"model_status"`
	Variants       []VariantFigures   `json:"variants"`
	Importance     map[string]float64 `json:"factor_importance"` // nil until trained
	Lift           MeasuredLift       `json:"measured_lift"`
	Immature       uint64             `json:"immature_exposures"`
	Days           []OptimizationDay  `json:"days,omitempty"`          // newest first, where they are asked for
	Late           *LateRewards       `json:"late_rewards,omitempty"`  // nil: none
	Early          *EarlyRewards      `json:"early_rewards,omitempty"` // nil: none
	Winner         *Winner            `json:"winner,omitempty"`        // nil until trained
	Reading        *WarehouseReading  `json:"reading,omitempty"`       // of the last training, if it read a warehouse
	// UnknownFactors are the context factors of a cmab that are unknown for nearly all visitors.
	UnknownFactors []string `json:"unknown_context_factors,omitempty"`
}

// LateRewards came after the conversion window of their visitors' last exposures, and count for nothing.
type LateRewards struct {
	Treated uint64 `json:"treated"`
	Holdout uint64 `json:"holdout"`
	Warning bool   `json:"warning"` // they are many, and could change the results
}

// EarlyRewards have a time before their visitors' first exposures, and count for nothing.
type EarlyRewards struct {
	Count   uint64 `json:"count"`
	Warning bool   `json:"warning"` // they are many, and a clock seems wrong
}

// OptimizationDay is what the exposures of a day brought, UTC.
type OptimizationDay struct {
	Date     Date           `json:"date"`
	Immature bool           `json:"immature"` // further rewards may be credited to them
	Treated  OfExposures    `json:"treated"`
	Holdout  OfExposures    `json:"holdout"`
	Variants []VariantOfDay `json:"variants"`
}

// OfExposures is what some exposures brought.
type OfExposures struct {
	Exposures   uint64   `json:"exposures"`
	Conversions float64  `json:"conversions"`
	Rate        *float64 `json:"rate"` // nil without an exposure
}

// VariantOfDay is what a variant brought on a day, the held-out visitors included.
type VariantOfDay struct {
	Number int `json:"number"`
	OfExposures
}

// VariantFigures are those of one variant.
type VariantFigures struct {
	Number      int             `json:"number"`
	Variant     json.RawMessage `json:"variant"` // a Combination
	Exposures   uint64          `json:"exposures"`
	Conversions float64         `json:"conversions"`
	Rate        *float64        `json:"rate"`
	Weight      float64         `json:"weight"`
	ProbBest    float64         `json:"prob_best"`
	Mean        *float64        `json:"expected_reward_mean"`
	Lower       *float64        `json:"expected_reward_lo"`
	Upper       *float64        `json:"expected_reward_hi"`
}

// MeasuredLift compares the treated visitors with the held-out ones; what is not
// known is nil.
type MeasuredLift struct {
	Percent      *float64 `json:"lift_percent"`
	SE           *float64 `json:"se"`
	Lower        *float64 `json:"ci_lower"`
	Upper        *float64 `json:"ci_upper"`
	P            *float64 `json:"p_value"`
	HoldoutUsers uint64   `json:"holdout_users"`
	TreatedUsers uint64   `json:"treated_users"`
	Reason       string   `json:"reason,omitempty"` // why Percent is nil
}

// Exposure is that a visitor was shown a variant elsewhere.
type Exposure struct {
	AnonymousID    string         `json:"anonymous_id"`
	OptimizationID string         `json:"optimization_id"`
	Variant        Combination    `json:"variant"`
	Context        map[string]any `json:"context,omitempty"`
	Timestamp      *time.Time     `json:"timestamp,omitempty"` // nil: now
	IdempotencyKey string         `json:"idempotency_key,omitempty"`
}

// Reward is that a visitor brought something.
type Reward struct {
	AnonymousID    string     `json:"anonymous_id"`
	Name           string     `json:"name"`
	Value          *float64   `json:"value,omitempty"` // nil: 1
	Timestamp      *time.Time `json:"timestamp,omitempty"`
	OptimizationID string     `json:"optimization_id,omitempty"` // empty: every one that has the reward
	IdempotencyKey string     `json:"idempotency_key,omitempty"`
}

// Ingested is the result of recording events.
type Ingested struct {
	Accepted   int             `json:"accepted"`
	Duplicates int             `json:"duplicates"`
	Rejected   []RejectedEvent `json:"rejected"`
}

// RejectedEvent is one that was not taken.
type RejectedEvent struct {
	Index   int    `json:"index"`
	Code    string `json:"code"`
	Message string `json:"message"`
}

// OptimizationModel is an optimization's model. OptimizationID and what follows it
// are not in lists.
type OptimizationModel struct {
	ID                 string             `json:"id"`
	ModelType          string             `json:"model_type"`
	Status             string             `json:"status"`
	TrainingDataConfig TrainingDataConfig `json:"training_data_config"`
	CreatedAt          time.Time          `json:"created_at"`
	UpdatedAt          time.Time          `json:"updated_at"`
	OptimizationID     string             `json:"optimization_id"`
	TrainedAt          *time.Time         `json:"trained_at"`
	InSampleMetrics    *InSampleMetrics   `json:"in_sample_metrics"`
	Bias               map[string]float64 `json:"bias"`
	Error              *string            `json:"error"` // why the last training failed
}

// InSampleMetrics is what a training says of itself.
type InSampleMetrics struct {
	HistoricReward float64  `json:"historic_reward"`
	ExpectedReward Interval `json:"expected_reward"`
}

// Interval is an expectation with the interval that has 95 % of the probability.
type Interval struct {
	Mean  float64 `json:"mean"`
	Lower float64 `json:"ci_lower"`
	Upper float64 `json:"ci_upper"`
}

// TrainedModel is what a training did.
type TrainedModel struct {
	ModelID         string            `json:"model_id"`
	Status          string            `json:"status"`
	InSampleMetrics InSampleMetrics   `json:"in_sample_metrics"`
	Reading         *WarehouseReading `json:"reading,omitempty"` // nil: no warehouse was read
}

// OptimizationModelState is what a model learned.
type OptimizationModelState struct {
	ModelID  string         `json:"model_id"`
	Status   string         `json:"status"`
	Variants []VariantState `json:"variants"`
}

// VariantState is what a model learned of a variant.
type VariantState struct {
	Number         int             `json:"number"`
	Variant        json.RawMessage `json:"variant"` // a Combination
	Exposures      uint64          `json:"exposures"`
	Rewards        float64         `json:"rewards"`
	Weight         float64         `json:"weight"`
	ProbBest       float64         `json:"prob_best"`
	ExpectedReward *Interval       `json:"expected_reward"` // nil until trained
}
