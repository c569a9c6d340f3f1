package scoring

import (
	"math/rand/v2"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// Request is what a client asks for. Its strings and rows need to live only for
// the call.
type Request struct {
	Tenant string
	// ModelID names the model; without it the model of the Family decides.
	ModelID, Family string
	RequestID       string // for the endpoint of a model that another system scores for
	DecisionID      string // the client's own; empty: none
	KeyID           string // who asks
	CustomerID      string
	Row             decision.Row // attributes and context of the customer, sorted
	At              decision.Time
	Steps           decision.Time // of the clock that gave At, see pending.Moment
	Rand            *rand.Rand    // a generator of the calling goroutine
	Explain         bool
	// DryRun leaves no trace: the decision has no id, is not counted, logged or
	// remembered, and assigns nobody.
	DryRun bool
	// MustChoose makes Score end before it scores if the model has no arm to choose. Answer.Chosen is −1 then.
	MustChoose bool
	// Key is the same in all tries of a ranking, and gives its decision an id unless DecisionID does.
	Key Key

	ChannelID string
	// Offer is, for Score, the offer to score; without an id a bandit with arms
	// chooses one, and other models score the row alone.
	Offer  Offer
	Offers []Offer // of Rank: the offers to rank
	Valued bool    // the offers have values: their rank is by score × value
	// MaxExplained bounds the bytes of explanations and missing inputs, or of the arms of a score; 0 is MaxAnswer
	// for a ranking, and no bound for a score. Beyond it the error is ErrAnswerTooLarge, and there is no decision.
	// With a bound, explanations that take long have that error too.
	MaxExplained int
}

// Key is a hash of an idempotency key and its request. The zero value is none.
type Key = [pending.KeySize]byte

// Offer is one offer of a request.
type Offer struct {
	ID         string
	Name       string
	CategoryID string // empty: the category that its outcomes had last
	Attributes decision.Row
	Value      float64 // of a success, ≥ 0, when the request is Valued
}

// Answer is the answer to a request, with the memory that the next one reuses.
type Answer struct {
	Model      *catalogue.Model
	DecisionID string // empty: the decision has no id
	// Variant and ExperimentID name what decided for the model, in an active
	// experiment of its family; else they are empty.
	Variant, ExperimentID string

	// Of Score: the result, and of a bandit the arms that it chose among or that
	// explain the score. Chosen is the place of the chosen arm, −1 when none was
	// chosen. Explained says that the score has explanations.
	Result    learn.Result
	Arms      []learn.ArmScore
	Chosen    int
	Explained bool
	// Expected is the expected success rate of the offer, where the score is a draw.
	Expected    float64
	HasExpected bool

	// Missing are the inputs of the model that the request does not have, of a request
	// that is to be explained.
	Missing []string
	// Unknown are those that it has with a value that the model does not know.
	Unknown []string

	Ranked []OfferScore // of Rank, the best first
	// Undistinguished: all offers of a ranking have the same score, as the model's
	// inputs do not tell them apart.
	Undistinguished bool

	target  target
	past    summaries.Reader
	row     decision.Row
	request learn.Request
	parts   []learn.Part // of the customer's fields
	places  []place
	spare   []OfferScore // the memory of the next Ranked
	ranking learn.RankRequest
	ranks   []learn.RankScore
	result  learn.Result
	newID   []byte
	logged  decisionlog.Decision
	record  []byte

	remembered pending.Decision
	room       int // bytes that further explanations of a ranking may take; negative: too many
}

// DropLists frees the parts of the answer that can be as large as the model.
func (a *Answer) DropLists() {
	a.Arms, a.Missing, a.Result.Explanations, a.result.Explanations = nil, nil, nil, nil
	clear(a.spare)
	for i := range a.Ranked {
		a.Ranked[i].Explanations, a.Ranked[i].Reasons = nil, nil
	}
}

// OfferScore is one offer's place in a ranking.
type OfferScore struct {
	Index         int // position in the request
	Score         float64
	Expected      float64 // success rate, where the score is a draw
	Propensity    float64 // the same: probability of being first
	HasPropensity bool    // the score is a draw
	Degraded      bool    // the score is a fallback, or was clamped
	// Source says what an adapted score is made of, and Own is the model's own
	// score then; empty: the score is the model's own.
	Source     string
	Own        float64
	HasHistory bool
	History    decision.Summary // of this customer with this offer
	// Baseline and Explanations are as in learn.Result, of a request that is to be
	// explained; a bandit with arms has none.
	Baseline     float64
	Explanations []learn.Explanation
	// Reasons are what tells the offer from the others, see distinguish.
	Reasons []learn.Explanation
}

// explains reports whether scores of the type have explanations: embeddings and
// other systems' scores have no parts that a reader could name.
func explains(t decision.ModelType) bool {
	return t != decision.NeuralCF && t != decision.ExternalEndpoint
}
