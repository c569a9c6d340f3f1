// Package access says who may ask: tenants, their sandboxes and keys, and the operator.
package access

import (
	"time"

	"github.com/praetor-engine/praetor/internal/engine/core"
)

// Access has the tenants and keys of a cluster.
type Access struct {
	*core.Core
	operator operator
	pace     sandboxPace
}

// New returns the access to a node, also with the operator's keys; empty ones are none.
func New(on *core.Core, operatorKeys ...string) *Access {
	return &Access{Core: on, operator: newOperator(operatorKeys...), pace: sandboxPace{paid: map[string]time.Time{}}}
}
