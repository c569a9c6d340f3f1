package client

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/api"
)

// Attempt makes Move, Copy or Delete of a tenant a step of one attempt to move it. The step is
// refused when another attempt has taken over. Delete then takes only a copy that is not in use.
func Attempt(name string) Option { return with("attempt", name) }

// Move says where a tenant is that moves to another cluster: home, copying, leaving, left,
// arriving or entering. After the lease it is at home again; 0 is for good.
func (c *Tenants) Move(ctx context.Context, id, place string, lease time.Duration, opts ...Option) (api.Tenant, error) {
	body := struct {
		Place string `json:"place"`
		Lease int    `json:"leaseSeconds,omitempty"`
	}{place, int(lease.Seconds())}
	return result[api.Tenant](ctx, c, call{method: http.MethodPost, path: pathTo(tenantsPath, id, "move"), body: body}, opts)
}

// What of a tenant Copy copies.
const (
	CopyAll          = "all"
	CopyInteractions = "interactions"
	CopyDecisions    = "decisions" // that wait for outcomes
)

// Copy sends a tenant, or a part of it, to another cluster. after leaves out interactions up to a
// position, which an earlier call returned. The options are for the other cluster.
func (c *Tenants) Copy(ctx context.Context, id, of string, after uint64, to *Tenants, opts ...Option) (position uint64, err error) {
	return c.copy(ctx, id, of, after, to, opts, nil)
}

// HandOver is Copy of the decisions. It returns those that were lost during the move, unless the
// other cluster knew of them.
func (c *Tenants) HandOver(ctx context.Context, id string, to *Tenants, opts ...Option) ([]api.LostDecisions, error) {
	var lost []api.LostDecisions
	_, err := c.copy(ctx, id, CopyDecisions, 0, to, opts, &lost)
	return lost, err
}

// copy appends to lost, if that is not nil, what the other cluster answers to the pieces.
func (c *Tenants) copy(ctx context.Context, id, of string, after uint64, to *Tenants, opts []Option, lost *[]api.LostDecisions) (position uint64, err error) {
	r, w := io.Pipe()
	go func() {
		query := url.Values{"of": {of}, "after": {strconv.FormatUint(after, 10)}}
		_ = w.CloseWithError(c.download(ctx, call{method: http.MethodGet, path: pathTo(tenantsPath, id, "export"), query: query, minIndex: c.written.Load()}, nil, w))
	}()
	defer r.Close()
	in, position := bufio.NewReaderSize(r, 1<<20), after
	for {
		var size [4]byte
		if _, err := io.ReadFull(in, size[:]); err != nil {
			return 0, fmt.Errorf("client: the export of tenant %s ended early: %w", id, err)
		}
		piece := make([]byte, binary.BigEndian.Uint32(size[:]))
		if len(piece) == 0 {
			return position, nil
		}
		if _, err := io.ReadFull(in, piece); err != nil {
			return 0, fmt.Errorf("client: the export of tenant %s ended early: %w", id, err)
		}
		into := of
		if of != CopyDecisions {
			into = CopyAll
			position, _ = binary.Uvarint(piece)
		}
		var losses api.MoveLosses
		if err := to.do(ctx, call{method: http.MethodPost, path: pathTo(tenantsPath, id, "import"), query: url.Values{"of": {into}}, body: piece}, opts, &losses); err != nil {
			return 0, err
		}
		if lost != nil {
			*lost = append(*lost, losses.LostDecisions...)
		}
	}
}
