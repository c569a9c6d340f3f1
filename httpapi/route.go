package httpapi

import (
	"fmt"
	"strings"
	"time"
)

// handler answers one request; what it returns becomes the error envelope.
type handler func(rq *request) error

// route is one line of the table that the router, the authorisation, the
// limits, the metrics and the documentation's test are made from.
type route struct {
	method, path string
	access       access
	handle       handler
	class        Class         // for rate limits; empty: never limited
	write        bool          // changes state: Idempotency-Key in, X-Applied-Index out
	ranks        bool          // an Idempotency-Key gives the decision its id
	decides      bool          // its answer counts as shown to a customer, so the client must still wait for it
	secret       bool          // answers with a secret: only the API key that sent an Idempotency-Key may repeat it
	tenantless   bool          // the operator needs no X-Tenant-Id
	open         bool          // needs no key for an optimization that says so
	strong       bool          // honours ?consistency=strong
	maxBody      int           // bytes; 0: Config.MaxBody
	bodyTime     time.Duration // for the body to arrive in; 0: Config.ReadTimeout
	ndjson       bool          // also reads NDJSON, as a stream
	binary       bool          // reads bytes instead of JSON
	resumes      bool          // a stream that goes on behind Last-Event-ID
	// idle routes are for probes and scrapers: they carry no state of the log,
	// so X-Min-Index and X-Stale do not concern them.
	idle bool

	// the body of scoped routes says what they are about: the handler, or the
	// engine, holds it against what the key is limited to.
	scoped bool
	// bulk: the body has many outcomes. It is read as a whole, unless the backlog of the
	// tenant is full.
	bulk bool
	// waits: a read that waits for other nodes, or in a queue of its own. It takes no turn,
	// as it would hold up the others while it does nothing.
	waits bool
	// hasState says whether a request may ask for a large state of a model. It then waits for
	// one of the few turns for states, and for no turn of reads. nil: never.
	hasState func(*request) bool
	// rebuilds says whether a request may load or copy a model's state in the log, which all writes wait
	// for, or read the history. A tenant has one at a time. nil: never.
	rebuilds func(*request) bool
	// serial: a small request that may cost much. A tenant has one of all these at a time.
	serial bool

	v2           bool // has the envelope of the second version
	ofrep        bool // has that of the OpenFeature Remote Evaluation Protocol
	model        bool // the path's parameter names a model, by its id or its key
	experiment   bool // it names an experiment, in the same ways
	family       bool // it names a family
	optimization bool // it is the id of an optimization
	metrics      *routeMetrics
}

// bindRoutes checks the table and completes it.
func bindRoutes(routes []*route, m *metrics) error {
	met := make(map[string]bool)
	for _, rt := range routes {
		name := rt.method + " " + rt.path
		switch {
		case rt.access == undeclared:
			return fmt.Errorf("httpapi: route %s declares no role", name)
		case rt.handle == nil:
			return fmt.Errorf("httpapi: route %s has no handler", name)
		case met[name]:
			return fmt.Errorf("httpapi: route %s is duplicated", name)
		case rt.class == "" && rt.access != public:
			return fmt.Errorf("httpapi: route %s has no class for rate limits", name)
		case strings.Count(rt.path, "{") > 1:
			return fmt.Errorf("httpapi: route %s has more than one parameter", name)
		case rt.class != "" && !rt.class.valid():
			return fmt.Errorf("httpapi: route %s has the unknown class %q", name, rt.class)
		}
		met[name] = true
		rt.v2 = isV2(rt.path)
		rt.model = strings.HasPrefix(rt.path, "/api/v1/algorithm-models/{id}") || strings.HasPrefix(rt.path, "/api/v1/models/{id}")
		rt.experiment = strings.HasPrefix(rt.path, "/api/v1/experiments/{id}")
		rt.family = strings.HasPrefix(rt.path, "/api/v1/families/{family}")
		rt.optimization = strings.HasPrefix(rt.path, prefixV2+"/optimizations/{id}")
		rt.metrics = m.route(rt.method, rt.path)
	}
	return nil
}

// readsState reports whether a route depends on this node's copy of the tenants' state. The routes
// of operators and the status of the cluster are needed at any time.
func (rt *route) readsState() bool {
	return rt.access != public && rt.access != operator && !(rt.tenantless && rt.waits)
}
