package httpapi

import (
	"context"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
)

const (
	tenantTurns = 4        // reads of one tenant at a time
	turnMemory  = 16 << 20 // a node has one turn for so many bytes of Config.BodyMemory
)

// turns bounds the reads that are worked on at a time: what a read takes before it has an answer
// is not known. The others wait in the order of their arrival. A tenant waits for a turn of its own
// first, so it never has more than tenantTurns in the queue of the node.
type turns struct {
	node chan struct{}

	mu      sync.Mutex
	tenants map[uint64]*tenantQueue // by sender.tenant
}

type tenantQueue struct {
	working  chan struct{}
	requests int // that work or wait
}

func newTurns(memory int64) *turns {
	return &turns{node: make(chan struct{}, max(2*tenantTurns, memory/turnMemory)), tenants: map[uint64]*tenantQueue{}}
}

// count adds n to the requests of a tenant and returns its turns.
func (t *turns) count(tenant uint64, n int) chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	q := t.tenants[tenant]
	if q == nil {
		q = &tenantQueue{working: make(chan struct{}, tenantTurns)}
		t.tenants[tenant] = q
	}
	if q.requests += n; q.requests == 0 {
		delete(t.tenants, tenant)
	}
	return q.working
}

// inTurn calls handle when it is the request's turn.
func (rq *request) inTurn(handle handler) error {
	s, tenant := rq.server, rq.receiver().tenant
	queues := []chan struct{}{s.turns.count(tenant, 1), s.turns.node}
	defer s.turns.count(tenant, -1)
	if rq.route.idle { // a scraper waits for no tenant
		queues = queues[:1]
	}
	ctx, cancel := context.WithTimeout(s.base, s.cfg.WriteTimeout)
	defer cancel()
	for _, q := range queues {
		select {
		case q <- struct{}{}:
			defer func() { <-q }()
		case <-ctx.Done():
			s.metrics.reject(rejectBusy)
			return &decision.Error{
				Kind: decision.KindUnavailable, Reason: rejectBusy,
				Msg: "the request waited too long behind other reads; send fewer at a time",
			}
		}
	}
	return handle(rq)
}

// takesTurns reports whether a route's requests wait for a turn. Every read of a tenant does,
// unless its line in the table says otherwise.
func (rt *route) takesTurns() bool {
	return rt.method == get && rt.access != public && rt.access != operator && rt.class != ClassScore && !rt.waits
}
