package learn

import (
	"context"
	"fmt"

	"github.com/praetor-engine/praetor/internal/decision"
)

// MinHoldoutRows is how many labelled rows a training needs before a fifth of
// them is held out for the metrics; with fewer they are measured in sample.
const MinHoldoutRows = 200

// Source gives the examples of a training, in log order, as often as asked.
type Source interface {
	// Scan calls f for every example. The example is valid only during the
	// call. It stops at f's first error, or when ctx ends, and returns it.
	Scan(ctx context.Context, f func(*Example) error) error
}

// TrainOptions are the arguments of a training besides its rows.
type TrainOptions struct {
	Seed     uint64
	Progress func(done float64) // share done in [0, 1]; may be nil
	// PlainSets makes a logistic regression that builds below command.LevelSets can read.
	PlainSets bool
	// NoTerms makes a contextual bandit that builds below command.LevelTerms can read.
	NoTerms bool
	// OldCrosses makes crosses that builds below command.LevelCrossHash can read.
	OldCrosses bool
	// NoSlopes makes a logistic regression that builds below command.LevelSlopes can read.
	NoSlopes bool
	// Memory bounds the bytes of the names and values that a training counts, and of the rows
	// that it caches; 0: any.
	Memory int
	// Before is the model as it scores now; may be nil.
	Before View
}

// CheckMemory ends a training whose names and values take more bytes than TrainOptions.Memory.
func CheckMemory(bytes, memory, names int) error {
	if memory == 0 || bytes <= memory {
		return nil
	}
	return decision.Errorf(decision.KindUnprocessable, "the names and values of %d attributes take more than the %d MiB that a training has for them; "+
		"list the model's predictors without ids and free text, or raise --max-memory", names, memory>>20)
}

// CheckRows ends a training if what it holds of all rows takes more than four times TrainOptions.Memory.
func CheckRows(bytes, memory int, what, advice string) error {
	if memory == 0 || bytes <= 4*memory {
		return nil
	}
	return decision.Errorf(decision.KindUnprocessable, "%s would take more than the %d MiB that a training has; %s, or raise --max-memory", what, 4*memory>>20, advice)
}

// Report calls Progress, if there is one.
func (o *TrainOptions) Report(done float64) {
	if o.Progress != nil {
		o.Progress(done)
	}
}

// Trained is the result of a training.
type Trained struct {
	// State is the new state in the learner's binary form; nil when training
	// only evaluates and leaves the state as it is.
	State       []byte
	Metrics     Metrics
	SampleCount int // labelled rows
}

// ErrOneClass is the error of a training whose rows are all of one class or
// none.
func ErrOneClass(op string, rows, positives int) error {
	e := &decision.Error{Kind: decision.KindUnprocessable, Op: op, Reason: "insufficient_data"}
	switch {
	case rows == 0:
		e.Msg = "no interaction carries a label for this model; outcomes with a non-zero weight are needed, and where silence is a negative, decisions whose reward window is over; those that were open when their node crashed are left out"
	case positives == 0:
		e.Msg = fmt.Sprintf("all %d labelled interactions are negative; at least one positive is needed", rows)
	default:
		e.Msg = fmt.Sprintf("all %d labelled interactions are positive; at least one negative is needed: report refusals, or set learningConfig.reward.silence to negative", rows)
	}
	return e
}

// TrainInOrder trains a learner that learns from every outcome as it comes: all, without
// evidence, learns from the examples in the order of the source. From MinHoldoutRows rows on
// the metrics are those of fitting, which learns without the held-out rows, on these; with
// fewer they are measured in sample. It scans the source twice and stores no rows.
func TrainInOrder(ctx context.Context, op string, all, fitting Learner, src Source, opts TrainOptions) (Trained, error) {
	rows, positives, held := 0, 0, 0
	err := src.Scan(ctx, func(ex *Example) error {
		rows++
		if ex.Positive {
			positives++
		}
		if ex.HeldOut() {
			held++
		} else {
			fitting.Observe(ex)
		}
		all.Observe(ex)
		return nil
	})
	if err != nil {
		return Trained{}, err
	}
	if positives == 0 || positives == rows {
		return Trained{}, ErrOneClass(op, rows, positives)
	}
	opts.Report(0.7) // two steps a row of this scan, one score of the next
	evaluation, v := EvaluationHoldout, fitting.Publish()
	if rows < MinHoldoutRows || held == 0 || held == rows {
		evaluation, v = EvaluationInSample, all.Publish()
	}
	var scored []Scored
	var res Result
	err = src.Scan(ctx, func(ex *Example) error {
		if evaluation == EvaluationInSample || ex.HeldOut() {
			v.Score(&Request{Row: ex.Row, Offer: ex.Offer, CustomerID: ex.CustomerID, OfferID: ex.OfferID}, &res)
			scored = append(scored, Scored{Score: res.Score, Positive: ex.Positive})
		}
		return nil
	})
	if err != nil {
		return Trained{}, err
	}
	opts.Report(1)
	return Trained{State: all.AppendState(nil), Metrics: Measure(scored, evaluation), SampleCount: rows}, nil
}

