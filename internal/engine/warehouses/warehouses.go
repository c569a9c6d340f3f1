// Package warehouses connects tenants to the databases and files that have their
// observations.
package warehouses

import (
	"cmp"

	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// Warehouses has the connections and metrics of tenants.
type Warehouses struct {
	*core.Core
	*sources
}

// New returns the warehouses that a node reads, by the rules of the dialer.
func New(on *core.Core, config Config, dialer *endpoint.Dialer) *Warehouses {
	pageBytes := cmp.Or(int64(on.Memory.Limit/8), 1<<30)
	config.Limits.MaxCells = int(on.Memory.Limit / 2048) // a cell takes some hundred bytes
	return &Warehouses{Core: on, sources: &sources{config: config, pageBytes: pageBytes, dialer: dialer, credentials: on.Credentials, testing: make(chan struct{}, 1)}}
}
