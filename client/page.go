package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strconv"

	"github.com/praetor-engine/praetor/api"
)

// ListOptions ask for a page.
type ListOptions struct {
	Limit  int    // 1–100; 0 is the server's default, 50
	Cursor string // of the page before; empty for the first
}

// maxPage is the largest page the server gives.
const maxPage = 100

// listable is a collection that has pages.
type listable[T any] struct {
	*conn
	path string
}

// List returns a page.
func (c listable[T]) List(ctx context.Context, lo ListOptions, opts ...Option) (api.Page[T], error) {
	query := url.Values{}
	if lo.Limit > 0 {
		query.Set("limit", strconv.Itoa(lo.Limit))
	}
	if lo.Cursor != "" {
		query.Set("cursor", lo.Cursor)
	}
	return result[api.Page[T]](ctx, c, call{method: http.MethodGet, path: c.path, query: query, safe: true}, opts)
}

// All walks all pages; it ends with the first error.
func (c listable[T]) All(ctx context.Context) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		lo := ListOptions{Limit: maxPage}
		for {
			page, err := c.List(ctx, lo)
			if err != nil {
				var zero T
				yield(zero, err)
				return
			}
			for _, item := range page.Data {
				if !yield(item, nil) {
					return
				}
			}
			if !page.Pagination.HasMore || page.Pagination.Cursor == "" {
				return
			}
			lo.Cursor = page.Pagination.Cursor
		}
	}
}

// readable is one that also has things under an id.
type readable[T any] struct{ listable[T] }

// Get returns the one with an id, or of a family with a name.
func (c readable[T]) Get(ctx context.Context, id string, opts ...Option) (T, error) {
	return result[T](ctx, c, call{method: http.MethodGet, path: pathTo(c.path, id, ""), safe: true}, opts)
}

// collection is one that can be changed: a T is made of a New, and a Patch has the fields to
// change.
type collection[T, New, Patch any] struct{ readable[T] }

// Create makes one.
func (c collection[T, New, Patch]) Create(ctx context.Context, n New, opts ...Option) (T, error) {
	return result[T](ctx, c, call{method: http.MethodPost, path: c.path, body: n}, opts)
}

// Update changes the given fields, and leaves the others as they are.
func (c collection[T, New, Patch]) Update(ctx context.Context, id string, p Patch, opts ...Option) (T, error) {
	return result[T](ctx, c, call{method: http.MethodPut, path: pathTo(c.path, id, ""), body: p}, opts)
}

// Delete removes one for good.
func (c collection[T, New, Patch]) Delete(ctx context.Context, id string, opts ...Option) error {
	return c.do(ctx, call{method: http.MethodDelete, path: pathTo(c.path, id, "")}, opts, nil)
}
