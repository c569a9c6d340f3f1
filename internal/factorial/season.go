package factorial

import (
	"math"
	"slices"
)

// Part is what one slot of time has of an Observed.
type Part struct {
	Of          int // the index of the Observed
	Trials, Sum float64
}

// Series has the parts of each slot, in the order of time.
type Series [][]Part

const (
	// slotRewards is how many rewards a slot must expect to have an effect of its own.
	slotRewards = 10
	// seasonPrior is how many rewards say of each slot that it is average, so that none has the
	// effect 0.
	seasonPrior = 0.1
	// maxLosses is the share of negative rewards up to which a season is taken to be a factor.
	maxLosses = 0.1
	// leastWorth is what is left of observations that share no slot with any other.
	leastWorth = 1e-3
	// maxSlots bounds the cost, which grows with the cube of the slots. More are joined.
	maxSlots = 512

	fitRounds, fitTolerance = 2000, 1e-7
	worthRounds             = 20
)

// Adjust takes the season out of what was observed, in place. A bandit moves traffic, so pooled
// rates favour the variant that had it while all rates were high. The model is
//
//	E[reward of i in slot t] = θ_i·s_t
//
// (N. E. Breslow, N. E. Day, Statistical Methods in Cancer Research II, chapter 4). Afterwards each
// rate is θ_i, that of an average slot, with as much evidence as comparisons within slots give.
// That holds also where rates look steady: a mild season cannot be seen, and still makes winners.
// Each series has one kind of exposures; slots of different series are never joined.
func Adjust(observed []Observed, numeric bool, series ...Series) {
	totals := make([]Part, len(observed))
	var gains, losses, trials, sum, squares float64
	for _, slot := range slices.Concat(series...) {
		for _, p := range slot {
			totals[p.Of].Trials += p.Trials
			totals[p.Of].Sum += max(p.Sum, 0)
			gains, losses = gains+max(p.Sum, 0), losses+max(-p.Sum, 0)
		}
	}
	for _, o := range observed {
		trials, sum, squares = trials+o.Trials(), sum+o.Sum, squares+o.SumSq
	}
	if len(observed) < 2 || !(sum > 0 && squares > 0) || losses >= maxLosses*gains {
		return
	}
	var s Series
	for enough := slotRewards * trials * squares / (sum * sum); ; enough *= 2 {
		s = nil
		for _, kind := range series {
			s = append(s, kind.joined(totals, enough)...)
		}
		if len(s) <= maxSlots || !(enough > 0 && enough < math.Inf(1)) {
			break
		}
	}
	if len(s) < 2 {
		return
	}
	effects := s.fit(totals, seasonPrior*squares/sum)
	exposed := s.exposed(effects, make([]float64, len(totals)))
	for i, worth := range s.evidence(observed, effects, exposed) {
		if !(exposed[i] > 0) {
			continue
		}
		o, season, scale := &observed[i], exposed[i]/totals[i].Trials, worth/exposed[i]
		trials := o.Trials() * scale
		o.Sum, o.SumSq = o.Sum*scale, o.SumSq*scale
		if numeric {
			o.Sum, o.SumSq = o.Sum/season, o.SumSq/(season*season)
		} else {
			trials = max(trials*season, o.Sum)
		}
		o.N = max(o.N, uint64(math.Ceil(trials)))
		o.Outstanding = float64(o.N) - trials
	}
}

// joined joins neighbouring slots until each has enough trials to estimate its effect. Trials count
// as far as their Observed has others to compare them with.
func (s Series) joined(totals []Part, enough float64) (joined Series) {
	var open []Part
	linked := 0.0
	for _, slot := range s {
		for _, p := range slot {
			if p.Trials > 0 {
				open = append(open, p)
				linked += p.Trials * (1 - p.Trials/totals[p.Of].Trials)
			}
		}
		if linked >= enough {
			joined, open, linked = append(joined, summed(open)), nil, 0
		}
	}
	if last := len(joined) - 1; last >= 0 {
		joined[last] = summed(append(joined[last], open...))
	} else if len(open) > 0 {
		joined = Series{summed(open)}
	}
	return joined
}

// summed returns one part for each Observed, without losses.
func summed(parts []Part) (sums []Part) {
	slices.SortFunc(parts, func(a, b Part) int { return a.Of - b.Of })
	for i, p := range parts {
		if i == 0 || p.Of != parts[i-1].Of {
			sums = append(sums, Part{Of: p.Of})
		}
		sums[len(sums)-1].Trials += p.Trials
		sums[len(sums)-1].Sum += max(p.Sum, 0)
	}
	return sums
}

// fit returns s_t by iterative proportional fitting. Their mean over all trials is 1.
func (s Series) fit(totals []Part, prior float64) []float64 {
	effects, next := slices.Repeat([]float64{1}, len(s)), make([]float64, len(s))
	exposed := make([]float64, len(totals))
	for range fitRounds {
		s.exposed(effects, exposed)
		var all, weighted, moved float64
		for t, slot := range s {
			got, expected, trials := prior, prior, 0.0
			for _, p := range slot {
				got += p.Sum
				expected += p.Trials * totals[p.Of].Sum / exposed[p.Of]
				trials += p.Trials
			}
			next[t] = got / expected
			all, weighted = all+trials, weighted+trials*next[t]
		}
		for t, effect := range next {
			effect *= all / weighted
			moved, effects[t] = max(moved, math.Abs(effect-effects[t])), effect
		}
		if moved < fitTolerance {
			break
		}
	}
	return effects
}

// exposed fills out with the trials of each Observed, as trials of an average slot.
func (s Series) exposed(effects, out []float64) []float64 {
	clear(out)
	for t, slot := range s {
		for _, p := range slot {
			out[p.Of] += p.Trials * effects[t]
		}
	}
	return out
}
