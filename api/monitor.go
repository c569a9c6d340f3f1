package api

// MonitoringFigures are what is known of a model over some days.
type MonitoringFigures struct {
	Date      Date     `json:"date,omitempty"` // of a day
	Responses uint64   `json:"responses"`
	Positives uint64   `json:"positives"`
	Rate      *float64 `json:"rate"`   // null without a response
	Served    uint64   `json:"served"` // scores
	// LatePositives came after their reward windows.
	LatePositives uint64 `json:"latePositives,omitempty"`
	// Of the scores that an outcome followed:
	Joined          uint64   `json:"joined"`
	JoinedPositives uint64   `json:"joinedPositives"`
	AUC             *float64 `json:"auc"` // null with one class alone
	LogLoss         *float64 `json:"logLoss"`
	// PSI is against the reference; null before it and with too few scores.
	PSI         *float64         `json:"psi"`
	Calibration []CalibrationBin `json:"calibration"`
}

// CalibrationBin compares the scores in a range with their outcomes.
type CalibrationBin struct {
	From      float64 `json:"from"` // inclusive
	To        float64 `json:"to"`   // exclusive, but for the last
	Samples   int     `json:"samples"`
	Positives int     `json:"positives"`
	MeanScore float64 `json:"meanScore"` // of the middles of the bins
	Rate      float64 `json:"rate"`
}

// Monitoring is what a model did since it serves.
type Monitoring struct {
	ModelID        string              `json:"modelId"`
	ModelKey       string              `json:"modelKey"`
	ModelType      string              `json:"modelType"`
	From           string              `json:"from"`
	To             string              `json:"to"`
	LastResponseAt Time                `json:"lastResponseAt"`
	Total          MonitoringFigures   `json:"total"`
	Days           []MonitoringFigures `json:"days"` // newest first
	Reference      *ReferenceWindow    `json:"reference"`
	Predictors     []Drift             `json:"predictors"`
	PredictorsAt   Time                `json:"predictorsAt"`
	Alerts         []Alert             `json:"alerts"`
	Bandit         *Bandit             `json:"bandit"` // nil: not a bandit
}

// Bandit is the health of a model that chooses among arms.
type Bandit struct {
	Allocation Allocation      `json:"allocation"` // of the week
	Days       []Allocation    `json:"days"`       // newest first
	Arms       []BanditArm     `json:"arms"`       // the most served first
	Verdict    *BanditVerdict  `json:"verdict"`    // null with fewer than two arms
	Collapse   *BanditCollapse `json:"collapse"`   // null: the allocation has not collapsed
}

// Allocation is how a bandit's decisions were spread over its arms.
type Allocation struct {
	Date   Date   `json:"date,omitempty"` // of a day
	Served uint64 `json:"served"`         // decisions
	// Forced are those among them that had one offer alone: the request named it.
	Forced   uint64 `json:"forced"`
	Eligible int    `json:"eligible"` // arms that could be chosen, of the last days
	// Entropy is −Σ pᵢ ln pᵢ over the arms' shares, divided by ln of the eligible
	// arms: 1 when all are served equally, 0 when one alone is. null without a decision
	// and with fewer than two arms.
	Entropy *float64 `json:"entropy"`
	// Leader is the arm that was served most.
	Leader      string  `json:"leader,omitempty"`
	LeaderShare float64 `json:"leaderShare"`
}

// Alert is a rule that a model breaks, or broke.
type Alert struct {
	ID                 string  `json:"id"`
	State              string  `json:"state"` // open or closed
	OpenedAt           Time    `json:"openedAt"`
	ClosedAt           Time    `json:"closedAt"`
	ClosedBecause      string  `json:"closedBecause,omitempty"`
	SnoozedUntil       Time    `json:"snoozedUntil"`
	SnoozedBy          string  `json:"snoozedBy,omitempty"`
	Closing            bool    `json:"closing,omitempty"` // its rule is not broken now; Value and Message are those with which it opened
	ModelID            string  `json:"modelId"`
	ModelKey           string  `json:"modelKey,omitempty"`
	Family             string  `json:"family,omitempty"`
	Rule               string  `json:"rule"`
	Severity           string  `json:"severity"`
	Threshold          float64 `json:"threshold"`
	GoodWhen           string  `json:"goodWhen"`
	NeedsAttentionWhen string  `json:"needsAttentionWhen"`
	Field              string  `json:"field,omitempty"`
	Member             string  `json:"member,omitempty"`
	Since              Time    `json:"since"`
	Value              float64 `json:"value"`
	Message            string  `json:"message"`
}

