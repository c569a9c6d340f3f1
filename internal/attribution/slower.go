package attribution

import "math"

const (
	// slowerErrors is by how many standard errors a variant's delays must be longer to count as slower.
	slowerErrors = 3
	// An exposure is old at twice the delay within which mostRewards come. Twice, because the
	// delays of a young optimization are cut off at its age.
	mostRewards  = 0.95
	doublingBins = 4
)

// timingPlace is what rewards are counted by. They are no part of the stored state.
type timingPlace struct {
	place
	bin uint8
}

// timingCounts are the rewards with the delay of a bin, and those whose exposure has that age.
type timingCounts struct{ delayed, aged uint64 }

func (c *timingCounts) add(o *timingCounts) { c.delayed, c.aged = c.delayed+o.delayed, c.aged+o.aged }

// addTiming counts a visitor's first credited reward. Further ones are not independent of it.
func (t *Table) addTiming(j *Journey) {
	for _, g := range j.gains {
		i := j.credited(&t.rules, g.At)
		if i < 0 || j.touches[i].At < t.closed { // its quick rewards may be forgotten
			continue
		}
		x := &j.touches[i]
		t.countTiming(&t.timings, place{variant: x.Variant, cell: x.Cell}, x.At, g.At-x.At)
		return
	}
}

// countTiming counts a reward of an exposure at a time. The bin of the exposure's own age is not over, so it is left out.
func (t *Table) countTiming(in *map[timingPlace]*timingCounts, p place, at, delay int64) {
	if bin, age := uint8(binOf(delay)), t.momentOf(at).age; bin < age && age != ahead {
		entry(in, timingPlace{p, bin}).delayed++
		entry(in, timingPlace{p, age}).aged++
	}
}

// timing has the counts of one variant by bin.
type timing [mature + 1]timingCounts

// Age is a bin of ages. Those of exposures whose window is over are in the last one.
type Age uint8

// Mature is that last bin.
const Mature = Age(mature)

// Pair is a variant and one of its rivals.
type Pair struct{ Winner, Rival int }

// Slower returns the rivals whose rewards clearly take longer than the winner's, in the contexts in
// which it wins. Each has the age from which its exposures have nearly all their rewards.
func (t *Table) Slower(winner func(cell uint64) int) map[Pair]Age {
	if len(t.visits.timed) > maxTimed { // there are no peers to compare
		return nil
	}
	var all map[Pair]*timing
	for p, c := range t.timings {
		entry(&all, Pair{winner(p.cell), int(p.variant)})[p.bin].add(c)
	}
	slower := map[Pair]Age{}
	for p, rival := range all {
		if own := all[Pair{p.Winner, p.Winner}]; own != nil && rival.longerThan(own) > slowerErrors {
			slower[p] = rival.old()
		}
	}
	return slower
}

// atRisk returns by bin the rewards that came within it or before, of exposures that are older.
func (x *timing) atRisk() (risk [delayBins]float64) {
	var n uint64
	for b := range risk {
		n += x[b].delayed - x[b].aged
		risk[b] = float64(n)
	}
	return risk
}

// longerThan returns by how many standard errors the delays of x are longer than those of y.
//
// Only rewards that have come are seen, so a variant with younger exposures seems quicker. A rank
// test in reverse time allows for that (S. W. Lagakos, L. M. Barraj, V. De Gruttola, Biometrika 75,
// 1988). It has Gehan's weights, and does not depend on the variants' rates.
func (x *timing) longerThan(y *timing) float64 {
	var r rankSum
	ofX, ofY := x.atRisk(), y.atRisk()
	for b := range delayBins {
		r.add(float64(x[b].delayed), ofX[b], float64(x[b].delayed+y[b].delayed), ofX[b]+ofY[b])
	}
	return r.errors()
}

// rankSum is the statistic of that test, for one variant.
type rankSum struct{ excess, variance float64 }

// add adds a bin: the rewards that came within it and those at risk, of the variant and of all.
func (r *rankSum) add(ownCame, own, came, all float64) {
	if all > 1 {
		r.excess += all*ownCame - came*own
		r.variance += own * (all - own) * came * (all - came) / (all - 1)
	}
}

func (r *rankSum) errors() float64 {
	if r.variance == 0 {
		return 0
	}
	return r.excess / math.Sqrt(r.variance)
}

// old returns the age from which exposures have nearly all their rewards, by the product-limit
// estimate in reverse time.
func (x *timing) old() Age {
	risk, within := x.atRisk(), 1.0
	for b := delayBins - 1; b >= 0; b-- {
		if x[b].delayed > 0 {
			within *= 1 - float64(x[b].delayed)/risk[b]
		}
		if within < mostRewards {
			return Age(min(b+1+doublingBins, mature))
		}
	}
	return mature
}