// patience is how many passes may go by without a lower held-out log-loss before
// a training stops.
const patience = 5

// Passes is a training by passes over rows in memory, of which the held-out ones are the last.
type Passes[M any] struct {
	Epochs        int              // passes at most
	MoreEpochs    int              // up to this, Epochs is doubled while the model still learns
	Rows, Fitting int              // all rows, and those that are not held out
	New           func(rows int) M // makes a model that is fitted to the first rows
	Epoch         func(ctx context.Context, m M, rows int) error
	Score         func(m M, row int) Scored
	// Read and Measured are the shares of the work that are done before the first pass, and
	// when the metrics are known.
	Read, Measured float64

	scored []Scored
}

// Fit first fits without the held-out rows until their log-loss no longer falls, measures
// there, and then fits all rows with the number of passes that was best. Where none are held
// out it makes all passes and measures in sample.
func (p *Passes[M]) Fit(ctx context.Context, opts *TrainOptions) (m M, metrics Metrics, err error) {
	passes := p.Epochs
	if p.Fitting < p.Rows {
		if metrics, passes, err = p.holdout(ctx, opts); err != nil {
			return m, metrics, err
		}
	}
	m = p.New(p.Rows)
	for pass := range passes {
		if err := p.Epoch(ctx, m, p.Rows); err != nil {
			return m, metrics, err
		}
		opts.Report(p.Measured + (1-p.Measured)*float64(pass+1)/float64(passes+1))
	}
	if p.Fitting == p.Rows {
		metrics = p.measure(m, 0, EvaluationInSample)
	}
	return m, metrics, nil
}

// unfinishedGain is the share of the loss that the second half of the passes must gain for a model to be still learning.
const unfinishedGain = 0.005

// holdout returns the metrics on the held-out rows and the number of passes after which
// they were best.
func (p *Passes[M]) holdout(ctx context.Context, opts *TrainOptions) (best Metrics, passes int, err error) {
	m := p.New(p.Fitting)
	limit, halfway := p.Epochs, 0.0
	for pass := 1; pass <= limit && pass <= passes+patience; pass++ {
		if err := p.Epoch(ctx, m, p.Fitting); err != nil {
			return best, 0, err
		}
		now := p.measure(m, p.Fitting, EvaluationHoldout)
		if passes == 0 || now.LogLoss < best.LogLoss {
			best, passes = now, pass
		}
		opts.Report(p.Read + (p.Measured-p.Read)*min(float64(pass)/float64(p.Epochs), 1))
		if pass == limit/2 {
			halfway = best.LogLoss
		}
		switch gain := 1 - best.LogLoss/halfway; {
		case passes < limit || gain <= unfinishedGain:
		case 2*limit <= p.MoreEpochs:
			limit, halfway = 2*limit, best.LogLoss
		default:
			best.Warnings = append(best.Warnings, fmt.Sprintf("the model was still learning after its %d passes: the second half of them lowered the held-out log-loss by %.1f %%. "+
				"Scores may be too close to each other; raise config.epochs about tenfold", passes, 100*gain))
		}
	}
	return best, passes, nil
}

// measure measures a model on the rows from one on.
func (p *Passes[M]) measure(m M, from int, evaluation string) Metrics {
	p.scored = p.scored[:0]
	for i := from; i < p.Rows; i++ {
		p.scored = append(p.scored, p.Score(m, i))
	}
	return Measure(p.scored, evaluation)
}

// WasOpen reports whether an outcome's decision was open when a training ended. The training took
// that decision with its silence, or left it out with its success. What comes later is mostly
// silence, and would make the model expect too little. anyWindow allows for decisions with a longer
// window than the model's own.
func (s *Spec) WasOpen(o *decision.Outcome, trainedAt int64, anyWindow bool) bool {
	window := int64(s.Reward.Window)
	if !s.Reward.Silence || !anyWindow && o.At > trainedAt+window {
		return false
	}
	at, ok := o.DecidedAt()
	return ok && int64(at) <= trainedAt && (int64(at) > trainedAt-window || anyWindow && o.At > trainedAt)
}
