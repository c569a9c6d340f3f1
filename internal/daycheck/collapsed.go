package daycheck

// usualErrors is the limit of a test at 5 %.
const usualErrors = 1.96

// Collapsed returns the last days on which the leader's rate has most clearly fallen: to less than half, and
// below what the rival had before. The rival needs no trials on these days. If it has fallen too, that is
// a season. Cost: O(days).
func (p Pair) Collapsed() (d Doubt, found bool) {
	leader, rival := sumsOf(p.Leader), sumsOf(p.Rival)
	for end := 1; end < len(p.Leader); end++ {
		a, b := leader.split(0, end), rival.split(0, end)
		half := a.Outside
		half.Positives /= 2
		if z := Lead(a.Outside, a.Inside); z > d.Errors && Lead(half, a.Inside) > usualErrors && Lead(b.Outside, a.Inside) > p.limit(clearErrors) {
			d, found = Doubt{End: end, Errors: z, Leader: a, Rival: b}, true
		}
	}
	return d, found && Lead(d.Rival.Outside, d.Rival.Inside) < usualErrors
}
