package machine

import (
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
)

var erasureCommands = []declared{
	on(command.KindEraseCustomer, applyEraseCustomer, audits("erase", auditedCustomers, func(c command.EraseCustomer) string { return c.Pseudonym })),
}

// Nothing is shown of a customer: the audit log outlives the person's data.
var auditedCustomers = &auditedEntity{"customer", nil, nil}

func applyEraseCustomer(m *Machine, ctx *entryContext, tenant string, c command.EraseCustomer) (Nothing, error) {
	t := m.tenants[tenant]
	if t == nil {
		return Nothing{}, decision.Errorf(decision.KindNotFound, "tenant %q does not exist", tenant)
	}
	if err := m.removeCopies(ctx, tenant, c.CustomerID, ""); err != nil {
		return Nothing{}, err
	}
	if m.Catalogue.Settings().Level >= command.LevelUncount {
		ctx.batch.Uncount(t.Ordinal, c.CustomerID)
	}
	ctx.batch.Erase(t.Ordinal, c.CustomerID)
	if m.local.Pending != nil {
		m.local.Pending.Erase(tenant, c.CustomerID)
	}
	if m.local.Decisions != nil {
		m.local.Decisions.EraseCustomer(tenant, c.CustomerID)
	}
	return Nothing{}, nil
}
