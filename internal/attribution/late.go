package attribution

import "slices"

// Late counts the remembered rewards that came more than a window after their visitors' last exposures.
// They are credited to nothing.
type Late struct {
	Treated, Holdout uint64
	credited         uint64 // the remembered rewards that came in time
}

// Late rewards are many when they are leastLate, and one for every latePer in time.
const (
	leastLate = 20
	latePer   = 5
)

// Many reports whether the window seems too short.
func (l Late) Many() bool {
	n := l.Treated + l.Holdout
	return n >= leastLate && n*latePer >= l.credited
}

// Late returns the late rewards of a table as of a time.
func (t *Table) Late() Late { return t.late }

// add adds a visitor's rewards. Of boolean ones an exposure has one at most, in time or late.
func (l *Late) add(rules *Rules, j *Journey) {
	counted := -1 // the exposure of the last reward that was counted
	for _, g := range j.gains {
		i := j.credited(rules, g.At)
		inTime := i >= 0
		if !inTime {
			i, _ = slices.BinarySearchFunc(j.touches, g.At, func(x touch, at int64) int { return compareTime(x.At, at) })
			i--
		}
		if i < 0 || !rules.Numeric && (i == counted || !inTime && j.touches[i].hits > 0) {
			continue
		}
		switch counted = i; {
		case inTime:
			l.credited++
		case j.touches[i].Holdout:
			l.Holdout++
		default:
			l.Treated++
		}
	}
}
