package offers

import (
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// levelClock is the level of the log from which no step of its time drops a day. A day then goes only
// when keptDays newer ones have outcomes. So the date alone, which may be wrong, drops nothing.
const levelClock = 16

// admit brings a tenant to the log's day, and reports whether outcomes of a date count.
func (s *Store) admit(t *tenant, date, today decision.Date, level uint8) bool {
	first := today - keptDays + 1
	switch {
	case today > t.today && (level < levelClock || t.today == 0):
		t.today = today
		s.forget(t, first)
	case level < levelClock:
	case today > t.today:
		t.today = today
		s.forget(t, min(first, t.newest(keptDays)))
	case today < t.today:
		t.today, t.first = today, min(t.first, first)
	}
	// The log follows a clock that was set after ten minutes. Outcomes have the new date at once.
	return date >= t.first && (date <= t.today+1 || level >= levelClock)
}

// newest returns the first of the n newest days with outcomes before today, or t.first if there are fewer.
func (t *tenant) newest(n int) decision.Date {
	dates := slices.Sorted(maps.Keys(t.seriesByDate()))
	if before, _ := slices.BinarySearch(dates, t.today); before >= n {
		return dates[before-n]
	}
	return t.first
}

// seriesByDate returns how many series have each day.
func (t *tenant) seriesByDate() map[decision.Date]int {
	count := map[decision.Date]int{}
	for _, one := range t.series {
		for _, d := range one.days {
			count[d.date]++
		}
	}
	return count
}
