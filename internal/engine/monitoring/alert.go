package monitoring

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
)

// AlertFilter narrows a list of alerts; empty fields permit all.
type AlertFilter struct {
	ModelID  string
	Rule     string
	Severity Severity
	State    AlertState
}

// Severity says how soon somebody should look at an alert, AlertState whether it
// stands.
type (
	Severity   = monitor.Severity
	AlertState = monitor.State
)

// AlertRules are the names of the rules.
func AlertRules() []string {
	var names []string
	for i := range monitor.Rules {
		names = append(names, monitor.Rules[i].Name)
	}
	return names
}

// AlertSeverities are the severities of alerts.
func AlertSeverities() []string {
	return []string{string(monitor.Info), string(monitor.Warning), string(monitor.Critical)}
}

// The states of alerts.
const (
	AlertOpen   = monitor.Open
	AlertClosed = monitor.Closed
)

// Alerts lists a tenant's alerts by model: those that stand, as of now, and those
// that were closed, as they were opened.
func (s *Monitoring) Alerts(tenant string, f AlertFilter, page core.Page, now decision.Time) (core.List[monitor.ModelAlert], error) {
	return core.ListByName(page, s.alerts(tenant, &f, now), alertPlace)
}

// alertPlace orders alerts as their list does.
func alertPlace(a *monitor.ModelAlert) string {
	return strings.Join([]string{a.ModelID, a.Name, a.Field, a.Member, a.ID}, "\x00")
}

// alerts returns the alerts of a tenant that the filter permits, in their order.
func (s *Monitoring) alerts(tenant string, f *AlertFilter, now decision.Time) []monitor.ModelAlert {
	all := []monitor.ModelAlert{}
	for id, life := range s.Machine.Monitor.Tenant(tenant) {
		mr, err := s.Machine.Directory.Find(tenant, id)
		if err != nil || (f.ModelID != "" && f.ModelID != id) {
			continue
		}
		var found []monitor.AlertRecord
		if f.State != monitor.Closed && len(life.Open) > 0 {
			found = life.Current(s.broken(mr, life, now), now)
		}
		if f.State != monitor.Open {
			found = append(found, life.Closed...)
		}
		m := &mr.Record().Model
		for _, alert := range found {
			if (f.Rule == "" || f.Rule == alert.Name) && (f.Severity == "" || f.Severity == alert.Severity) {
				all = append(all, monitor.ModelAlert{ModelKey: m.Key, Family: m.Family, AlertRecord: alert})
			}
		}
	}
	slices.SortFunc(all, func(a, b monitor.ModelAlert) int { return strings.Compare(alertPlace(&a), alertPlace(&b)) })
	return all
}

// broken returns the rules that a model breaks at a time; one that does not score
// breaks none.
func (s *Monitoring) broken(mr *machine.Model, life *monitor.Life, now decision.Time) []monitor.Alert {
	if !mr.Record().Status.Scores() {
		return nil
	}
	var all []monitor.Alert
	spec := mr.Actor.Published().Spec
	if p := policyOf(mr, now); p != nil {
		all = withOnlyYeses(life.BanditAlerts(mr.ID, p, now), mr, now)
		if slices.ContainsFunc(all, func(a monitor.Alert) bool { return a.Name == monitor.RuleOneClass }) { // outcomes of one class show no best arm
			all = slices.DeleteFunc(all, func(a monitor.Alert) bool { return a.Name == monitor.RuleConverged })
		}
	} else {
		all = withOnlyYeses(life.Alerts(mr.ID, now), mr, now)
		if spec != nil && monitor.GivesProbabilities(spec) && s.Node.Level() >= monitor.LevelCalibration {
			all = s.withUntrained(life.WithCalibration(all, mr.ID, now), mr, now)
		}
	}
	return life.WithChangedInputs(all, mr.ID, spec, now)
}

// withOnlyYeses adds the alert of a model in use that learns from every outcome and has never got a no.
// Its figures do not show that where they have silence that it ignores.
func withOnlyYeses(all []monitor.Alert, mr *machine.Model, now decision.Time) []monitor.Alert {
	p := mr.Actor.Published()
	if all == nil || p.Fault != nil || p.Spec.Reward.Silence || !p.Evidence.Learns() {
		return all
	}
	learned := p.Evidence.Rows(evidence.ScopeGlobal, int64(now))[0]
	return monitor.WithOnlyYeses(all, mr.ID, learned.Positives, learned.Negatives, now)
}