// ModelFigures are what a model did in some days, on one line.
type ModelFigures struct {
	ModelID        string         `json:"modelId"`
	ModelKey       string         `json:"modelKey"`
	Name           string         `json:"name"`
	ModelType      ModelType      `json:"modelType"`
	Family         string         `json:"family"`
	Status         ModelStatus    `json:"status"`
	RegistryStatus RegistryStatus `json:"registryStatus"`
	Fault          *Fault         `json:"fault,omitempty"`
	LastTrainedAt  Time           `json:"lastTrainedAt"`
	ModelLine
}

// BanditArm is one of a bandit's arms over the week.
type BanditArm struct {
	OfferID string  `json:"offerId"`
	Served  uint64  `json:"served"`
	Share   float64 `json:"share"`
	// Rate is the mean of what the model holds of the arm's rate, with the central
	// 95 % interval; Evidence the weight of the outcomes that it comes from.
	Rate     float64 `json:"rate"`
	Lower    float64 `json:"lower"`
	Upper    float64 `json:"upper"`
	Evidence float64 `json:"evidence"`
	// ProbabilityBest is that of the arm's rate being the greatest.
	ProbabilityBest float64 `json:"probabilityBest"`
}

// BanditVerdict says whether the evidence shows which arm is best.
type BanditVerdict struct {
	Converged bool   `json:"converged"`
	Because   string `json:"because"` // best, little_to_lose, undecided, little_evidence, outdated, different_candidates or other_served
	// OfferID is the arm with the greatest mean rate.
	OfferID         string  `json:"offerId"`
	ProbabilityBest float64 `json:"probabilityBest"`
	// Rate is the arm's, with its central 95 % interval.
	Rate  float64 `json:"rate"`
	Lower float64 `json:"lower"`
	Upper float64 `json:"upper"`
	// ExpectedLoss is what of the rate is lost, on average over what is believed, by
	// choosing this arm alone from now on; LossBound is what may be.
	ExpectedLoss float64 `json:"expectedLoss"`
	LossBound    float64 `json:"lossBound"`
	Evidence     float64 `json:"evidence"` // the arm's
}

// BanditCollapse says that nearly all decisions fall on one arm, and why that may be.
type BanditCollapse struct {
	Since   Time    `json:"since"`
	Date    Date    `json:"date"` // of Entropy and Share: today, or yesterday while today has few decisions
	Entropy float64 `json:"entropy"`
	OfferID string  `json:"offerId"`
	Share   float64 `json:"share"`
	Cause   string  `json:"cause"`
	Message string  `json:"message"`
}

// ReferenceWindow says what later scores are compared with.
type ReferenceWindow struct {
	From   Date   `json:"from"`
	To     Date   `json:"to"`
	Scores uint64 `json:"scores"`
	// Complete says that there are enough scores; until then there is no PSI.
	Complete bool `json:"complete"`
}

// ModelLine has the figures of a model over some days on one line.
type ModelLine struct {
	Responses uint64   `json:"responses"`
	Positives uint64   `json:"positives"`
	Rate      *float64 `json:"rate"` // null without a response
	CILower   float64  `json:"ciLower"`
	CIUpper   float64  `json:"ciUpper"`
	Served    uint64   `json:"served"`
	Joined    uint64   `json:"joined"`
	AUC       *float64 `json:"auc"`
	PSI       *float64 `json:"psi"`
	// Drifted are the inputs whose values have shifted since the training.
	Drifted        []string `json:"drifted"`
	Alerts         int      `json:"alerts"`   // that are open, without good news and those that are snoozed
	Severity       string   `json:"severity"` // the worst of theirs; empty: none is open
	LastResponseAt Time     `json:"lastResponseAt"`
}

// Drift is how far the distribution of an input has moved since training.
type Drift struct {
	Field  string  `json:"field"`
	Member string  `json:"member,omitempty"` // of a set
	PSI    float64 `json:"psi"`
}
