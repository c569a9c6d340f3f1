package learn

import (
	"encoding/json"
	"math/rand/v2"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Learner is the learned state of one model. One goroutine owns it: none of its
// methods may run at the same time as another one, but every View that Publish
// returned may be used by any goroutine at any time, also while the learner
// goes on learning.
type Learner interface {
	// Observe learns from one outcome, at most O(features) work. A learner that
	// learns only by training ignores it.
	Observe(ex *Example)
	// Publish returns a view of everything observed so far. It is called after
	// every batch of outcomes, so it must be cheap: when nothing changed since
	// the last call it returns the same view and does not allocate.
	Publish() View
	// AppendState appends the state's binary form: versioned, canonical (equal
	// states give equal bytes), without the configuration.
	AppendState(dst []byte) []byte
	// StateJSON returns the state in the shape of the API's modelState, nil when
	// the model type keeps none.
	StateJSON() (json.RawMessage, error)
}

// Sizer is a learner whose state takes memory.
type Sizer interface {
	// Bytes estimates the memory of the state and its view. Where outcomes change the state, it
	// is called after every Publish, so it must cost no more than that and not allocate.
	Bytes() int
}

// RangeChecker is a learner that can be given a state that does not last: its numbers overflow when
// it learns on, or its binary form does not load as it was.
type RangeChecker interface {
	// CheckRange refuses such a state. It accepts every state that learning makes.
	CheckRange() error
}

// View scores. It is immutable, or atomic per arm or count: a reader never sees
// half an update. Score does not allocate in the steady state unless an
// explanation is asked for.
type View interface {
	// Score scores one row. It overwrites res but reuses the memory of
	// res.Explanations.
	Score(req *Request, res *Result)
}

// CostView is a view whose scores take longer as the model grows, and not only as the row does.
type CostView interface {
	// Cost estimates the most that a score without explanations takes, in steps of a few
	// nanoseconds. The row has so many values, and its longest text so many bytes. It is cheap.
	Cost(values, text int) int64
}

// CrossView is a view whose cost depends on what it crosses.
type CrossView interface {
	// Crosses returns its attributes of offers, its columns, and its crossed pairs of fields.
	Crosses() (traits, columns, pairs int)
}

// ExplanationCostView is a view whose explanations can take far more than its scores.
type ExplanationCostView interface {
	// ExplanationCost estimates the steps of one explanation, as CostView does, and its scratch memory.
	ExplanationCost() (steps int64, bytes int)
}

// ArmLister is a view that knows offers one by one.
type ArmLister interface {
	// Arms returns the known offers' ids in ascending order; not to be changed by
	// the caller.
	Arms() []string
}

// PointsView is a view that explains in points, not in log-odds.
type PointsView interface {
	// Points returns the sum of points that would give a score, were there no bounds. It is finite.
	Points(score float64) float64
}

// InputView is a view that names its inputs.
type InputView interface {
	// AppendInputs appends the names of the fields that the view scores by, each once.
	AppendInputs(dst []string) []string
	// AppendUnknown appends, in ascending order, the names of the inputs for which the row has a value
	// that the view does not know: a text where it reads numbers, or a category that it has not learned.
	AppendUnknown(dst []string, row decision.Row) []string
	// ExplainedBytes sums NameBytes over all that an explained score can name. It does not allocate.
	ExplainedBytes() int
}

// NameBytes is about what an input or a rule takes of an answer: it is explained, and listed as missing.
func NameBytes(name string) int { return 64 + 2*len(name) }

// SharingView is a view that scores many offers for one customer without computing
// anew each time what the customer's own fields add.
type SharingView interface {
	View
	// Share returns what each field of a row adds to a score, in the memory of parts;
	// ok is false when the model has parts that more than one field decides.
	Share(row decision.Row, parts []Part) (_ []Part, ok bool)
	// ScoreShared scores the shared row with the fields of over in place of its own: to
	// the last bit the score of the merged row. It does not allocate.
	ScoreShared(parts []Part, over decision.Row) float64
}

// Part is what one field of a row adds to a score.
type Part struct {
	Field   int // its place among those of the view, where not each has exactly one part
	Sum     float64
	Level   uint64  // of the value, where the field is crossed with the offer, else 0
	Centred float64 // the number less its mean, where offers have slopes for it
}

// ArmView is the view of a bandit, which chooses among offers.
type ArmView interface {
	View
	ArmLister
	// ScoreArms scores the offers (all known arms when offers is nil), in their
	// order, into out, whose memory it reuses: one joint draw, as one decision
	// needs it. Propensity is the probability with which that offer would be
	// the best of these.
	// Lower and Upper may be 0.
	ScoreArms(offers []string, rng *rand.Rand, out []ArmScore) []ArmScore
	// ExplainArms is ScoreArms with Lower and Upper, which cost most.
	ExplainArms(offers []string, rng *rand.Rand, out []ArmScore) []ArmScore
	// DrawArms is ScoreArms without Propensity.
	DrawArms(offers []string, rng *rand.Rand, out []ArmScore) []ArmScore
}

// RankView is the view of a learner that ranks offers by what it knows of the
// customer and of each offer, and that explores. Its Score draws for one offer;
// without Request.Rand it gives the expected success rate.
type RankView interface {
	View
	// Rank scores the offers as one decision, in their order, into out, whose
	// memory it reuses. The decision ranks them by Score × Value, highest first.
	// It does not allocate in the steady state.
	Rank(req *RankRequest, out []RankScore) []RankScore
}

// RankRequest is one decision: a customer and the offers to choose from.
type RankRequest struct {
	CustomerID string
	Row        decision.Row // customer and context, sorted by name
	Offers     []Candidate
	Rand       *rand.Rand // a generator of the calling goroutine; nil: no exploration
}

// Candidate is one offer of a decision.
type Candidate struct {
	ID         string
	Attributes decision.Row // the offer's own, sorted by name
	Value      float64      // what a success is worth, ≥ 0; 1 for all offers where none is given
}

// RankScore is one offer's part in a decision.
type RankScore struct {
	Score      float64 // the draw, a success rate
	Expected   float64 // the expected success rate
	Propensity float64 // the probability that this offer ranks first
}

// BeliefView is an ArmView that shows its beliefs about its arms.
type BeliefView interface {
	ArmView
	// Belief returns what is held of an offer, its prior when it has no arm.
	Belief(offerID string) Belief
}

// Belief is what is held of an arm's reward rate: Beta(Alpha, Beta).
type Belief struct {
	OfferID     string
	Alpha, Beta float64
	// Given is the part of Alpha + Beta that no outcome made: a prior, or what the
	// configuration starts the arm with.
	Given float64
}

// Unlearner is a learner that can take back what it learned from an example. Like Observe it
// belongs to the goroutine that owns the learner.
type Unlearner interface {
	// Unlearn takes an example back, as well as what came after it permits.
	Unlearn(ex *Example)
}

// ArmResetter is a learner with an arm per offer. Like Observe it belongs to
// the goroutine that owns the learner.
type ArmResetter interface {
	// ResetArm replaces what was learned of one offer by mass pseudo-outcomes at
	// the rate, in [0, 1]; a mass of 0 leaves no evidence at all.
	ResetArm(offerID string, rate, mass float64)
}

// InputResetter is a learner that can forget one input. Like Observe it belongs to
// the goroutine that owns the learner.
type InputResetter interface {
	// ResetInput forgets everything learned of an input, its scale too; false when
	// there is nothing.
	ResetInput(field string) bool
}

// Successor is a learner whose state has parts that no outcome taught, which a
// training's result takes over from the learner that it replaces.
type Successor interface {
	Succeed(old Learner)
}

// ArmScore is one offer's part in one decision of a bandit.
type ArmScore struct {
	OfferID      string
	Score        float64 // the draw
	Mean         float64 // expected reward
	Lower, Upper float64 // central 95 % interval of the expected reward
	Propensity   float64
}

// Request is what is scored.
type Request struct {
	Row        decision.Row // customer and context, sorted by name
	Offer      decision.Row // the offer's own attributes, sorted by name
	CustomerID string
	OfferID    string
	Rand       *rand.Rand // a generator of the calling goroutine; bandits draw from it
	Explain    bool
	// AsOlderBuilds asks for the score that builds before level 11 of the log give. It is
	// for scores that become replicated state while such builds may apply the log.
	AsOlderBuilds bool
}

// Result is a score with its parts.
type Result struct {
	Score         float64 // in [0, 1]
	Confidence    float64 // in [0, 1]; bayesian
	Raw           float64 // points of a scorecard, margin of a tree ensemble
	Baseline      float64 // what the explanations start from
	HasConfidence bool
	HasRaw        bool
	HasBaseline   bool
	Degraded      bool // a fallback: what gives the score did not answer
	// Source says what a score is made of that evidence adapted, and Own is the
	// model's own score then; empty: the score is the model's own.
	Source       string
	Own          float64
	Explanations []Explanation
}

// Clear empties the result for the next score and keeps its memory.
func (r *Result) Clear() { *r = Result{Explanations: r.Explanations[:0]} }

// Explanation is one part of a score: a rule or bin of a scorecard with its
// points, or a field with its contribution to the log-odds. With Baseline the
// values of all parts add up to what the score is made of: a scorecard's points
// before they are bounded, a tree ensemble's margin, else the log-odds. A bandit
// is explained by its arms instead (ArmScore).
type Explanation struct {
	Name    string  // the rule, bin or field
	Value   float64 // points (when Rule) or contribution
	Rule    bool    // a scorecard's rule or bin
	Matched bool    // when Rule: whether it applied
	// OfOffer is the part of Value that the offer brings with any value of the field. It says nothing of the customer.
	OfOffer float32
}

// Example is one labelled outcome, as a learner sees it. It is valid only
// during the call it is passed to: its strings may alias a buffer.
type Example struct {
	ID         decision.InteractionID
	Row        decision.Row // customer and context, sorted by name
	Offer      decision.Row // the offer's own attributes, sorted by name
	CustomerID string
	OfferID    string
	CategoryID string
	ChannelID  string
	ImportID   string
	ModelID    string // that made the decision; empty: not known
	At         int64  // Unix milliseconds
	Positive   bool
	Weight     float64 // > 0
	Tenth      Tenth   // of the customer; 0: the id of the row decides whether it is held out
}

// Label returns 1 for a positive example, else 0.
func (e *Example) Label() float64 {
	if e.Positive {
		return 1
	}
	return 0
}
