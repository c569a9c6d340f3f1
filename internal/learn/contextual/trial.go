package contextual

import (
	"math"
	"math/rand/v2"

	"github.com/praetor-engine/praetor/internal/learn"
)

// The prior takes the rates of all offers to be similar. A cheap offer may need a rate that is ten
// times that of the valuable ones, and may have it, but its draws do not reach so far. So a few
// decisions are trials: they rank a cheap offer first without a draw.
//
// The constants were chosen on simulated markets: docs/contextual-bandit.md.
const (
	trialShare = 0.1 // of the decisions, at most
	cheapRatio = 2   // an offer is cheap if the best expected one has at least this times its value
)

// leastRate keeps the divergence finite where a rate is rounded to 0.
const leastRate = 1e-12

// trial is a cheap offer that may be tried.
type trial struct {
	offer     int
	breakEven float64 // the rate at which it earns as much as the best expected offer, below 1
	chance    float64 // that this decision is its trial
}

// trials appends the cheap offers that would be best at some rate, and returns the sum of their
// chances. Their parts of the share of trials are in proportion to their break-even rates: draws
// seldom reach a high one. One with the expected rate p after n outcomes, which breaks even at
// the rate b, uses of its part
//
//	(1 − b)·exp(−n·KL(p, b))
//
// The first factor is the probability of a rate above b where all rates are equally likely. The
// second falls as outcomes speak against b (Honda and Takemura 2011, minimum empirical
// divergence), so the trials of a bad offer grow only with the logarithm of the decisions.
// The state has no count of an offer's outcomes: n is estimated from their information.
// Nothing here depends on a draw, so the propensities are exact.
func (v *view) trials(dst []trial, offers []learn.Candidate, out []learn.RankScore) (_ []trial, total float64) {
	best, worth, parts := 0, 0.0, 0.0
	for i := range out {
		if w := out[i].Expected * offers[i].Value; w > worth {
			best, worth = i, w
		}
	}
	for i := range offers {
		value := offers[i].Value
		if cheapRatio*value > offers[best].Value || value <= worth {
			continue
		}
		p, b := max(out[i].Expected, leastRate), max(worth/value, leastRate)
		chance := 1 - b
		if r := v.row(offers[i].ID); r != nil && r.n > 0 {
			outcomes := float64(r.n) / (p * (1 - p))
			chance *= math.Exp(-outcomes * divergence(p, b))
		}
		dst, parts = append(dst, trial{i, b, chance}), parts+b
	}
	for i := range dst {
		dst[i].chance *= v.trialShare * dst[i].breakEven / parts
		total += dst[i].chance
	}
	return dst, total
}

// divergence returns the Kullback–Leibler divergence KL(p, q) of two success rates.
func divergence(p, q float64) float64 {
	return max(p*math.Log(p/q)+(1-p)*math.Log((1-p)/(1-q)), 0)
}

// try makes a trial of a decision that was drawn, with the probability total, and adds the trials
// to its propensities. In a trial the cheap offer scores half-way between its break-even rate and
// 1, and the others what is expected of them: so it is first.
func try(trials []trial, total float64, rng *rand.Rand, out []learn.RankScore) {
	if total == 0 {
		return
	}
	for i := range out {
		out[i].Propensity *= 1 - total
	}
	for _, t := range trials {
		out[t.offer].Propensity += t.chance
	}
	u := rng.Float64()
	for _, t := range trials {
		if u -= t.chance; u < 0 {
			for i := range out {
				out[i].Score = out[i].Expected
			}
			out[t.offer].Score = (t.breakEven + 1) / 2
			return
		}
	}
}
