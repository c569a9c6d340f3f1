package logistic

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/learn/examplecache"
)

// Train fits the model. From learn.MinHoldoutRows rows on it first fits without
// the held-out rows until their log-loss no longer falls, measures there, and
// then fits all rows with the number of passes that was best; with fewer rows it
// makes all passes and measures in sample. Means, deviations and the choice of
// categories are those of all rows; labels have no part in them.
func Train(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error) {
	var p decision.Problems
	cfg := readConfig(spec.Config, &p)
	if err := p.Err(); err != nil {
		return learn.Trained{}, err
	}
	if !cfg.seeded {
		cfg.seed = opts.Seed
	}
	t := training{cfg: cfg, opts: &opts, rng: rand.New(rand.NewPCG(cfg.seed, 0)), remember: examplecache.LimitOf(&opts)}
	rare := &learn.RareOffers{Source: src}
	if err := t.read(ctx, &spec, rare); err != nil {
		return learn.Trained{}, err
	}
	metrics, err := t.fit(ctx)
	if err == nil {
		err = t.lowerRareOffers(ctx, rare)
	}
	if err != nil {
		return learn.Trained{}, err
	}
	metrics.Warnings = append(t.warnings, metrics.Warnings...)
	state := t.d.fold(t.m).append(nil)
	if _, err := decodeState(string(state)); err != nil { // a number that is not finite
		return learn.Trained{}, &decision.Error{
			Kind: decision.KindUnprocessable, Op: "logistic.Train", Err: err,
			Msg: "the weights grew beyond what a number can hold; a lower config.learningRate or values of a smaller range are needed",
		}
	}
	opts.Report(1)
	return learn.Trained{State: state, Metrics: metrics, SampleCount: t.d.rows}, nil
}

// training is one run of Train.
type training struct {
	cfg  config
	opts *learn.TrainOptions
	rng  *rand.Rand
	d    *design
	m    *model
	base float64
	// remember is how many bytes of rows may be kept from the first scan to spare
	// the second.
	remember int
	warnings []string
}

// The shares of a training's work, for its progress.
const (
	profiled = 0.1
	designed = 0.25
	measured = 0.65
)

// read scans the source for the profile and fills the design matrix, from what
// it remembers of the rows or from a second scan.
func (t *training) read(ctx context.Context, spec *learn.Spec, src learn.Source) error {
	const op = "logistic.Train"
	p := newProfile(spec, t.opts.Before)
	remembered := examplecache.New(t.remember, p.inputs.Uses)
	if err := src.Scan(ctx, func(ex *learn.Example) error {
		p.add(ex)
		remembered.Add(ex)
		return learn.CheckMemory(p.bytes, t.opts.Memory, len(p.fields))
	}); err != nil {
		return err
	}
	t.opts.Report(profiled)
	if p.positives == 0 || p.positives == p.rows {
		return learn.ErrOneClass(op, p.rows, p.positives)
	}
	if p.rows > math.MaxUint32/2 {
		return &decision.Error{Kind: decision.KindUnprocessable, Op: op, Msg: "over 2147483647 labelled interactions; narrow the model's filter"}
	}
	if p.rows < learn.MinHoldoutRows || p.heldOutRows == p.rows {
		p.heldOutRows = 0
	}
	e := newEncoder(p, &t.cfg.crosses, t.opts.PlainSets)
	if err := learn.CheckRows(e.bytes(p), t.opts.Memory, fmt.Sprintf("%d rows of %d inputs", p.rows, len(e.columns)), "list fewer predictors, narrow the model's filter"); err != nil {
		return err
	}
	places := newLayout(p, t.rng)
	t.d = newDesign(p, e)
	if !t.opts.OldCrosses {
		t.d.hash = encode.ProductHash
	}
	for i := range t.d.columns {
		if c := &t.d.columns[i]; c.numeric && len(t.warnings) < encode.MaxCodeWarnings {
			sample := p.fields[c.name].sample.Values
			t.warnings = append(append(t.warnings, c.bounds.CodeWarnings(c.name, sample)...), c.bounds.FarWarnings(c.name, sample)...)
		}
	}
	t.findOwnBins(p)
	if !t.d.hasCrosses() && t.d.couldCrossOffers() {
		t.warnings = append(t.warnings, `config.crosses crosses nothing, so the model cannot learn which offer suits which customer; set it to "offer", unless you need a PMML export`)
	}
	// Half a row more of each class keeps the log-odds finite in a part without
	// positives (Anscombe, On estimating binomial response relations, 1956).
	t.base = math.Log((float64(p.positives) + 0.5) / (float64(p.rows-p.positives) + 0.5))
	var filled int
	var err error
	if remembered.Complete() {
		filled, err = t.replay(ctx, p, places, remembered)
	} else {
		filled, err = t.rescan(ctx, p, places, src)
	}
	if err == nil && filled != p.rows {
		err = decision.Errorf(decision.KindInternal, "the second scan gave %d rows, the first %d", filled, p.rows)
	}
	t.opts.Report(designed)
	return err
}

