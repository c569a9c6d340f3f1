package daycheck

import "math"

// No verdict says where to look, or in which direction. So Hidden is stricter than the other checks.
const (
	hiddenErrors = 4
	hiddenTrials = 100
)

// Hidden returns the last days on which the two differ most clearly, in either direction, unless all
// days together show the same. Cost: O(days).
func (p Pair) Hidden() (d Doubt, found bool) {
	leader, rival := sumsOf(p.Leader), sumsOf(p.Rival)
	whole := Lead(leader[len(p.Leader)], rival[len(p.Rival)])
	d.Errors = p.limit(hiddenErrors)
	for end := 1; end < len(p.Leader); end++ {
		a, b := leader.split(0, end), rival.split(0, end)
		z := Lead(a.Inside, b.Inside)
		if math.Abs(z) > d.Errors && whole*math.Copysign(1, z) < hiddenErrors && min(a.Inside.Trials, b.Inside.Trials) >= hiddenTrials {
			d, found = Doubt{End: end, Errors: math.Abs(z), Leader: a, Rival: b}, true
		}
	}
	return d, found
}
