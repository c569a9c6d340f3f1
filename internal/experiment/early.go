package experiment

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/api"
)

// Where silence is ignored, an answer counts as it comes. A variant whose customers say no at once and
// buy later has too few yeses then, most of all while the experiment is young.
const (
	// earlyDays is for how long after the first reward window that is checked. After that the days show it.
	earlyDays = 2
	// earlyErrors is the margin on the number of answers that a variant lacks, in standard errors.
	earlyErrors = 2
)

// CheckEarly withholds each verdict that yeses which are still to come could change. The counts began at
// since and go until now. window is the reward window. All are in milliseconds.
func (r *Results) CheckEarly(since, now, window int64) {
	until := since + window + earlyDays*dayMillis
	if now >= until {
		return
	}
	champion := slices.IndexFunc(r.Variants, func(v VariantResult) bool { return v.Variant == Champion })
	for i := range r.Variants {
		v := &r.Variants[i]
		direction := v.Anytime.Direction()
		if direction == 0 {
			continue
		}
		pair := [2]Count{r.counts[i], r.counts[champion]}
		leader, rival := &pair[direction-1], &pair[2-direction]
		coming := rival.lacks(*leader)
		if age := now - since; age > window { // only the decisions of the last window are open
			coming = min(coming, float64(rival.Positives+1)*float64(window)/float64(age-window))
		}
		rival.Samples, rival.Positives = rival.Samples+uint64(coming), rival.Positives+uint64(coming)
		if !withhold(&v.Anytime, pair[0].anytime(pair[1], r.level)) {
			continue
		}
		v.EarlyUntil, v.Significant = api.Time(until), false
		if v.Value != nil && v.Value.Anytime.Direction() == direction { // these yeses bring their values
			undecide(v.Value.Anytime)
		}
	}
}

// lacks returns how many samples c may lack to have as many for each customer as the other variant. It
// is 0 if the samples are not those of the experiment's customers, as in an import.
func (c Count) lacks(other Count) float64 {
	// spread is the variance of a variant's samples, given its customers. It is 0 if each answers once.
	spread := func(c Count) (variance float64, ok bool) {
		n, dispersion := float64(c.Samples), max(c.dispersion, 1)
		return n * max(dispersion-n/c.customers, 0), n <= 2*dispersion*c.customers
	}
	own, ownOK := spread(c)
	others, otherOK := spread(other)
	if !ownOK || !otherOK {
		return 0
	}
	ratio := c.customers / other.customers
	return max(ratio*float64(other.Samples)-float64(c.Samples)+earlyErrors*math.Sqrt(own+ratio*ratio*others), 0)
}
