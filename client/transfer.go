package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/praetor-engine/praetor/api"
)

// NewestVersions makes an export have only the newest n versions; 0 is none.
func NewestVersions(n int) Option { return with("versions", strconv.Itoa(n)) }

// OnlyVersion makes an export have one version; 0 is none.
func OnlyVersion(version uint64) Option {
	if version == 0 {
		return NewestVersions(0)
	}
	return with("version", strconv.FormatUint(version, 10))
}

// Export returns a model in a format. [api.FormatPraetor] has what the model has learned and all its
// versions. Where that is too large, use [NewestVersions] or [OnlyVersion].
func (c *Models) Export(ctx context.Context, id, format string, opts ...Option) ([]byte, error) {
	return result[[]byte](ctx, c, call{method: http.MethodGet, path: modelPath(id, "export"), query: url.Values{"format": {format}}, safe: true}, opts)
}

// Import makes a model of what another engine or library exported.
func (c *Models) Import(ctx context.Context, in api.Import, opts ...Option) (api.Model, error) {
	return result[api.Model](ctx, c, call{method: http.MethodPost, path: modelsPath + "/import", body: in}, opts)
}
