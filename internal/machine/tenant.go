package machine

import (
	"strings"

	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/erasure"
)

var tenantCommands = []declared{
	on(command.KindCreateTenant, applyCreateTenant, audits("create", auditedTenants, func(c command.CreateTenant) string { return c.ID })).growing(),
	on(command.KindDeleteTenant, applyDeleteTenant, audits("delete", auditedTenants, func(c command.DeleteTenant) string { return c.ID })),
	on(command.KindCreateKey, applyCreateKey, audits("create", auditedKeys, func(c command.CreateKey) string { return c.Key.ID })).staying(),
	on(command.KindRevokeKey, applyRevokeKey, audits("revoke", auditedKeys, func(c command.RevokeKey) string { return c.ID })),
	on(command.KindCreateOutcomeType, applyCreateOutcomeType, audits("create", auditedOutcomeTypes, func(c command.PutOutcomeType) string { return c.Type.Key })).growing().staying(),
	on(command.KindUpdateOutcomeType, applyUpdateOutcomeType, audits("update", auditedOutcomeTypes, func(c command.PutOutcomeType) string { return c.Type.Key })),
	on(command.KindDeleteOutcomeType, applyDeleteOutcomeType, audits("delete", auditedOutcomeTypes, func(c command.DeleteOutcomeType) string { return c.Key })),
}

var (
	auditedTenants      = &auditedEntity{"tenant", viewTenant, nil}
	auditedKeys         = &auditedEntity{"apiKey", viewKey, nil}
	auditedOutcomeTypes = &auditedEntity{"outcomeType", viewOutcomeType, nil}
)

func applyCreateTenant(m *Machine, ctx *entryContext, _ string, c command.CreateTenant) (catalogue.Tenant, error) {
	var t catalogue.Tenant
	var err error
	if c.SandboxOf == "" {
		former, _ := m.Erasures.Latest(erasure.Tenant, c.ID, "")
		t, err = m.Catalogue.CreateTenant(c.ID, c.Name, ctx.at, former.At)
	} else {
		t, err = m.Catalogue.CreateSandbox(c.ID, c.Name, c.Sandbox, ctx.at)
	}
	if err != nil {
		return t, err
	}
	m.tenants[t.ID] = &tenantRuntime{Tenant: t, models: map[string]*Model{}}
	m.refreshTenants()
	return t, nil
}

func applyDeleteTenant(m *Machine, ctx *entryContext, _ string, c command.DeleteTenant) (Nothing, error) {
	if t := m.tenants[c.ID]; t != nil && c.IfCopy {
		if err := t.CheckDiscard(c.Attempt, ctx.steady); err != nil {
			return Nothing{}, err
		}
	}
	t, models, err := m.Catalogue.DeleteTenant(c.ID)
	if err != nil {
		return Nothing{}, err
	}
	m.stopOptimizations(ctx, t.ID)
	m.State.DropTenant(&t) // with its alerts first: nobody is left who reads that they closed
	// The lake retains the files of a tenant that left, and has none of a copy that never took writes.
	if t.Place != catalogue.Left && !c.IfCopy {
		if err := m.removeCopies(ctx, t.ID, "", ""); err != nil {
			return Nothing{}, err
		}
	}
	m.refreshChampions()
	for _, rec := range models {
		m.retire(ctx, m.tenants[t.ID], rec.ID)
	}
	delete(m.tenants, t.ID)
	m.Shares.Drop(t.ID)
	m.noteErasure(ctx, erasure.Tenant, t.ID, "")
	if m.local.Decisions != nil {
		m.local.Decisions.DropTenant(t.ID, ctx.at)
	}
	m.refreshTenants()
	m.refreshKeys()
	ctx.batch.DropTenant(t.Ordinal)
	ctx.batch.OnCommit(func() { m.Directory.audits.Delete(t.ID) })
	m.publish(ctx, m.Own...)
	m.eventsDropped(ctx, t.ID)
	return Nothing{}, nil
}

func applyCreateKey(m *Machine, ctx *entryContext, tenant string, c command.CreateKey) (catalogue.Key, error) {
	k, err := m.Catalogue.CreateKey(tenant, c.Key, c.Hash, ctx.at)
	if err == nil {
		m.refreshKeys()
	}
	return k, err
}

func applyRevokeKey(m *Machine, _ *entryContext, tenant string, c command.RevokeKey) (Nothing, error) {
	if err := m.Catalogue.RevokeKey(tenant, c.ID); err != nil {
		return Nothing{}, err
	}
	m.refreshKeys()
	return Nothing{}, nil
}

// keyEnded reports whether a command comes too late for its API key. The node that took the request
// may lag behind, and the command may have waited: only the order of the log decides.
func (m *Machine) keyEnded(ctx *entryContext, h *command.Header) bool {
	switch h.Kind {
	case command.KindInstallTraining, command.KindBeginOptimizationTraining, command.KindInstallOptimizationTraining, command.KindEndOptimizationTraining:
		return false // a training that was accepted runs to its end
	}
	return strings.HasPrefix(h.KeyID, catalogue.KeyKind+"_") && m.Catalogue.Settings().Level >= command.LevelLiveKeys &&
		!catalogue.KeyLives(m.Catalogue, h.Tenant, h.KeyID, ctx.at)
}

func applyCreateOutcomeType(m *Machine, _ *entryContext, tenant string, c command.PutOutcomeType) (catalogue.OutcomeType, error) {
	return m.Catalogue.CreateOutcomeType(tenant, c.Type)
}

func applyUpdateOutcomeType(m *Machine, _ *entryContext, tenant string, c command.PutOutcomeType) (catalogue.OutcomeType, error) {
	return m.Catalogue.UpdateOutcomeType(tenant, c.Type)
}

func applyDeleteOutcomeType(m *Machine, _ *entryContext, tenant string, c command.DeleteOutcomeType) (Nothing, error) {
	return Nothing{}, m.Catalogue.DeleteOutcomeType(tenant, c.Key)
}

// viewTenant has where the tenant's own audit log ends: what is left of it when
// the tenant is deleted.
func viewTenant(m *Machine, _, id string) (string, any) {
	t, ok := m.Catalogue.Tenant(id)
	if !ok {
		return "", nil
	}
	chain := m.Catalogue.AuditChain(id)
	return t.Name, &struct {
		catalogue.Tenant
		AuditLength uint64     `json:"auditLength"`
		AuditHead   audit.Hash `json:"auditHead"`
	}{t, chain.Length, chain.Head}
}

func viewKey(m *Machine, tenant, id string) (string, any) {
	if k, ok := m.Catalogue.Key(tenant, id); ok {
		return k.Name, &k
	}
	return "", nil
}

func viewOutcomeType(m *Machine, tenant, key string) (string, any) {
	if o, ok := m.Catalogue.OutcomeType(tenant, key); ok {
		return o.Name, &o
	}
	return "", nil
}
