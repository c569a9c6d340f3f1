package api

import "fmt"

// Experiment divides the customers of a family between its champion and
// challengers.
type Experiment struct {
	ID               string       `json:"id"`
	Key              string       `json:"key"`
	Name             string       `json:"name"`
	Description      string       `json:"description"`
	Status           string       `json:"status"` // draft, active, paused, completed or archived
	ChampionModelID  string       `json:"championModelId"`
	TrafficSplit     TrafficSplit `json:"trafficSplit"`
	Challengers      []Challenger `json:"challengers"`
	HoldoutPercent   float64      `json:"holdoutPercent"`
	AutoPromote      bool         `json:"autoPromote"`
	PromoteThreshold float64      `json:"promoteThreshold"`
	PromoteAfterDays int          `json:"promoteAfterDays"`
	Family           string       `json:"family"`
	StartedAt        Time         `json:"startedAt"`
	EndedAt          Time         `json:"endedAt"`
	EndReason        string       `json:"endReason,omitempty"`
	Promotion        *struct {
		ModelID  string `json:"modelId"`
		At       Time   `json:"at"`
		Promoted bool   `json:"promoted"`
		Reason   string `json:"reason,omitempty"`
	} `json:"promotion"`
	CreatedAt Time `json:"createdAt"`
	UpdatedAt Time `json:"updatedAt"`
}

// TrafficSplit has the champion's share; those of all models add up to 100.
type TrafficSplit struct {
	ChampionPct float64 `json:"championPct"`
}

// Challenger is a model with its share.
type Challenger struct {
	ModelID    string  `json:"modelId"`
	TrafficPct float64 `json:"trafficPct"`
}

// ExperimentFields are what is given of an experiment to make or to change it; what
// is nil is not given. Percentages have two decimals at most.
type ExperimentFields struct {
	Key              *string       `json:"key,omitempty"`
	Name             *string       `json:"name,omitempty"`
	Description      *string       `json:"description,omitempty"`
	Status           *string       `json:"status,omitempty"`
	ChampionModelID  *string       `json:"championModelId,omitempty"`
	TrafficSplit     *TrafficSplit `json:"trafficSplit,omitempty"`
	Challengers      []Challenger  `json:"challengers,omitzero"`
	HoldoutPercent   *float64      `json:"holdoutPercent,omitempty"`
	AutoPromote      *bool         `json:"autoPromote,omitempty"`
	PromoteThreshold *float64      `json:"promoteThreshold,omitempty"`
	PromoteAfterDays *int          `json:"promoteAfterDays,omitempty"`
	// StartedAt is when a new active experiment began elsewhere; 0: now.
	StartedAt Time `json:"startedAt,omitempty"`
}

// Assignment is the variant that a customer gets.
type Assignment struct {
	ExperimentID string `json:"experimentId"`
	CustomerID   string `json:"customerId"`
	Variant      string `json:"variant"` // __champion__, __holdout__ or a challenger's key
	ModelID      string `json:"modelId"`
	Bucket       int    `json:"bucket"`
}

// ExperimentResults are the results of an experiment.
type ExperimentResults struct {
	ExperimentID string          `json:"experimentId"`
	Status       string          `json:"status"`
	StartedAt    Time            `json:"startedAt"`
	Variants     []VariantResult `json:"variants"`
	SRM          SRM             `json:"srm"`
	// Answers checks in the same way whether the samples are divided as planned. With a
	// warning Anytime allows for outcomes that get lost: it holds whether the missing ones are
	// left out or taken for negative ones.
	Answers SRM           `json:"answers"`
	Shadow  ShadowResults `json:"shadow"`
	Days    []TrialDay    `json:"days,omitempty"` // newest first, with ByDay
	// CountedSince is the last change of the split. Variants has only what was decided since then.
	CountedSince Time `json:"countedSince,omitzero"`
	// MixedSplits says that an older build changed the split and went on counting. There is no
	// verdict until the next change.
	MixedSplits bool `json:"mixedSplits,omitempty"`
	// OrderWarning is nil unless some days put in doubt which of several winners is the best. None is promoted then.
	OrderWarning *DaysWarning `json:"orderWarning,omitempty"`
}

