// Package warehouses connects tenants to the databases and files that have their
// observations.
package warehouses

import (
	"cmp"
	"math"

	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// Warehouses has the connections and metrics of tenants.
type Warehouses struct {
	*core.Core
	*sources
}

// New returns the warehouses that a node reads, by the rules of the dialer.
func New(on *core.Core, config Config, dialer *endpoint.Dialer, dataDir string) *Warehouses {
	pageBytes := cmp.Or(int64(on.Memory.Limit/8), 1<<30)
	config.Limits.MaxCells = int(on.Memory.Limit / 2048) // a cell takes some hundred bytes
	room := func() int64 {                               // well above the margin, at which writes are refused
		s := on.Node.Status()
		if s.DiskBytes == 0 {
			return math.MaxInt64 // not known on this system
		}
		return int64(s.DiskFree) - int64(core.DiskMargin(s.DiskBytes)*3/2)
	}
	return &Warehouses{Core: on, sources: &sources{config: config, pageBytes: pageBytes, temp: dataDir, tempRoom: room, dialer: dialer, credentials: on.Credentials, testing: make(chan struct{}, 1)}}
}
