package client

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"slices"

	"github.com/praetor-engine/praetor/api"
)

const respondPath = "/api/v1/respond"

// Respond records one outcome. When it returns without an error, the outcome is
// durable and the models that learn from it have learned.
func (c *Client) Respond(ctx context.Context, o api.Outcome, opts ...Option) (api.Recorded, error) {
	var out api.Recorded
	if !hasKey(opts) {
		c.key(&o.IdempotencyKey)
	}
	err := c.do(ctx, call{method: http.MethodPost, path: respondPath, body: o, keyed: o.IdempotencyKey != "", once: true}, opts, &out)
	return out, err
}

// RespondBulk records 1 to 1000 outcomes in their order, each by itself: what failed is
// in the result's errors, also when all of them did.
func (c *Client) RespondBulk(ctx context.Context, outcomes []api.Outcome, opts ...Option) (api.BulkRecorded, error) {
	outcomes, keyed := withKeys(c, outcomes, opts, func(o *api.Outcome) *string { return &o.IdempotencyKey })
	body := struct {
		Outcomes []api.Outcome `json:"outcomes"`
	}{outcomes}
	var out api.BulkRecorded
	err := c.do(ctx, call{method: http.MethodPost, path: respondPath + "/bulk", body: body, keyed: keyed, once: true}, opts, &out)
	var failure *Error
	if errors.As(err, &failure) && failure.Status == http.StatusUnprocessableEntity && failure.body != nil {
		if json.Unmarshal(failure.body, &out) == nil && out.Processed > 0 {
			return out, nil
		}
	}
	return out, err
}

// Interactions returns a page of the recorded outcomes.
func (c *Client) Interactions(ctx context.Context, lo ListOptions, opts ...Option) (api.Page[api.Interaction], error) {
	return listable[api.Interaction]{c.conn, "/api/v1/interaction-history"}.List(ctx, lo, opts...)
}

// hasKey reports whether the caller gave the option IdempotencyKey.
func hasKey(opts []Option) bool {
	if len(opts) == 0 {
		return false // without an allocation
	}
	var r call
	for _, opt := range opts {
		opt(&r)
	}
	return r.idempotencyKey != ""
}

// isKeyedOutcome reports whether a request is one outcome with its own idempotency key.
// The engine refuses another key in the header then.
func isKeyedOutcome(path string, body []byte) bool {
	if path != respondPath && path != "/api/v1/capture" {
		return false
	}
	var o struct{ IdempotencyKey string }
	return json.Unmarshal(body, &o) == nil && o.IdempotencyKey != ""
}

// key gives a write its idempotency key, unless it has one or is not to be repeated.
func (c *conn) key(key *string) {
	if *key == "" && c.cfg.MaxRetries > 0 {
		*key = rand.Text()
	}
}

// withKeys returns writes with their idempotency keys, and whether all have one.
func withKeys[W any](c *Client, writes []W, opts []Option, keyOf func(*W) *string) (all []W, keyed bool) {
	if hasKey(opts) { // the engine derives their keys from it
		return writes, true
	}
	all, keyed = slices.Clone(writes), true
	for i := range all {
		key := keyOf(&all[i])
		c.key(key)
		keyed = keyed && *key != ""
	}
	return all, keyed
}
