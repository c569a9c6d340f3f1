package neuralcf

import (
	"context"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// The shares of a training's work, for its progress.
const (
	read     = 0.1
	measured = 0.55
)

// Train fits the model. From learn.MinHoldoutRows rows on it first fits without
// the held-out rows until their log-loss no longer falls, measures there, and
// then fits all rows with the number of passes that was best; with fewer rows it
// makes all passes and measures in sample. Rows without an offer are left out.
// Customers beyond config.maxCustomers, those with the fewest rows, count as
// unknown; so do those of the held-out rows that no fitted row knows, as they
// would have then.
func Train(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error) {
	var p decision.Problems
	cfg := readConfig(spec.Config, &p)
	if err := p.Err(); err != nil {
		return learn.Trained{}, err
	}
	if !cfg.seeded {
		cfg.seed = opts.Seed
	}
	r, err := readRows(ctx, &cfg, src, opts.Memory)
	if err != nil {
		return learn.Trained{}, err
	}
	opts.Report(read)
	t := training{cfg: &cfg, opts: &opts, rows: r}
	metrics, err := t.fit(ctx)
	if err != nil {
		return learn.Trained{}, err
	}
	metrics.Warnings = append(metrics.Warnings, r.warnings...)
	state := t.model().append(nil)
	if _, err := decodeState(string(state)); err != nil { // a number that is not finite
		return learn.Trained{}, &decision.Error{
			Kind: decision.KindUnprocessable, Op: "neuralcf.Train", Err: err,
			Msg: "the weights grew beyond what a number can hold; a lower config.learningRate is needed",
		}
	}
	opts.Report(1)
	return learn.Trained{State: state, Metrics: metrics, SampleCount: len(r.labels)}, nil
}

// training is one run of Train.
type training struct {
	cfg   *config
	opts  *learn.TrainOptions
	rows  *rows
	final *fit
}

// The streams of random numbers of the two fits.
const (
	holdoutStream = 1
	finalStream   = 2
)

// fit fits and measures.
func (t *training) fit(ctx context.Context) (learn.Metrics, error) {
	total := len(t.rows.labels)
	p := learn.Passes[*fit]{
		Epochs: t.cfg.epochs, Rows: total, Fitting: t.rows.fitting, Read: read, Measured: measured,
		New: func(rows int) *fit {
			stream := uint64(holdoutStream)
			if rows == total {
				stream = finalStream
			}
			return newFit(t.cfg, t.rows, rows, stream)
		},
		Epoch: func(ctx context.Context, f *fit, _ int) error { return f.epoch(ctx, t.rows) },
		Score: func(f *fit, i int) learn.Scored {
			p := f.forward(f.users.known(t.rows.users[i]), f.items.known(t.rows.items[i]))
			return learn.Scored{Score: p, Positive: t.rows.labels[i] > 0}
		},
	}
	f, metrics, err := p.Fit(ctx, t.opts)
	t.final = f
	return metrics, err
}

// model returns the final fit as a state.
func (t *training) model() *model {
	f, dim := t.final, t.cfg.dim
	return &model{
		network: f.net,
		users:   newTable(t.rows.userIDs, f.users.values[:len(t.rows.userIDs)*dim]),
		items:   newTable(t.rows.itemIDs, f.items.values[:len(t.rows.itemIDs)*dim]),
	}
}
