// Package trace passes the trace of a request (W3C Trace Context) on to the calls that it
// causes, and exports spans by OpenTelemetry's protocol, OTLP over HTTP, where that is
// configured. Without a trace nothing here allocates.
package trace

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	otel "go.opentelemetry.io/otel/trace"
)

// Config says where spans go and how many.
type Config struct {
	Endpoint string // base URL of the collector, such as http://127.0.0.1:4318
	// Share is how many of the requests that come without a trace begin one. Those that
	// come with one follow its flag.
	Share         float64
	Node, Version string
}

// maxTraced is how many requests of this node are traced in a second: a caller that traces
// everything must not cost the scores their speed.
const maxTraced = 200

const library = "github.com/praetor-engine/praetor"

// Tracer makes the spans of requests. A nil one makes none.
type Tracer struct {
	provider *sdk.TracerProvider
	tracer   otel.Tracer
	share    float64
	now      func() time.Time
	second   atomic.Int64 // that traced counts
	traced   atomic.Int64
}

// New returns a tracer that exports in the background; Close it in the end. The variables
// OTEL_EXPORTER_OTLP_HEADERS, _TIMEOUT, _COMPRESSION and _CERTIFICATE, OTEL_SERVICE_NAME,
// OTEL_RESOURCE_ATTRIBUTES and OTEL_BSP_… hold as in every program with OpenTelemetry.
func New(c Config, log zerolog.Logger) (*Tracer, error) {
	u, err := url.Parse(c.Endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, fmt.Errorf("trace endpoint: must be a URL such as http://127.0.0.1:4318, got %q", c.Endpoint)
	}
	if !(c.Share >= 0 && c.Share <= 1) {
		return nil, fmt.Errorf("trace share: must be from 0 to 1, got %v", c.Share)
	}
	to, err := newCollector(u)
	if err != nil {
		return nil, err
	}
	exporter, err := otlptrace.New(context.Background(), to)
	if err != nil {
		return nil, fmt.Errorf("trace endpoint: %w", err)
	}
	about, err := resource.New(context.Background(),
		resource.WithAttributes(attribute.String("service.name", "praetor"), attribute.String("service.version", c.Version), attribute.String("service.instance.id", c.Node)),
		resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	t := &Tracer{share: c.Share, now: time.Now}
	t.provider = sdk.NewTracerProvider(sdk.WithResource(about), sdk.WithSampler(sdk.AlwaysSample()), sdk.WithBatcher(logged{exporter, log}))
	t.tracer = t.provider.Tracer(library)
	return t, nil
}

// logged logs what cannot be exported; the spans are lost.
type logged struct {
	sdk.SpanExporter
	log zerolog.Logger
}

// ExportSpans exports one batch.
func (e logged) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	if err := e.SpanExporter.ExportSpans(ctx, spans); err != nil && !errors.Is(err, context.Canceled) {
		e.log.Warn().Err(err).Int("spans", len(spans)).Msg("traces could not be exported; is the collector at --trace-endpoint up?")
	}
	return nil
}

// Close exports what is left.
func (t *Tracer) Close(ctx context.Context) error {
	if t == nil {
		return nil
	}
	return t.provider.Shutdown(ctx)
}

// Parent returns a context with the trace that a request came with. Headers that are not
// well-formed count as none.
func Parent(ctx context.Context, traceparent, tracestate string) context.Context {
	return propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{"traceparent": traceparent, "tracestate": tracestate})
}

// Carry returns ctx with the trace of another context, for work that outlives a request.
func Carry(ctx, from context.Context) context.Context {
	if s := otel.SpanContextFromContext(from); s.IsValid() {
		return otel.ContextWithRemoteSpanContext(ctx, s)
	}
	return ctx
}

// ID returns the id of the trace, empty without one.
func ID(ctx context.Context) string {
	if s := otel.SpanContextFromContext(ctx); s.HasTraceID() {
		return s.TraceID().String()
	}
	return ""
}

// Span is that of a request; nil: it is not traced.
type Span struct{ span otel.Span }

// Request begins the span of a request where it is to be traced: its trace says so, or it
// has none and is chosen.
func (t *Tracer) Request(ctx context.Context, method, route string) (context.Context, *Span) {
	if t == nil {
		return ctx, nil
	}
	if parent := otel.SpanContextFromContext(ctx); parent.IsValid() && !parent.IsSampled() || !parent.IsValid() && rand.Float64() >= t.share {
		return ctx, nil
	}
	now := t.now().Unix()
	if t.second.Swap(now) != now {
		t.traced.Store(0)
	}
	if t.traced.Add(1) > maxTraced {
		return ctx, nil
	}
	ctx, span := t.tracer.Start(ctx, method+" "+route, otel.WithSpanKind(otel.SpanKindServer),
		otel.WithAttributes(attribute.String("http.request.method", method), attribute.String("http.route", route)))
	return ctx, &Span{span}
}

// End ends the span of a request with its result.
func (s *Span) End(status int, requestID, tenant string) {
	if s == nil {
		return
	}
	s.span.SetAttributes(attribute.Int("http.response.status_code", status),
		attribute.String("praetor.request_id", strings.Clone(requestID)), attribute.String("praetor.tenant", strings.Clone(tenant)))
	if status >= http.StatusInternalServerError {
		s.span.SetStatus(codes.Error, "")
	}
	s.span.End()
}

// Step begins a part of a traced request; end ends it.
func Step(ctx context.Context, name string) (end func(error)) {
	parent := otel.SpanFromContext(ctx)
	if !parent.IsRecording() {
		return nothing
	}
	_, span := parent.TracerProvider().Tracer(library).Start(ctx, name)
	return ending(span)
}

// Call puts the trace into the header of an outbound call, and begins its span where the
// request is traced; end ends it.
func Call(req *http.Request) (end func(error)) {
	ctx, end := req.Context(), nothing
	if parent := otel.SpanFromContext(ctx); parent.IsRecording() {
		var span otel.Span
		ctx, span = parent.TracerProvider().Tracer(library).Start(ctx, req.Method, otel.WithSpanKind(otel.SpanKindClient),
			otel.WithAttributes(attribute.String("http.request.method", req.Method), attribute.String("server.address", req.URL.Hostname())))
		end = ending(span)
	}
	propagation.TraceContext{}.Inject(ctx, propagation.HeaderCarrier(req.Header))
	return end
}

func nothing(error) {}

func ending(span otel.Span) func(error) {
	return func(err error) {
		if call, ok := errors.AsType[*url.Error](err); ok { // a URL may have a secret
			err = call.Err
		}
		if err != nil {
			span.SetStatus(codes.Error, err.Error())
		}
		span.End()
	}
}
