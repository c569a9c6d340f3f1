package machine

import (
	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/evidence"
)

// Adaptation is what a reset, a pause or its end did to a model.
type Adaptation struct {
	ModelID          string           `json:"modelId"`
	Scope            evidence.Scope   `json:"scope"`
	ScopeID          string           `json:"scopeId"` // empty for the global scope
	Action           evidence.Action  `json:"action"`
	ResetTo          evidence.ResetTo `json:"resetTo"` // of a pause or its end: what a reset would take
	PreviousEvidence float64          `json:"previousEvidence"`
	NewPrior         float64          `json:"newPrior"`
	Paused           bool             `json:"paused"`
	Reason           string           `json:"reason"`
}

// applyAdapt waits for the actor: what it did is the answer.
func applyAdapt(m *Machine, ctx *entryContext, tenant string, c command.Adapt) (Adaptation, error) {
	_, mr, err := m.runtime(tenant, c.ID)
	if err != nil {
		return Adaptation{}, err
	}
	r := evidence.Request{
		Action: evidence.Action(c.Action), Scope: evidence.Scope(c.Scope), ScopeID: c.ScopeID, ResetTo: evidence.ResetTo(c.ResetTo),
	}
	reply := make(chan actors.Adapted, 1)
	mr.Actor.Send(&actors.Adapt{Index: ctx.index, At: int64(ctx.at), Request: r, Reply: reply, Pending: ctx.pending})
	done := <-reply
	if done.Err != nil {
		return Adaptation{}, done.Err
	}
	a := Adaptation{
		ModelID: c.ID, Scope: r.Scope, ScopeID: r.ScopeID, Action: r.Action, ResetTo: r.ResetTo, Reason: c.Reason,
		PreviousEvidence: done.PreviousEvidence, NewPrior: done.NewPrior, Paused: done.Paused,
	}
	if r.Action == evidence.ActionReset {
		m.Monitor.Reset(tenant, c.ID, r.Scope.Name(r.ScopeID), ctx.at)
	}
	if done.Paused != done.WasPaused {
		rec, err := m.Catalogue.SetPaused(tenant, c.ID, c.Scope, c.ScopeID, done.Paused, catalogue.Moment{Index: ctx.index, At: ctx.at})
		if err != nil {
			return Adaptation{}, err
		}
		mr.replace(rec)
	}
	return a, nil
}

// adaptationDetails is the answer to the request; the reason is in it.
func adaptationDetails(_, result any) any { return result.(Adaptation) }

// evidenceTime is the time of the entry, and 0 while evidence must count as in older builds.
func (m *Machine) evidenceTime(ctx *entryContext) int64 {
	if m.Catalogue.Settings().Level < command.LevelEvidence {
		return 0
	}
	return int64(ctx.at)
}
