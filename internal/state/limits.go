package state

import (
	"fmt"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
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

// ReasonDropsTooMuch refines the refusal of lower limits, and of a tenant that moves to them.
const ReasonDropsTooMuch = "drops_too_much"

// Admit returns the step before Adopt. It brings the one tenant of another state to this log's
// steady time, and refuses it if lower limits here would drop more than maxDrop of it. It is nil
// for a maxDrop of 0: commands below level 8 do neither.
func (s *State) Admit(from *State, steady decision.Time, maxDrop float64) history.Admit {
	if maxDrop == 0 {
		return nil
	}
	return func(shift decision.Time, loss float64) error {
		arrival := catalogue.Arrival{From: from.Catalogue}
		arrival.Shift(shift)
		from.Answers.Shift(shift)
		here, there := s.Catalogue.Settings(), from.Catalogue.Settings()
		loss = max(loss, arrival.AuditLoss(&here, steady))
		if loss <= maxDrop || !here.Lowers(&there) {
			return nil
		}
		return &decision.Error{Kind: decision.KindConflict, Reason: ReasonDropsTooMuch, Msg: fmt.Sprintf(
			"the lower limits of the new cluster would drop %.0f %% of the tenant's interactions, customers or audit entries; raise its limits or its --max-drop", 100*loss)}
	}
}
