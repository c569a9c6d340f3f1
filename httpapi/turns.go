package httpapi

import (
	"context"
	"encoding/json"
	"math"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

const (
	tenantTurns = 4        // reads of one tenant at a time
	turnMemory  = 16 << 20 // a node has one turn for so many bytes of Config.BodyMemory
	// stateTurnMemory is the same for requests with a model's state, which take up to a hundred
	// times the bytes of their body.
	stateTurnMemory = 256 << 20
)

// turns bounds the requests that are worked on at a time: what one takes before it has an answer
// is not known. The others wait in the order of their arrival. A tenant waits for a turn of its own
// first, so it never has more than perTenant in the queue of the node.
type turns struct {
	node      chan struct{}
	perTenant int
	busy      *decision.Error // for a request that waited too long

	mu      sync.Mutex
	tenants map[uint64]*tenantQueue // by sender.tenant
}

type tenantQueue struct {
	working   chan struct{}
	requests  int       // that work or wait, and rests
	restUntil time.Time // no request works before
}

func newTurns(node int64, perTenant int, reason, others string) *turns {
	return &turns{
		node: make(chan struct{}, node), perTenant: perTenant, tenants: map[uint64]*tenantQueue{},
		busy: &decision.Error{
			Kind: decision.KindUnavailable, Reason: reason,
			Msg: "the request waited too long behind " + others + "; send fewer at a time",
		},
	}
}

func newReadTurns(memory int64) *turns {
	return newTurns(max(2*tenantTurns, memory/turnMemory), tenantTurns, rejectBusy, "other reads")
}

func newStateTurns(memory int64) *turns {
	return newTurns(max(1, memory/stateTurnMemory), 1, rejectStates, "others with a large body or the state of a model")
}

// newRebuildTurns returns turns for which no tenant waits for another.
func newRebuildTurns() *turns {
	return newTurns(math.MaxInt32, 1, rejectStates, "other changes of this tenant's models")
}

func newSerialTurns() *turns {
	return newTurns(math.MaxInt32, 1, rejectBusy, "this tenant's other erasures, undos of imports, or tests of a warehouse or a webhook")
}

func newIngestTurns() *turns {
	return newTurns(math.MaxInt32, tenantTurns, rejectBusy, "this tenant's other exposures")
}

// newResultTurns is for the results of optimizations, which work on a copy of all counts.
func newResultTurns() *turns {
	return newTurns(math.MaxInt32, 1, rejectBusy, "the results of this tenant's other optimizations")
}

// newReportTurns returns turns in which a tenant's report waits for at most one of each other tenant.
func newReportTurns() *turns {
	return newTurns(1, 1, rejectBusy, "other reports of predictors")
}

// count adds n to the requests of a tenant and returns its turns.
func (t *turns) count(tenant uint64, n int) chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	q := t.tenants[tenant]
	if q == nil {
		q = &tenantQueue{working: make(chan struct{}, t.perTenant)}
		t.tenants[tenant] = q
	}
	if q.requests += n; q.requests == 0 {
		delete(t.tenants, tenant)
	}
	return q.working
}

// rest lets no request of a tenant work for a time.
func (t *turns) rest(tenant uint64, d time.Duration) {
	t.count(tenant, 1)
	time.AfterFunc(d, func() { t.count(tenant, -1) })
	t.mu.Lock()
	defer t.mu.Unlock()
	if q := t.tenants[tenant]; q != nil {
		q.restUntil = time.Now().Add(d)
	}
}

// restLeft returns how long a tenant with a request in its turns still rests.
func (t *turns) restLeft(tenant uint64) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Until(t.tenants[tenant].restUntil)
}

// After a slow change, a tenant with large models rests restFactor times as long as the change took.
// So other tenants have the log most of the time.
const (
	slowChange  = 100 * time.Millisecond
	largeTenant = 8 << 20 // bytes
	restFactor  = 4
	longestRest = 10 * time.Second
)

// rebuild handles a request of route.rebuilds in its turn.
func (rq *request) rebuild() error {
	s, tenant := rq.server, rq.receiver().tenant
	if left := s.rebuildTurns.restLeft(tenant); left > 0 {
		select {
		case <-time.After(left):
		case <-s.base.Done():
			return s.rebuildTurns.busy
		}
	}
	bytes, begin := s.engine.Memory.Of(rq.owner()), time.Now()
	err := rq.handleInTurn()
	if took := time.Since(begin); took > slowChange && max(bytes, s.engine.Memory.Of(rq.owner())) > largeTenant {
		s.rebuildTurns.rest(tenant, min(restFactor*took, longestRest))
	}
	return err
}

// inTurn calls handle when it is the request's turn.
func (rq *request) inTurn(t *turns, handle handler) error {
	s, tenant := rq.server, rq.receiver().tenant
	queues := []chan struct{}{t.count(tenant, 1), t.node}
	defer t.count(tenant, -1)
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
			s.metrics.reject(t.busy.Reason)
			return t.busy
		}
	}
	return handle(rq)
}

// takesTurns reports whether a route's requests wait for a turn. Every read of a tenant does,
// unless its line in the table says otherwise.
func (rt *route) takesTurns() bool {
	return rt.method == get && rt.access != public && rt.access != operator && rt.class != ClassScore && !rt.waits
}

// configures reports whether a route changes a tenant's models or settings. A large body of these is decoded
// into many times its size, so it takes a turn for states.
func (rt *route) configures() bool {
	return rt.write && rt.access != operator && (rt.class == ClassWrite || rt.class == ClassAdmin)
}

// The values of route.hasState and route.rebuilds. A change of the status takes no turn, so a model can always be paused,
// unless its settings are large: the log reads them all at each change.
func largeBody(rq *request) bool     { return len(rq.body) > firstRead }
func includesState(rq *request) bool { return rq.query.Has("include") }
func always(*request) bool           { return true }

func costlyCreate(rq *request) bool {
	return largeBody(rq) || rq.server.engine.Registry.RecallsMuch(rq.tenant())
}

func largeSettings(rq *request) bool {
	m, err := rq.server.engine.Registry.Model(rq.tenant(), rq.param())
	return err == nil && catalogue.SettingsBytes(m)+len(m.Metrics) > keepBytes
}

func moreThanStatus(rq *request) bool {
	var fields map[string]json.RawMessage
	return largeBody(rq) || largeSettings(rq) || json.Unmarshal(rq.body, &fields) != nil || len(fields) != 1 || fields["status"] == nil
}
