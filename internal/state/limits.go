package state

import (
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/history"
)

const day = 24 * time.Hour

// summariesEach is for how many offers of each customer there are summaries on average.
const summariesEach = 4

// HistoryLimits returns what the history retains under the settings.
func HistoryLimits(s catalogue.Settings) history.Limits {
	l := history.DefaultLimits()
	l.MaxRows, l.MaxAge, l.MaxCustomers = s.MaxHistoryRows, time.Duration(s.MaxHistoryDays)*day, s.MaxSummaryCustomers
	l.MaxSummaries = min(max(l.MaxSummaries, summariesEach*l.MaxCustomers), 1<<31)
	return l
}
