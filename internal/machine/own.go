package machine

import (
	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/part"
)

// declaration declares a command of a part with a folder of its own.
func declaration(p part.Part, c part.Command) declared {
	rule := unaudited(c.Reason)
	if c.Entity != nil {
		rule = &auditRule{action: c.Action, entity: audited(c.Entity), id: c.ID}
	}
	return declared{kind: c.Kind, audit: rule, growth: Growth{Grows: c.Grows}, apply: func(m *Machine, ctx *entryContext, h *command.Header, payload string) (any, error) {
		v, err := c.Decode(payload)
		if err != nil {
			return nil, unreadable(err)
		}
		return m.audited(ctx, h, v, func() (any, error) {
			m.publish(ctx, p)
			return c.Apply(&part.Entry{TenantID: h.Tenant, At: ctx.at, Level: m.Catalogue.Settings().Level, Machine: &entry{m, ctx}}, v)
		})
	}}
}

func audited(e *part.Entity) *auditedEntity {
	return &auditedEntity{e.Type, func(_ *Machine, tenant, id string) (string, any) { return e.View(tenant, id) }, e.Without}
}

// publish has parts publish themselves when the log entry is stored.
func (m *Machine) publish(ctx *entryContext, parts ...part.Part) {
	ctx.batch.OnCommit(func() {
		for _, p := range parts {
			p.Publish()
		}
		m.local.Changed("")
	})
}

// removeCopies informs the parts that something is removed from the history; see part.Copier.
func (m *Machine) removeCopies(ctx *entryContext, tenantID, customerID, importID string) error {
	for _, p := range m.Own {
		if c, ok := p.(part.Copier); ok {
			if err := c.Remove(&part.Entry{TenantID: tenantID, At: ctx.at, Level: m.Catalogue.Settings().Level, Machine: &entry{m, ctx}}, tenantID, customerID, importID); err != nil {
				return err
			}
			m.publish(ctx, p)
		}
	}
	return nil
}

// Part returns the part of a type. Readers use what it has published.
func Part[P part.Part](d *Directory) (p P) {
	for _, one := range *d.parts.Load() {
		if found, ok := one.(P); ok {
			return found
		}
	}
	return p
}

// PartMetrics returns the metrics of the parts.
func (d *Directory) PartMetrics() (all []part.Metric) {
	for _, p := range *d.parts.Load() {
		if p, ok := p.(part.Measured); ok {
			all = append(all, p.Metrics(d.Events)...)
		}
	}
	return all
}

// entry implements part.Machine.
type entry struct {
	m   *Machine
	ctx *entryContext
}

func (e *entry) Head() event.ID { return event.ID{Index: e.ctx.index, Seq: e.ctx.emitted} }

func (e *entry) Events(tenant string) event.View { return e.m.Events.View(tenant) }

func (e *entry) Emit(tenant string, d event.Draft) { e.m.emit(e.ctx, tenant, []event.Draft{d}) }

func (e *entry) LoseSilence(through decision.Time, tenantID, experimentID string) {
	e.m.Catalogue.LoseSilence(through, e.ctx.at, tenantID, experimentID)
}

func (e *entry) Record(tenant, action string, about *part.Entity, id string, do func() bool) bool {
	of, owner := audited(about), *e.ctx.header
	before := e.m.auditView(of, tenant, id)
	if !do() {
		return false
	}
	owner.Tenant = tenant
	after := e.m.auditView(of, tenant, id)
	e.m.writeAudit(e.ctx, &owner, &audit.Entry{
		Action: action, EntityType: about.Type, EntityID: id, EntityName: after.Name, Actor: DefaultActor,
	}, before, after, nil)
	e.ctx.takeChanges() // events are the part's to emit
	return true
}
