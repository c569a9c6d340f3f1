package monitor

import (
	"fmt"
	"slices"
)

// Yeses that stop break one_class long before a whole week has none.
const (
	stoppedDays = 2  // whole days without a yes; a nightly file is one day behind
	leastMissed = 30 // yeses that the rate of the week before expects since then
)

// withStoppedYeses adds one_class if a model had yeses on every day of a week, and has only noes since.
// A weekend or a weekly file leaves days without a yes in that week too.
func (l *Life) withStoppedYeses(all []Alert, model string, today Date) []Alert {
	var last Date // with a yes
	for _, d := range l.Days {
		if d.Positives > 0 {
			last = d.Date
		}
	}
	first := last - weekDays + 1
	if last == 0 || today-last <= stoppedDays || l.Days[0].Date > first ||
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
		ModelID: model, Rule: rule(RuleOneClass), Since: (last + stoppedDays + 1).Start(), Value: noes,
		Message: fmt.Sprintf("no yes has come after %s: %.0f outcomes are all noes, where the week before would give %.0f yeses; check that the yeses arrive", last, noes, missed),
	})
}
