package scoring

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/external"
	"github.com/praetor-engine/praetor/internal/trace"
)

// Endpoints asks the endpoints of models of type external_endpoint. It is the one
// thing that a score may wait for, and only a score of such a model does.
type Endpoints struct {
	scorer   *endpoint.Scorer
	log      zerolog.Logger
	asked    atomic.Uint64 // queries
	degraded atomic.Uint64 // of these, with at least one degraded score
}

// An endpoint that is down fails every score of its model: of these failures so
// many are logged in a period, the rest is in the metric.
const (
	failuresLogged = 5
	failurePeriod  = 10 * time.Second
)

// NewEndpoints returns what asks endpoints through the scorer.
func NewEndpoints(scorer *endpoint.Scorer, log zerolog.Logger) *Endpoints {
	return &Endpoints{scorer: scorer, log: log.Sample(&zerolog.BurstSampler{Burst: failuresLogged, Period: failurePeriod})}
}

// Figures returns how many queries there were, and how many of these were answered
// with a fallback.
func (e *Endpoints) Figures() (asked, degraded uint64) { return e.asked.Load(), e.degraded.Load() }

// score asks the endpoint of a published model.
func (e *Endpoints) score(ctx context.Context, view learn.View, q *endpoint.Query) endpoint.Answer {
	a := e.scorer.Score(ctx, view.(*external.Learner).Config(), q)
	e.asked.Add(1)
	if a.Degraded {
		e.degraded.Add(1)
		line := e.log.Warn().Err(a.Err).Str("tenant", q.TenantID).Str("model", q.ModelID).Str("requestId", q.RequestID).Str("traceId", trace.ID(ctx))
		if a.Outside != 0 {
			line.Float64("score", a.Outside).Msg("an endpoint gave a score outside 0 to 1, which is clamped; it must answer with probabilities")
		} else {
			line.Msg("an endpoint gave no score; the answer has the model's fallback")
		}
	}
	return a
}

func (m *Model) query(req *Request, row decision.Row) endpoint.Query {
	return endpoint.Query{TenantID: m.TenantID, ModelID: m.ID, RequestID: req.RequestID, CustomerID: req.CustomerID, Attributes: row}
}

// ask has the model's endpoint score one row.
func (s *Service) ask(ctx context.Context, req *Request, a *Answer) {
	q := a.target.query(req, a.request.Row)
	if req.Offer.ID != "" {
		q.Candidates = []endpoint.Candidate{{ID: req.Offer.ID}}
	}
	answer := s.config.Endpoints.score(ctx, a.target.View, &q)
	a.Result.Score, a.Result.Degraded = answer.Scores[0].Value, answer.Scores[0].Degraded
}

// askOffers has the model's endpoint score the offers in one call. The rows of
// interaction features are new, as the call needs all of them at a time.
func (s *Service) askOffers(ctx context.Context, req *Request, a *Answer) {
	q := a.target.query(req, req.Row)
	q.Candidates = make([]endpoint.Candidate, len(req.Offers))
	for i := range req.Offers {
		offer, o := &req.Offers[i], &a.Ranked[i]
		row := offer.Attributes
		if spec := a.target.Spec; len(spec.InteractionInputs) > 0 {
			row = spec.AppendHistory(slices.Clone(row), &o.History, int64(req.At))
		}
		q.Candidates[i] = endpoint.Candidate{ID: offer.ID, Name: offer.Name, Attributes: row}
	}
	for i, score := range s.config.Endpoints.score(ctx, a.target.View, &q).Scores {
		a.Ranked[i].Score, a.Ranked[i].Degraded = score.Value, score.Degraded
	}
}