// VariantResult has the results of one variant. The champion
// is the base of the comparison, and equal to itself.
type VariantResult struct {
	Variant   string  `json:"variant"`
	ModelID   string  `json:"modelId"`
	Samples   uint64  `json:"samples"`
	Positives uint64  `json:"positives"`
	Open      uint64  `json:"open"` // labelled outcomes that count when their decisions' reward windows are over
	Rate      float64 `json:"rate"` // 0 without samples
	CILower   float64 `json:"ciLower"`
	CIUpper   float64 `json:"ciUpper"`
	Uplift    float64 `json:"uplift"` // of the rates
	// UpliftLower and UpliftUpper are the uplift's 95 % interval for one look that
	// was planned in advance.
	UpliftLower float64 `json:"upliftLower"`
	UpliftUpper float64 `json:"upliftUpper"`
	// RelativeUplift is uplift over the champion's rate, null where that is 0.
	RelativeUplift *float64 `json:"relativeUplift"`
	ZScore         float64  `json:"zScore"`
	PValue         float64  `json:"pValue"`
	// Significant: p is below 0.05 over the number of challengers, and both this
	// variant and the champion have enough samples. Like p it is right for one look.
	Significant      bool `json:"significant"`
	InsufficientData bool `json:"insufficientData"` // less than MinSamples
	// Anytime is right for any number of looks. Promotions follow it.
	Anytime Anytime `json:"anytime"`
	// DesignEffect is by how much the rate's variance is above that of independent
	// outcomes, since customers answered several times. All figures allow for it.
	DesignEffect float64 `json:"designEffect"`
	// Excess are outcomes that are not among the samples: their customers answered far more often than others.
	Excess uint64 `json:"excess,omitempty"`
	// Value is nil unless a sample of some variant has a conversion value.
	Value *VariantValue `json:"value,omitempty"`
	// Late is nil unless some variant has a late answer.
	Late *LateAnswers `json:"late,omitempty"`
	// DaysWarning is nil unless some days put the comparison with the champion in doubt. Anytime is then
	// not conclusive, and the variant is not promoted.
	DaysWarning *DaysWarning `json:"daysWarning,omitempty"`
	// LastDays is nil unless the earlier days hide a difference. It is no verdict.
	LastDays *LastDays `json:"lastDays,omitempty"`
	// EarlyUntil is set where yeses that are still to come could change the comparison with the champion. Anytime
	// is then not conclusive. It is the latest time at which that ends.
	EarlyUntil Time `json:"earlyUntil,omitzero"`
	// ResetAt is when the variant's model, or the champion, was reset, restored or replaced by hand, if most of
	// that model's samples are from before. Anytime is then not conclusive, unless the experiment had ended.
	ResetAt Time `json:"resetAt,omitzero"`
	// Endpoint is nil unless the variant's model has an endpoint and has made a decision.
	Endpoint *EndpointDecisions `json:"endpoint,omitempty"`
	// DegradedWarning says that there is no verdict, and that degraded decisions of this variant or the
	// champion could explain or hide a difference.
	DegradedWarning bool `json:"degradedWarning,omitempty"`
	// Replaced counts the decisions that the champion made for this challenger, as it could not score.
	Replaced uint64 `json:"replaced,omitempty"`
	// ReplacedWarning says that they are many, and that it may be better than its rate says.
	ReplacedWarning bool `json:"replacedWarning,omitempty"`
	// ExcessWarning says that a verdict is withheld, as its winner is behind with the Excess of both variants.
	ExcessWarning bool `json:"excessWarning,omitempty"`
	// RepeatWarning says that a verdict is withheld, as it rests on repeated yeses without a decision id.
	RepeatWarning bool `json:"repeatWarning,omitempty"`
	// SharedLearning is a warning with its remedy, for people. It is empty unless the variant is a
	// bandit that also learns from a variant that can choose by data that the bandit does not see.
	SharedLearning string `json:"sharedLearning,omitempty"`
	// SharedLearningWarning says that this challenger's comparison with the champion goes against such a bandit.
	SharedLearningWarning bool `json:"sharedLearningWarning,omitempty"`
	// HeldBack says why autoPromote does not promote this challenger now. It is empty without
	// autoPromote, after the end, and for a winner whose promotion is due.
	HeldBack []PromotionHold `json:"heldBack,omitempty"`
}

