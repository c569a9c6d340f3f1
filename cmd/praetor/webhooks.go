package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type webhooksCommands struct {
	List    webhooksList    `cmd:"" help:"List the webhooks and how they are served."`
	Show    webhooksShow    `cmd:"" help:"Show a webhook."`
	Create  webhooksCreate  `cmd:"" help:"Make a webhook and show its secret, this once."`
	Enable  webhooksEnable  `cmd:"" help:"Enable a webhook: it goes on where it stopped."`
	Disable webhooksDisable `cmd:"" help:"Disable a webhook."`
	Rotate  webhooksRotate  `cmd:"" help:"Give a webhook another secret and show it, this once."`
	Test    webhooksTest    `cmd:"" help:"Have a message sent to a webhook now."`
	Delete  webhooksDelete  `cmd:"" help:"Delete a webhook."`
}

type webhooksList struct {
	connection `embed:""`
}

func (c *webhooksList) Run(ctx limited, env *environment, engine *client.Client) error {
	titles := []string{"ID", "URL", "TYPES", "STATE", "DELIVERED", "PENDING", "LAST SUCCESS"}
	return printList(env.out, c.JSON, engine.Webhooks.All(ctx), titles, func(w api.Webhook) []string {
		d := &w.Delivery
		return []string{w.ID, w.URL, typesOf(&w), stateOf(&w), fmt.Sprint(d.Delivered), fmt.Sprint(d.Pending), moment(d.LastSuccessAt)}
	})
}

func typesOf(w *api.Webhook) string {
	if len(w.EventTypes) == 0 {
		return "all"
	}
	return strings.Join(slices.Sorted(slices.Values(w.EventTypes)), ",")
}

// stateOf says how a webhook fares.
func stateOf(w *api.Webhook) string {
	switch f := w.Delivery.LastFailure; {
	case !w.Enabled && w.DisabledReason != "request":
		return "disabled: " + w.DisabledReason
	case !w.Enabled:
		return "disabled"
	case w.Delivery.ConsecutiveFailures > 0 && f != nil && f.Status > 0:
		return fmt.Sprintf("failing: HTTP %d", f.Status)
	case w.Delivery.ConsecutiveFailures > 0 && f != nil:
		return "failing: " + f.Reason
	}
	return "ok"
}

// webhookCommand is a command about one webhook.
type webhookCommand struct {
	connection `embed:""`
	Webhook    string `arg:"" help:"The webhook's id."`
}

// printWebhook shows what a call returned.
func printWebhook(out io.Writer, asJSON bool, w api.Webhook, err error) error {
	if err != nil {
		return err
	}
	if asJSON {
		return printJSON(out, w)
	}
	line := func(name, format string, args ...any) {
		fmt.Fprintf(out, "%-14s %s\n", name, fmt.Sprintf(format, args...))
	}
	d := &w.Delivery
	line("id", "%s", w.ID)
	line("url", "%s", w.URL)
	if w.Description != "" {
		line("description", "%s", w.Description)
	}
	line("types", "%s", typesOf(&w))
	line("state", "%s", stateOf(&w))
	line("delivered", "%d, through %s", d.Delivered, d.Through)
	line("pending", "%d", d.Pending)
	line("last success", "%s", moment(d.LastSuccessAt))
	if d.ConsecutiveFailures > 0 {
		line("failing since", "%s, %d times; again at %s", moment(d.FailingSince), d.ConsecutiveFailures, moment(d.NextAttemptAt))
	}
	if w.PreviousSecretUntil != 0 {
		line("old secret", "signs until %s", moment(w.PreviousSecretUntil))
	}
	if w.Secret != "" {
		line("secret", "%s   (shown this once)", w.Secret)
	}
	return nil
}

type webhooksShow struct {
	webhookCommand `embed:""`
}

func (c *webhooksShow) Run(ctx limited, env *environment, engine *client.Client) error {
	w, err := engine.Webhooks.Get(ctx, c.Webhook)
	return printWebhook(env.out, c.JSON, w, err)
}

type webhooksCreate struct {
	connection  `embed:""`
	Endpoint    string   `arg:"" name:"endpoint" help:"The URL to send events to."`
	Types       []string `placeholder:"TYPE,…" help:"Only these types, or groups of them such as registry.*."`
	Description string   `help:"What it is for."`
}

func (c *webhooksCreate) Run(ctx limited, env *environment, engine *client.Client) error {
	w, err := engine.Webhooks.Create(ctx, api.WebhookFields{URL: &c.Endpoint, EventTypes: c.Types, Description: &c.Description})
	return printWebhook(env.out, c.JSON, w, err)
}

type webhooksEnable struct {
	webhookCommand `embed:""`
}

func (c *webhooksEnable) Run(ctx limited, env *environment, engine *client.Client) error {
	return c.enable(ctx, env, engine, true)
}

type webhooksDisable struct {
	webhookCommand `embed:""`
}

func (c *webhooksDisable) Run(ctx limited, env *environment, engine *client.Client) error {
	return c.enable(ctx, env, engine, false)
}

func (c *webhookCommand) enable(ctx limited, env *environment, engine *client.Client, on bool) error {
	w, err := engine.Webhooks.Update(ctx, c.Webhook, api.WebhookFields{Enabled: &on})
	return printWebhook(env.out, c.JSON, w, err)
}

type webhooksRotate struct {
	webhookCommand `embed:""`
	Overlap        time.Duration `default:"24h" help:"How long the secret before goes on to sign with the new one; 0 ends it at once (${default})."`
}

func (c *webhooksRotate) Run(ctx limited, env *environment, engine *client.Client) error {
	w, err := engine.Webhooks.RotateSecret(ctx, c.Webhook, c.Overlap)
	return printWebhook(env.out, c.JSON, w, err)
}

type webhooksTest struct {
	webhookCommand `embed:""`
}

// Run has a message sent; one that is not taken is an error.
func (c *webhooksTest) Run(ctx limited, env *environment, engine *client.Client) error {
	t, err := engine.Webhooks.Test(ctx, c.Webhook)
	if err != nil {
		return err
	}
	if c.JSON {
		if err := printJSON(env.out, t); err != nil {
			return err
		}
	}
	switch {
	case !t.Delivered && t.Status > 0:
		return fmt.Errorf("the webhook answered with status %d after %d ms, want 2xx", t.Status, t.DurationMs)
	case !t.Delivered:
		return fmt.Errorf("the webhook did not answer: %s after %d ms", t.Reason, t.DurationMs)
	case !c.JSON:
		fmt.Fprintf(env.out, "delivered in %d ms: status %d\n", t.DurationMs, t.Status)
	}
	return nil
}

type webhooksDelete struct {
	webhookCommand `embed:""`
}

func (c *webhooksDelete) Run(ctx limited, env *environment, engine *client.Client) error {
	if err := engine.Webhooks.Delete(ctx, c.Webhook); err != nil {
		return err
	}
	return printDone(env, c.JSON, "deleted", "webhook", c.Webhook)
}
