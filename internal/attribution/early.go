package attribution

import "math/bits"

// Early counts the remembered rewards that are before their visitors' first exposures, and so are
// credited to nothing. Either the visitor converted first, or a clock is wrong.
type Early struct {
	Count uint64 `json:"count"`
	// Many is true if they crowd before their exposures, as a wrong clock makes them.
	Many bool `json:"many"`
}

// leads counts early rewards by how early they are: those at i by less than 2^i milliseconds.
type leads [65]uint64

// add adds a visitor's rewards. Of boolean ones it takes the last, unless the exposure has another.
func (l *leads) add(rules *Rules, j *Journey) {
	if len(j.touches) == 0 || !rules.Numeric && j.touches[0].hits > 0 {
		return
	}
	first := j.touches[0].At
	for g := 0; g < len(j.gains) && j.gains[g].At < first; g++ {
		if rules.Numeric || g+1 == len(j.gains) || j.gains[g+1].At >= first {
			l[bits.Len64(uint64(first-j.gains[g].At))]++
		}
	}
}

// Early returns the early rewards of a table as of a time. Visitors who convert at a steady rate have
// as many rewards in a span before an exposure as in one after it. So early rewards are many if, in some
// span, they are twice that many and, beyond it, as many as make late rewards many.
func (t *Table) Early() (e Early) {
	credited := float64(t.late.credited)
	for i, n := range t.leads {
		e.Count += n
		steady := credited * float64(uint64(1)<<min(i, 62)) / float64(t.rules.Window)
		e.Many = e.Many || e.Count >= leastLate && float64(e.Count) >= 2*steady+credited/latePer
	}
	return e
}
