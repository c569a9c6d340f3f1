package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/praetor-engine/praetor/api"
)

const (
	optimizationsPath = "/api/v2/optimizations"
	modelsV2Path      = "/api/v2/models"
	ingestPath        = "/api/v2/ingest/"
)

// OptimizationsQuery narrows a list of optimizations; the zero value is the server's
// defaults.
type OptimizationsQuery struct {
	Limit, Offset   int
	OrderBy         string // created_at, updated_at, name, exposures or lift, descending
	IncludeArchived bool
}

func optimizationPath(id, what string) string { return pathTo(optimizationsPath, id, what) }

func modelV2Path(id, what string) string { return pathTo(modelsV2Path, id, what) }

// List returns a part of the organization's optimizations.
func (c *Optimizations) List(ctx context.Context, q OptimizationsQuery, opts ...Option) (out api.OptimizationList, err error) {
	query := url.Values{}
	if q.Limit > 0 {
		query.Set("limit", strconv.Itoa(q.Limit))
	}
	if q.Offset > 0 {
		query.Set("offset", strconv.Itoa(q.Offset))
	}
	if q.OrderBy != "" {
		query.Set("order_by", q.OrderBy)
	}
	if q.IncludeArchived {
		query.Set("include_archived", "true")
	}
	err = c.do(ctx, call{method: http.MethodGet, path: optimizationsPath, query: query, safe: true}, opts, &out)
	return out, err
}

// Get returns an optimization.
func (c *Optimizations) Get(ctx context.Context, id string, opts ...Option) (api.Optimization, error) {
	return result[api.Optimization](ctx, c, call{method: http.MethodGet, path: optimizationPath(id, ""), safe: true}, opts)
}

// Create makes an optimization with its model. Editors only.
func (c *Optimizations) Create(ctx context.Context, o api.NewOptimization, opts ...Option) (api.Optimization, error) {
	return result[api.Optimization](ctx, c, call{method: http.MethodPost, path: optimizationsPath, body: o}, opts)
}

// Update changes the given fields of an optimization. Editors only.
func (c *Optimizations) Update(ctx context.Context, id string, p api.OptimizationPatch, opts ...Option) (api.Optimization, error) {
	return result[api.Optimization](ctx, c, call{method: http.MethodPatch, path: optimizationPath(id, ""), body: p}, opts)
}

// CreateModel makes a new model after the old one was deleted. Editors
// only.
func (c *Optimizations) CreateModel(ctx context.Context, id string, opts ...Option) (api.OptimizationModel, error) {
	return result[api.OptimizationModel](ctx, c, call{method: http.MethodPost, path: optimizationPath(id, "models")}, opts)
}

// ForgetVisitors frees the memory of an optimization's visitors; its counts stay. Admins only.
func (c *Optimizations) ForgetVisitors(ctx context.Context, id string, opts ...Option) error {
	return c.do(ctx, call{method: http.MethodDelete, path: optimizationPath(id, "visitors")}, opts, nil)
}

// Results returns the results of an optimization so far.
func (c *Optimizations) Results(ctx context.Context, id string, opts ...Option) (api.OptimizationResults, error) {
	return result[api.OptimizationResults](ctx, c, call{method: http.MethodGet, path: optimizationPath(id, "results"), safe: true}, opts)
}

// Serve returns a visitor's variant. The exposure is durable when it returns. It is
// not repeated by itself: a second call records a second exposure.
func (c *Client) Serve(ctx context.Context, id string, r api.ServeRequest, opts ...Option) (api.Served, error) {
	return result[api.Served](ctx, c, call{method: http.MethodPost, path: optimizationPath(id, "serve"), body: r, safe: r.DryRun, once: true}, opts)
}

// BestVariant is Serve with the optimization in the body.
func (c *Client) BestVariant(ctx context.Context, id string, r api.ServeRequest, opts ...Option) (api.Served, error) {
	if r.DryRun { // best-variant has none
		return c.Serve(ctx, id, r, opts...)
	}
	body := struct {
		OptimizationID string         `json:"optimization_id"`
		AnonymousID    string         `json:"anonymous_id"`
		Context        map[string]any `json:"context,omitempty"`
	}{id, r.AnonymousID, r.Context}
	return result[api.Served](ctx, c, call{method: http.MethodPost, path: optimizationsPath + "/best-variant", body: body, once: true}, opts)
}

// RecordExposures records at most 500 exposures that happened elsewhere. Services and
// editors only.
func (c *Client) RecordExposures(ctx context.Context, events []api.Exposure, opts ...Option) (out api.Ingested, err error) {
	events, keyed := withKeys(c, events, opts, func(e *api.Exposure) *string { return &e.IdempotencyKey })
	return ingest(ctx, c, "exposures", events, keyed, opts)
}

// RecordRewards records at most 500 rewards; see RecordExposures.
func (c *Client) RecordRewards(ctx context.Context, events []api.Reward, opts ...Option) (out api.Ingested, err error) {
	events, keyed := withKeys(c, events, opts, func(e *api.Reward) *string { return &e.IdempotencyKey })
	return ingest(ctx, c, "rewards", events, keyed, opts)
}

func ingest[E any](ctx context.Context, c *Client, kind string, events []E, keyed bool, opts []Option) (api.Ingested, error) {
	body := struct {
		Events []E `json:"events"`
	}{events}
	return result[api.Ingested](ctx, c, call{method: http.MethodPost, path: ingestPath + kind, body: body, keyed: keyed, once: true}, opts)
}

// Models returns the models of the organization's optimizations.
func (c *Optimizations) Models(ctx context.Context, opts ...Option) ([]api.OptimizationModel, error) {
	var out struct {
		Models []api.OptimizationModel `json:"models"`
	}
	err := c.do(ctx, call{method: http.MethodGet, path: modelsV2Path, safe: true}, opts, &out)
	return out.Models, err
}

// Model returns an optimization's model.
func (c *Optimizations) Model(ctx context.Context, id string, opts ...Option) (api.OptimizationModel, error) {
	return result[api.OptimizationModel](ctx, c, call{method: http.MethodGet, path: modelV2Path(id, ""), safe: true}, opts)
}

// ModelState returns what a model learned.
func (c *Optimizations) ModelState(ctx context.Context, id string, opts ...Option) (api.OptimizationModelState, error) {
	return result[api.OptimizationModelState](ctx, c, call{method: http.MethodGet, path: modelV2Path(id, "state"), safe: true}, opts)
}

// Train trains a model; bias, by design factor, widens what is
// explored, and may be nil. Editors only.
func (c *Optimizations) Train(ctx context.Context, id string, bias map[string]float64, opts ...Option) (out api.TrainedModel, err error) {
	r := call{method: http.MethodPost, path: modelV2Path(id, "train")}
	if bias != nil {
		r.body = map[string]any{"bias": bias}
	}
	err = c.do(ctx, r, opts, &out)
	return out, err
}

// DeleteModel archives a model for good. Admins only.
func (c *Optimizations) DeleteModel(ctx context.Context, id string, opts ...Option) error {
	return c.do(ctx, call{method: http.MethodDelete, path: modelV2Path(id, "")}, opts, nil)
}
