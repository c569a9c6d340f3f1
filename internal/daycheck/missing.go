package daycheck

import (
	"math"
	"slices"
)

// Missing returns the days on which the rival most clearly lacks trials, unless the lead is shown without
// all such days. If they were good days, only the leader's rate has them. share is the rival's planned part
// of the trials of both. dispersion is the variance of a number of trials over that of independent ones.
// Cost: O(days²) for each run of days that lacks trials.
func (p Pair) Missing(share, dispersion float64) (d Doubt, found bool) {
	leader, rival := slices.Clone(p.Leader), slices.Clone(p.Rival)
	for {
		a, b := sumsOf(leader), sumsOf(rival)
		run, lacks := p.lacks(a, b, share, dispersion)
		if !lacks {
			return d, found && !p.Shows(a[len(leader)], b[len(rival)])
		}
		if !found {
			d, found = run, true
		}
		clear(leader[run.First:run.End])
		clear(rival[run.First:run.End])
	}
}

// lacks returns the days on which the rival's part of the trials is most clearly below both the plan and
// that of the other days. The same must hold for the trials without success: a better leader may have more
// trials only because it has more positive ones.
func (p Pair) lacks(leader, rival sums, share, dispersion float64) (d Doubt, found bool) {
	d.Errors = p.limit(clearErrors)
	for end := 1; end < len(leader); end++ {
		for first := range end {
			a, b := leader.split(first, end), rival.split(first, end)
			if z := below(a, b, trials, share, dispersion); z > d.Errors && below(a, b, negatives, share, dispersion) > p.limit(clearErrors) {
				d, found = Doubt{First: first, End: end, Errors: z, Leader: a, Rival: b}, true
			}
		}
	}
	return d, found
}

// stoppedErrors is strict, as answers often arrive in batches.
const stoppedErrors = 5

// Stopped returns the last days on which the leader most clearly lacks trials, and has less than its planned
// part of the successes. A variant that nobody answers any more keeps its old rate. The arguments are those of Missing.
// Cost: O(days).
func (p Pair) Stopped(share, dispersion float64) (d Doubt, found bool) {
	leader, rival := sumsOf(p.Leader), sumsOf(p.Rival)
	d.Errors = stoppedErrors
	for end := 1; end < len(p.Leader); end++ {
		a, b := leader.split(0, end), rival.split(0, end)
		if z := below(b, a, trials, 1-share, dispersion); z > d.Errors && a.Inside.Positives*share <= b.Inside.Positives*(1-share) {
			d, found = Doubt{End: end, Errors: z, Leader: a, Rival: b}, true
		}
	}
	return d, found
}

func trials(c Count) float64    { return c.Trials }
func negatives(c Count) float64 { return c.Trials - c.Positives }

// below returns by how many standard errors the part of b is below both its planned share and that of the other days.
func below(a, b Split, of func(Count) float64, share, dispersion float64) float64 {
	part := func(a, b Count) Count { return Count{of(a) + of(b), of(b), (of(a) + of(b)) * dispersion} }
	inside := part(a.Inside, b.Inside)
	planned := (share - inside.Rate()) * math.Sqrt(inside.worth()/(share*(1-share)))
	return min(planned, Lead(part(a.Outside, b.Outside), inside))
}
