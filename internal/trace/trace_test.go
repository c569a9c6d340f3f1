package trace

import (
	"compress/gzip"
	"context"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	wire "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

const (
	traceID = "4bf92f3577b34da6a3ce929d0e0e4736"
	parent  = "00-" + traceID + "-00f067aa0ba902b7-"
)

// stub is a collector that remembers the spans.
type stub struct {
	*httptest.Server
	mu       sync.Mutex
	spans    []*wire.Span
	resource string
}

func startStub(t *testing.T) *stub {
	s := &stub{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/otel/v1/traces" {
			t.Errorf("exported to %s, want /otel/v1/traces", r.URL.Path)
		}
		body := io.Reader(r.Body)
		if r.Header.Get("Content-Encoding") == "gzip" {
			body, _ = gzip.NewReader(r.Body)
		}
		b, err := io.ReadAll(body)
		var batch wire.TracesData
		if err = errors.Join(err, proto.Unmarshal(b, &batch)); err != nil {
			t.Errorf("exported %d bytes that are no batch: %v", len(b), err)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, r := range batch.ResourceSpans {
			s.resource = r.Resource.String()
			for _, scope := range r.ScopeSpans {
				s.spans = append(s.spans, scope.Spans...)
			}
		}
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *stub) tracer(t *testing.T, share float64) *Tracer {
	t.Helper()
	tracer, err := New(Config{Endpoint: s.URL + "/otel", Share: share, Node: "n1", Version: "v9"}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	return tracer
}

// A request that comes with a trace is exported with the calls that it causes, and these
// carry the trace.
func TestExport(t *testing.T) {
	s := startStub(t)
	tracer := s.tracer(t, 0)
	ctx, span := tracer.Request(Parent(t.Context(), parent+"01", "a=b"), "POST", "/score/{id}")
	if ID(ctx) != traceID {
		t.Errorf("ID() = %q, want %s", ID(ctx), traceID)
	}
	Step(ctx, "log")(errors.New("no quorum"))
	req, err := http.NewRequestWithContext(Carry(ctx, ctx), http.MethodPost, "http://scorer.example/x", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req = req.WithContext(ctx)
	Call(req)(&url.Error{Op: "Post", URL: "http://scorer.example/x?token=secret", Err: io.EOF})
	span.End(503, "req-1", "acme")
	if err := tracer.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(s.spans) != 3 {
		t.Fatalf("exported %v, want 3 spans", s.spans)
	}
	step, call, server := s.spans[0], s.spans[1], s.spans[2]
	if server.Name != "POST /score/{id}" || server.Kind != wire.Span_SPAN_KIND_SERVER || server.Status.Code != wire.Status_STATUS_CODE_ERROR || !strings.Contains(server.String(), "acme") {
		t.Errorf("the request's span: %v", server)
	}
	if call.Status.Message != "EOF" {
		t.Errorf("the call failed with %q, want the cause without the URL", call.Status.Message)
	}
	if step.Status.Message != "no quorum" || !slices.Equal(step.ParentSpanId, server.SpanId) || !slices.Equal(call.ParentSpanId, server.SpanId) {
		t.Errorf("the parts are %v and %v, want them within the request's", step, call)
	}
	if got := req.Header.Get("Traceparent"); !strings.HasPrefix(got, "00-"+traceID+"-") || strings.HasPrefix(got, parent) || !strings.HasSuffix(got, "-01") || req.Header.Get("Tracestate") != "a=b" {
		t.Errorf("the call carries %v, want the trace with the call's own span", req.Header)
	}
	if !strings.Contains(s.resource, "praetor") || !strings.Contains(s.resource, "n1") || !strings.Contains(s.resource, "v9") {
		t.Errorf("resource %s", s.resource)
	}
}

// Without an export a trace is passed on as it came.
func TestPassedOn(t *testing.T) {
	var none *Tracer
	ctx, span := none.Request(Parent(context.Background(), parent+"00", ""), "POST", "/")
	span.End(200, "", "")
	req, err := http.NewRequestWithContext(Carry(context.Background(), ctx), http.MethodPost, "http://x", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	Call(req)(nil)
	if got := req.Header.Get("Traceparent"); got != parent+"00" {
		t.Errorf("got %q, want %q", got, parent+"00")
	}
	for _, bad := range []string{"", "x", parent, parent + "0", "00-" + strings.Repeat("0", 32) + "-00f067aa0ba902b7-01", strings.ToUpper(parent) + "01"} {
		if id := ID(Parent(context.Background(), bad, "")); id != "" {
			t.Errorf("%q is taken for trace %s", bad, id)
		}
	}
}

func TestChoice(t *testing.T) {
	s := startStub(t)
	count := func(tracer *Tracer, traceparent string, n int) (traced int) {
		for range n {
			ctx := context.Background()
			if traceparent != "" {
				ctx = Parent(ctx, traceparent, "")
			}
			if _, span := tracer.Request(ctx, "GET", "/"); span != nil {
				span.End(200, "", "")
				traced++
			}
		}
		return traced
	}
	tracer := s.tracer(t, 0)
	defer tracer.Close(context.Background())
	if n := count(tracer, "", 100); n != 0 {
		t.Errorf("a share of 0 traces %d", n)
	}
	if n := count(tracer, parent+"00", 100); n != 0 {
		t.Errorf("%d are traced whose trace says no", n)
	}
	if n := count(tracer, parent+"01", 10); n != 10 {
		t.Errorf("%d of 10 are traced whose trace says yes", n)
	}
	all := s.tracer(t, 1)
	defer all.Close(context.Background())
	for second := range 2 {
		all.now = func() time.Time { return time.Unix(int64(second+1), 0) }
		if n := count(all, parent+"01", 2*maxTraced); n != maxTraced {
			t.Errorf("%d requests are traced in a second, want %d at most", n, maxTraced)
		}
	}
}

// Who does not trace pays nothing.
func TestNoTraceNoAllocations(t *testing.T) {
	var none *Tracer
	s := startStub(t)
	unchosen := s.tracer(t, 0)
	defer unchosen.Close(context.Background())
	ctx := context.Background()
	for name, tracer := range map[string]*Tracer{"off": none, "not chosen": unchosen} {
		if n := testing.AllocsPerRun(100, func() {
			ctx, span := tracer.Request(ctx, "POST", "/score")
			Step(ctx, "log")(nil)
			span.End(200, "", "")
		}); n != 0 {
			t.Errorf("%s: %v allocations, want 0", name, n)
		}
	}
}

func TestRefusedConfig(t *testing.T) {
	for _, c := range []Config{{Endpoint: "collector:4317"}, {Endpoint: "grpc://x"}, {Endpoint: "http://"}, {Endpoint: "http://x", Share: 2}} {
		if _, err := New(c, zerolog.Nop()); err == nil {
			t.Errorf("%+v is taken", c)
		}
	}
}

// The collector gets what the environment says, and a batch again that it was too busy for.
func TestCollectorsEnvironment(t *testing.T) {
	var requests []http.Header
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		zipped, err := gzip.NewReader(r.Body)
		if err != nil {
			t.Errorf("the batch is not compressed: %v", err)
			return
		}
		b, err := io.ReadAll(zipped)
		var batch wire.TracesData
		if err = errors.Join(err, proto.Unmarshal(b, &batch)); err != nil || len(batch.ResourceSpans) != 1 {
			t.Errorf("got %v, %v, want a batch", &batch, err)
		}
		if requests = append(requests, r.Header); len(requests) == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer s.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	endpoint, err := url.Parse(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "x-a=1, x-b=b%20c")
	t.Setenv("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip")
	t.Setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", ca)
	t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "1")
	t.Setenv("OTEL_EXPORTER_OTLP_TRACES_TIMEOUT", "60000")
	c, err := newCollector(endpoint)
	if err != nil {
		t.Fatal(err)
	}
	c.pause = time.Millisecond
	if err := c.UploadTraces(t.Context(), []*wire.ResourceSpans{{}}); err != nil || c.client.Timeout != time.Minute {
		t.Errorf("UploadTraces() = %v with a time-out of %v, want it sent within a minute", err, c.client.Timeout)
	}
	if err := c.Stop(t.Context()); err != nil {
		t.Error(err)
	}
	if len(requests) != 2 || requests[1].Get("X-A") != "1" || requests[1].Get("X-B") != "b c" {
		t.Errorf("got %v, want two attempts with both headers", requests)
	}
	for name, value := range map[string]string{"HEADERS": "a=%", "TIMEOUT": "10s", "COMPRESSION": "zstd", "CERTIFICATE": "/absent", "CLIENT_KEY": "/absent"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("OTEL_EXPORTER_OTLP_TRACES_"+name, value)
			if _, err := newCollector(endpoint); err == nil || !strings.Contains(err.Error(), "OTEL_EXPORTER_OTLP_") {
				t.Errorf("%s=%s: got %v, want it refused by name", name, value, err)
			}
		})
	}
}

// The id of a trace goes into the log: it has hexadecimal digits alone.
func FuzzParent(f *testing.F) {
	f.Add("00-0123456789abcdef0123456789abcdef-0123456789abcdef-01", "shop=1,bank=2")
	f.Fuzz(func(t *testing.T, parent, state string) {
		if id := ID(Parent(t.Context(), parent, state)); strings.Trim(id, "0123456789abcdef") != "" || !strings.Contains(parent, id) {
			t.Errorf("ID() of %q = %q", parent, id)
		}
	})
}
