package outcomes

import (
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/machine"
)

// logOutcomes logs the outcomes that name a decision in the sample. One that is a
// duplicate is logged again: the attempt before may have been acknowledged by
// nobody. Readers know it by its interactionId. gone are the places of duplicates that the
// history no longer has. They are not logged: they may be erased.
func (s *Outcomes) logOutcomes(tenant string, outcomes []machine.OutcomeInput, results []machine.OutcomeResult, gone []int) {
	setting := s.Machine.Directory.OutcomesLogged(tenant)
	if setting == nil {
		return
	}
	var record []byte
	percent := setting.PercentAt(time.Now())
	for i := range outcomes {
		r := &results[i]
		if r.Err != nil || slices.Contains(gone, i) || outcomes[i].DecisionID == "" || !decisionlog.Sampled(outcomes[i].DecisionID, percent) {
			continue
		}
		o := outcomes[i].Outcome
		o.ID, o.Class, o.At = r.ID, r.Classification, int64(r.At)
		record = decisionlog.AppendOutcome(record[:0], s.decisions.Node(), &o)
		for _, format := range setting.Formats {
			s.decisions.Append(tenant, format, record)
		}
	}
}
