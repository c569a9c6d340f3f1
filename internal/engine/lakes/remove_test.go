package lakes

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestAStepCountsForExpiryAfterThreeDays(t *testing.T) {
	const day, first = 24 * 60 * 60 * 1000, 20_000
	var c calendar
	for _, look := range []struct {
		name             string
		at, steady, want int64 // in days
	}{
		{"the start", 0, 0, 0},
		{"a week later", 7, 7, 7},
		{"a clock that is ahead", 407, 7, 7},
		{"two days of it", 409, 9, 9},
		{"the clock is right again", 10, 10, 10},
		{"after a standstill", 40, 10, 10},
		{"three days later", 43, 13, 43},
		{"a clock that is behind", 1, 14, 1},
		{"it is right again, or ahead", 45, 15, 2},
		{"three days later", 48, 18, 48},
		{"the clock that was behind is forgotten", 49, 18, 18},
	} {
		c.see((first+look.at)*day, (first+look.steady)*day, (first+look.at)*day)
		if got := c.today((first+look.at)*day, (first+look.steady)*day) - first; got != decision.Date(look.want) {
			t.Errorf("%s: got day %d, want %d", look.name, got, look.want)
		}
	}
}
