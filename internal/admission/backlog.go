package admission

import (
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
)

// MaxBacklog is how many outcomes of one tenant's bulk requests a node works on at a time:
// a second of work or less with a few models. More would only wait, and take memory meanwhile.
const MaxBacklog = 64_000

// Backlog counts the outcomes of a tenant's bulk requests from their decoding to their answer.
type Backlog struct{ outcomes atomic.Int64 }

// Check refuses a request while the backlog is full. It comes before the decoding, so that a
// refusal costs the requests that were admitted little time.
func (b *Backlog) Check() error {
	if b.outcomes.Load() < MaxBacklog {
		return nil
	}
	return &decision.Error{Kind: decision.KindUnavailable, Reason: "tenant_share",
		Msg: "this tenant sends outcomes faster than this node records them; nothing was written: send the request again later"}
}

// Add counts more outcomes, or fewer.
func (b *Backlog) Add(outcomes int) { b.outcomes.Add(int64(outcomes)) }
