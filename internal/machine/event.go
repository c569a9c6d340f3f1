package machine

import (
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/part"
)

// What a command changed, as the audit log has it, makes the events that the
// tenant's other systems are notified of (package event). They are part of the state that
// the log drives, so every node has the same ones; readers see them once the log
// entry is stored.

// takeChanges returns what the command changed, and forgets it.
func (ctx *entryContext) takeChanges() []event.Change {
	all := ctx.changes
	ctx.changes = nil
	return all
}

// emitEvents makes the events of what the command changed.
func (m *Machine) emitEvents(ctx *entryContext, h *command.Header, actor string) {
	if len(ctx.changes) > 0 {
		m.emit(ctx, h.Tenant, event.Derive(event.Cause{Actor: actor, ExperimentID: ctx.promoting}, ctx.takeChanges()))
	}
}

// emit makes events of the tenant.
func (m *Machine) emit(ctx *entryContext, tenant string, drafts []event.Draft) {
	if tenant == "" || len(drafts) == 0 {
		return
	}
	for i := range drafts {
		ctx.emitted++ // the first one's place is 1: a webhook may stand before it
		e, err := drafts[i].Stamp(event.ID{Index: ctx.index, Seq: ctx.emitted}, tenant, ctx.at)
		if err != nil {
			m.halt(err, "cannot make an event of log entry %d", ctx.index)
		}
		dropped := m.Events.Append(e)
		for _, p := range m.Own {
			if f, ok := p.(part.Follower); ok && f.Forget(tenant, dropped) {
				m.publish(ctx, p)
			}
		}
	}
	view := m.Events.View(tenant)
	ctx.batch.OnCommit(func() {
		m.Directory.events.Store(tenant, view)
		m.local.Changed(tenant)
	})
}

// eventsDropped publishes that a deleted tenant has no events.
func (m *Machine) eventsDropped(ctx *entryContext, tenant string) {
	ctx.batch.OnCommit(func() {
		m.Directory.events.Delete(tenant)
		m.local.Changed(tenant)
	})
}

// refreshEvents publishes all events as they were restored.
func (m *Machine) refreshEvents() {
	next := map[string]event.View{}
	m.Events.Each(func(tenant string, v event.View) { next[tenant] = v })
	refill(&m.Directory.events, next)
	m.Events.Each(func(tenant string, _ event.View) { m.local.Changed(tenant) })
}

// EventFigures returns how many events of all tenants are stored, and how many of
// them were dropped.
func (d *Directory) EventFigures() (kept, dropped uint64) {
	d.events.Range(func(_, v any) bool {
		view := v.(event.View)
		kept, dropped = kept+uint64(len(view.Events)), dropped+view.Count
		return true
	})
	return kept, dropped
}
