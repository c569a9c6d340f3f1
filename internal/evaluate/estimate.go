package evaluate

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/praetor-engine/praetor/internal/learn"
)

// Sample is one logged decision as the estimators see it.
type Sample struct {
	// Customer numbers the customers from 1 on, without gaps. 0 is a customer of its own.
	Customer   int
	Reward     float64
	Propensity float64 // with which the log chose what it chose, in (0, 1]
	Target     float64 // with which the policy would have chosen it, in [0, 1]
	// Draw is uniform in [0, 1), of the decision alone: replay accepts by it.
	Draw float64
	// Unknown is the policy's probability on candidates that the log chooses too rarely
	// to say anything about. Target is 0 where one of them was chosen.
	Unknown float64
	// Highest is the greatest weight that the decision could have had, 0: Weight.
	Highest float64
	// Possible is a reward that the policy may earn, also if the log has none so high; 0: not known.
	Possible float64
	// Predicted is the reward model's expectation of what was chosen, Expected that of
	// the policy, and Guessed the part of Expected that comes from Unknown; of DR alone.
	Predicted, Expected, Guessed float64
}

// Weight is the sample's importance weight.
func (s *Sample) Weight() float64 { return s.Target / s.Propensity }

// The names of the estimators.
const (
	Logged = "logged"
	Replay = "replay"
	IPS    = "ips"
	SNIPS  = "snips"
	DR     = "dr"
)

// Estimators lists them all, in the order of their tables.
var Estimators = []string{Logged, Replay, IPS, SNIPS, DR}

// Estimate is what one estimator says.
type Estimate struct {
	Estimator string `json:"estimator"`
	// Value and its intervals are nil where there is no estimate.
	Value     *float64  `json:"value"`
	StdErr    *float64  `json:"stdErr"`
	Interval  *Interval `json:"interval"`  // 95 %, by the influence function
	Bootstrap *Interval `json:"bootstrap"` // 95 %, percentiles
	N         int       `json:"n"`         // decisions used; of replay those accepted
	// EffectiveN is Kish's effective sample size, (Σw)²/Σw²: as many decisions of
	// the policy itself would show as much.
	EffectiveN float64 `json:"effectiveN"`
	MaxWeight  float64 `json:"maxWeight"`
	// DesignEffect is by how much customers who return raise the variance. StdErr and the
	// intervals allow for it; EffectiveN does not.
	DesignEffect float64 `json:"designEffect,omitempty"`
	Reason       string  `json:"reason,omitempty"` // why there is no estimate
}

// Interval is a range of values.
type Interval struct {
	Lower float64 `json:"lower"`
	Upper float64 `json:"upper"`
}

// z is the 97.5 % quantile of the normal distribution.
const z = 1.959963984540054

// ratio is an estimator as Σu/Σv.
type ratio struct {
	u, v []float64
}

func (r *ratio) value() float64 { return sum(r.u) / sum(r.v) }

// stdErr is the standard error of the value by its influence function, if the terms are independent.
func (r *ratio) stdErr(value float64) float64 {
	n := float64(len(r.u))
	scale, squares := sum(r.v)/n, 0.0
	for i := range r.u {
		psi := (r.u[i] - value*r.v[i]) / scale
		squares += psi * psi
	}
	return math.Sqrt(squares / (n * (n - 1)))
}

// unseen is a decision that the log might have had: the one whose weight is the highest
// possible, with some reward.
type unseen struct{ u, v float64 }

