package logistic

import (
	"math"
	"slices"
)

// Numbers are standardised over all offers. The prices of a cheap offer then lie so close together
// that its slope would have to be huge, and gradient steps never get there.

// narrowDeviation is the share of a number's deviation below which an offer's values are narrow.
const narrowDeviation = 0.5

// narrowSlope is an offer's slope for a number of which it has only narrow values.
type narrowSlope struct {
	block
	number                 int
	mean, deviation, reach float64 // of the offer's values; reach is their largest distance from the mean
}

// missedSlopes returns the narrow slopes that are wrong beyond chance. A number that has one matters,
// so less evidence does for its other offers.
func (m *model) missedSlopes(d *design) (all []narrowSlope) {
	if m.offers == nil || m.cfg.l1+m.cfg.l2 > 0 {
		return nil
	}
	for _, b := range m.blocks(d)[1:] {
		for j := range d.n {
			if s := spreadOf(d, b, j); s.deviation > 1e-6 && s.deviation < narrowDeviation { // less is lost in 32 bits
				all = append(all, s)
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	margins := make([]float64, d.rows) // once, not for each number
	for i := range margins {
		margins[i] = m.margin(d, i)
	}
	limit, missed := surpriseLimit(len(all)), make([]bool, d.n)
	all = slices.DeleteFunc(all, func(s narrowSlope) bool {
		r := s.residual(d, d.rows, func(i int) float64 { return margins[i] })
		missed[s.number] = missed[s.number] || r.surprise() > limit
		return !(r.surprise() > 1.5)
	})
	return slices.DeleteFunc(all, func(s narrowSlope) bool { return !missed[s.number] })
}

func spreadOf(d *design, b block, number int) narrowSlope {
	s, n := narrowSlope{block: b, number: number}, float64(len(b.rows))
	for _, i := range b.rows {
		s.mean += float64(d.numbers[i*d.n+number]) / n
	}
	for _, i := range b.rows {
		x := float64(d.numbers[i*d.n+number]) - s.mean
		s.deviation, s.reach = s.deviation+x*x/n, max(s.reach, math.Abs(x))
	}
	s.deviation = math.Sqrt(s.deviation)
	return s
}

// residual sums the errors of the offer's rows below end, each times its value as standardised within the offer.
func (s *narrowSlope) residual(d *design, end int, margin func(row int) float64) (sum residual) {
	n, _ := slices.BinarySearch(s.rows, end)
	for _, i := range s.rows[:n] {
		r, x := residualOf(d.labels[i], margin(i)), (float64(d.numbers[i*d.n+s.number])-s.mean)/s.deviation
		sum.add(residual{r.sum * x, r.variance * x * x, r.curvature * x * x})
	}
	return sum
}

// correctSlope takes Newton's step around the offer's mean, of at most 1 in the log-odds of any row.
func (m *model) correctSlope(d *design, s *narrowSlope, rows int) {
	r := s.residual(d, rows, func(i int) float64 { return m.margin(d, i) })
	by := min(max(r.sum/(r.curvature+1)/s.deviation, -1/s.reach), 1/s.reach)
	m.move(s.weights+s.number, by, 0)
	m.move(s.bias, -by*s.mean, 0)
}