// replay fills the design matrix with the rows of the cache.
func (t *training) replay(ctx context.Context, p *profile, places layout, rows *examplecache.Cache) (filled int, err error) {
	fields := t.d.cachedFields(rows)
	err = rows.Each(ctx, func(r *examplecache.Row) error {
		ex := learn.Example{ID: r.ID, Positive: r.Positive, Weight: r.Weight, Tenth: r.Tenth}
		t.d.setCached(places.next(p.heldOutRows > 0 && ex.HeldOut()), &ex, r.Values, fields)
		filled++
		return nil
	})
	return filled, err
}

// rescan fills the design matrix with the rows of a second scan.
func (t *training) rescan(ctx context.Context, p *profile, places layout, src learn.Source) (filled int, err error) {
	err = src.Scan(ctx, func(ex *learn.Example) error {
		i := places.next(p.heldOutRows > 0 && ex.HeldOut())
		if i < 0 {
			return &decision.Error{Kind: decision.KindInternal, Op: "logistic.Train", Msg: "the second scan gave other rows than the first"}
		}
		t.d.set(i, ex)
		filled++
		return nil
	})
	return filled, err
}

// fit fits and measures without slopes, and then with them. The held-out rows choose.
// If they show no clear difference, as with few successes, the first pass over all rows does.
func (t *training) fit(ctx context.Context) (metrics learn.Metrics, err error) {
	t.m, metrics, err = t.fitWith(ctx, nil, t.opts)
	offers, heldOut := t.d.slopedOffers(&t.cfg.crosses), t.d.rows-t.d.fitting
	if err != nil || offers == nil || heldOut == 0 || t.opts.NoSlopes || t.opts.OldCrosses {
		return metrics, err
	}
	m, sloped, err := t.fitWith(ctx, offers, &learn.TrainOptions{})
	gain := (metrics.LogLoss - sloped.LogLoss) * float64(heldOut)
	if err == nil && (gain > leastGain || gain > -chanceLoss && t.m.firstLoss-m.firstLoss > chanceLoss) {
		m.dropConstantSlopes(t.d)
		t.m, metrics = m, sloped
	}
	return metrics, err
}

// leastGain is by how much slopes must lower the loss of all held-out rows together.
const leastGain = 1

// fitWith fits with slopes for these offers, if any. If that leaves misfits or misses numbers, it fits again with corrections. The held-out rows
// can refuse the second fit: a few customers with many rows also make misfits.
func (t *training) fitWith(ctx context.Context, offers *column, opts *learn.TrainOptions) (*model, learn.Metrics, error) {
	p := learn.Passes[*model]{
		Epochs: t.cfg.epochs, MoreEpochs: t.cfg.moreEpochs, Rows: t.d.rows, Fitting: t.d.fitting, Read: designed, Measured: measured,
		New:   func(int) *model { return newModel(&t.cfg, t.d, t.base, offers) },
		Epoch: func(ctx context.Context, m *model, rows int) error { return m.epoch(ctx, t.d, rows, t.rng) },
		Score: func(m *model, i int) learn.Scored {
			return learn.Scored{Score: learn.Sigmoid(m.margin(t.d, i)), Positive: t.d.labels[i] > 0}
		},
	}
	m, metrics, err := p.Fit(ctx, opts)
	heldOut := t.d.rows - t.d.fitting
	if err != nil || heldOut == 0 {
		return m, metrics, err
	}
	crosses, numbers, slopes := m.hasMisfits(t.d), m.missedNumbers(ctx, t.d), m.missedSlopes(t.d)
	if !crosses && len(numbers)+len(slopes) == 0 {
		return m, metrics, ctx.Err()
	}
	p.Epoch = func(ctx context.Context, m *model, rows int) error {
		if err := m.epoch(ctx, t.d, rows, t.rng); err != nil {
			return err
		}
		for _, b := range numbers {
			m.correctNumbers(ctx, t.d, b, rows)
		}
		for i := 0; i < len(slopes) && ctx.Err() == nil; i++ {
			m.correctSlope(t.d, &slopes[i], rows)
		}
		if crosses {
			return m.correct(ctx, t.d, rows)
		}
		return ctx.Err()
	}
	second, corrected, err := p.Fit(ctx, &learn.TrainOptions{})
	if err == nil && (corrected.LogLoss-metrics.LogLoss)*float64(heldOut) < chanceLoss {
		return second, corrected, nil
	}
	return m, metrics, err
}

func (t *training) lowerRareOffers(ctx context.Context, rare *learn.RareOffers) error {
	offer := slices.IndexFunc(t.d.columns, func(c column) bool { return c.name == learn.FieldOfferID })
	if offer < 0 || t.cfg.l1+t.cfg.l2 > 0 {
		return nil
	}
	shifts, err := rare.Shifts(ctx, func() learn.View { return t.d.fold(t.m) })
	for id, by := range shifts {
		if h, known := t.d.columns[offer].index[id]; known {
			t.m.w[t.d.n+int(h)] += by
		}
	}
	return err
}

// chanceLoss is by how much the loss of all held-out rows together may be higher by chance.
const chanceLoss = 3
