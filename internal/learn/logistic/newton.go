package logistic

import (
	"context"
	"math"
	"slices"
)

// Gradient steps hardly move along the difference of numbers that rise and fall together, as a price
// and a rival's price do. A step of Newton's method for all numbers at once goes there directly.

const (
	maxConjugateSteps = 30
	maxHalvings       = 8
	// ridge is the penalty that makes a step unique where two numbers are the same.
	ridge = 0.02
)

// numberFit is the loss of some rows as a function of the numbers' weights and, last, the bias.
type numberFit struct {
	d                   *design
	margins, curvatures []float64 // of each row
	weights, descent    []float64
	penalty             float64
}

func (m *model) numberFit(d *design, rows int) *numberFit {
	f := &numberFit{
		d: d, margins: make([]float64, rows), curvatures: make([]float64, rows),
		weights: m.w[:d.n], descent: make([]float64, d.n+1), penalty: ridge,
	}
	for i := range rows {
		f.margins[i] = m.margin(d, i)
		r := residualOf(d.labels[i], f.margins[i])
		f.curvatures[i] = r.curvature
		f.penalty += m.cfg.l2 * math.Abs(float64(d.labels[i]))
		f.addRow(f.descent, r.sum, i)
	}
	addScaled(f.descent, -f.penalty, f.weights)
	return f
}

func (f *numberFit) addRow(to []float64, times float64, i int) {
	for j, x := range f.d.numbers[i*f.d.n : (i+1)*f.d.n] {
		to[j] += times * float64(x)
	}
	to[f.d.n] += times
}

// shift returns what a step adds to the margin of a row.
func (f *numberFit) shift(step []float64, i int) float64 {
	sum := step[f.d.n]
	for j, x := range f.d.numbers[i*f.d.n : (i+1)*f.d.n] {
		sum += step[j] * float64(x)
	}
	return sum
}

func (f *numberFit) loss(step []float64) (sum float64) {
	for i, margin := range f.margins {
		if margin += f.shift(step, i); f.d.labels[i] > 0 {
			margin = -margin
		}
		sum += math.Abs(float64(f.d.labels[i])) * (max(margin, 0) + math.Log1p(math.Exp(-math.Abs(margin))))
	}
	for j, w := range f.weights {
		sum += f.penalty / 2 * (w + step[j]) * (w + step[j])
	}
	return sum
}

// solve returns Newton's step by conjugate gradients (Hestenes and Stiefel, 1952), which need no matrix.
func (f *numberFit) solve(ctx context.Context) []float64 {
	step, curved := make([]float64, len(f.descent)), make([]float64, len(f.descent))
	rest, direction := slices.Clone(f.descent), slices.Clone(f.descent)
	for range maxConjugateSteps {
		size := dot(rest, rest)
		if size < f.penalty || ctx.Err() != nil { // the loss can fall by less than 1/2
			break
		}
		clear(curved)
		addScaled(curved, f.penalty, direction)
		for i, c := range f.curvatures {
			f.addRow(curved, c*f.shift(direction, i), i)
		}
		length := size / dot(direction, curved)
		addScaled(step, length, direction)
		addScaled(rest, -length, curved)
		turn := dot(rest, rest) / size
		for j := range direction {
			direction[j] = rest[j] + turn*direction[j]
		}
	}
	return step
}

// newtonStep returns a step that lowers the loss of the first rows, or nil, and the loss before and after.
func (m *model) newtonStep(ctx context.Context, d *design, rows int) (step []float64, before, after float64) {
	f := m.numberFit(d, rows)
	step, before = f.solve(ctx), f.loss(make([]float64, d.n+1))
	for range maxHalvings {
		if after = f.loss(step); after < before {
			return step, before, after
		}
		addScaled(step, -0.5, step)
	}
	return nil, before, before
}

// missesNumbers reports whether other weights of the numbers fit better, beyond chance and enough to matter.
func (m *model) missesNumbers(ctx context.Context, d *design) bool {
	const enoughRows, leastShare = 100_000, 0.003
	if d.n < 2 || m.cfg.l1 > 0 {
		return false
	}
	_, before, after := m.newtonStep(ctx, d, min(d.rows, enoughRows))
	return before-after > float64(d.n)+chanceLoss+leastShare*before
}

// correctNumbers takes Newton's step. The model must have no L1 penalty.
func (m *model) correctNumbers(ctx context.Context, d *design, rows int) {
	step, _, _ := m.newtonStep(ctx, d, rows)
	if step == nil {
		return
	}
	for j, by := range step[:d.n] {
		m.move(j, by, m.cfg.l2)
	}
	m.move(len(m.w)-1, step[d.n], 0)
}

func dot(a, b []float64) (sum float64) {
	for j := range a {
		sum += a[j] * b[j]
	}
	return sum
}

func addScaled(to []float64, times float64, x []float64) {
	for j := range x {
		to[j] += times * x[j]
	}
}
