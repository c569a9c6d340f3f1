package machine

import (
	"cmp"
	"encoding/json"

	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/event"
)

// Every change leaves an entry in the audit log of its tenant, or of the operator
// where it is no tenant's. The entry is written by the same applier, in the same
// step, so it can neither be lost nor appear alone; a command that failed, or
// that was answered from its idempotency key, changes nothing and leaves none.
//
// The appliers know nothing of this. What a kind of command changes is looked at
// before and after it was applied, without secrets; the entry has the members that
// differ, and of what is new or gone those that are set. It is in the form of package
// stored, so that nodes of two builds write the same entries.

// auditedEntity is a kind of thing that the audit log is about.
type auditedEntity struct {
	entityType string
	// view returns what the entity is called and the entity, a struct or a pointer to
	// one; nil when it does not exist. Without a function an entry has the action alone.
	view func(m *Machine, tenant, id string) (name string, shown any)
	// without are members that are left out: what every entry would repeat, and secrets.
	without []string
}

// auditRule says what a kind of command leaves in the audit log.
type auditRule struct {
	action string
	entity *auditedEntity
	// id returns the entity that the command is about.
	id func(command any) string
	// silent says why the kind leaves no entry; all else is empty then.
	silent string
	auditExtras
}

// auditExtras are what few rules have. The zero value of each is: not so.
type auditExtras struct {
	// named returns the action where the command has it.
	named func(command any) string
	// also returns another entity that the command may change, and the action of
	// its entry; an entry is written when it was changed.
	also func(m *Machine, tenant string, command any) (id, action string)
	// experiment returns the id of an experiment that the command makes besides what
	// it is about; it has an entry of its own.
	experiment func(command any) string
	// endsExperiments: the command may complete experiments; each that it does has an entry.
	endsExperiments bool
	// claimed returns who the client says it was; empty: the key's name.
	claimed func(command any) string
	// omits reports whether a command of many leaves no entry.
	omits func(command, result any) bool
	// details returns a struct whose members the entry has besides what was changed.
	details func(command, result any) any
}

// audits makes the rule of a kind whose commands are of the type T.
func audits[T any](action string, entity *auditedEntity, id func(T) string) *auditRule {
	return &auditRule{action: action, entity: entity, id: func(c any) string { return id(c.(T)) }}
}

func (r *auditRule) with(x auditExtras) *auditRule {
	r.auditExtras = x
	return r
}

// unaudited is the rule of a kind that leaves no entry.
func unaudited(reason string) *auditRule { return &auditRule{silent: reason} }

// AuditedKind is what the entries of a kind of command say.
type AuditedKind struct{ Action, EntityType string }

// Audited returns the kinds of commands that leave an entry, without those of the parts in
// folders of their own.
func Audited() map[command.Kind]AuditedKind {
	all := map[command.Kind]AuditedKind{}
	for kind, c := range commands(nil) {
		if c.audit.silent == "" {
			all[kind] = AuditedKind{c.audit.action, c.audit.entity.entityType}
		}
	}
	return all
}

func (m *Machine) auditView(e *auditedEntity, tenant, id string) audit.View {
	if e.view == nil {
		return audit.View{}
	}
	name, shown := e.view(m, tenant, id)
	return audit.ViewOf(name, shown, e.without...)
}

// audited applies a command and writes what it changed into the audit log.
func (m *Machine) audited(ctx *entryContext, h *command.Header, c any, apply func() (any, error)) (any, error) {
	rule := m.commands[h.Kind].audit
	if rule.silent != "" {
		result, err := apply()
		m.alertsChanged(ctx, h)
		m.emitEvents(ctx, h, m.actorOf(h))
		return result, err
	}
	id, actor := rule.id(c), m.actorOf(h)
	before := m.auditView(rule.entity, h.Tenant, id)
	var other, otherAction string
	var otherBefore audit.View
	if rule.also != nil {
		if other, otherAction = rule.also(m, h.Tenant, c); other != "" {
			otherBefore = m.auditView(rule.entity, h.Tenant, other)
		}
	}
	running := m.runningExperiments(ctx, rule, h.Tenant)
	result, err := apply()
	if err != nil || rule.omits != nil && rule.omits(c, result) {
		return result, err
	}
	if rule.claimed != nil {
		if by := rule.claimed(c); by != "" {
			actor = by
		}
	}
	var details any
	if rule.details != nil {
		details = rule.details(c, result)
	}
	write := func(action, id string, before, after audit.View, details any) {
		m.writeAudit(ctx, h, &audit.Entry{
			Action: action, EntityType: rule.entity.entityType, EntityID: id, EntityName: cmp.Or(after.Name, before.Name), Actor: actor,
		}, before, after, details)
	}
	if other != "" {
		if after := m.auditView(rule.entity, h.Tenant, other); audit.Differ(otherBefore, after) {
			write(otherAction, other, otherBefore, after, nil)
		}
	}
	for _, x := range running {
		if after := m.auditView(auditedExperiments, h.Tenant, x.id); audit.Differ(x.before, after) {
			m.writeAudit(ctx, h, &audit.Entry{
				Action: "complete", EntityType: "experiment", EntityID: x.id, EntityName: after.Name, Actor: actor,
			}, x.before, after, nil)
		}
	}
	action := rule.action
	if rule.named != nil {
		action = rule.named(c)
	}
	write(action, id, before, m.auditView(rule.entity, h.Tenant, id), details)
	m.alertsChanged(ctx, h)
	if rule.experiment != nil {
		if x := rule.experiment(c); x != "" {
			after := m.auditView(auditedExperiments, h.Tenant, x)
			m.writeAudit(ctx, h, &audit.Entry{
				Action: "create", EntityType: "experiment", EntityID: x, EntityName: after.Name, Actor: actor,
			}, audit.View{}, after, nil)
		}
	}
	m.emitEvents(ctx, h, actor)
	return result, nil
}

