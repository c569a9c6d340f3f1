package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/praetor-engine/praetor/api"
)

// OfferQuery says what a report is about; the zero value is the server's default.
type OfferQuery struct {
	Days                  int
	ChannelID, CategoryID string
	Order                 string // best, worst, responses or name
	Details               bool   // also the channels and days of each offer
	ListOptions
}

// Offers reports on the offers of the tenant.
func (c *Client) Offers(ctx context.Context, q OfferQuery, opts ...Option) (api.OfferReport, error) {
	query := url.Values{}
	for name, v := range map[string]string{"channelId": q.ChannelID, "categoryId": q.CategoryID, "order": q.Order, "cursor": q.Cursor} {
		if v != "" {
			query.Set(name, v)
		}
	}
	for name, n := range map[string]int{"days": q.Days, "limit": q.Limit} {
		if n != 0 {
			query.Set(name, strconv.Itoa(n))
		}
	}
	if q.Details {
		query.Set("details", "true")
	}
	return result[api.OfferReport](ctx, c, call{method: http.MethodGet, path: "/api/v1/offers", query: query, safe: true}, opts)
}
