package monitor

import (
	"fmt"
	"slices"
)

// Yeses that stop break one_class long before a whole week has none. The rule's texts do not say so: see Rule.
const (
	stoppedDays = 2  // whole days with noes alone; a nightly file is one day behind
	leastMissed = 30 // yeses that the rate of the week before expects since then
)

// withStoppedYeses adds one_class if a model had yeses on each day of a week that had outcomes, and has only noes since.
// A weekend or a weekly file leaves days without a yes in that week too.
func (l *Life) withStoppedYeses(all []Alert, model string, today Date) []Alert {
	var last Date    // with a yes
	var quiet []Date // after it and before today, with noes
	for _, d := range l.Days {
		if d.Positives > 0 {
			last, quiet = d.Date, quiet[:0]
		} else if d.Responses > 0 && d.Date < today {
			quiet = append(quiet, d.Date)
		}
	}
	first := last - weekDays + 1
	if last == 0 || len(quiet) < stoppedDays || l.Days[0].Date > first ||
		slices.ContainsFunc(l.Days, func(d *Day) bool { return d.Date >= first && d.Date < last && d.Responses > 0 && d.Positives == 0 }) ||
		slices.ContainsFunc(all, func(a Alert) bool { return a.Name == RuleOneClass }) {
		return all
	}
	before, noes := l.sum(first, last), float64(l.sum(last+1, today).Responses)
	missed := noes * float64(before.Positives) / float64(before.Responses)
	if missed < leastMissed {
		return all
	}
	return slices.Insert(all, 0, Alert{
		ModelID: model, Rule: rule(RuleOneClass), Since: (quiet[stoppedDays-1] + 1).Start(), Value: noes,
		Message: fmt.Sprintf("no yes has come after %s: %.0f outcomes are all noes, where the week before would give %.0f yeses; check that the yeses arrive", last, noes, missed),
	})
}
