package engine

import (
	"context"

	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// DefaultShadowShare is the share of the requests of a family with an experiment
// that all its models score.
const DefaultShadowShare = 0.02

// Score scores one row; see scoring.Service.Score.
func (e *Engine) Score(ctx context.Context, req *scoring.Request, a *scoring.Answer) error {
	return e.scoring.Score(ctx, req, a)
}

// Moment is a time of the clock that dates decisions.
type Moment = pending.Moment

// DecisionTime returns the present time for the request of a score or a ranking.
func (e *Engine) DecisionTime() Moment { return e.local.pending.Now() }

// Rank ranks offers; see scoring.Service.Rank.
func (e *Engine) Rank(ctx context.Context, req *scoring.Request, a *scoring.Answer) error {
	if !req.DryRun {
		e.Monitoring.OfferNames.Note(req)
	}
	return e.scoring.Rank(ctx, req, a)
}

// ScoreBatch begins to score many rows by one model; see scoring.Service.Batch.
func (e *Engine) ScoreBatch(tenant, modelID string, served bool) (scoring.Batch, error) {
	return e.scoring.Batch(tenant, modelID, served)
}
