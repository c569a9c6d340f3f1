package httpapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/certificate"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// serverName is the Server header of every answer.
const serverName = "praetor"

// gate is what the server itself, apart from the handlers, asks of the engine.
type gate interface {
	Authenticate(raw []byte) (core.Principal, bool)
	Holds(p *core.Principal) bool
	TenantExists(id string) bool
	SandboxOf(id string) string
	Ready() error       // it knows a leader, and all that was committed when it started
	TakesWrites() error // also from clients
	Serving() error     // to score
	Stale() bool
	AppliedIndex() uint64
	Lead() uint64 // of the indexes in headers over the log's
	WaitApplied(ctx context.Context, index uint64) error
	Barrier(ctx context.Context) error
}

// Server serves the API. It is made by New, started once by Serve, and ended
// by Shutdown; all methods may be called from any goroutine.
type Server struct {
	cfg          Config
	opened       atomic.Bool // there are gate and engine
	openedAt     time.Time
	caughtUp     atomic.Bool    // the node was ready for scores once
	gate         gate           // nil until opened
	engine       *engine.Engine // nil until opened
	log          zerolog.Logger
	gatherer     prometheus.Gatherer
	metrics      *metrics
	load         *load
	bodies       *bodyBudget
	answers      *bodyBudget
	stateTurns   *turns
	rebuildTurns *turns
	reportTurns  *turns
	ingestTurns  *turns
	serialTurns  *turns
	resultTurns  *turns
	turns        *turns
	tls          *tls.Config         // nil: none
	certificates *certificate.Source // nil: none
	limiters     map[Class]*limiter
	now          func() time.Time // this node's clock; see clusterTime
	decisionTime func() engine.Moment

	fast      *fasthttp.Server
	router    router
	requests  sync.Pool       // of *request
	base      context.Context // of all requests; ends when Shutdown stops waiting
	cancel    context.CancelFunc
	draining  atomic.Bool
	drained   chan struct{} // closed by endStreams
	ending    sync.Once
	streams   *eventStreams
	batches   *openStreams
	recheck   time.Duration  // between two looks whether a stream of rows may go on
	strangers zerolog.Logger // a few lines a minute, however many requests cause them

	mu        sync.Mutex
	operators []*http.Server // for operators: the profiler, the metrics
	listener  net.Listener   // nil until Serve
	shut      bool           // Shutdown was called
}

// New makes a server of the engine. Without one it answers probes and scrapers
// alone, until Open. Its series are registered with reg, and /metrics shows all of
// reg. An error names everything wrong with cfg, or the first fault of the route
// table.
func New(cfg Config, eng *engine.Engine, log zerolog.Logger, reg *prometheus.Registry) (*Server, error) {
	s, err := newServer(cfg, nil, log, reg)
	if err != nil {
		return nil, err
	}
	if eng != nil {
		s.Open(eng)
	}
	doc, err := loadDocument()
	if err != nil {
		return nil, err
	}
	if err := s.mount(s.routes(doc)); err != nil {
		return nil, err
	}
	return s, nil
}

// Open has the server answer everything, from this engine. It may be called once,
// also while the server serves.
func (s *Server) Open(eng *engine.Engine) {
	s.engine, s.decisionTime = eng, eng.DecisionTime
	s.open(eng.Access)
}

func (s *Server) open(g gate) {
	s.gate, s.openedAt = g, s.now()
	s.opened.Store(true)
}

// leaderSearch is how long a node that has started looks for a leader before it scores without one.
const leaderSearch = 5 * time.Second

// checkCaughtUp refuses while the node has not been ready since its start. It has the state of its
// last snapshot then: without newer models, and with keys that were revoked since. A node that
// cannot catch up answers only scores from that state, as stale.
func (s *Server) checkCaughtUp(rt *route) error {
	if s.caughtUp.Load() {
		return nil
	}
	err := s.gate.Serving()
	switch {
	case err == nil:
		s.caughtUp.Store(true)
	case rt.class != ClassScore || !s.gate.Stale() || s.now().Sub(s.openedAt) < leaderSearch:
		s.metrics.reject(rejectEarly)
		return decision.Errorf(decision.KindUnavailable, "the node is starting: %s", asError(err).Msg)
	}
	return nil
}

// clusterTime is the time of outcomes, events and reports: this node's clock, unless most nodes have
// another time.
func (s *Server) clusterTime() decision.Time {
	if s.engine.Node.ClockWrong() {
		return decision.Time(s.engine.Node.Now())
	}
	return decision.TimeOf(s.now())
}

// Certificates are those of the API; nil: it has none.
func (s *Server) Certificates() *certificate.Source { return s.certificates }