// runningExperiment is an experiment before a command that may complete it.
type runningExperiment struct {
	id     string
	before audit.View
}

func (m *Machine) runningExperiments(ctx *entryContext, rule *auditRule, tenant string) (all []runningExperiment) {
	if !rule.endsExperiments {
		return nil
	}
	for _, id := range m.Catalogue.RunningExperiments(tenant) {
		if id != ctx.promoting {
			all = append(all, runningExperiment{id, m.auditView(auditedExperiments, tenant, id)})
		}
	}
	return all
}

// writeAudit chains the entry and stores it with the log entry.
func (m *Machine) writeAudit(ctx *entryContext, h *command.Header, e *audit.Entry, before, after audit.View, details any) {
	ctx.changes = append(ctx.changes, event.Change{Action: e.Action, Before: before.Entity, After: after.Entity, Details: details})
	e.KeyID, e.RequestID, e.Timestamp = h.KeyID, h.RequestID, ctx.at
	e.Before, e.After = audit.Changes(before, after, audit.Members(details))
	done, err := m.Catalogue.AppendAudit(h.Tenant, e, ctx.steady)
	if err != nil { // a number beyond what JSON's readers hold: kept as its text
		e.Before, e.After = textOf(e.Before), textOf(e.After)
		if done, err = m.Catalogue.AppendAudit(h.Tenant, e, ctx.steady); err != nil {
			m.halt(err, "cannot chain the audit entry of log entry %d", ctx.index)
		}
	}
	ctx.batch.PutAudit(done.Ordinal, done.Chain.Length, e.Append(nil))
	if done.DroppedTo > 0 {
		ctx.batch.DropAudit(done.Ordinal, done.DroppedFrom, done.DroppedTo)
	}
	ctx.batch.OnCommit(func() { m.Directory.audits.Store(h.Tenant, AuditChain{done.Ordinal, done.Chain}) })
}

func textOf(raw json.RawMessage) json.RawMessage {
	b, _ := json.Marshal(string(raw)) // a string always has a form
	return b
}

// actorOf names who sent a command: the key's name, what stands for a key, or
// the system.
func (m *Machine) actorOf(h *command.Header) string {
	if k, ok := m.Catalogue.Key(h.Tenant, h.KeyID); ok && k.Name != "" {
		return k.Name
	}
	return cmp.Or(h.KeyID, DefaultActor)
}

// AuditChain is a log as its readers know it: published once its newest entry is
// on disk, and before an entry that is not stored any more is removed from there.
type AuditChain struct {
	Ordinal uint32
	audit.Chain
}

// refreshAudits publishes every chain as the catalogue has it.
func (m *Machine) refreshAudits() {
	next := map[string]AuditChain{}
	m.Catalogue.EachAudit(func(ordinal uint32, chain audit.Chain) { next[chain.TenantID] = AuditChain{ordinal, chain} })
	refill(&m.Directory.audits, next)
}

// AuditChain returns a tenant's chain, one without entries where nothing was
// audited yet; the empty tenant is the operator.
func (d *Directory) AuditChain(tenant string) AuditChain {
	if c, ok := d.audits.Load(tenant); ok {
		return c.(AuditChain)
	}
	return AuditChain{Chain: audit.NewChain(tenant)}
}

// AuditFigures returns how many entries all logs keep, and how many they dropped.
func (d *Directory) AuditFigures() (kept, dropped uint64) {
	d.audits.Range(func(_, c any) bool {
		chain := c.(AuditChain)
		kept, dropped = kept+chain.Length-chain.Dropped, dropped+chain.Dropped
		return true
	})
	return kept, dropped
}