// EndpointDecisions counts the scores and rankings of a variant whose model is an external_endpoint.
type EndpointDecisions struct {
	Decisions uint64 `json:"decisions"`
	// Degraded are those whose first offer had the fallback score, or a clamped one. Their outcomes
	// are among the samples, and Anytime is wider by what they may have changed.
	Degraded uint64 `json:"degraded"`
}

// PromotionHold is one reason why a challenger is not promoted automatically.
type PromotionHold struct {
	Reason  string `json:"reason"`  // for programs; openapi.yaml lists them
	Message string `json:"message"` // for people
}

// DaysWarning names the days that put a verdict in doubt.
type DaysWarning struct {
	Reason string `json:"reason"` // DaysBehind, DaysFell, DaysMissing, DaysFaded or DaysValue
	From   Date   `json:"from"`
	To     Date   `json:"to"` // included
	// The leader has the higher rate over the whole experiment; with DaysValue it earns more.
	Leader DaysOfVariant `json:"leader"`
	Rival  DaysOfVariant `json:"rival"`
}

// String says what was found, and what to do.
func (w *DaysWarning) String() string {
	if w.Reason == DaysMissing {
		return fmt.Sprintf("from %s to %s %s lacks answers: it has %d, and %s has %d. The other days show no winner. Check that the answers of both arrive, and none from outside the experiment. If the warning stays, start a new experiment",
			w.From, w.To, w.Rival.Variant, w.Rival.Samples, w.Leader.Variant, w.Leader.Samples)
	}
	if w.Reason == DaysStopped {
		return fmt.Sprintf("%s leads, but lacks answers since %s: it has %d, and %s has %d. Check that its offers are shown, and that its answers arrive",
			w.Leader.Variant, w.From, w.Leader.Samples, w.Rival.Variant, w.Rival.Samples)
	}
	if w.Reason == DaysValue {
		return fmt.Sprintf("from %s to %s a sample of %s earned %.4g, and one of %s %.4g; on the other days %.4g and %.4g. Check that the values of both arrive. If the warning stays, start a new experiment",
			w.From, w.To, w.Leader.Variant, w.Leader.Mean, w.Rival.Variant, w.Rival.Mean, w.Leader.OtherMean, w.Rival.OtherMean)
	}
	if w.Reason == DaysFaded {
		return fmt.Sprintf("the lead of %s over %s has faded: %.4f against %.4f from %s to %s, and %.4f against %.4f before. These last days show no winner",
			w.Leader.Variant, w.Rival.Variant, w.Leader.Rate, w.Rival.Rate, w.From, w.To, w.Leader.OtherRate, w.Rival.OtherRate)
	}
	found := fmt.Sprintf("%s leads, but is behind %s: %.4f against %.4f", w.Leader.Variant, w.Rival.Variant, w.Leader.Rate, w.Rival.Rate)
	if w.Reason == DaysFell {
		found = fmt.Sprintf("%s has a rate of %.4f, and %.4f on its other days", w.Rival.Variant, w.Rival.Rate, w.Rival.OtherRate)
	}
	return fmt.Sprintf("from %s to %s %s. Check that the acceptances of both arrive. If the warning stays, start a new experiment", w.From, w.To, found)
}