// newServer makes a server without routes; without a gate it is not open.
func newServer(cfg Config, g gate, log zerolog.Logger, reg *prometheus.Registry) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("httpapi: %w", err)
	}
	bodies, answers := &bodyBudget{most: cfg.BodyMemory}, &bodyBudget{most: cfg.BodyMemory}
	m, err := newMetrics(reg, bodies, answers)
	if err != nil {
		return nil, fmt.Errorf("httpapi: %w", err)
	}
	s := &Server{
		cfg: cfg, log: log, gatherer: reg, metrics: m, load: newLoad(m.seconds), bodies: bodies, now: time.Now,
		answers: answers, turns: newReadTurns(cfg.BodyMemory), stateTurns: newStateTurns(cfg.BodyMemory), rebuildTurns: newRebuildTurns(), reportTurns: newReportTurns(),
		serialTurns: newSerialTurns(), ingestTurns: newIngestTurns(), resultTurns: newResultTurns(),
		limiters: make(map[Class]*limiter), drained: make(chan struct{}),
		streams: newEventStreams(cfg.MaxEventStreams), recheck: time.Second,
		batches:   &openStreams{of: "scores", most: maxBatchStreams, byTenant: map[string]int{}},
		strangers: log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute}),
	}
	for class, l := range cfg.RateLimits {
		s.limiters[class] = newLimiter(class, l)
	}
	if cfg.CertFile != "" {
		if s.certificates, err = certificate.Open(certificate.Files{Cert: cfg.CertFile, Key: cfg.KeyFile}, log); err != nil {
			return nil, fmt.Errorf("httpapi: TLS certificate: %w", err)
		}
		current := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return &s.certificates.Current().Certificate, nil
		}
		s.tls = &tls.Config{GetCertificate: current, MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}}
	}
	if g != nil {
		s.open(g)
	}
	s.requests.New = func() any { return &request{rng: s.newRand()} }
	s.base, s.cancel = context.WithCancel(context.Background())
	s.fast = &fasthttp.Server{
		Handler: s.handle, ErrorHandler: s.refuseMalformed, Name: serverName,
		ReadTimeout: cfg.ReadTimeout, WriteTimeout: cfg.WriteTimeout, IdleTimeout: cfg.IdleTimeout,
		ReadBufferSize: cfg.MaxHeaderBytes, MaxRequestBodySize: cfg.MaxBody,
		WriteBufferSize: 8 << 10, // a ranking of 100 offers leaves in one system call
		// The listener counts connections; one more worker than it admits.
		Concurrency: cfg.MaxConns + 1,
		// Bodies are read by the handlers (see bodyReader), never by the server.
		StreamRequestBody: true, DisablePreParseMultipartForm: true,
		CloseOnShutdown: true, NoDefaultContentType: true, SecureErrorLogMessage: true,
		Logger: fastLogger{log},
	}
	return s, nil
}

// mount makes the router from the table.
func (s *Server) mount(routes []*route) error {
	if err := bindRoutes(routes, s.metrics); err != nil {
		return err
	}
	s.router = router{fixed: make(map[string]*place)}
	for _, rt := range routes {
		at := s.router.at(rt.path)
		at.add(rt.method, s.serve(rt))
		at.idle = rt.idle
	}
	return s.mountConsole()
}

// Serve serves the connections of ln, which it owns and wraps in TLS where that
// is configured, until Shutdown. It refuses a listener that is reachable from
// elsewhere without TLS, unless the configuration says Insecure.
func (s *Server) Serve(ln net.Listener) error {
	if addr, ok := ln.Addr().(*net.TCPAddr); ok && s.tls == nil && !s.cfg.Insecure && !addr.IP.IsLoopback() {
		_ = ln.Close()
		return fmt.Errorf("httpapi: refusing to listen on %s without TLS: it is not loopback", addr)
	}
	s.mu.Lock()
	shut := s.shut
	s.listener = ln
	s.mu.Unlock()
	if shut {
		_ = ln.Close()
		return nil
	}
	if err := s.serveOperators(); err != nil {
		_ = ln.Close()
		return err
	}
	ln = newLimitListener(ln, &s.cfg, s.tls == nil, s.metrics, s.log)
	if s.tls != nil {
		ln = tls.NewListener(ln, s.tls)
	}
	err := s.fast.Serve(ln)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil && !s.shut {
		return fmt.Errorf("httpapi: %w", err)
	}
	return nil
}

// serveOperators starts the listeners for operators: the profiler's and the metrics', which
// may be one.
func (s *Server) serveOperators() error {
	handlers := map[string]*http.ServeMux{}
	if s.cfg.AdminAddr != "" {
		handlers[s.cfg.AdminAddr] = profiler()
	}
	if addr := s.cfg.MetricsAddr; addr != "" {
		if handlers[addr] == nil {
			handlers[addr] = http.NewServeMux()
		}
		handlers[addr].HandleFunc("GET /metrics", s.serveMetrics)
	}
	for addr, handler := range handlers {
		ln, err := net.Listen("tcp", addr)
		if err != nil {
			return fmt.Errorf("httpapi: profiler or metrics: %w", err)
		}
		server := &http.Server{Handler: handler, ReadHeaderTimeout: s.cfg.ReadTimeout, IdleTimeout: s.cfg.IdleTimeout}
		s.mu.Lock()
		s.operators = append(s.operators, server)
		s.mu.Unlock()
		s.log.Info().Stringer("addr", ln.Addr()).Bool("profiler", addr == s.cfg.AdminAddr).Bool("metrics", addr == s.cfg.MetricsAddr).Msg("listening for operators")
		go func() {
			if err := server.Serve(ln); !errors.Is(err, http.ErrServerClosed) {
				s.log.Error().Err(err).Msg("the profiler or the metrics stopped")
			}
		}()
	}
	return nil
}

