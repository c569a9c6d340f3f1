package monitor

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestAnOldScoreDoesNotComeRound(t *testing.T) {
	const start, hour = 1_700_000_000_000, 3_600_000
	scores := newTable(4096, 24*hour)
	customer := scores.subject(kindCustomer, 1, "c")
	scores.put(customer, "o", 1, start, 0.5)
	for hours := range int64(400) {
		scores.sweep(decision.Time(start + hours*hour))
		if _, found := scores.find(customer, "o", -1, start+hours*hour); found != (hours <= 24) {
			t.Fatalf("after %d hours: found %v", hours, found)
		}
	}
}