// unseen returns that decision with the lowest and with the highest reward, or 0. One
// success of a large weight may make up much of the truth, and a log without it gives an
// estimate that is too low and looks certain. Replay of 0 and 1 has Wilson's interval, and the reward
// model of DR knows what to expect of that decision once it has seen some large rewards.
func (r *ratio) unseen(estimator string, samples []Sample) (low, high unseen) {
	least, greatest := rewards(samples)
	large := count(samples, func(s *Sample) bool { return s.Target >= leastChance && s.Reward > greatest/2 })
	switch {
	case estimator == Logged, estimator == DR && large >= leastSamples, estimator == Replay && binary(samples):
		return
	case estimator == Replay:
		return unseen{least, 1}, unseen{greatest, 1}
	}
	most := 0.0
	for i := range samples {
		most = max(most, samples[i].Weight(), samples[i].Highest)
	}
	v := most
	if estimator != SNIPS {
		v = sum(r.v) / float64(len(r.v))
	}
	return unseen{most * least, v}, unseen{most * greatest, v}
}

// fieller returns the lower (side −1) or upper (side 1) end of the values θ that the sums
// do not refute, (Σ(u − θv))² ≤ z²·effect·Σ(u − θv)², with one more decision. It is infinite
// where that is true of all θ in its direction.
func (r *ratio) fieller(more unseen, side, effect float64) float64 {
	u, v, uu, uv, vv := more.u, more.v, more.u*more.u, more.u*more.v, more.v*more.v
	for i := range r.u {
		u, v = u+r.u[i], v+r.v[i]
		uu, uv, vv = uu+r.u[i]*r.u[i], uv+r.u[i]*r.v[i], vv+r.v[i]*r.v[i]
	}
	zz := z * z * effect
	a, b, c := v*v-zz*vv, u*v-zz*uv, u*u-zz*uu
	if a <= 0 {
		return side * math.Inf(1)
	}
	return (b + side*math.Sqrt(max(b*b-a*c, 0))) / a
}

func sum(all []float64) (total float64) {
	for _, v := range all {
		total += v
	}
	return total
}

// ratioOf returns an estimator over samples.
func ratioOf(estimator string, samples []Sample) *ratio {
	r := &ratio{make([]float64, len(samples)), make([]float64, len(samples))}
	most := 0.0
	for i := range samples {
		most = max(most, samples[i].Weight())
	}
	for i := range samples {
		s := &samples[i]
		w := s.Weight()
		switch estimator {
		case Logged:
			r.u[i], r.v[i] = s.Reward, 1
		case Replay:
			if s.Draw*most < w {
				r.u[i], r.v[i] = s.Reward, 1
			}
		case IPS:
			r.u[i], r.v[i] = w*s.Reward, 1-s.Unknown
		case SNIPS:
			r.u[i], r.v[i] = w*s.Reward, w
		case DR:
			r.u[i], r.v[i] = s.Expected+w*(s.Reward-s.Predicted), 1
		}
	}
	return r
}

// leastSamples is how many decisions an interval needs at least, and how many customers a bootstrap.
const leastSamples = 10

// Of returns what one of the Estimators says about samples.
func Of(estimator string, samples []Sample) Estimate {
	e := Estimate{Estimator: estimator, N: len(samples)}
	if !slices.Contains(Estimators, estimator) {
		e.Reason = fmt.Sprintf("there is no estimator %q", estimator)
		return e
	}
	r := ratioOf(estimator, samples)
	weights := r.v
	if estimator == IPS || estimator == DR {
		weights = ratioOf(SNIPS, samples).v
	}
	e.EffectiveN, e.MaxWeight = effective(weights)
	if estimator == Replay {
		e.N = int(sum(r.v))
	}
	switch {
	case e.N < leastSamples:
		e.Reason = fmt.Sprintf("%d decisions, want at least %d", e.N, leastSamples)
		return e
	case sum(r.v) == 0:
		e.Reason = "the policy would have chosen none of what was chosen"
		return e
	}
	sums, sizes := r.byCustomer(samples)
	value, effect := r.value(), r.designEffect(sums, sizes)
	stdErr := r.stdErr(value) * math.Sqrt(effect)
	e.DesignEffect = effect
	e.Value, e.StdErr, e.Interval = &value, &stdErr, &Interval{value - z*stdErr, value + z*stdErr}
	if estimator == Replay && binary(samples) {
		e.Interval.Lower, e.Interval.Upper = learn.Wilson(sum(r.u)/effect, sum(r.v)/effect)
	}
	low, high := r.unseen(estimator, samples)
	if high.v > 0 {
		least, greatest := rewards(samples)
		least, greatest = min(least, value), max(greatest, value) // IPS can be beyond all rewards
		e.Interval = &Interval{max(r.fieller(low, -1, effect), least), min(r.fieller(high, 1, effect), greatest)}
	}
	if len(sizes) >= leastSamples {
		e.Bootstrap = bootstrap(sums, low, high)
	}
	if estimator != Logged {
		widen(&e, samples)
	}
	return e
}

