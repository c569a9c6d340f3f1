package notifications

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/learn/external"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/webhook"
)

// The types of the API that this package fills.
type (
	Delivery        = api.Delivery
	DeliveryFailure = api.DeliveryFailure
	WebhookTest     = api.WebhookTest
)

// Webhook is an endpoint for a tenant's events, with how far it has been served.
type Webhook struct {
	webhook.Webhook
	Delivery Delivery `json:"delivery"`
}

// WebhookWithSecret is a webhook with the secret that was just made; it is shown this once.
type WebhookWithSecret struct {
	Webhook
	Secret string `json:"secret"`
}

const (
	maxWebhookDescription = 4096 // characters
	maxEventTypes         = 50   // entries of a filter
)

// webhookOf finds a tenant's webhook on this node.
func (s *Notifications) webhookOf(tenant, id string) (*webhook.Record, error) {
	for _, r := range s.webhooks() {
		if r.ID == id && r.TenantID == tenant {
			return r, nil
		}
	}
	return nil, decision.Errorf(decision.KindNotFound, "webhook %q does not exist", id)
}

// webhooks returns the webhooks of all tenants on this node, oldest first.
func (s *Notifications) webhooks() []*webhook.Record {
	return core.Part[*webhook.Set](s.Core).Published()
}

// shownWebhook is a webhook as the API shows it.
func (s *Notifications) shownWebhook(r *webhook.Record) Webhook {
	st, view := &r.State, s.Events(r.TenantID)
	w := Webhook{Webhook: r.Webhook, Delivery: Delivery{
		Through: st.Through.String(), Pending: r.Pending(&view), Delivered: st.Delivered, Missed: st.Missed, ConsecutiveFailures: st.Failures,
		FailingSince: st.FailingSince, NextAttemptAt: st.NextAttempt, LastSuccessAt: st.LastSuccess,
	}}
	if st.LastFailure != 0 {
		w.Delivery.LastFailure = &DeliveryFailure{At: st.LastFailure, Status: st.FailureStatus, Reason: st.FailureReason}
	}
	return w
}

// Webhooks lists a tenant's webhooks, newest first.
func (s *Notifications) Webhooks(tenant string, page core.Page) (core.List[Webhook], error) {
	if err := core.CheckLimit(page.Limit); err != nil {
		return core.List[Webhook]{}, err
	}
	after, err := core.ParseCursor(page.Cursor)
	if err != nil {
		return core.List[Webhook]{}, err
	}
	var list core.List[Webhook]
	last := uint64(0)
	for _, r := range slices.Backward(s.webhooks()) {
		if r.TenantID != tenant {
			continue
		}
		list.Total++
		switch {
		case after != 0 && r.Sequence >= after:
		case len(list.Items) < page.Limit:
			list.Items, last = append(list.Items, s.shownWebhook(r)), r.Sequence
		default:
			list.HasMore, list.Cursor = true, core.FormatCursor(last)
		}
	}
	return list, nil
}

// Webhook returns a webhook.
func (s *Notifications) Webhook(tenant, id string) (Webhook, error) {
	r, err := s.webhookOf(tenant, id)
	if err != nil {
		return Webhook{}, err
	}
	return s.shownWebhook(r), nil
}

// CreateWebhook makes a webhook with a secret of its own.
func (s *Notifications) CreateWebhook(ctx context.Context, w core.Write, f webhook.Fields) (WebhookWithSecret, core.Receipt, error) {
	if f.URL == nil {
		return WebhookWithSecret{}, core.Receipt{}, decision.Invalid("url", "is required")
	}
	if err := s.checkWebhook(&f); err != nil {
		return WebhookWithSecret{}, core.Receipt{}, err
	}
	return s.putWebhook(ctx, w, webhook.KindCreate, core.NewID("wh"), f, webhook.NewSecret())
}

// UpdateWebhook changes the given fields of a webhook, and has it tried again at
// once if it was failing.
func (s *Notifications) UpdateWebhook(ctx context.Context, w core.Write, id string, f webhook.Fields) (Webhook, core.Receipt, error) {
	f.Secret, f.Overlap = "", 0
	if err := s.checkWebhook(&f); err != nil {
		return Webhook{}, core.Receipt{}, err
	}
	made, receipt, err := core.Do[webhook.Webhook](ctx, s.Core, w.Header(webhook.KindUpdate), webhook.Put{ID: id, Fields: f})
	if err != nil {
		return Webhook{}, receipt, err
	}
	done, err := s.Webhook(w.Principal.TenantID, made.ID)
	return done, receipt, err
}

