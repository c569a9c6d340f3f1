package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/praetor-engine/praetor/api"
)

// Monitoring reports on a model's last days; 0 is the server's default, 14.
func (c *Models) Monitoring(ctx context.Context, id string, days int, opts ...Option) (api.Monitoring, error) {
	query := url.Values{}
	if days != 0 {
		query.Set("days", strconv.Itoa(days))
	}
	return result[api.Monitoring](ctx, c, call{method: http.MethodGet, path: modelPath(id, "monitoring"), query: query, safe: true}, opts)
}

// MonitoringOfAll reports on the last days of all models; 0 is the server's default, 14.
func (c *Models) MonitoringOfAll(ctx context.Context, days int, opts ...Option) ([]api.ModelFigures, error) {
	query := url.Values{}
	if days != 0 {
		query.Set("days", strconv.Itoa(days))
	}
	var out struct{ Data []api.ModelFigures }
	err := c.do(ctx, call{method: http.MethodGet, path: "/api/v1/monitoring", query: query, safe: true}, opts, &out)
	return out.Data, err
}

// Predictors measures a model's inputs against the outcomes recorded so far.
func (c *Models) Predictors(ctx context.Context, id string, opts ...Option) (api.PredictorReport, error) {
	return result[api.PredictorReport](ctx, c, call{method: http.MethodGet, path: modelPath(id, "predictors"), safe: true}, opts)
}

// Snooze puts an open alert off for some days.
func (c *Alerts) Snooze(ctx context.Context, id string, days int, opts ...Option) (api.Alert, error) {
	body := map[string]int{"days": days}
	return result[api.Alert](ctx, c, call{method: http.MethodPost, path: snoozePath(id), body: body, safe: true}, opts)
}

// Unsnooze makes an alert due again that was put off.
func (c *Alerts) Unsnooze(ctx context.Context, id string, opts ...Option) (api.Alert, error) {
	return result[api.Alert](ctx, c, call{method: http.MethodDelete, path: snoozePath(id), safe: true}, opts)
}

func snoozePath(id string) string { return "/api/v1/alerts/" + url.PathEscape(id) + "/snooze" }
