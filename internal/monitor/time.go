package monitor

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// levelClock is the level of the log from which no step of its time drops a day. A day then goes only
// when enough newer ones are stored. So the date alone, which may be wrong, drops nothing.
const levelClock = 16

// SetLevel notes the level of the log. Only the goroutine that changes the store calls it.
func (b *Store) SetLevel(level uint8) {
	if b.level == level {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.level = level
}

// before returns how many days are before a date.
func (l *Life) before(date Date) int {
	n, _ := slices.BinarySearchFunc(l.Days, date, func(d *Day, date Date) int { return int(d.Date) - int(date) })
	return n
}

// upTo returns the days without those of a clock that was ahead.
func (l *Life) upTo(today Date) []*Day { return l.Days[:l.before(today+2)] }

// first returns the first day of what is stored for so many days.
func (b *Store) first(l *Life, today Date, days int) Date {
	first := today - Date(days) + 1
	if b.level < levelClock {
		return first
	}
	if n := l.before(today); n >= days {
		return min(first, l.Days[n-days].Date)
	}
	return math.MinInt32
}

// tooEarly reports whether a new day is too far in the future. The log follows a clock that was set
// after ten minutes, and outcomes have the new date at once. So there is room for such days.
func (b *Store) tooEarly(l *Life, date, today Date) bool {
	return date > today+1 && (b.level < levelClock || len(l.Days)-len(l.upTo(today)) >= 2*KeptDays)
}

// turnBack corrects the times that a clock has set which was ahead. They would hold up alerts and
// the measuring of drifts until then.
func (l *Life) turnBack(now decision.Time) {
	l.Since, l.LastResponse, l.DriftsAt = min(l.Since, now), min(l.LastResponse, now), min(l.DriftsAt, now)
	if today := DateOf(now); l.ReferenceTo > today+1 {
		l.ReferenceFrom, l.ReferenceTo = min(l.ReferenceFrom, today), today
	}
}
