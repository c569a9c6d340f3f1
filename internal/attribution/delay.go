package attribution

import (
	"iter"
	"math"
	"math/bits"
)

// delayBins divide times by their length, four to a doubling: those of a millisecond
// from 0 on, then wider ones, up to the longest window.
const delayBins = 128

// binOf returns the bin of a length of time in milliseconds.
func binOf(length int64) int {
	x := uint64(max(length, 0)) + 4
	octave := bits.Len64(x) - 3 // x is 4 to 7 times 2^octave
	return min(4*octave+int(x>>octave)-4, delayBins-1)
}

// binStart returns the shortest length of a bin.
func binStart(bin int) float64 {
	return math.Ldexp(float64(4+bin%4), bin/4) - 4
}

// recentDelays are the delays of rewards after their visitor's latest exposure. With first touch,
// the delay after the credited exposure also has the time until the visitor returns. A correction by
// that would add the rewards of future visits, but not their exposures.
type recentDelays struct {
	rewards   [delayBins]uint64
	exposures uint64
}

// add counts a visitor's exposures from a time on, and the rewards that follow them.
func (d *recentDelays) add(rules *Rules, j *Journey, from int64) {
	for i := range j.touches {
		if j.touches[i].At >= from {
			d.exposures++
		}
	}
	for _, delay := range j.delays(rules, from) {
		d.rewards[binOf(delay)]++
	}
}

// delays yields for each reward that counts the latest exposure before it, and the time between them.
// Exposures before a time are left out, and so are refunds.
func (j *Journey) delays(rules *Rules, from int64) iter.Seq2[*touch, int64] {
	return func(yield func(*touch, int64) bool) {
		lastTouch, counted, sold := Rules{Window: rules.Window}, -1, false
		for _, g := range j.gains {
			i := j.credited(rules, g.At)
			if i < 0 || i == counted && !rules.Numeric { // a boolean reward counts once
				continue
			}
			if counted, sold = i, sold || g.Value > 0; rules.Numeric && sold && g.Value < 0 {
				continue
			}
			if x := &j.touches[j.credited(&lastTouch, g.At)]; x.At >= from && !yield(x, g.At-x.At) {
				return
			}
		}
	}
}

// Of a delay curve: how many exposures without a reward are added to each bin, so that
// the few old exposures of a young optimization do not decide; and that a single reward
// of any delay within the window is added, so that nothing is certain before rewards came.
const (
	delayExposures = 100
	delayRewards   = 1
)

// curve returns, by bin, the share of rewards that have come by that age.
//
// An exposure shows whether a reward came after a delay only once it is that old. So
// the rewards of each delay are counted per exposure that is old enough:
//
//	λ(d) = rewards of delay d / exposures older than d,   F(a) = Σ_{d≤a} λ(d) / Σ_d λ(d)
//
// which is the cumulative incidence under right censoring (J. D. Kalbfleisch, R. L.
// Prentice, The Statistical Analysis of Failure Time Data, 2nd edition, section 8.2).
// Delays longer than the age of the oldest exposure were never seen and have no share.
func curve(rewards, young *[delayBins]uint64, mature uint64, window int64) (share [delayBins]float64) {
	older, seen, sum := float64(mature), 0.0, 0.0
	var rate [delayBins]float64
	for b := delayBins - 1; b >= 0; b-- {
		at := older + float64(young[b])/2 // those of the bin's own age are half way through
		older += float64(young[b])
		rate[b] = float64(rewards[b]) / (at + delayExposures)
		sum += rate[b]
		seen += float64(rewards[b])
	}
	came := 0.0
	for b := range share {
		known := 0.0
		if sum > 0 {
			known = (came + rate[b]/2) / sum
		}
		came += rate[b]
		any := min((binStart(b)+binStart(b+1))/2/float64(max(window, 1)), 1)
		share[b] = (seen*known + delayRewards*any) / (seen + delayRewards)
	}
	return share
}
