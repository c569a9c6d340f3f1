package daycheck

import "math"

// fadedDays is the least number of days without a lead: more than a weekend.
const fadedDays = 3

// Faded returns the last days on which the lead is most clearly smaller than before, unless these days
// alone show it. That is how a novelty ends, and how a rival catches up. Cost: O(days).
func (p Pair) Faded() (d Doubt, found bool) {
	leader, rival := sumsOf(balanced(p.Leader, p.Rival)), sumsOf(balanced(p.Rival, p.Leader))
	d.Errors = p.limit(clearErrors)
	for end := fadedDays; end < len(p.Leader); end++ {
		a, b := leader.split(0, end), rival.split(0, end)
		// A ratio of odds stays the same in a season, and days without any yes say nothing about it.
		change := math.Log(odds(a.Outside)/odds(b.Outside)) - math.Log(odds(a.Inside)/odds(b.Inside))
		if z := change / math.Sqrt(logOddsVariance(a.Inside, b.Inside, a.Outside, b.Outside)); z > d.Errors {
			d, found = Doubt{End: end, Errors: z}, true
		}
	}
	d.Leader, d.Rival = sumsOf(p.Leader).split(0, d.End), sumsOf(p.Rival).split(0, d.End)
	return d, found && !p.Shows(d.Leader.Inside, d.Rival.Inside)
}

// balanced gives each day the same weight as the other variant's day: the harmonic mean of their trials.
// So a good day that only one variant has is no lead.
func balanced(days, other []Count) []Count {
	weighted := make([]Count, len(days))
	for i, c := range days {
		if c.Trials > 0 {
			w := 2 * other[i].Trials / (c.Trials + other[i].Trials)
			weighted[i] = Count{w * c.Trials, w * c.Positives, w * w * c.Spread}
		}
	}
	return weighted
}

// logOddsVariance returns the variance of differences between the counts' log odds (B. Woolf, Annals of
// Human Genetics 19, 1955). It is infinite if one has no trials.
func logOddsVariance(counts ...Count) (variance float64) {
	for _, c := range counts {
		o := odds(c)
		variance += (1 + o) * (1 + o) / (o * c.worth())
	}
	return variance
}
