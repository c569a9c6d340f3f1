package contextual

import (
	"context"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Train learns the examples anew, from a fresh state and in their order.
func Train(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error) {
	var problems decision.Problems
	all, fitting := newLearner(&spec, &problems), newLearner(&spec, &problems)
	if err := problems.Err(); err != nil {
		return learn.Trained{}, err
	}
	all.noTerms, fitting.noTerms = opts.NoTerms, opts.NoTerms
	rare := &learn.RareOffers{Source: src}
	trained, err := learn.TrainInOrder(ctx, "contextual.Train", all, fitting, rare, opts)
	if err != nil {
		return trained, err
	}
	shifts, err := rare.Shifts(ctx, all.Publish)
	if err != nil || len(shifts) == 0 {
		return trained, err
	}
	for id, by := range shifts {
		if c := all.offers.Find(id); c != nil {
			c.State.w[0] += by
		}
	}
	trained.State = all.AppendState(nil)
	return trained, nil
}
