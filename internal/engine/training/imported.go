package training

import (
	"context"
	"fmt"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/learn"
)

// A training starts from nothing. A state that was imported may come from far more rows than
// the history has, so a model's first training is compared with it.

// clearLoss is the loss of AUC from which a training is worse than the imported state.
const clearLoss = 0.02

// mostCompared bounds the rows on which the imported state is measured.
const mostCompared = 100_000

// checkImported warns if a training is worse than the imported state, or has too few rows to know.
// If no client asked for the training, that is an error, and the state stays.
func checkImported(ctx context.Context, imported learn.View, src learn.Source, m *learn.Metrics, trigger string) error {
	var scored []learn.Scored
	var res learn.Result
	heldOut, varies := m.Evaluation == learn.EvaluationHoldout, false
	if err := src.Scan(ctx, func(ex *learn.Example) error {
		if (!heldOut || ex.HeldOut()) && len(scored) < mostCompared {
			imported.Score(&learn.Request{Row: ex.Row, CustomerID: ex.CustomerID, OfferID: ex.OfferID}, &res)
			scored = append(scored, learn.Scored{Score: res.Score, Positive: ex.Positive})
			varies = varies || res.Score != scored[0].Score
		}
		return nil
	}); err != nil || !varies { // a model without a state has one score for all
		return err
	}
	why := "there are too few rows to measure the new state"
	if heldOut {
		auc := learn.AUC(scored)
		if auc < m.AUC+clearLoss {
			return nil
		}
		why = fmt.Sprintf("the imported state has an AUC of %.3f on the held-out rows, and the new one %.3f", auc, m.AUC)
	}
	if trigger != jobs.TriggerRequest {
		return decision.Errorf(decision.KindUnprocessable, "the imported state stays: %s; import its history or wait for more outcomes, or train the model by hand", why)
	}
	m.Warnings = append(m.Warnings, "this training replaced an imported state and may be worse: "+why+
		"; unless that state was fitted on these rows, restore its version or train on more rows")
	return nil
}