// profiler serves net/http/pprof, and nothing else.
func profiler() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return mux
}

// Drain turns readiness off, so that a balancer stops sending. Requests are served
// as before, each the last of its connection, so that clients look for another node.
func (s *Server) Drain() { s.draining.Store(true) }

// endStreams ends the streams of events.
func (s *Server) endStreams() { s.ending.Do(func() { close(s.drained) }) }

// Shutdown turns readiness off, stops listening, finishes the requests in
// flight and returns. When ctx ends first, it cancels what still runs and
// returns ctx's error.
func (s *Server) Shutdown(ctx context.Context) error {
	s.Drain()
	s.endStreams()
	defer s.cancel()
	s.mu.Lock()
	operators, ln := s.operators, s.listener
	s.shut = true
	s.mu.Unlock()
	err := s.fast.ShutdownWithContext(ctx)
	if ln != nil {
		_ = ln.Close() // fasthttp closes it too, unless it was just about to serve
	}
	for _, server := range operators {
		err = errors.Join(err, server.Shutdown(ctx))
	}
	return err
}

// refuseMalformed answers what the server could not read as a request; the
// connection is closed after it.
func (s *Server) refuseMalformed(ctx *fasthttp.RequestCtx, err error) {
	var small *fasthttp.ErrSmallBuffer
	var ne net.Error
	e := &decision.Error{Kind: decision.KindBadRequest, Msg: "the request is not well-formed HTTP", Err: err}
	switch {
	case errors.As(err, &small):
		e.Kind = decision.KindHeaderTooLarge
		e.Msg = fmt.Sprintf("the header is larger than the %d bytes permitted", s.cfg.MaxHeaderBytes)
	case errors.As(err, &ne) && ne.Timeout():
		e.Kind, e.Msg = decision.KindRequestTimeout, "the request did not arrive in time"
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		e = asError(errTooLarge(s.cfg.MaxBody))
	}
	s.refuse(ctx, e, rejectParse)
}

// refuse answers a request that has no route of its own.
func (s *Server) refuse(ctx *fasthttp.RequestCtx, e *decision.Error, reason string) {
	s.metrics.reject(reason)
	id := string(ctx.Request.Header.Peek("X-Request-Id"))
	if !saneRequestID([]byte(id)) {
		id = requestIDs.next()
	}
	ctx.Response.Reset()
	ctx.Response.SetStatusCode(answerOf(e.Kind).status)
	ctx.Response.Header.SetContentType(mediaJSON)
	ctx.Response.Header.Set("X-Request-Id", id)
	if isV2(string(ctx.Path())) {
		ctx.Response.SetBody(appendErrorV2(nil, e, id))
		return
	}
	ctx.Response.SetBody(appendError(nil, e, id, ""))
}

// handle is every request's entrance: it refuses what must not reach the
// router.
func (s *Server) handle(ctx *fasthttp.RequestCtx) {
	h := &ctx.Request.Header
	if err := checkFraming(h.RawHeaders()); err != nil {
		s.refuse(ctx, asError(err), rejectParse)
		ctx.SetConnectionClose()
		return
	}
	if err := checkTarget(h.RequestURI()); err != nil {
		s.refuse(ctx, asError(err), rejectPath)
		s.drainBody(ctx)
		return
	}
	serve, param, at := s.router.find(alias(h.Method()), alias(ctx.URI().PathOriginal()))
	switch {
	case !s.opened.Load() && (at == nil || !at.idle):
		s.refuse(ctx, decision.Errorf(decision.KindUnavailable, "the node is starting; GET /healthz says how far it is"), rejectEarly)
		ctx.Response.Header.Set("Retry-After", "1")
	case serve != nil:
		serve(ctx, param)
		return
	case at == nil:
		s.refuse(ctx, decision.Errorf(decision.KindNotFound, "no route %s", clip(string(ctx.Path()))), rejectPath)
	case !s.preflight(ctx):
		s.refuse(ctx, decision.Errorf(decision.KindMethodNotAllowed, "method %s is not for this path, want %s", clip(string(ctx.Method())), at.allow), rejectPath)
		ctx.Response.Header.Set("Allow", at.allow)
	}
	s.drainBody(ctx)
}

// drainBody leaves the connection behind the request's body, or closes it.
func (s *Server) drainBody(ctx *fasthttp.RequestCtx) {
	body := s.newBodyReader(ctx)
	if !body.done && !body.drain(ctx.Conn(), make([]byte, firstRead)) {
		giveUpBody(ctx)
	}
}

// fastLogger passes fasthttp's own complaints on.
type fastLogger struct{ log zerolog.Logger }

// Printf logs one complaint.
func (l fastLogger) Printf(format string, args ...any) {
	l.log.Debug().Str("component", "http").Msgf(format, args...)
}
