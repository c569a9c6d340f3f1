package webhook

import (
	"net/url"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/part"
)

// The kinds of commands.
const (
	KindCreate command.Kind = 34
	KindUpdate command.Kind = 35
	KindDelete command.Kind = 36
	KindReport command.Kind = 37
)

// Put makes or changes an endpoint for a tenant's events.
type Put struct {
	ID     string `json:"id"`
	Fields Fields `json:"fields"`
}

// Ref names an endpoint.
type Ref struct {
	ID string `json:"id"`
}

// Reports say what a leader delivered, to endpoints of any tenant.
type Reports struct {
	Reports []Report `json:"reports"`
}

// Name implements part.Part.
func (s *Set) Name() string { return "webhooks" }

// Commands implements part.Part.
func (s *Set) Commands() []part.Command {
	return []part.Command{
		part.On(KindCreate, s.applyCreate, part.Audited("create", s.entity(), func(c Put) string { return c.ID })).Growing(),
		part.On(KindUpdate, s.applyUpdate, part.Audited("update", s.entity(), func(c Put) string { return c.ID })),
		part.On(KindDelete, s.applyDelete, part.Audited("delete", s.entity(), func(c Ref) string { return c.ID })),
		part.On(KindReport, s.applyReports, part.Unaudited("says what was done; a webhook that it disables has an entry")),
	}
}

// entity has no secrets, and nothing of what was delivered.
func (s *Set) entity() *part.Entity {
	return &part.Entity{Type: "webhook", Without: []string{"updatedAt"}, View: func(tenantID, id string) (string, any) {
		r, err := s.Find(tenantID, id)
		if err != nil {
			return "", nil
		}
		return r.host(), &r.Webhook
	}}
}

func (s *Set) applyCreate(e *part.Entry, c Put) (Webhook, error) {
	return shown(s.Create(e.TenantID, c.ID, &c.Fields, e.Head(), e.At))
}

func (s *Set) applyUpdate(e *part.Entry, c Put) (Webhook, error) {
	return shown(s.Update(e.TenantID, c.ID, &c.Fields, e.At))
}

func shown(r *Record, err error) (Webhook, error) {
	if err != nil {
		return Webhook{}, err
	}
	return r.Webhook, nil
}

func (s *Set) applyDelete(e *part.Entry, c Ref) (part.Nothing, error) {
	return part.Nothing{}, s.Delete(e.TenantID, c.ID)
}

// disabled are the data of the event that a webhook was disabled. Who may read events may
// not see its whole URL.
type disabled struct {
	WebhookID    string        `json:"webhookId"`
	Host         string        `json:"host"`
	Reason       string        `json:"reason"` // failing or gone
	FailingSince decision.Time `json:"failingSince"`
	Pending      int           `json:"pending"`
}

// applyReports takes the leader's reports into account. A webhook that is disabled by one
// has an entry in the audit log, and an event.
func (s *Set) applyReports(e *part.Entry, c Reports) (part.Nothing, error) {
	for i := range c.Reports {
		rep := &c.Reports[i]
		var r *Record
		if e.Record(rep.TenantID, "disable", s.entity(), rep.ID, func() (over bool) { r, over = s.Report(rep, e.At); return over }) {
			view := e.Events(rep.TenantID)
			e.Emit(rep.TenantID, event.Draft{Type: event.WebhookDisabled, Data: disabled{
				WebhookID: r.ID, Host: r.host(), Reason: r.DisabledReason, FailingSince: r.State.FailingSince, Pending: r.Pending(&view),
			}})
		}
	}
	return part.Nothing{}, nil
}

func (r *Record) host() string {
	u, err := url.Parse(r.URL)
	if err != nil {
		return ""
	}
	return u.Host
}

// Publish implements part.Part.
func (s *Set) Publish() {
	all := s.All()
	s.published.Store(&all)
}

// Metrics implements part.Measured.
func (s *Set) Metrics(events func(tenantID string) event.View) []part.Metric {
	enabled, failing, givenUp, pending := 0, 0, 0, 0
	for _, r := range s.Published() {
		if !r.Enabled {
			if r.DisabledReason != DisabledByRequest {
				givenUp++
			}
			continue
		}
		enabled++
		if r.State.Failures > 0 {
			failing++
		}
		view := events(r.TenantID)
		pending += r.Pending(&view)
	}
	return []part.Metric{
		{Name: "webhooks", Help: "Webhooks that are enabled.", Value: enabled},
		{Name: "webhooks_failing", Help: "Enabled webhooks that did not take their last message.", Value: failing},
		{Name: "webhook_events_pending", Help: "Events that enabled webhooks are to be sent.", Value: pending},
		{Name: "webhooks_given_up", Help: "Webhooks that were disabled since they answered 410 or failed for five days.", Value: givenUp},
	}
}

// Published returns every endpoint in the order of their making, for any goroutine.
func (s *Set) Published() []*Record {
	if all := s.published.Load(); all != nil {
		return *all
	}
	return nil
}