// RotateWebhookSecret gives a webhook another secret. The one before goes on to
// sign with it for overlap.
func (s *Notifications) RotateWebhookSecret(ctx context.Context, w core.Write, id string, overlap time.Duration) (WebhookWithSecret, core.Receipt, error) {
	if overlap < 0 || overlap > webhook.MaxOverlap {
		return WebhookWithSecret{}, core.Receipt{}, decision.Invalid("overlapSeconds", "must be 0 to %d, got %d", int(webhook.MaxOverlap.Seconds()), int(overlap.Seconds()))
	}
	return s.putWebhook(ctx, w, webhook.KindUpdate, id, webhook.Fields{Overlap: overlap}, webhook.NewSecret())
}

// putWebhook makes or changes a webhook and gives it a secret, sealed where this
// node was given keys for that. A repeated request gets the secret that the first made,
// unless another request has replaced it since: only that one's caller may see it.
func (s *Notifications) putWebhook(ctx context.Context, w core.Write, kind command.Kind, id string, f webhook.Fields, fresh webhook.Secret) (_ WebhookWithSecret, _ core.Receipt, err error) {
	var seal webhook.Encrypt
	if keys := s.Credentials.Configured; keys != nil {
		seal = func(key []byte) ([]byte, error) { return keys.Seal(key, w.Principal.TenantID, id) }
	}
	if f.Secret, err = fresh.Seal(seal); err != nil {
		return WebhookWithSecret{}, core.Receipt{}, err
	}
	made, receipt, err := core.Do[webhook.Webhook](ctx, s.Core, w.Header(kind), webhook.Put{ID: id, Fields: f})
	if err != nil {
		return WebhookWithSecret{}, receipt, err
	}
	r, err := s.webhookOf(w.Principal.TenantID, made.ID)
	if err != nil { // it was deleted meanwhile
		return WebhookWithSecret{}, receipt, err
	}
	if r.SecretRotatedAt != made.SecretRotatedAt {
		return WebhookWithSecret{}, receipt, decision.Errorf(decision.KindConflict, "the secret of webhook %q was replaced at %s by another request", made.ID, r.SecretRotatedAt)
	}
	secret, err := r.Secret(webhookNode{s}.Decrypter(r))
	if err != nil {
		return WebhookWithSecret{}, receipt, err
	}
	return WebhookWithSecret{Webhook: s.shownWebhook(r), Secret: secret.Reveal()}, receipt, nil
}

// DeleteWebhook removes a webhook.
func (s *Notifications) DeleteWebhook(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(webhook.KindDelete), webhook.Ref{ID: id})
	return receipt, err
}

// TestWebhook sends a webhook a message from this node, once, and says what came
// of it. It changes nothing.
func (s *Notifications) TestWebhook(ctx context.Context, tenant, id string) (WebhookTest, error) {
	r, err := s.webhookOf(tenant, id)
	if err != nil {
		return WebhookTest{}, err
	}
	begin := time.Now()
	// The log begins at index 1: the id is before those of all events.
	test := &event.Event{
		ID: event.ID{Seq: rand.Uint32()}, Type: event.Test, TenantID: tenant, At: decision.TimeOf(begin),
		Data: []byte(`{"webhookId":` + strconv.Quote(id) + `}`),
	}
	a := webhook.Attempt(ctx, webhookNode{s}, r, test, begin)
	return WebhookTest{Delivered: a.OK(), Status: a.Status, Reason: a.Reason, DurationMs: time.Since(begin).Milliseconds()}, nil
}

// checkWebhook names everything wrong with the fields. Which addresses may be
// called is this server's rule, as for the endpoints of models.
func (s *Notifications) checkWebhook(f *webhook.Fields) error {
	var p decision.Problems
	if f.URL != nil {
		u, err := external.ParseURL(*f.URL)
		if err == nil {
			err = s.outbound.CheckURL(u)
		}
		if err != nil {
			p.Addf("url", "%s", err.Error())
		}
	}
	if f.Description != nil {
		p.Length("description", *f.Description, 0, maxWebhookDescription)
	}
	if f.EventTypes != nil {
		if n := len(*f.EventTypes); n > maxEventTypes {
			p.Addf("eventTypes", "must have at most %d items, got %d", maxEventTypes, n)
		}
		for i, t := range *f.EventTypes {
			if !event.Known(t) {
				p.Addf(fmt.Sprintf("eventTypes[%d]", i), "must be a type of event such as %s, or a group such as registry.*, got %.60q", event.ChampionChanged, t)
			}
		}
	}
	return p.Err()
}
