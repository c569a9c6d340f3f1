package scoring

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/pending"
)

// Config is what a Service works with.
type Config struct {
	Directory Directory
	History   Customers
	Endpoints *Endpoints
	Decisions *decisionlog.Log
	Pending   *pending.Store // remembers decisions until their outcomes come
	// ShadowShare is the share of the requests of families with an experiment that
	// all its models score, in [0, 1].
	ShadowShare float64
}

// Service answers requests for scores on one node. It is safe for concurrent use.
type Service struct {
	config    Config
	shadow    *shadow
	fallbacks atomic.Uint64
	answered  []answered // by the place of the type in decision.ModelTypes
}

// answered counts what models of one type answered.
type answered struct{ scores, rankings atomic.Uint64 }

func (s *Service) answeredBy(t decision.ModelType) *answered {
	return &s.answered[slices.Index(decision.ModelTypes, t)]
}

// New returns a service. Run scores for its experiments.
func New(c Config) *Service {
	return &Service{config: c, shadow: newShadow(c.ShadowShare), answered: make([]answered, len(decision.ModelTypes))}
}

// Run scores sampled requests by all models of their experiments until ctx ends.
func (s *Service) Run(ctx context.Context) { s.shadow.run(ctx, s) }

// Stats are counts since the service began.
type Stats struct {
	Fallbacks     uint64 `metric:"experiment_fallbacks_total" help:"Scores that the champion gave for a challenger that could not."`
	ShadowScored  uint64 `metric:"shadow_scored_total" help:"Requests scored by all models of an experiment, off the response path."`
	ShadowDropped uint64 `metric:"shadow_dropped_total" help:"Requests that were to be scored so and found no room, or whose model failed."`

	// Scores and Rankings are what models of each type answered.
	Scores, Rankings map[decision.ModelType]uint64
}

// Stats returns what the service counted.
func (s *Service) Stats() Stats {
	r := Stats{
		Fallbacks: s.fallbacks.Load(), ShadowScored: s.shadow.scored.Load(), ShadowDropped: s.shadow.dropped.Load(),
		Scores: map[decision.ModelType]uint64{}, Rankings: map[decision.ModelType]uint64{},
	}
	for i, t := range decision.ModelTypes {
		r.Scores[t], r.Rankings[t] = s.answered[i].scores.Load(), s.answered[i].rankings.Load()
	}
	return r
}

// Score scores one row. For a bandit without an offer it chooses the best arm.
// ctx ends the call of a model's endpoint; no other model waits for anything.
func (s *Service) Score(ctx context.Context, req *Request, a *Answer) error {
	if err := s.find(req, a); err != nil {
		return err
	}
	if req.MustChoose && !a.target.hasArms() {
		a.Chosen = -1
		return nil
	}
	if req.MaxExplained > 0 && a.target.large(req, req.MaxExplained) {
		return ErrAnswerTooLarge
	}
	if req.DryRun {
		s.score(ctx, req, a)
		a.DecisionID = ""
		return nil
	}
	s.answer(ctx, decisionlog.RouteScore, true, req, a)
	s.sample(req, &req.Offer, a)
	return nil
}

// Rank scores the offers of a request, of which there must be one, and sorts them
// by score, ties in the order of the request. An offer's attributes win over those
// of the request. ctx is as for Score.
func (s *Service) Rank(ctx context.Context, req *Request, a *Answer) error {
	if err := s.find(req, a); err != nil {
		return err
	}
	if a.target.pairCost(req) > maxPairSteps {
		return decision.Errorf(decision.KindTooLarge, "the crosses of this model take too long for %d offers; send fewer offers, or smaller arrays", len(req.Offers))
	}
	if steps, _ := a.target.explanationCost(req); steps*int64(len(req.Offers)) > maxSteps {
		return decision.Errorf(decision.KindTooLarge, "explanations of this model take too long for %d offers; ask for at most %d, or without explanations", len(req.Offers), maxSteps/steps)
	}
	if req.MaxExplained > 0 && (a.target.costly(req, len(req.Offers), req.MaxExplained) || a.target.rankingCost(req) > manySteps) {
		return ErrAnswerTooLarge
	}
	s.rank(ctx, req, a)
	if a.room < 0 {
		return ErrAnswerTooLarge
	}
	if req.DryRun {
		a.DecisionID = ""
		return nil
	}
	s.answeredBy(a.target.ModelType).rankings.Add(1)
	s.name(req, a, true)
	a.countRanking(req)
	s.countDecision(req, a, a.Ranked[0].Degraded)
	s.logRanking(req, a)
	s.remember(req, a)
	if a.target.running != nil && req.Rand != nil {
		s.sample(req, &req.Offers[req.Rand.IntN(len(req.Offers))], a)
	}
	return nil
}

