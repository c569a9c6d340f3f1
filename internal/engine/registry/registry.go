// Package registry has the models of tenants, their families and outcome types.
package registry

import (
	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// Registry has the models of a cluster.
type Registry struct {
	*core.Core
	// StateMemory is how many bytes it may take to read one state that a client sends; 0: any.
	StateMemory    int64
	endpointScorer *endpoint.Scorer // knows which endpoints models may have
}

// New returns the registry of a node.
func New(on *core.Core, endpoints *endpoint.Scorer) *Registry {
	return &Registry{Core: on, StateMemory: int64(on.Memory.Limit / 2), endpointScorer: endpoints}
}
