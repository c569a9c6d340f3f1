package machine

import (
	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
)

// DefaultActor stands for who asked where nobody is named.
const DefaultActor = "system"

// TransitionResult is the answer to a transition.
type TransitionResult struct {
	ModelID           string                  `json:"modelId"`
	PreviousStatus    decision.RegistryStatus `json:"previousStatus"`
	NewStatus         decision.RegistryStatus `json:"newStatus"`
	DemotedChampionID string                  `json:"demotedChampionId,omitempty"`
	Breaches          []api.GuardBreach       `json:"rollbackGuardBreaches,omitempty"`
	// Quota is what is left of the tenant's requests; nil where the request was
	// not counted.
	Quota *catalogue.Quota `json:"-"`
}

// applyTransition counts the request and, unless that or the request itself
// forbids it, changes the statuses. Readers that take no lock meet the displaced
// champion before the new one, so they never see two.
func applyTransition(m *Machine, ctx *entryContext, tenant string, c command.Transition) (TransitionResult, error) {
	quota, err := m.Catalogue.CountRegistryRequest(tenant, ctx.steady)
	s := TransitionResult{ModelID: c.ID, Quota: &quota}
	switch {
	case err != nil:
		return s, err
	case c.Invalid:
		return s, decision.Errorf(decision.KindBadRequest, "the request was not valid")
	}
	done, err := m.Catalogue.Transition(tenant, c.ID, &c.Transition, ctx.at)
	s.Breaches = done.Breaches
	if err != nil {
		return s, err
	}
	models := m.tenants[tenant].models
	if d := done.Displaced; d != nil {
		models[d.ID].replace(d)
		s.DemotedChampionID = d.ID
	}
	models[c.ID].replace(done.After)
	m.endExperiments(ctx, tenant)
	m.refreshChampions()
	s.PreviousStatus, s.NewStatus = done.Before.RegistryStatus, done.After.RegistryStatus
	return s, nil
}

// transitionDetails has what the status was changed with.
func transitionDetails(c, result any) any {
	t := c.(command.Transition).Transition
	return struct {
		PreviousStatus decision.RegistryStatus `json:"previousStatus"`
		Displaced      string                  `json:"demotedChampionId,omitempty"`
		Metrics        map[string]float64      `json:"metricsSnapshot,omitempty"`
		Bypassed       bool                    `json:"bypassRollbackGuard,omitempty"`
		Breaches       []api.GuardBreach       `json:"rollbackGuardBreaches,omitempty"`
	}{result.(TransitionResult).PreviousStatus, result.(TransitionResult).DemotedChampionID, t.Metrics, t.BypassGuard, result.(TransitionResult).Breaches}
}

// displaced returns the champion whose place a transition may take.
func displaced(m *Machine, tenant string, c any) (id, action string) {
	rec, err := m.Catalogue.Model(tenant, c.(command.Transition).ID)
	if err != nil {
		return "", ""
	}
	if _, id = m.Catalogue.Members(tenant, rec.Family); id == rec.ID {
		return "", ""
	}
	return id, "displace"
}