// Batch scores many rows by one model as it was published when the batch began.
type Batch struct {
	service *Service
	model   Model
	served  bool
	steps   int64 // of the rows in the present part
	later   bool  // that is not the first
}

// Batch begins a batch. Its scores count in the model's monitoring only when they are
// served: a file that is scored offline says nothing about the customers of today.
func (s *Service) Batch(tenant, modelID string, served bool) (Batch, error) {
	var a Answer
	if err := s.find(&Request{Tenant: tenant, ModelID: modelID}, &a); err != nil {
		return Batch{}, err
	}
	return Batch{service: s, model: a.target.Model, served: served}, nil
}

// Score scores one row like Service.Score, whatever model the request names.
func (b *Batch) Score(ctx context.Context, req *Request, a *Answer) {
	a.Model, a.target = b.model.Model, target{Model: b.model}
	a.Variant, a.ExperimentID = "", "" // of the request that had the answer before
	b.steps += b.model.scoreCost(req)
	b.service.answer(ctx, decisionlog.RouteBatch, b.served, req, a)
}

// firstPart is how many steps a batch may take without a turn.
const firstPart = manySteps / 64

// Large reports whether the score of a row takes long, or more than most bytes of memory.
// A stream has no parts. After as many steps as a first part, far shorter rows count as large too.
func (b *Batch) Large(req *Request, most int) bool {
	steps := b.model.scoreCost(req)
	return b.model.large(req, most) || steps > firstPart || b.steps > firstPart && steps > firstPart/16
}

// EndPart reports whether the latest rows took as long as a costly request. Then a new part begins.
// The first part is far shorter: it takes no turn, so hundreds of them may run at once.
func (b *Batch) EndPart() bool {
	if b.steps <= firstPart || b.later && b.steps <= manySteps {
		return false
	}
	b.steps, b.later = 0, true
	return true
}

// ID returns the id of the model that scores.
func (b *Batch) ID() string { return b.model.ID }

// answer does what belongs to one row, once its model is found.
func (s *Service) answer(ctx context.Context, route string, serve bool, req *Request, a *Answer) {
	s.score(ctx, req, a)
	s.answeredBy(a.target.ModelType).scores.Add(1)
	s.name(req, a, false)
	if serve {
		a.count(req)
		s.countDecision(req, a, a.Result.Degraded)
	}
	s.log(route, req, a)
}

// name gives the decision its id: the client's own, else a new one for a ranking and
// where the decision is to be logged, whether it is in the sample or not.
func (s *Service) name(req *Request, a *Answer, ranking bool) {
	a.DecisionID = req.DecisionID
	if a.DecisionID != "" || !ranking && a.target.Log == nil {
		return
	}
	if req.Key != (Key{}) {
		a.newID = pending.AppendKeyedID(a.newID[:0], req.Key, a.target.Family)
	} else {
		a.newID = s.config.Pending.NewID(a.newID[:0], a.target.Ordinal, a.target.Family, req.At, req.Rand)
	}
	a.DecisionID = alias(a.newID)
}

// sample lets the other models of the experiment score a share of the requests,
// later.
func (s *Service) sample(req *Request, offer *Offer, a *Answer) {
	if a.target.running != nil && req.Rand != nil && req.Rand.Float64() < s.shadow.share {
		s.shadow.put(a.target.running, req, offer)
	}
}
