package notifications

import (
	"context"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/logsetting"
)

// Which decisions are logged is replicated; what is logged is each node's own:
// the decisions that it served, and the outcomes that it acknowledged.

// DecisionLog returns what is logged of a model, or of a family's models without a
// setting of their own.
func (s *Notifications) DecisionLog(tenant string, of catalogue.DecisionLogOf) (logsetting.State, error) {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	return logsetting.Of(s.Machine.Catalogue, tenant, of)
}

// SetDecisionLog changes what is logged of a model or a family; nil takes its
// setting away.
func (s *Notifications) SetDecisionLog(ctx context.Context, w core.Write, of catalogue.DecisionLogOf, setting *catalogue.DecisionLog) (logsetting.State, core.Receipt, error) {
	if err := logsetting.Check(setting); err != nil {
		return logsetting.State{}, core.Receipt{}, err
	}
	h := w.Header(command.KindSetDecisionLog)
	h.Level = logsetting.Level(setting)
	return core.Do[logsetting.State](ctx, s.Core, h, command.SetDecisionLog{Of: of, Setting: setting})
}
