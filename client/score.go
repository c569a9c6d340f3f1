package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/praetor-engine/praetor/api"
)

// Score scores one customer.
func (c *Client) Score(ctx context.Context, modelID string, r api.ScoreRequest, opts ...Option) (api.ScoreResult, error) {
	return c.scoreAt(ctx, modelPath(modelID, "score"), r, opts)
}

func (c *conn) scoreAt(ctx context.Context, path string, r api.ScoreRequest, opts []Option) (api.ScoreResult, error) {
	var query url.Values
	if r.SkipExplanations {
		query = url.Values{"explain": {"false"}}
	}
	return result[api.ScoreResult](ctx, c, call{method: http.MethodPost, path: path, query: query, body: r, safe: true}, opts)
}

// ScoreOfferSet ranks offers for a customer.
func (c *Client) ScoreOfferSet(ctx context.Context, modelID string, set api.OfferSet, opts ...Option) (api.Ranking, error) {
	return c.rankAt(ctx, modelPath(modelID, "score-offer-set"), set, opts)
}

func (c *conn) rankAt(ctx context.Context, path string, set api.OfferSet, opts []Option) (api.Ranking, error) {
	var query url.Values
	if set.Explain {
		query = url.Values{"explain": {"true"}}
	}
	return result[api.Ranking](ctx, c, call{method: http.MethodPost, path: path, query: query, body: set, safe: true}, opts)
}

// ScoreBatch scores up to 10 000 rows, within the server's limit of a body (by
// default 8 MiB).
func (c *Client) ScoreBatch(ctx context.Context, modelID string, rows []api.ScoreRequest, opts ...Option) (api.BatchResult, error) {
	body := struct {
		Rows []api.ScoreRequest `json:"rows"`
	}{rows}
	return result[api.BatchResult](ctx, c, call{method: http.MethodPost, path: modelPath(modelID, "score-batch"), body: body, safe: true}, opts)
}
