package outcomes

import (
	"cmp"
	"context"
	"slices"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
)

// maxUndone is about how many outcomes one request to undo an import takes back: some
// seconds' work.
const maxUndone = 50_000

// UndoImport takes the outcomes of an import out of the history, the summaries and the
// log of decisions of every node, the first ones first. It may be repeated, also after it
// was interrupted: no outcome is taken back twice. An import without outcomes is not found.
func (s *Outcomes) UndoImport(ctx context.Context, w core.Write, importID string) (machine.UndoneImport, core.Receipt, error) {
	all := machine.UndoneImport{ImportID: importID, ModelsToTrain: []machine.UndoneModel{}}
	if err := checkImportID(importID); err != nil {
		return all, core.Receipt{}, err
	}
	var receipt core.Receipt
	for all.Outcomes < maxUndone && !all.Complete {
		done, r, err := core.Do[machine.UndoneImport](ctx, s.Core, w.Header(command.KindUndoImport), command.UndoImport{ImportID: importID, Undone: all.Outcomes})
		if err != nil {
			return all, receipt, err
		}
		receipt = r
		w.IdempotencyKey, w.Fingerprint = "", 0 // a repeated request goes on behind the first command
		all.Outcomes += done.Outcomes
		all.DecisionsLost += done.DecisionsLost
		all.DecisionsWithOtherAnswers += done.DecisionsWithOtherAnswers
		all.Complete = done.Complete
		for _, m := range done.ModelsToTrain {
			if !slices.Contains(all.ModelsToTrain, m) {
				all.ModelsToTrain = append(all.ModelsToTrain, m)
			}
		}
	}
	slices.SortFunc(all.ModelsToTrain, func(a, b machine.UndoneModel) int { return cmp.Compare(a.Key, b.Key) })
	return all, receipt, nil
}

func checkImportID(id string) error {
	if n := utf8.RuneCountInString(id); n < 1 || n > core.MaxIDLength {
		return decision.Invalid("id", "must be 1 to %d characters, got %d", core.MaxIDLength, n)
	}
	return nil
}

// repeatTime is how long the idempotency keys of an import must still last: a second run takes time.
const repeatTime = decision.Time(60 * 60 * 1000)

// Import says whether an import can be sent again without counting twice. A tenant's idempotency
// keys are forgotten in their order, so that of the first outcome speaks for all.
func (s *Outcomes) Import(tenant, importID string) (api.ImportStatus, error) {
	t, err := s.Machine.Directory.Tenant(tenant)
	if err = cmp.Or(err, checkImportID(importID)); err != nil {
		return api.ImportStatus{}, err
	}
	first, err := s.Machine.History.FirstOfImport(t.Ordinal, importID)
	if err != nil {
		return api.ImportStatus{}, &decision.Error{Kind: decision.KindInternal, Op: "engine.Import", Msg: "the history cannot be read", Err: err}
	}
	if first == nil {
		return api.ImportStatus{}, decision.Errorf(decision.KindNotFound, "there are no outcomes of an import %q", importID)
	}
	s.Machine.RLock()
	answers := s.Machine.Answers // a restored snapshot brings others
	s.Machine.RUnlock()
	return api.ImportStatus{ImportID: importID, Repeatable: answers.Has(t.Ordinal, t.KeyNumber(), first, s.Steady()+repeatTime)}, nil
}
