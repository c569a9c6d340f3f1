package logistic

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// Small steps and the early stop hold rare crosses near 0. That is right for most, which mean nothing.
// It is wrong for a small segment that clearly prefers another offer. Its cross is a misfit: its rows
// have more successes than the model expects, or fewer, beyond what chance gives to any cross.

// maxMisfits bounds the misfits that are corrected after one pass; each takes a look at all rows.
const maxMisfits = 16

// residual sums up the errors of some rows.
type residual struct{ sum, variance, curvature float64 }

func residualOf(label float32, margin float64) residual {
	weight, p := math.Abs(float64(label)), learn.Sigmoid(margin)
	r := residual{-weight * p, weight * weight * p * (1 - p), weight * p * (1 - p)}
	if label > 0 {
		r.sum += weight
	}
	return r
}

func (r *residual) add(o residual) {
	r.sum, r.variance, r.curvature = r.sum+o.sum, r.variance+o.variance, r.curvature+o.curvature
}

// surprise is the sum in standard errors. One unlikely success alone gives little.
func (r *residual) surprise() float64 { return math.Abs(r.sum) / math.Sqrt(r.variance+1) }

// surpriseLimit is the surprise that chance gives to one of so many residuals once in ten times, by Bonferroni.
func surpriseLimit(residuals int) float64 {
	return math.Sqrt2 * math.Erfcinv(0.1/float64(max(residuals, 1)))
}

// misfits returns the worst misfits of the first rows, and the surprise that makes one.
func (m *model) misfits(d *design, rows int) (worst []uint32, limit float64) {
	all := make([]residual, len(m.crosses()))
	for i := range rows {
		r := residualOf(d.labels[i], m.margin(d, i))
		for _, crosses := range [...][]uint32{d.rowCrosses(i), d.rowMemberCrosses(i)} {
			for _, h := range crosses {
				all[h].add(r)
			}
		}
	}
	for h := 1; h < len(all); h++ {
		if all[h].variance > 0 {
			worst = append(worst, uint32(h))
		}
	}
	limit = surpriseLimit(len(worst))
	worst = slices.DeleteFunc(worst, func(h uint32) bool { return !(all[h].surprise() > limit) })
	slices.SortStableFunc(worst, func(a, b uint32) int { return cmp.Compare(all[b].surprise(), all[a].surprise()) })
	return worst[:min(len(worst), maxMisfits)], limit
}

// hasMisfits reports whether correct has something to do.
func (m *model) hasMisfits(d *design) bool {
	if !d.hasCrosses() || m.cfg.l1+m.cfg.l2 > 0 {
		return false
	}
	worst, _ := m.misfits(d, d.rows)
	return len(worst) > 0
}

// correct moves each misfit by steps of Newton's method, each of at most 1 in log-odds, until it is within
// a standard error. One after the other, as several may have the same cause. The model must have no penalties.
func (m *model) correct(ctx context.Context, d *design, rows int) error {
	worst, limit := m.misfits(d, rows)
	for _, h := range worst {
		if err := ctx.Err(); err != nil {
			return err
		}
		var own []int
		for i := range rows {
			if slices.Contains(d.rowCrosses(i), h) || slices.Contains(d.rowMemberCrosses(i), h) {
				own = append(own, i)
			}
		}
		for _, least := range [...]float64{limit, 1, 1, 1} {
			var r residual
			for _, i := range own {
				r.add(residualOf(d.labels[i], m.margin(d, i)))
			}
			if !(r.surprise() > least) {
				break
			}
			m.move(m.crossed+int(h), min(max(r.sum/r.curvature, -1), 1)/encode.CrossScale, 0)
		}
	}
	return nil
}
