package training

import (
	"context"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/lakerows"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/boosted"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/mlclient"
)

// trainFunc fits a model of one type.
type trainFunc func(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error)

// trainer returns how models of a type are trained, nil when they are not.
func (s *Training) trainer(t decision.ModelType) trainFunc {
	if t == decision.GradientBoosted {
		return s.trainBoosted
	}
	entry, ok := types.Of(t)
	if !ok {
		return nil
	}
	return entry.Train
}

// The shares of a gradient boosted training's progress: both fits cost about the
// same, profiling and measuring little.
const (
	progressProfiled = 0.05
	progressMeasured = 0.5
)

// lakeSource is a source that the ML worker may be able to read itself.
type lakeSource struct {
	*core.Source
	from *lakes.Outcomes
}

// trainBoosted has the ML worker grow the trees: once without the rows held out,
// to measure what such a model is worth, and once on all rows. The engine
// measures itself, with its own scorer, whatever the worker says.
func (s *Training) trainBoosted(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error) {
	params, err := boosted.ReadParams(&spec, &opts)
	if err != nil {
		return learn.Trained{}, err
	}
	worker, err := s.worker.Health(ctx)
	if err != nil { // before the history is read for nothing
		return learn.Trained{}, err
	}
	enc, err := boosted.NewEncoder(ctx, &spec, src, &opts)
	if err != nil {
		return learn.Trained{}, err
	}
	opts.Report(progressProfiled)
	g := growth{Training: s, enc: enc, src: src, params: params}
	// Learning from silence joins impressions with answers that may be in other files. And the
	// worker does not know which rows are to be removed, or are of a pause.
	if l, ok := src.(lakeSource); ok && worker.ReadsLake() && !spec.Reward.Silence && l.Paused == nil && l.from.Removed == 0 {
		pasts, err := l.Pasts(ctx)
		if err != nil {
			return learn.Trained{}, err
		}
		if pasts.None() { // else the files have wrong interaction features
			g.files = l.from.Parts()
			g.order = lakerows.Request{Through: l.from.Through, ModelID: l.ModelID, Spec: spec, Columns: enc.Columns(), ByCustomer: l.ByCustomer}
		}
	}
	var measured []byte
	if enc.HeldOut() {
		if measured, err = g.grow(ctx, boosted.FittingRows, func(done float64) {
			opts.Report(progressProfiled + (progressMeasured-progressProfiled)*done)
		}); err != nil {
			return learn.Trained{}, err
		}
	}
	state, err := g.grow(ctx, boosted.AllRows, func(done float64) {
		opts.Report(progressMeasured + (1-progressMeasured)*done)
	})
	if err != nil {
		return learn.Trained{}, err
	}
	if measured == nil {
		measured = state
	}
	metrics, err := enc.Evaluate(ctx, spec, measured, src)
	if err != nil {
		return learn.Trained{}, err
	}
	return learn.Trained{State: state, Metrics: metrics, SampleCount: enc.Rows(boosted.AllRows)}, nil
}

// growth has what the worker needs to grow trees.
type growth struct {
	*Training
	enc    *boosted.Encoder
	src    learn.Source
	params boosted.Params
	files  [][]string // in the lake, where the worker reads them itself
	order  lakerows.Request
}

// grow has the worker grow trees on a part of the rows, and reads the model that comes back.
func (g *growth) grow(ctx context.Context, part boosted.Part, progress func(float64)) ([]byte, error) {
	columns, p := g.enc.Columns(), &g.params
	header := mlclient.Header{Rows: g.enc.Rows(part), Params: mlclient.Params{
		NumTrees: p.NumTrees, NumLeaves: p.NumLeaves, LearningRate: p.LearningRate,
		MinDataInLeaf: p.MinDataInLeaf, FeatureFraction: p.FeatureFraction, Seed: int32(p.Seed),
	}}
	if g.files != nil {
		g.order.WithoutHeldOut = part == boosted.FittingRows
		header.Lake = &mlclient.Lake{Parts: g.files, Order: g.order}
	}
	for i := range columns {
		header.Columns = append(header.Columns, mlclient.Column{
			Name: g.enc.ColumnName(i), Categorical: columns[i].Categorical, Categories: len(columns[i].Categories),
		})
	}
	model, err := g.worker.Train(ctx, header, func(w *mlclient.RowWriter) error {
		return g.enc.Each(ctx, g.src, part, w.Write)
	}, progress)
	if err != nil {
		return nil, err
	}
	state, err := boosted.State(model.Text, columns)
	if err != nil {
		return nil, &decision.Error{
			Kind: decision.KindUnavailable, Op: "engine.grow", Err: err,
			Msg: "the ML worker (ML_WORKER_URL) answered with a model that cannot be read; the model is as it was",
		}
	}
	return state, nil
}
