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

// block is a weight for each number with a bias: those of all rows, or the slopes and the weight of one offer.
type block struct {
	weights, bias int   // indexes in model.w
	rows          []int // that have them, ascending
}

// blocks returns that of all rows first.
func (m *model) blocks(d *design) []block {
	all := []block{{bias: len(m.w) - 1, rows: make([]int, d.rows)}}
	for k := 0; m.offers != nil && k < len(m.offers.values); k++ {
		all = append(all, block{weights: m.firstSlope(d, k), bias: d.n + m.offers.first + k})
	}
	for i := range d.rows {
		all[0].rows[i] = i
		if k := m.offerOf(d, i); k >= 0 {
			all[1+k].rows = append(all[1+k].rows, i)
		}
	}
	return all
}

// numberFit is the loss of some rows as a function of a block's weights and, last, its bias.
type numberFit struct {
	d                   *design
	rows                []int
	margins, curvatures []float64 // of each row
	weights, descent    []float64
	penalty             float64
}

// numberFit takes the block's rows below end.
func (m *model) numberFit(d *design, b block, end int) *numberFit {
	n, _ := slices.BinarySearch(b.rows, end)
	f := &numberFit{
		d: d, rows: b.rows[:n], margins: make([]float64, n), curvatures: make([]float64, n),
		weights: m.w[b.weights:][:d.n], descent: make([]float64, d.n+1), penalty: ridge,
	}
	for k, i := range f.rows {
		f.margins[k] = m.margin(d, i)
		r := residualOf(d.labels[i], f.margins[k])
		f.curvatures[k] = r.curvature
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
	for k, i := range f.rows {
		margin := f.margins[k] + f.shift(step, i)
		if f.d.labels[i] > 0 {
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
		for k, i := range f.rows {
			f.addRow(curved, f.curvatures[k]*f.shift(direction, i), i)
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

// newtonStep returns a step that lowers the loss, or nil, and the loss before and after.
func (f *numberFit) newtonStep(ctx context.Context) (step []float64, before, after float64) {
	step, before = f.solve(ctx), f.loss(make([]float64, f.d.n+1))
	for range maxHalvings {
		if after = f.loss(step); after < before {
			return step, before, after
		}
		addScaled(step, -0.5, step)
	}
	return nil, before, before
}

// missedNumbers returns the blocks for which other weights fit better, beyond chance and enough to matter.
func (m *model) missedNumbers(ctx context.Context, d *design) []block {
	const enoughRows, leastShare = 100_000, 0.003
	if d.n < 2 && m.offers == nil || m.cfg.l1 > 0 {
		return nil
	}
	all := m.blocks(d)
	if m.cfg.l2 > 0 { // numberFit has no penalty for the weight of an offer
		all = all[:1]
	}
	chance := float64(d.n) + chanceLoss + math.Log(float64(len(all)))
	return slices.DeleteFunc(all, func(b block) bool {
		_, before, after := m.numberFit(d, b, enoughRows).newtonStep(ctx)
		return !(before-after > chance+leastShare*before)
	})
}

// correctNumbers takes Newton's step for a block. The model must have no L1 penalty.
func (m *model) correctNumbers(ctx context.Context, d *design, b block, rows int) {
	step, _, _ := m.numberFit(d, b, rows).newtonStep(ctx)
	if step == nil {
		return
	}
	for j, by := range step[:d.n] {
		m.move(b.weights+j, by, m.cfg.l2)
	}
	m.move(b.bias, step[d.n], 0)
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
