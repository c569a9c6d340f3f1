package thompson

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/praetor-engine/praetor/internal/learn"
)

// Rank implements learn.RankView: a draw for every offer, and the probability that
// draw × value is the greatest. Without req.Rand offers are ranked by their means.
func (v *view) Rank(req *learn.RankRequest, out []learn.RankScore) []learn.RankScore {
	s := scratches.Get().(*scratch)
	out = slices.Grow(out[:0], len(req.Offers))
	for i := range req.Offers {
		p := v.posterior(req.Offers[i].ID)
		s.posteriors = append(s.posteriors, p)
		out = append(out, learn.RankScore{Score: p.mean(), Expected: p.mean()})
	}
	switch {
	case len(out) == 0:
	case req.Rand == nil || !slices.ContainsFunc(req.Offers, func(o learn.Candidate) bool { return o.Value > 0 }):
		certain(req.Offers, out)
	default:
		s.drawValued(req.Offers, req.Rand, out)
		if slices.ContainsFunc(req.Offers, func(o learn.Candidate) bool { return o.Value != req.Offers[0].Value }) {
			s.valuedPropensities(req.Offers, out)
			break
		}
		s.arms = slices.Grow(s.arms[:0], len(out))[:len(out)]
		s.propensities(v.prior, s.arms)
		for i := range out {
			out[i].Propensity = s.arms[i].Propensity
		}
	}
	s.release()
	return out
}

// certain gives the offer that ranks first without a draw the propensity 1.
func certain(offers []learn.Candidate, out []learn.RankScore) {
	first := 0
	for i := range out {
		if out[i].Score*offers[i].Value > out[first].Score*offers[first].Value {
			first = i
		}
	}
	out[first].Propensity = 1
}

// drawValued draws for every offer. Products that round to the same number are
// separated like the draws of ScoreArms.
func (s *scratch) drawValued(offers []learn.Candidate, rng *rand.Rand, out []learn.RankScore) {
	best, winner := draw{value: -1}, 0
	for i, p := range s.posteriors {
		d, value := p.draw(rng), offers[i].Value
		out[i].Score = d.value
		if worth := (draw{d.value * value, d.logit + math.Log(value)}); best.less(worth) {
			best, winner = worth, i
		}
	}
	if best.value == 0 {
		out[winner].Score = tiny
	}
	top := out[winner].Score * offers[winner].Value
	for i := range out {
		// A few steps lower any product, unless it has underflowed: that could take 2^62.
		for steps := 0; steps < 8 && i != winner && out[i].Score*offers[i].Value >= top; steps++ {
			out[i].Score = math.Nextafter(out[i].Score, 0)
		}
	}
}

// tiny is the score of a winner whose draw rounds to 0: its product with a value is
// still above 0.
const tiny = 0x1p-500

// valuedPropensities sets out[i].Propensity to the probability that offer i's draw
// times its value is the greatest.
//
// The axis is the logit of the draw of one value, the highest at first. An offer of
// another value, ratio times as high, is there with its draw x = (that draw)/ratio. The
// rest is as in propensities, with the same error.
//
// The product of an offer ends at its value. Where much of a density is close to that
// end, as that of a β below 1, the axis of a higher value cannot resolve it; so from
// there on down the axis is that of this offer's value.
//
// Cost: about twice that of propensities, and a panel more for each value that has new
// offers, as their densities end with a jump.
func (s *scratch) valuedPropensities(offers []learn.Candidate, out []learn.RankScore) {
	s.enterValued(offers)
	all := s.contenders
	for joined, decided := 0, false; joined < len(all) && !decided; {
		value, end := all[joined].value, math.Inf(-1)
		for joined < len(all) && (all[joined].value == value || all[joined].high < steep) {
			joined++
		}
		if joined < len(all) {
			next := all[joined].value
			end = math.Log(next / (value - next)) // the logit of next/value
		}
		decided = s.sweepAxis(all[:joined], value, end)
	}
	total := 0.0
	for i := range all {
		total += all[i].wins
	}
	for i := range all {
		c := &all[i]
		for _, offer := range s.order[c.first : c.first+int(c.count)] {
			out[offer].Propensity = c.wins / total / c.count
		}
	}
}

// steep is the logit of a draw that the axis of another value does not resolve any more:
// 1 − x is 1e-11 there.
const steep = 25

// leastRatio is the share of the highest value below which an offer counts as having none: own
// would overflow, and the sweep never end.
const leastRatio = 1e-300

