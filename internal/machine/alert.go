package machine

import (
	"time"

	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/monitor"
)

var alertCommands = []declared{
	on(command.KindChangeAlerts, applyChangeAlerts, unaudited("each alert that it opens or closes has an entry: alertsChanged")),
	on(command.KindSnoozeAlert, applySnoozeAlert, unaudited("its alert has the entry: alertsChanged")),
}

// An alert opens and closes by the log, once each, so that every node lists the
// same ones under the same ids, and notifications are facts. The
// leader looks which rules the models break, and proposes what is new and what is
// over; the log decides: an alert about what stands already does not open, one that
// is closed does not close again, so two leaders after each other do no harm.

func applyChangeAlerts(m *Machine, ctx *entryContext, tenant string, c command.ChangeAlerts) (Nothing, error) {
	t := m.tenants[tenant]
	for i := range c.Changes {
		a := &c.Changes[i]
		if t == nil || t.models[a.Model] == nil {
			continue
		}
		if a.Opens != nil {
			a.Opens.ModelID = a.Model
			if s, ok := m.Monitor.Open(tenant, a.ID, *a.Opens, ctx.at); ok {
				ctx.alerts = append(ctx.alerts, alertChange{action: "open", after: s})
			}
		} else if s, ok := m.Monitor.Close(tenant, a.Model, a.ID, a.Reason, ctx.at); ok {
			ctx.alerts = append(ctx.alerts, closedAlert(s))
		}
	}
	return Nothing{}, nil
}

func applySnoozeAlert(m *Machine, ctx *entryContext, tenant string, c command.SnoozeAlert) (monitor.ModelAlert, error) {
	action, until := "unsnooze", decision.Time(0)
	if c.Days > 0 {
		action, until = "snooze", ctx.at+decision.Time(c.Days)*decision.Time(24*time.Hour/time.Millisecond)
	}
	before, after, ok := m.Monitor.Snooze(tenant, c.ID, until, m.actorOf(ctx.header), ctx.at)
	if !ok {
		return monitor.ModelAlert{}, decision.Errorf(decision.KindNotFound, "there is no open alert %q", c.ID)
	}
	ctx.alerts = append(ctx.alerts, alertChange{action, &before, after})
	a := monitor.ModelAlert{AlertRecord: after}
	if rec, err := m.Catalogue.Model(tenant, after.ModelID); err == nil {
		a.ModelKey, a.Family = rec.Key, rec.Family
	}
	return a, nil
}

// alertChange is what a command did to an alert; action is that of the audit log.
type alertChange struct {
	action string
	before *monitor.AlertRecord // nil: it was opened
	after  monitor.AlertRecord
}

func closedAlert(s monitor.AlertRecord) alertChange {
	was := s
	was.State, was.ClosedAt, was.Reason = monitor.Open, 0, ""
	return alertChange{"close", &was, s}
}

// alertsChanged is called once for every command that was applied, with what it did to
// alerts in ctx.alerts: ChangeAlerts, SnoozeAlert, or what deleted a model. Each change has
// its entry in the audit log.
func (m *Machine) alertsChanged(ctx *entryContext, h *command.Header) {
	for i := range ctx.alerts {
		c := &ctx.alerts[i]
		s, before := &c.after, audit.View{}
		if c.before != nil {
			before = audit.ViewOf(s.Name, c.before)
		}
		m.writeAudit(ctx, h, &audit.Entry{
			Action: c.action, EntityType: "alert", EntityID: s.ID, EntityName: s.Name, Actor: m.actorOf(h),
		}, before, audit.ViewOf(s.Name, s), alertDetails{s.ModelID, s.Name})
		if rec, err := m.Catalogue.Model(h.Tenant, s.ModelID); err == nil { // else the command deleted it, and its changes have it
			ctx.changes[len(ctx.changes)-1].Model = &rec.Model
		}
	}
	ctx.alerts = nil
}

// alertDetails say which model and rule an entry is about that shows only what changed.
type alertDetails struct {
	ModelID string `json:"modelId"`
	Rule    string `json:"rule"`
}
