package contextual

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/learn"
)

// contender is an offer that may rank first. What ranks, success rate times value,
// is placed on an axis of log-odds: the rate σ(u) of an offer whose value is the
// highest one divided by ratio lies at y with σ(y) = σ(u)/ratio.
type contender struct {
	normal
	offer     int
	ratio     float64 // ≥ 1
	scale     float64 // log-odds u are at start + scale·u in normalTable
	start     float64
	low, high float64 // its reach on the axis
	below     float64 // at a node: the probability that it is below,
	hazard    float64 // and its density divided by that, in standard deviations
	wins      float64
}

const (
	reach = 4.5 // standard deviations; beyond them lies 3e-6
	panel = 3.5 // standard deviations of the narrowest offer that a panel spans at most
	// mostPanels bounds the work where values differ and an offer is nearly sure to
	// succeed: all its draws are worth about the same.
	mostPanels = 2000
	negligible = 1e-9 // the probability that is not looked for any more
)

// The Gauss–Legendre rule with six nodes on [−1, 1].
var rule = [6]struct{ node, weight float64 }{
	{-0.9324695142031521, 0.1713244923791704}, {-0.6612093864662645, 0.3607615730481386}, {-0.2386191860831969, 0.4679139345726910},
	{0.2386191860831969, 0.4679139345726910}, {0.6612093864662645, 0.3607615730481386}, {0.9324695142031521, 0.1713244923791704},
}

// propensities sets the propensity of every offer, the probability that its draw
// times its value is the greatest:
//
//	P_i = ∫ f_i(y) Π_{j≠i} F_j(y) dy
//
// from the highest reach down to where some offer is surely above. memory is that
// of the contenders, which it returns.
func propensities(memory []contender, offers []normal, candidates []learn.Candidate, out []learn.RankScore) []contender {
	memory = contenders(memory[:0], offers, candidates)
	c := memory
	if len(c) == 0 { // nothing is worth anything
		first(candidates, out)
		return memory
	}
	low, y, joined := math.Inf(-1), math.Inf(-1), 0 // the offers that reach above y are first
	for i := range c {
		low, y = max(low, c[i].low), max(y, c[i].high)
	}
	finest := (y - low) / mostPanels
	for y > low {
		next := max(min(panelEnd(c, y), y-finest, math.Nextafter(y, low)), low) // y-finest may round to y
		for i := joined; i < len(c); i++ {
			if c[i].high > next {
				c[joined], c[i] = c[i], c[joined]
				joined++
			}
		}
		if integrate(c[:joined], next, y) < negligible {
			break
		}
		y = next
	}
	total := 0.0
	for i := range c {
		c[i].wins *= c[i].scale
		total += c[i].wins
	}
	if !(total > 0) { // rounding left nothing of the densities
		first(candidates, out)
		return memory
	}
	for i := range c {
		out[c[i].offer].Propensity = c[i].wins / total
	}
	return memory
}

// contenders lists the offers that have a chance.
func contenders(c []contender, offers []normal, candidates []learn.Candidate) []contender {
	top, low := 0.0, math.Inf(-1)
	for i := range candidates {
		top = max(top, candidates[i].Value)
	}
	for i, n := range offers {
		if !(candidates[i].Value > 0) {
			continue
		}
		o := contender{normal: n, offer: i, ratio: top / candidates[i].Value, scale: tableCells / n.sd}
		o.start = tableEnd*tableCells - n.mean*o.scale
		o.low, o.high = o.place(n.mean-reach*n.sd), o.place(n.mean+reach*n.sd)
		if o.high > low {
			low = max(low, o.low)
			c = append(c, o)
		}
	}
	return slices.DeleteFunc(c, func(o contender) bool { return o.high <= low })
}

// place returns the place on the axis of the log-odds u.
func (c *contender) place(u float64) float64 {
	if c.ratio == 1 {
		return u
	}
	return -math.Log(c.ratio - 1 + c.ratio*math.Exp(-u))
}

// logOdds returns the log-odds whose place is y, and their derivative: infinite
// where not even certain success is worth so much.
func (c *contender) logOdds(y float64) (u, slope float64) {
	odds := math.Exp(-y)
	rest := odds - (c.ratio - 1)
	if !(rest > 0) {
		return math.Inf(1), 0
	}
	return -math.Log(rest / c.ratio), odds / rest
}

// panelEnd returns the lower end of the panel that ends at y: every offer in it must
// be wide enough for the rule, or lie below.
func panelEnd(c []contender, y float64) float64 {
	width := math.Inf(1)
	for i := range c {
		o := &c[i]
		if o.high <= y-width {
			continue
		}
		w := panel * o.sd
		if o.ratio != 1 {
			at := min(y, o.high)
			u, _ := o.logOdds(at)
			w = at - o.place(min(u, o.mean+reach*o.sd)-0.6*w)
		}
		width = min(width, max(w, y-o.high))
	}
	return y - width
}

// integrate adds what the offers win between low and high. It returns a bound on
// the probability that all offers are below low.
func integrate(c []contender, low, high float64) (rest float64) {
	half := (high - low) / 2
	for n := range rule {
		r := &rule[len(rule)-1-n] // the lowest node is last
		y, all := low+half*(1+r.node), half*r.weight
		for i := range c {
			o := &c[i]
			if o.ratio == 1 {
				o.below, o.hazard = normalTable.at(o.start + y*o.scale)
			} else {
				u, slope := o.logOdds(y)
				o.below, o.hazard = normalTable.at(o.start + u*o.scale)
				o.hazard *= slope
			}
			all *= o.below
		}
		for i := range c {
			c[i].wins += c[i].hazard * all
		}
		rest = all / (half * r.weight)
	}
	return rest
}

// distribution has the normal distribution function Φ and φ/Φ, to be read linearly
// between its entries. Errors are below 2e-6 and 4e-6.
type distribution [2*tableEnd*tableCells + 1]struct{ below, hazard float64 }

const (
	tableEnd   = 6
	tableCells = 256 // per unit
)

var normalTable = func() *distribution {
	t := new(distribution)
	for i := range t {
		x := float64(i)/tableCells - tableEnd
		t[i].below = math.Erfc(-x/math.Sqrt2) / 2
		t[i].hazard = math.Exp(-x*x/2) / math.Sqrt(2*math.Pi) / t[i].below
	}
	return t
}()

// at returns them at the place x, counted in cells.
func (t *distribution) at(x float64) (below, hazard float64) {
	if !(x > 0) {
		return t[0].below, t[0].hazard
	}
	if x >= float64(len(t)-1) {
		return 1, 0
	}
	i := int(x)
	f := x - float64(i)
	a, b := &t[i], &t[i+1]
	return a.below + f*(b.below-a.below), a.hazard + f*(b.hazard-a.hazard)
}
