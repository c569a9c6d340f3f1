package notifications

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/webhook"
)

// webhookTimeout bounds one attempt to deliver a message.
const webhookTimeout = 15 * time.Second

// webhookNode is the engine as the deliverer knows it.
type webhookNode struct{ notifications *Notifications }

// Leading reports whether this node delivers.
func (n webhookNode) Leading() bool {
	return n.notifications.Node.IsLeader() && n.notifications.Ready() == nil
}

// Webhooks returns the webhooks of all tenants.
func (n webhookNode) Webhooks() []*webhook.Record { return n.notifications.webhooks() }

// Events returns a tenant's events.
func (n webhookNode) Events(tenant string) event.View { return n.notifications.Events(tenant) }

// Owner returns the tenant that made a sandbox, and any other id as it is.
func (n webhookNode) Owner(tenant string) string { return n.notifications.Owner(tenant) }

// Report puts reports into the log.
func (n webhookNode) Report(ctx context.Context, reports []webhook.Report) error {
	h := &command.Header{Kind: webhook.KindReport}
	_, _, err := core.Do[machine.Nothing](ctx, n.notifications.Core, h, webhook.Reports{Reports: reports})
	return err
}

// Decrypter opens what a node with the same keys sealed for the webhook.
func (n webhookNode) Decrypter(r *webhook.Record) webhook.Decrypt {
	return func(sealed []byte) ([]byte, error) { return n.notifications.Credentials.Open(sealed, r.TenantID, r.ID) }
}

// Post sends a message by the rules of outbound calls.
func (n webhookNode) Post(ctx context.Context, m *webhook.Message) webhook.Answer {
	res, err := n.notifications.outbound.Do(ctx, &endpoint.Request{
		Method: http.MethodPost, URL: m.URL, Header: m.Header(), Body: m.Body, Timeout: webhookTimeout, IgnoreBody: true,
	})
	var failure *decision.Error
	switch {
	case errors.As(err, &failure):
		return webhook.Answer{Reason: failure.Reason, Abandoned: failure.Reason == endpoint.ReasonCancelled}
	case err != nil:
		return webhook.Answer{Reason: endpoint.ReasonUnreachable}
	}
	return webhook.Answer{Status: res.Status, RetryAfter: retryAfter(res.Header.Get("Retry-After"))}
}

// retryAfter reads the header of that name: seconds, or a date.
func retryAfter(text string) time.Duration {
	if n, err := strconv.ParseUint(text, 10, 32); err == nil {
		return time.Duration(n) * time.Second
	}
	if at, err := http.ParseTime(text); err == nil {
		return max(time.Until(at), 0)
	}
	return 0
}