// widen adds to the intervals what the candidates may earn that the log says nothing
// about: anything between the lowest and the highest reward seen. The estimates are
// those of the other candidates, that of DR has the reward model's guess.
func widen(e *Estimate, samples []Sample) {
	unknown, guessed := 0.0, 0.0
	for i := range samples {
		unknown, guessed = unknown+samples[i].Unknown, guessed+samples[i].Guessed
	}
	low, high := rewards(samples)
	if unknown == 0 {
		return
	}
	n := float64(len(samples))
	unknown, guessed = unknown/n, guessed/n
	known := 1.0
	if e.Estimator != DR {
		known, guessed = 1-unknown, 0
	}
	for _, in := range []*Interval{e.Interval, e.Bootstrap} {
		if in != nil {
			in.Lower = known*in.Lower + unknown*low - guessed
			in.Upper = known*in.Upper + unknown*high - guessed
		}
	}
}

// rewards returns the lowest and the highest reward that is seen or possible, 0 included.
func rewards(samples []Sample) (low, high float64) {
	for i := range samples {
		low, high = min(low, samples[i].Reward), max(high, samples[i].Reward, samples[i].Possible)
	}
	return low, high
}

// effective returns Kish's effective sample size and the largest weight.
func effective(weights []float64) (n, most float64) {
	total, squares := 0.0, 0.0
	for _, w := range weights {
		total += w
		squares += w * w
		most = max(most, w)
	}
	if squares == 0 {
		return 0, 0
	}
	return total * total / squares, most
}

func binary(samples []Sample) bool {
	for i := range samples {
		if r := samples[i].Reward; r != 0 && r != 1 || samples[i].Possible > 1 {
			return false
		}
	}
	return true
}

// The bootstrap: replicates, fewer where the samples are many, but never fewer
// than the least: percentiles of 200 replicates are known to about half a point of
// their level.
const (
	replicates      = 1000
	leastReplicates = 200
	bootstrapBudget = 100_000_000 // draws
	bootstrapSeed   = 1
)

// bootstrap returns the percentile interval of a ratio, resampling its terms. Each end
// counts one more decision.
func bootstrap(r *ratio, low, high unseen) *Interval {
	n := len(r.u)
	rng := rand.New(rand.NewPCG(bootstrapSeed, uint64(n)))
	lower, upper := make([]float64, 0, replicates), make([]float64, 0, replicates)
	for range min(replicates, max(leastReplicates, bootstrapBudget/n)) {
		u, v := 0.0, 0.0
		for range n {
			i := rng.IntN(n)
			u += r.u[i]
			v += r.v[i]
		}
		if v > 0 {
			lower, upper = append(lower, (u+low.u)/(v+low.v)), append(upper, (u+high.u)/(v+high.v))
		}
	}
	if len(lower) < leastReplicates/2 {
		return nil
	}
	slices.Sort(lower)
	slices.Sort(upper)
	return &Interval{quantile(lower, 0.025), quantile(upper, 0.975)}
}

// quantile interpolates linearly between order statistics.
func quantile(sorted []float64, p float64) float64 {
	at := p * float64(len(sorted)-1)
	i := int(at)
	if i+1 == len(sorted) {
		return sorted[i]
	}
	return sorted[i] + (at-float64(i))*(sorted[i+1]-sorted[i])
}
