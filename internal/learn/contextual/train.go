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
	return learn.TrainInOrder(ctx, "contextual.Train", all, fitting, src, opts)
}