// The reasons of a DaysWarning.
const (
	DaysBehind    = "leader_behind"  // the leader is clearly behind on the last days
	DaysFell      = "rival_fell"     // the rival's rate alone fell on these days, and the other days show no winner
	DaysMissing   = "rival_missing"  // the rival lacks answers on these days, and the other days show no winner; only in experiments
	DaysStopped   = "leader_missing" // the leader lacks answers on the last days, and yeses; only in experiments
	DaysFaded     = "lead_faded"     // the lead is clearly smaller on the last days, and these show no winner
	DaysValue     = "value_changed"  // DaysBehind or DaysFell, of what a sample earns; only in experiments
	DaysCollapsed = "leader_fell"    // the leader's rate has halved, and the rival's is not shown to have fallen; only in optimizations
)

// LastDays are the newest days of an experiment, on which a challenger clearly differs from the champion.
type LastDays struct {
	From         Date    `json:"from"`
	Rate         float64 `json:"rate"`
	ChampionRate float64 `json:"championRate"`
}

// DaysOfVariant is what a variant had on the days of a warning.
type DaysOfVariant struct {
	Variant   string  `json:"variant"`
	Samples   uint64  `json:"samples"`
	Rate      float64 `json:"rate"`
	OtherRate float64 `json:"otherRate"` // on the other days
	// What a sample earned on these days and on the others; only with DaysValue.
	Mean      float64 `json:"mean,omitempty"`
	OtherMean float64 `json:"otherMean,omitempty"`
}

// LateAnswers came after the reward windows of their decisions, or are yeses after a no. They are not among the samples.
type LateAnswers struct {
	// Answers would have been the labels of their decisions. A no is left out where silence counted as one.
	Answers   uint64 `json:"answers"`
	Positives uint64 `json:"positives"`
	// Value is the sum of the late conversion values, also of decisions that had their label in time.
	Value float64 `json:"value"`
	// Rate and Mean are the variant's rate and mean value with the late answers that have come so far.
	Rate float64 `json:"rate"`
	Mean float64 `json:"mean"`
	// Warning says that late answers could change the comparison with the champion. Anytime then says
	// only what holds with and without them, and the variant is not promoted.
	Warning bool `json:"warning"`
}

// InDoubt reports whether late answers could change the verdict.
func (v *VariantResult) InDoubt() bool { return v.Late != nil && v.Late.Warning }

// ValueInDoubt reports whether uncounted values could change the verdict on value.
func (v *VariantResult) ValueInDoubt() bool {
	return v.Value != nil && v.Value.Uncounted != nil && v.Value.Uncounted.Warning
}

// Verdict compares a challenger with the champion in a few words. Where the experiment has values, it
// is "better" or "worse" only if rate and value both show that.
func (v *VariantResult) Verdict() string {
	if v.SharedLearningWarning {
		return v.verdict() + ", but the bandit may be misled"
	}
	return v.verdict()
}

func (v *VariantResult) verdict() string {
	rate := v.Anytime.Direction()
	ofRate := [...]string{"rate not decided", "higher rate", "lower rate"}[rate]
	switch {
	case v.InsufficientData:
		return "too few samples"
	case v.ResetAt != 0 && rate == 0:
		return "it or the champion was reset or replaced"
	case v.DegradedWarning:
		return "degraded decisions put it in doubt"
	case v.RepeatWarning:
		return "it rests on repeated yeses without a decisionId"
	case v.ExcessWarning:
		return "the most frequent customers reverse it"
	case v.InDoubt():
		return "late answers could change it"
	case v.DaysWarning != nil:
		return "its days put it in doubt"
	case v.EarlyUntil != 0:
		return "too early: yeses may still come"
	case v.Value != nil && v.Value.Missing:
		return ofRate + ", values are missing"
	case v.ValueInDoubt():
		return ofRate + ", uncounted values put its value in doubt"
	case v.LastDays != nil && (v.Value == nil || v.Value.Anytime.Direction() == 0):
		return "not decided, but the last days differ"
	case v.Value == nil || v.Value.Anytime.Direction() == rate:
		return [...]string{"no difference yet", "better", "worse"}[rate]
	}
	return ofRate + ", " + [...]string{"value not decided", "earns more", "earns less"}[v.Value.Anytime.Direction()]
}

