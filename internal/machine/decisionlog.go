package machine

import (
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/logsetting"
)

var decisionLogCommands = []declared{
	on(command.KindSetDecisionLog, applySetDecisionLog, audits("set", auditedDecisionLogs, func(c command.SetDecisionLog) string { return c.Of.String() })),
}

var auditedDecisionLogs = &auditedEntity{"decisionLog", viewDecisionLog, []string{"updatedAt"}}

func applySetDecisionLog(m *Machine, ctx *entryContext, tenant string, c command.SetDecisionLog) (logsetting.State, error) {
	if err := logsetting.Check(c.Setting); err != nil {
		return logsetting.State{}, err
	}
	if err := m.Catalogue.SetDecisionLog(tenant, c.Of, c.Setting, ctx.at); err != nil {
		return logsetting.State{}, err
	}
	m.refreshDecisionLogs()
	return logsetting.Of(m.Catalogue, tenant, c.Of)
}

func viewDecisionLog(m *Machine, tenant, id string) (string, any) {
	var name string
	var shown any
	m.Catalogue.EachDecisionLog(func(t string, of catalogue.DecisionLogOf, setting catalogue.DecisionLog) {
		if t == tenant && of.String() == id {
			name, shown = id, &setting
		}
	})
	return name, shown
}

// refreshDecisionLogs publishes the settings as the catalogue has them.
func (m *Machine) refreshDecisionLogs() {
	m.Directory.decisionLogs.Store(logsetting.NewTable(m.Catalogue, m.Directory.decisionLogs.Load()))
}

// OutcomesLogged returns how a tenant's outcomes are logged, nil when they are not.
func (d *Directory) OutcomesLogged(tenant string) *logsetting.Outcomes {
	return d.decisionLogs.Load().Outcomes(tenant)
}
