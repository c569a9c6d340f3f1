package monitor

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// State says whether an alert stands.
type State string

// The states.
const (
	Open   State = "open"
	Closed State = "closed"
)

// Reason says why an alert was closed.
type Reason string

// The reasons.
const (
	ReasonGood    Reason = "good"    // its rule was kept for an hour
	ReasonIdle    Reason = "idle"    // its model was paused or archived
	ReasonDeleted Reason = "deleted" // its model was
)

// AlertRecord is an alert with an identity, as the log opened it and, once it is
// closed, when and why.
type AlertRecord struct {
	ID       string        `json:"id"`
	State    State         `json:"state"`
	OpenedAt decision.Time `json:"openedAt"`
	ClosedAt decision.Time `json:"closedAt"` // null: it stands
	Reason   Reason        `json:"closedBecause,omitempty"`
	// SnoozedUntil is when an alert that somebody put off is due again; null: it is not put off.
	SnoozedUntil decision.Time `json:"snoozedUntil"`
	SnoozedBy    string        `json:"snoozedBy,omitempty"`
	// Closing is set by Life.Current and never stored: the rule is not broken now, and the
	// figures are those with which the alert opened.
	Closing bool `json:"closing,omitempty"`
	Alert
}

// ModelAlert is an alert with the model it is about.
type ModelAlert struct {
	ModelKey string `json:"modelKey"`
	Family   string `json:"family"`
	AlertRecord
}

// snoozed reports whether the alert is put off at a time.
func (s *AlertRecord) snoozed(now decision.Time) bool { return s.SnoozedUntil > now }

// KeptClosed is how many closed alerts are kept of a model, the newest.
const KeptClosed = 20

// sameAs reports whether two alerts are about the same: the same rule, of the same
// predictor.
func (a *Alert) sameAs(b *Alert) bool {
	return a.Name == b.Name && a.Field == b.Field && a.Member == b.Member
}

// Open makes an alert stand; ok is false when one about the same does already.
func (b *Store) Open(tenant, id string, a Alert, now decision.Time) (s AlertRecord, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.life(tenant, a.ModelID, now)
	if slices.ContainsFunc(l.Open, func(o AlertRecord) bool { return o.ID == id || o.sameAs(&a) }) {
		return s, false
	}
	a.Rule = rule(a.Name)
	s = AlertRecord{ID: id, State: Open, OpenedAt: now, Alert: a}
	l.Open = append(slices.Clone(l.Open), s)
	return s, true
}

// Close closes a model's alert; ok is false when it does not stand.
func (b *Store) Close(tenant, model, id string, why Reason, now decision.Time) (s AlertRecord, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lives[tenant][model] == nil {
		return s, false
	}
	l := b.life(tenant, model, now)
	at := slices.IndexFunc(l.Open, func(o AlertRecord) bool { return o.ID == id })
	if at < 0 {
		return s, false
	}
	s = l.Open[at].closed(why, now)
	l.Open = slices.Delete(slices.Clone(l.Open), at, at+1)
	l.Closed = append(slices.Clone(l.Closed), s)
	if over := len(l.Closed) - KeptClosed; over > 0 {
		l.Closed = l.Closed[over:]
	}
	return s, true
}

func (s AlertRecord) closed(why Reason, now decision.Time) AlertRecord {
	s.State, s.ClosedAt, s.Reason = Closed, now, why
	s.SnoozedUntil, s.SnoozedBy = 0, ""
	return s
}

// Snooze puts an open alert of a tenant off until a time, or makes it due at once when that
// is 0. It returns the alert before and after; ok is false when there is no such alert.
func (b *Store) Snooze(tenant, id string, until decision.Time, by string, now decision.Time) (before, after AlertRecord, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for model, l := range b.lives[tenant] {
		at := slices.IndexFunc(l.Open, func(o AlertRecord) bool { return o.ID == id })
		if at < 0 {
			continue
		}
		l = b.life(tenant, model, now)
		before, after = l.Open[at], l.Open[at]
		if after.SnoozedUntil, after.SnoozedBy = until, by; until == 0 {
			after.SnoozedBy = ""
		}
		l.Open = slices.Clone(l.Open)
		l.Open[at] = after
		return before, after, true
	}
	return before, after, false
}

// OpenAlerts counts the open alerts of all models, without good news and those that are
// snoozed.
func (b *Store) OpenAlerts(now decision.Time) (n int) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	for _, models := range b.lives {
		for _, l := range models {
			for i := range l.Open {
				if l.Open[i].Severity != Info && !l.Open[i].snoozed(now) {
					n++
				}
			}
		}
	}
	return n
}

// Current returns the alerts that stand, with the figures of those of live that are
// about the same: an alert keeps its identity while its value moves. A snooze that is over
// is left out.
func (l *Life) Current(live []Alert, now decision.Time) []AlertRecord {
	if l == nil {
		return []AlertRecord{}
	}
	all := append([]AlertRecord{}, l.Open...)
	for i := range all {
		if !all[i].snoozed(now) {
			all[i].SnoozedUntil, all[i].SnoozedBy = 0, ""
		}
		if at := slices.IndexFunc(live, func(a Alert) bool { return a.sameAs(&all[i].Alert) }); at >= 0 {
			since := min(all[i].Since, live[at].Since)
			all[i].Alert = live[at]
			all[i].Since = since
		} else {
			all[i].Closing = true
		}
	}
	return all
}

// Changes compares the alerts that stand with the rules that are broken: those that
// are to open, and those whose rule is kept.
func (l *Life) Changes(live []Alert) (opens []Alert, over []AlertRecord) {
	for _, a := range live {
		if !slices.ContainsFunc(l.Open, func(s AlertRecord) bool { return s.sameAs(&a) }) {
			opens = append(opens, a)
		}
	}
	for _, s := range l.Open {
		if !slices.ContainsFunc(live, func(a Alert) bool { return a.sameAs(&s.Alert) }) {
			over = append(over, s)
		}
	}
	return opens, over
}