// Direction is 0 without a conclusion, 1 for more than the champion, 2 for less.
func (a *Anytime) Direction() int {
	switch {
	case a == nil || !a.Conclusive:
		return 0
	case a.Lower > 0:
		return 1
	}
	return 2
}

// VariantValue is what a variant earns, in the tenant's currency.
type VariantValue struct {
	Mean   float64 `json:"mean"`   // conversion value of a sample; one without a value counts as 0
	Uplift float64 `json:"uplift"` // of the means
	// Anytime bounds the uplift. It is nil for the champion, and where there is nothing to compare.
	Anytime *Anytime `json:"anytime,omitempty"`
	// Missing says that this variant or the champion has successes, but no value. Anytime is nil then.
	Missing bool `json:"missing,omitempty"`
	// Uncounted is nil unless some variant has such values.
	Uncounted *UncountedValues `json:"uncounted,omitempty"`
}

// UncountedValues are not in a variant's mean: those of further successes of one type
// for a decision, which may be retries, and values below 0 of outcomes that are no successes.
type UncountedValues struct {
	Sum  float64 `json:"sum"`
	Mean float64 `json:"mean"` // the variant's mean value with them and the late answers
	// Warning says that they could change the comparison with the champion. The value is then not
	// decided, and the variant is not promoted.
	Warning bool `json:"warning"`
}

// ShadowResults compare the scores that an experiment's models gave to the same
// requests of one node, since it knows the experiment.
type ShadowResults struct {
	Share   float64       `json:"share"`
	Dropped uint64        `json:"dropped"` // requests of all experiments that the queue had no room for
	Models  []ShadowModel `json:"models"`
}

// ShadowModel is one model's part.
type ShadowModel struct {
	Variant   string   `json:"variant"`
	ModelID   string   `json:"modelId"`
	Samples   uint64   `json:"samples"`
	Mean      float64  `json:"mean"`
	StdDev    float64  `json:"stdDev"`
	Histogram []uint64 `json:"histogram"`
	// MeanDifference and MeanAbsDifference are of score − the champion's score of
	// the same request.
	MeanDifference    float64 `json:"meanDifference"`
	MeanAbsDifference float64 `json:"meanAbsDifference"`
	// PSI is the population stability index of the scores against the champion's.
	PSI float64 `json:"psi"`
}

// Anytime is a comparison with the champion that holds however often somebody
// looks, and whenever they stop.
type Anytime struct {
	// Lower and Upper bound the uplift. With k challengers the intervals of all of
	// them hold at all times together, with 95 % probability.
	Lower float64 `json:"lower"`
	Upper float64 `json:"upper"`
	// PValue is valid at any number of looks.
	PValue float64 `json:"pValue"`
	// Conclusive: the interval does not contain 0, and both variants have MinSamples.
	// The experiment may be ended.
	Conclusive bool `json:"conclusive"`
}

// SRM is the check of the split, the sample ratio mismatch.
type SRM struct {
	ChiSquare float64 `json:"chiSquare"`
	PValue    float64 `json:"pValue"`
	Warning   bool    `json:"warning"`
}

// TrialFigures are those of one variant. The interval takes the answers of a day as
// independent of each other.
type TrialFigures struct {
	Variant   string  `json:"variant"`
	Samples   uint64  `json:"samples"`
	Positives uint64  `json:"positives"`
	Rate      float64 `json:"rate"`
	CILower   float64 `json:"ciLower"`
	CIUpper   float64 `json:"ciUpper"`
	// Repeated are positives without a decision, of customers who had said yes to the offer before, and never no.
	Repeated uint64 `json:"repeated,omitempty"`
}

// TrialDay has the figures of the variants of a trial on one day.
type TrialDay struct {
	Date     Date           `json:"date"`
	Variants []TrialFigures `json:"variants"` // those with an answer, by name
}
