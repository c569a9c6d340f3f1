package online

import (
	"context"
	"math"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/learn/examplecache"
)

// Bounds of the passes of a training.
const (
	maxPasses = 30
	maxSteps  = 1 << 17 // rows × passes: a long history needs few passes
	patience  = 2       // passes without a lower held-out log-loss
)

// Train learns the examples again, from a fresh state and in their order, so that the latest count
// most. Only examples that are sorted by their labels are shuffled. Whether a field is a number
// is decided from all rows: see findKinds.
//
// One pass over a short history leaves the rates of offers too near to each other, and a ranking by
// value wrong. So a normalised model of several offers makes more passes while the log-loss of the
// held-out rows falls. Others make one: more passes remember old rows better, which lowered the AUC
// on later rows of the Bank Marketing data. So does a model with penalties: they would only hold
// the weights near those at the start of a pass.
func Train(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error) {
	var p decision.Problems
	cfg := readConfig(spec.Config, false, &p)
	if err := p.Err(); err != nil {
		return learn.Trained{}, err
	}
	all, fitting := newLearner(spec, cfg), newLearner(spec, cfg)
	all.oldCrosses, fitting.oldCrosses = opts.OldCrosses, opts.OldCrosses
	if !cfg.normalize {
		return learn.TrainInOrder(ctx, "online.Train", all, fitting, src, opts)
	}
	rare := &learn.RareOffers{Source: src}
	src, err := learn.ShuffleIfSorted(ctx, examplecache.Remember(rare, examplecache.LimitOf(&opts), all.inputs.Uses), opts.Memory)
	if err != nil {
		return learn.Trained{}, err
	}
	if all.kinds, err = findKinds(ctx, src, all.inputs); err != nil {
		return learn.Trained{}, err
	}
	fitting.kinds = all.kinds
	trained, err := learn.TrainInOrder(ctx, "online.Train", all, fitting, src, learn.TrainOptions{})
	if err != nil {
		return learn.Trained{}, err
	}
	if trained.Metrics.Evaluation == learn.EvaluationHoldout && all.offers() > 1 && cfg.l1 == 0 && cfg.l2 == 0 {
		if err := refine(ctx, all, fitting, src, &trained, &opts); err != nil {
			return learn.Trained{}, err
		}
		if err := all.lowerRareOffers(ctx, rare); err != nil {
			return learn.Trained{}, err
		}
		trained.State = all.AppendState(nil)
	}
	for i := range all.fields {
		if f := &all.fields[i]; f.number != nil && f.number.scaled != nil && len(trained.Metrics.Warnings) < encode.MaxCodeWarnings {
			trained.Metrics.Warnings = append(trained.Metrics.Warnings, f.number.bounds.CodeWarnings(f.name, f.number.sample.Values)...)
		}
	}
	opts.Report(1)
	return trained, nil
}

// refine finds with fitting how many passes are best, and has all make as many. Both have made one.
func refine(ctx context.Context, all, fitting *learner, src learn.Source, trained *learn.Trained, opts *learn.TrainOptions) error {
	most := min(maxPasses, maxSteps/trained.SampleCount)
	if most < 2 {
		return nil
	}
	best, least := 1, math.Inf(1)
	for pass := 1; pass <= min(most, best+patience); pass++ {
		if pass > 1 {
			if err := fitting.repeat(ctx, src, false); err != nil {
				return err
			}
		}
		scored, loss, err := fitting.heldOut(ctx, src)
		if err != nil {
			return err
		}
		if loss < least {
			best, least, trained.Metrics = pass, loss, learn.Measure(scored, learn.EvaluationHoldout)
		}
		opts.Report(0.5 * float64(pass) / float64(most))
	}
	for pass := 1; pass < best; pass++ {
		if err := all.repeat(ctx, src, true); err != nil {
			return err
		}
		opts.Report(0.5 + 0.5*float64(pass)/float64(best))
	}
	return nil
}

func (l *learner) lowerRareOffers(ctx context.Context, rare *learn.RareOffers) error {
	shifts, err := rare.Shifts(ctx, l.Publish)
	l.each(func(f *feature, in *field, category string) {
		if by := shifts[category]; by != 0 && in != nil && in.name == learn.FieldOfferID {
			f.weight += by
			f.adopt(&l.cfg)
		}
	})
	return err
}

// repeat makes another pass over rows that were learned. It starts from the weights, with the steps
// of a fresh model. So the model follows later outcomes as fast as after one pass.
func (l *learner) repeat(ctx context.Context, src learn.Source, withHeldOut bool) error {
	restart := func(s *sums) { s.n = 0; s.adopt(&l.cfg) }
	l.each(func(f *feature, _ *field, _ string) { restart(&f.sums) })
	if l.crosses != nil {
		for b := range l.crosses.learned {
			restart(&l.crosses.learned[b])
		}
	}
	return src.Scan(ctx, func(ex *learn.Example) error {
		if withHeldOut || !ex.HeldOut() {
			l.step(min(ex.Weight, largest) * (l.predict(ex.Row, known) - ex.Label()))
		}
		return nil
	})
}

// heldOut returns the scores of the held-out rows, and the sum of their weighted log-losses.
func (l *learner) heldOut(ctx context.Context, src learn.Source) (scored []learn.Scored, loss float64, err error) {
	var sum progressive
	var res learn.Result
	view := l.Publish()
	err = src.Scan(ctx, func(ex *learn.Example) error {
		if ex.HeldOut() {
			view.Score(&learn.Request{Row: ex.Row}, &res)
			scored = append(scored, learn.Scored{Score: res.Score, Positive: ex.Positive})
			sum.add(res.Score, min(ex.Weight, largest), ex.Positive)
		}
		return nil
	})
	return scored, sum.loss, err
}
