package machine

import (
	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/erasure"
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
	if m.Catalogue.Settings().Level >= command.LevelUncount && !c.SharesHash {
		ctx.batch.Uncount(t.Ordinal, c.CustomerID)
	}
	ctx.batch.Erase(t.Ordinal, c.CustomerID, c.SharesHash)
	if m.Catalogue.Settings().Level >= command.LevelEraseVisitor {
		for _, o := range m.Optimizations.Optimizations(tenant) {
			m.serving[o.Sequence].Actor.Send(&actors.ForgetVisitors{Index: ctx.index, Storing: command.StoringOfErased(m.Catalogue.Settings().Level), Visitor: c.CustomerID, Pending: ctx.pending})
		}
	}
	m.eraseLocal(c.CustomerID, m.noteErasure(ctx, erasure.Customer, tenant, c.CustomerID))
	return Nothing{}, nil
}

// noteErasure lists an erasure for the nodes that miss this entry.
func (m *Machine) noteErasure(ctx *entryContext, kind erasure.Kind, tenant, id string) erasure.Erasure {
	e := erasure.Erasure{Subject: erasure.AtLevel(m.Catalogue.Settings().Level, kind, tenant, id), Index: ctx.index, At: ctx.at}
	if m.Catalogue.Settings().Level >= erasure.Level {
		m.Erasures.Add(e)
	}
	return e
}

// eraseLocal carries out erasures, from the log or a snapshot, in what only this node has. customer is the id
// of the only one, if that is known.
func (m *Machine) eraseLocal(customer string, all ...erasure.Erasure) {
	if m.local.Decisions == nil {
		return
	}
	if erased := m.local.Decisions.Erase(all...); erased != nil && m.local.Pending != nil {
		m.local.Pending.EraseFunc(customer, erased)
	}
}