// closeAfter is how long a rule must be kept before its alert closes: a value that
// moves about its threshold does not open and close it every minute.
const closeAfter = decision.Time(time.Hour / time.Millisecond)

// alertsInCommand bounds the changes that one command brings.
const alertsInCommand = 100

// Watcher looks for alerts.
type Watcher struct {
	monitoring *Monitoring
	kept       map[string]decision.Time // alert → since when its rule is kept, as this leader saw it
}

// NewWatcher returns a watcher that has seen nothing yet.
func NewWatcher(s *Monitoring) *Watcher {
	return &Watcher{monitoring: s, kept: map[string]decision.Time{}}
}

// Look proposes what opens and what closes at a time.
func (w *Watcher) Look(ctx context.Context, now decision.Time) {
	seen := map[string]decision.Time{}
	for tenant := range w.monitoring.Machine.Directory.Tenants() {
		var changes []command.AlertChange
		for id, life := range w.monitoring.Machine.Monitor.Tenant(tenant) {
			if mr, err := w.monitoring.Machine.Directory.Find(tenant, id); err == nil {
				changes = w.compare(changes, mr, life, seen, now)
			}
		}
		slices.SortFunc(changes, func(a, b command.AlertChange) int { return strings.Compare(a.Model+a.ID, b.Model+b.ID) })
		for part := range slices.Chunk(changes, alertsInCommand) {
			h := &command.Header{Kind: command.KindChangeAlerts, Tenant: tenant, RequestID: core.NewID("watch")}
			if _, _, err := core.Do[machine.Nothing](ctx, w.monitoring.Core, h, command.ChangeAlerts{Changes: part}); err != nil {
				w.monitoring.Log.Warn().Err(err).Str("tenant", tenant).Msg("alerts could not be opened or closed; the next look tries again")
				break
			}
			w.log(tenant, part)
		}
	}
	w.kept = seen
}

// compare appends what is to change of a model's alerts.
func (w *Watcher) compare(changes []command.AlertChange, mr *machine.Model, life *monitor.Life, seen map[string]decision.Time, now decision.Time) []command.AlertChange {
	opens, over := life.Changes(w.monitoring.broken(mr, life, now))
	for i := range opens {
		changes = append(changes, command.AlertChange{ID: core.NewID("alert"), Model: mr.ID, Opens: &opens[i]})
	}
	idle := !mr.Record().Status.Scores()
	for i := range over {
		id := over[i].ID
		since, ok := w.kept[id]
		if !ok {
			since = now
		}
		seen[id] = since
		switch {
		case idle:
			changes = append(changes, command.AlertChange{ID: id, Model: mr.ID, Reason: monitor.ReasonIdle})
		case now-since >= closeAfter:
			changes = append(changes, command.AlertChange{ID: id, Model: mr.ID, Reason: monitor.ReasonGood})
		}
	}
	return changes
}

func (w *Watcher) log(tenant string, changes []command.AlertChange) {
	for _, c := range changes {
		log := w.monitoring.Log.With().Str("tenant", tenant).Str("model", c.Model).Str("alert", c.ID).Logger()
		if c.Opens != nil {
			log.Warn().Str("rule", c.Opens.Name).Str("severity", string(c.Opens.Severity)).Msg("an alert opened: " + c.Opens.Message)
		} else {
			log.Info().Str("because", string(c.Reason)).Msg("an alert closed")
		}
	}
}

// MaxSnoozeDays is how long an alert can be put off.
const MaxSnoozeDays = 90

// Snooze puts an open alert off for some days; 0 makes it due at once. It ends with the
// alert.
func (s *Monitoring) Snooze(ctx context.Context, w core.Write, id string, days int) (monitor.ModelAlert, core.Receipt, error) {
	if days < 0 || days > MaxSnoozeDays {
		return monitor.ModelAlert{}, core.Receipt{}, decision.Invalid("days", "must be a whole number from 1 to %d, got %d", MaxSnoozeDays, days)
	}
	return core.Do[monitor.ModelAlert](ctx, s.Core, w.Header(command.KindSnoozeAlert), command.SnoozeAlert{ID: id, Days: days})
}
