package machine

import (
	"fmt"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/state"
)

var settingsCommands = []declared{
	on(command.KindSetSettings, applySetSettings, audits("update", auditedSettings, func(command.SetSettings) string { return "cluster" })),
	on(command.KindOperate, applyOperation, audits("operate", auditedNodes, func(c command.Operation) string { return c.Node }).
		with(auditExtras{named: func(c any) string { return c.(command.Operation).Action }, details: operationDetails})),
}

var (
	auditedSettings = &auditedEntity{"settings", viewSettings, []string{"pepper"}}
	// Members are no part of the machine's state: an entry has the operation alone.
	auditedNodes = &auditedEntity{"node", nil, nil}
)

// ReasonDropsTooMuch refines the refusal of settings.
const ReasonDropsTooMuch = state.ReasonDropsTooMuch

// applySetSettings passes the replicated settings to what they govern.
func applySetSettings(m *Machine, ctx *entryContext, _ string, c command.SetSettings) (Nothing, error) {
	limits := state.HistoryLimits(c.Settings)
	if c.MaxDrop > 0 {
		if loss := max(ctx.batch.Loss(&limits), m.Catalogue.AuditLoss(&c.Settings, ctx.steady)); loss > c.MaxDrop {
			return Nothing{}, &decision.Error{Kind: decision.KindConflict, Reason: ReasonDropsTooMuch, Msg: fmt.Sprintf(
				"the lower limits would drop %.0f %% of a tenant's interactions, customers or audit entries at once", 100*loss)}
		}
	}
	if err := ctx.batch.SetLimits(limits); err != nil {
		return Nothing{}, err
	}
	m.Catalogue.SetSettings(c.Settings)
	m.Answers.Limit(c.Settings.MaxAnswerBytes)
	m.refreshSettings()
	m.refreshExperiments()
	return Nothing{}, nil
}

func viewSettings(m *Machine, _, _ string) (string, any) {
	settings := m.Catalogue.Settings()
	return "", &settings
}

func applyOperation(*Machine, *entryContext, string, command.Operation) (Nothing, error) {
	return Nothing{}, nil
}

// operationDetails are the members of an operation's entry.
func operationDetails(c, _ any) any {
	o := c.(command.Operation)
	return &struct {
		Address string `json:"address,omitempty"`
		Index   uint64 `json:"index,omitempty"`
	}{o.Address, o.Index}
}