// enterValued lists the contenders that have a value, the highest first. Offers of equal
// posteriors and values are one.
func (s *scratch) enterValued(offers []learn.Candidate) {
	s.order, s.contenders = s.order[:0], s.contenders[:0]
	for i := range offers {
		if offers[i].Value > 0 {
			s.order = append(s.order, i)
		}
	}
	slices.SortFunc(s.order, func(i, j int) int {
		p, q := s.posteriors[i].derive(), s.posteriors[j].derive()
		return cmp.Or(cmp.Compare(offers[j].Value, offers[i].Value), cmp.Compare(q.high, p.high), cmp.Compare(p.alpha, q.alpha))
	})
	for place, i := range s.order {
		d, value := &s.posteriors[i].derive().density, offers[i].Value
		if n := len(s.contenders); n > 0 {
			if value/s.contenders[0].value < leastRatio {
				break
			}
			if c := &s.contenders[n-1]; c.value == value && c.alpha == d.alpha && c.beta == d.beta {
				c.count++
				continue
			}
		}
		s.contenders = append(s.contenders, contender{density: d, value: value, first: place, count: 1, cdf: 1})
	}
	s.values = slices.Grow(s.values[:0], len(s.contenders))[:len(s.contenders)]
}

// sweepAxis sweeps the axis of a value, down to its end.
func (s *scratch) sweepAxis(contenders []contender, value, end float64) (decided bool) {
	low, start := math.Inf(-1), math.Inf(-1)
	for i := range contenders {
		c := &contenders[i]
		c.ratio = c.value / value
		c.from = c.place(c.high)
		if c.ratio > 1 {
			c.from = min(c.from, math.Log(c.ratio/(c.ratio-1))+c.peak-math.Log(tailMass)) // as its draw hardly moves beyond
		}
		if c.edge = c.ratio < 1 && c.beta < wholeBetas && c.beta == math.Trunc(c.beta); c.edge {
			c.from = math.Log(c.ratio / (1 - c.ratio)) // x = 1
		}
		low, start = max(low, c.place(c.low)), max(start, c.from)
	}
	if math.IsInf(low, 1) {
		return true // its draw is above the whole axis
	}
	for i := range contenders {
		c := &contenders[i]
		if c.enters = c.from; c.cdf < 1 {
			c.enters = start
		}
	}
	slices.SortFunc(contenders, func(a, b contender) int { return cmp.Compare(b.enters, a.enters) })
	return s.sweep(contenders, low, end)
}

// own returns the logit of the contender's draw at the place y of the axis.
func (c *contender) own(y float64) float64 {
	if y > 0 {
		return -math.Log(c.ratio - 1 + c.ratio*math.Exp(-y))
	}
	return y - math.Log(c.ratio) - math.Log1p((c.ratio-1)/c.ratio*math.Exp(y))
}

// place is the inverse of own; +Inf for a draw that the axis does not reach.
func (c *contender) place(own float64) float64 {
	if c.ratio == 1 {
		return own
	}
	beyond := (c.ratio - 1) * math.Exp(own)
	if !(beyond < 1) {
		return math.Inf(1)
	}
	return own + math.Log(c.ratio) - math.Log1p(-beyond)
}

// wholeBetas bounds the whole β for which (1−x)^(β−1) is taken as the polynomial that it
// is.
const wholeBetas = 10

// widest is the widest panel for a contender of another value, on the axis and on its
// own: one depends on the other like a logistic function.
const widest = 2.5

// straight is the logit below which the two axes differ only by a constant. The tail of a tiny α
// is about 20/α long there: far too long for panels of a fixed width.
const straight = -25

// width returns how wide a panel may be that ends at y.
func (c *contender) width(y float64) float64 {
	if c.ratio == 1 {
		return c.step(y)
	}
	own := c.own(y)
	if max(y, own) < straight {
		return c.step(own)
	}
	if c.edge && !(own < c.right) {
		own = c.right // a tail that is smooth in x needs no panels of its own
	}
	return min(y-c.place(own-min(c.step(own), widest)), widest)
}

// pdf returns the density on the axis at y, given logistic(y).
func (c *contender) pdf(y, logX, log1mX float64) float64 {
	if c.ratio == 1 {
		return math.Exp(c.log(y, logX, log1mX))
	}
	own := c.own(y)
	if !(own < math.MaxFloat64) { // at the end of its draws
		return 0
	}
	ownX := logX - math.Log(c.ratio)
	own1mX := ownX - own
	return math.Exp(c.log(own, ownX, own1mX) + log1mX - own1mX) // the slope of own is (1−x)/(1 − its x)
}
