package client

import (
	"context"
	"io"
	"net/http"

	"github.com/praetor-engine/praetor/api"
)

const clusterPath = "/api/v1/cluster"

// Status returns the cluster's members. Admins and the operator.
func (c *Cluster) Status(ctx context.Context, opts ...Option) (api.ClusterStatus, error) {
	return result[api.ClusterStatus](ctx, c, call{method: http.MethodGet, path: clusterPath, safe: true}, opts)
}

// Join makes a running node a member, with a vote when it has caught up, or
// without one. Operator only, as all changes of the cluster; they may be
// repeated.
func (c *Cluster) Join(ctx context.Context, id, address string, voter bool, opts ...Option) (api.ClusterStatus, error) {
	return c.changeCluster(ctx, "/join", map[string]any{"id": id, "address": address, "voter": voter}, opts)
}

// Remove takes a node out of the cluster. Its id can come back, with an empty data directory.
func (c *Cluster) Remove(ctx context.Context, id string, opts ...Option) (api.ClusterStatus, error) {
	return c.changeCluster(ctx, "/remove", map[string]any{"id": id}, opts)
}

// TransferLeadership hands the leadership to a voter, to the most current one
// when id is empty. A voter that is down, not ready or behind is refused with the reason
// cannot_lead, and the call is not repeated.
func (c *Cluster) TransferLeadership(ctx context.Context, id string, opts ...Option) (api.ClusterStatus, error) {
	body := map[string]any{}
	if id != "" {
		body["id"] = id
	}
	return c.changeCluster(ctx, "/transfer", body, opts)
}

// Backup writes everything that the node has applied to w, as `praetor snapshot
// restore` reads it. Operator only.
func (c *Cluster) Backup(ctx context.Context, w io.Writer, opts ...Option) error {
	return c.download(ctx, call{method: http.MethodGet, path: clusterPath + "/backup"}, opts, w)
}

func (c *conn) changeCluster(ctx context.Context, change string, body map[string]any, opts []Option) (api.ClusterStatus, error) {
	return result[api.ClusterStatus](ctx, c, call{method: http.MethodPost, path: clusterPath + change, body: body, safe: true}, opts)
}
