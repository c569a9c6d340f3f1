package httpapi

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/praetor-engine/praetor/internal/engine/core"

	"github.com/rs/zerolog"
)

// Two readers of one byte stream must not see different requests in it.
func TestSmuggling(t *testing.T) {
	ts := startServer(t, nil, testRoutes)
	const head = "POST /echo HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer viewer@t1\r\nContent-Type: application/json\r\n"
	const second = "GET /admin HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer admin@t1\r\n\r\n"
	for _, tc := range []struct{ name, request string }{
		{"both", head + "Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" + second},
		{"both, other order", head + "Transfer-Encoding: chunked\r\nContent-Length: 4\r\n\r\n0\r\n\r\n" + second},
		{"both, other case", head + "content-length: 4\r\ntransfer-ENCODING: chunked\r\n\r\n0\r\n\r\n" + second},
		{"two lengths", head + "Content-Length: 2\r\nContent-Length: 3\r\n\r\n{}" + second},
		{"two equal lengths", head + "Content-Length: 2\r\nContent-Length: 2\r\n\r\n{}" + second},
		{"two codings", head + "Transfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n0\r\n\r\n" + second},
		{"other coding", head + "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n" + second},
		{"space before the colon", head + "Content-Length : 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" + second},
		{"length list", head + "Content-Length: 2, 2\r\n\r\n{}" + second},
		{"negative length", head + "Content-Length: -2\r\n\r\n{}" + second},
	} {
		got := ts.raw(tc.request)
		if !strings.HasPrefix(got, "HTTP/1.1 400 ") || strings.Count(got, "HTTP/1.1 ") != 1 {
			t.Errorf("%s: got %q, want one 400", tc.name, got)
		}
	}
	// What is not read of one request is not taken for the next one.
	got := ts.raw("GET /nothing HTTP/1.1\r\nHost: x\r\nContent-Length: " + fmt.Sprint(len(second)) + "\r\n\r\n" + second +
		"GET /public HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
	if strings.Count(got, "HTTP/1.1 ") != 2 || !strings.Contains(got, "HTTP/1.1 200") || strings.Contains(got, "t1") {
		t.Errorf("body of a refused GET: got %q", got)
	}
}

func TestTargets(t *testing.T) {
	ts := startServer(t, nil, testRoutes)
	for _, tc := range []struct {
		target string
		want   int
	}{
		{"/items/../admin", 400}, {"/items/..", 400}, {"/items/.", 400}, {"//items", 400}, {"/items//", 400}, {"/items//x", 400},
		{"/items/%2e%2e/admin", 400}, {"/items/.%2E", 400}, {"/items/a%2fb", 400}, {"/items/a%2Fb", 400}, {"/items/a%5cb", 400},
		{"/items/a%00", 400}, {"/items/a%0a", 400}, {"/items/a%", 400}, {"/items/a%zz", 400}, {"/items/a\\b", 400}, {"/items/\xff", 400},
		{"/items/a#b", 400}, {"http://x/admin", 400}, {"*", 400},
		{"/items/a..b", 200}, {"/items/a%20b", 200}, {"/items/%c3%a9", 200},
	} {
		got := ts.raw("GET " + tc.target + " HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer viewer@t1\r\nConnection: close\r\n\r\n")
		if !strings.HasPrefix(got, fmt.Sprintf("HTTP/1.1 %d ", tc.want)) {
			t.Errorf("%q: got %.120q, want %d", tc.target, got, tc.want)
		}
	}
	if b := ts.do(get, "/items/a%20b", "viewer@t1", "").body; !bytes.Contains(b, []byte(`"id":"a b"`)) {
		t.Errorf("got %s, want the parameter decoded", b)
	}
}

func TestHeaderTooLarge(t *testing.T) {
	ts := startServer(t, func(c *Config) { c.MaxHeaderBytes = 2048 }, testRoutes)
	got := ts.raw("GET /public HTTP/1.1\r\nHost: x\r\nX-Filler: " + strings.Repeat("f", 8192) + "\r\n\r\n")
	if !strings.HasPrefix(got, "HTTP/1.1 431 ") || !strings.Contains(got, "HEADER_TOO_LARGE") {
		t.Errorf("got %.200q, want 431 in our envelope", got)
	}
}

func TestSlowRequests(t *testing.T) {
	ts := startServer(t, func(c *Config) { c.ReadTimeout = 50 * time.Millisecond }, testRoutes)
	const head = "POST /echo HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer viewer@t1\r\nContent-Type: application/json\r\n"
	for name, request := range map[string]string{
		"header":             "GET /public HTTP/1.1\r\nHost: x\r\n",
		"body":               head + "Content-Length: 10\r\n\r\n{",
		"body beyond 8 KiB":  head + "Content-Length: 20000\r\n\r\n" + strings.Repeat(" ", 9000),
		"chunked":            head + "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n",
		"body of an unknown": strings.Replace(head, "viewer@t1", "nobody", 1) + "Content-Length: 20000\r\n\r\n" + strings.Repeat(" ", 9000),
	} {
		got := ts.raw(request)
		want := "HTTP/1.1 408 "
		if strings.HasPrefix(name, "body of") {
			want = "HTTP/1.1 401 "
		}
		if !strings.HasPrefix(got, want) || !strings.Contains(got, `"requestId"`) {
			t.Errorf("%s: got %q, want %s in our envelope", name, got, want)
		}
	}
}

// Announced lengths must not cost memory, whatever the route permits.
func TestAnnouncedBodies(t *testing.T) {
	ts := startServer(t, func(c *Config) { c.MaxConnsPerIP = 1000 }, testRoutes)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	const n = 200
	conns := make([]net.Conn, n)
	for i := range conns {
		c, err := net.Dial("tcp", ts.addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		fmt.Fprintf(c, "POST /import HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer admin@t1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
			4<<20, strings.Repeat(" ", firstRead+1))
		conns[i] = c
	}
	waitFor(t, func() bool {
		return strings.Contains(string(ts.do(get, "/metrics", "", "").body), fmt.Sprintf("praetor_http_in_flight_requests %d", n+1))
	})
	runtime.GC() // what was allocated while it waited
	runtime.ReadMemStats(&after)
	if got := int64(after.HeapAlloc) - int64(before.HeapAlloc); got > n*96<<10 {
		t.Errorf("%d connections that announced 4 MiB each hold %d KiB, want under 96 KiB each", n, got>>10)
	}
}

func TestBodies(t *testing.T) {
	ts := startServer(t, nil, testRoutes)
	body := strings.Repeat("x", 60<<10)
	for range 2 { // the connection is usable again after each
		if r := ts.do(post, "/echo", "viewer@t1", body); r.status != 200 || !strings.Contains(string(r.body), body) {
			t.Fatalf("got %d and %d bytes", r.status, len(r.body))
		}
		if r := ts.do(post, "/import", "admin@t1", strings.Repeat(" ", 2<<20)); r.status != 200 || !strings.Contains(string(r.body), fmt.Sprint(2<<20)) {
			t.Fatalf("the route's own bound: got %d %s", r.status, r.body)
		}
		if r := ts.do(post, "/echo", "viewer@t1", strings.Repeat("x", 300<<10)); r.status != 413 {
			t.Fatalf("got %d, want 413", r.status)
		}
	}
	const head = "POST /echo HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer viewer@t1\r\nContent-Type: application/json\r\nConnection: close\r\n"
	if got := ts.raw(head + "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"); !strings.Contains(got, `"body":"abcde"`) {
		t.Errorf("chunked: got %q", got)
	}
	chunks := strings.Repeat("1000\r\n"+strings.Repeat("x", 0x1000)+"\r\n", 40)
	if got := ts.raw(head + "Transfer-Encoding: chunked\r\n\r\n" + chunks + "0\r\n\r\n"); !strings.HasPrefix(got, "HTTP/1.1 413 ") {
		t.Errorf("chunked and too large: got %.100q", got)
	}
	if got := ts.raw(head + "Content-Length: 99999999999\r\n\r\n" + strings.Repeat(" ", firstRead)); !strings.HasPrefix(got, "HTTP/1.1 413 ") {
		t.Errorf("a huge announcement: got %.100q", got)
	}
	if got := ts.raw(head + "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n{}"); !strings.Contains(got, `"body":"{}"`) {
		t.Errorf("100-continue: got %q", got)
	}
}

func TestConnectionLimits(t *testing.T) {
	for _, tc := range []struct {
		name         string
		conns, perIP int
		status, code string
	}{
		{"all", 2, 10, "503", "UNAVAILABLE"},
		{"per IP", 10, 2, "429", "RATE_LIMITED"},
	} {
		ts := startServer(t, func(c *Config) { c.MaxConns, c.MaxConnsPerIP = tc.conns, tc.perIP }, testRoutes)
		var held []net.Conn
		for range 2 {
			c, err := net.Dial("tcp", ts.addr)
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprint(c, "GET /public HTTP/1.1\r\nHost: x\r\n\r\n")
			if _, err := bufio.NewReader(c).ReadString('\n'); err != nil {
				t.Fatal(err)
			}
			held = append(held, c)
		}
		c, err := net.Dial("tcp", ts.addr)
		if err != nil {
			t.Fatal(err)
		}
		_ = c.SetDeadline(time.Now().Add(patience))
		got, _ := io.ReadAll(c)
		c.Close()
		if !strings.HasPrefix(string(got), "HTTP/1.1 "+tc.status) || !strings.Contains(string(got), tc.code) {
			t.Errorf("%s: got %q, want %s", tc.name, got, tc.status)
		}
		for _, c := range held {
			c.Close()
		}
		waitFor(t, func() bool {
			got := ts.raw("GET /public HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
			return strings.HasPrefix(got, "HTTP/1.1 200 ")
		})
	}
}

// A client that sends its whole body before it reads gets the answer, not a reset.
func TestTooLargeIsAnsweredToWhoStillSends(t *testing.T) {
	ts := startServer(t, nil, testRoutes)
	const size = 16 << 20
	for _, path := range []string{"/echo", "/nowhere"} {
		got := ts.raw(fmt.Sprintf("POST %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer viewer@t1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n", path, size) + strings.Repeat(" ", size))
		if want := map[string]string{"/echo": "HTTP/1.1 413 ", "/nowhere": "HTTP/1.1 404 "}[path]; !strings.HasPrefix(got, want) {
			t.Errorf("POST %s with %d bytes: got %.60q, want %q", path, size, got, want)
		}
	}
}

// Bodies that are not finished take a bounded memory, which their end gives back. No key and
// no tenant gets all of it.
func TestUnfinishedBodiesAreBounded(t *testing.T) {
	ts := startServer(t, func(c *Config) { c.BodyMemory = 256 << 10 }, testRoutes)
	const size = 60 << 10
	begin := func(key string) net.Conn {
		conn, err := net.Dial("tcp", ts.addr)
		if err != nil {
			t.Fatal(err)
		}
		_, err = fmt.Fprintf(conn, "POST /echo HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", key, size, strings.Repeat(" ", size-2))
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	var open []net.Conn
	for i, c := range []struct{ key, refused, beyond string }{
		{key: "viewer@t1"},
		{"viewer@t1", "viewer@t1", "the key's share"},
		{"editor@t1", "admin@t1", "the tenant's share"},
		{"viewer@t2", "viewer@t3", "the memory"},
	} {
		open = append(open, begin(c.key))
		waitFor(t, func() bool { return ts.bodies.used.Load() == int64((i+1)*size) })
		if c.refused == "" {
			continue
		}
		r := ts.do(post, "/echo", c.refused, `"`+strings.Repeat("x", size)+`"`)
		if r.status != 503 || r.header.Get("Retry-After") == "" {
			t.Errorf("a body beyond %s: got %d, Retry-After %q, want 503 with it", c.beyond, r.status, r.header.Get("Retry-After"))
		}
	}
	if r := ts.do(post, "/echo", "viewer@t1", `"small"`); r.status != 200 {
		t.Errorf("a small body next to large ones: got %d, want 200", r.status)
	}
	if _, err := open[0].Write([]byte("{}")); err != nil {
		t.Fatal(err)
	}
	for _, conn := range open[1:] {
		_ = conn.Close()
	}
	waitFor(t, func() bool { return ts.bodies.used.Load() == 0 })
	_ = open[0].Close()
}

// A stream keeps the buffer of its longest line, so that counts as a body until the stream ends.
func TestLongLinesOfStreamsAreBounded(t *testing.T) {
	a := startAPI(t)
	a.cfg.MaxLine = 1 << 20
	id := a.create(fmt.Sprintf(scorecardBody, "card"))
	const size = 100 << 10
	others := a.bodies.most - 3*size/2
	a.bodies.take(sender{1, 2}, 0, others)
	var open []io.Closer
	for _, want := range []string{`{"index":0,"score":`, `{"index":0,"error":`} {
		c := a.dial()
		line := `{"attributes":{"income":1}` + strings.Repeat(" ", size) + "}\n"
		fmt.Fprintf(c, "POST /api/v1/algorithm-models/%s/score-batch HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n",
			id, a.viewer, mediaNDJSON, len(line), line)
		c.wantLine(want)
		if got := a.bodies.used.Load() - others; got < size {
			t.Fatalf("got %d bytes counted, want the first line's %d at least", got, size)
		}
		open = append(open, c)
	}
	for _, c := range open {
		_ = c.Close()
	}
	waitFor(t, func() bool { return a.bodies.used.Load() == others })
}

// A stream also keeps the buffer of its largest result.
func TestLargeResultsOfStreamsAreBounded(t *testing.T) {
	a := startAPI(t)
	rules := make([]string, 1000)
	for i := range rules {
		rules[i] = fmt.Sprintf(`{"field":"%s","operator":"gt","value":0,"points":1,"id":"%0250d"}`, strings.Repeat("f", 100), i)
	}
	id := a.create(`{"key":"m","name":"m","modelType":"scorecard","config":{"rules":[` + strings.Join(rules, ",") + `]}}`)
	stream := func(want string) *wire {
		c := a.dial()
		fmt.Fprintf(c, "POST /api/v1/algorithm-models/%s/score-batch?explain=true HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n{}\n\r\n",
			id, a.viewer, mediaNDJSON)
		c.wantLine(want)
		return c
	}
	first := stream(`{"index":0,"score":`)
	counted := a.answers.used.Load()
	if counted < keepBytes {
		t.Fatalf("got %d bytes counted, want over %d", counted, keepBytes)
	}
	others := a.answers.most - counted
	a.answers.take(sender{1, 2}, 0, others)
	_ = stream(`{"index":0,"error":`).Close()
	_ = first.Close()
	waitFor(t, func() bool { return a.answers.used.Load() == others })
}

// Allow has the methods of the path itself, and not those of a pattern that it fits.
func TestAllowOfAPathBesideAPattern(t *testing.T) {
	a := startAPI(t)
	r := a.do("PATCH", "/api/v1/algorithm-models/train", a.admin, "")
	if got := r.header.Get("Allow"); r.status != 405 || got != "POST" {
		t.Errorf("PATCH …/train: got %d, Allow %q, want 405 and POST", r.status, got)
	}
	r = a.do("PATCH", "/healthz", "", "")
	if got := r.header.Get("Allow"); r.status != 405 || got != "GET, HEAD" {
		t.Errorf("PATCH /healthz: got %d, Allow %q, want 405, GET and HEAD", r.status, got)
	}
}

// scarce is a listener of a process that has no file descriptor left, for a while.
type scarce struct {
	net.Listener
	failures int
}

func (l *scarce) Accept() (net.Conn, error) {
	if l.failures > 0 {
		l.failures--
		return nil, &net.OpError{Op: "accept", Net: "tcp", Err: os.NewSyscallError("accept4", syscall.EMFILE)}
	}
	return l.Listener.Accept()
}

func TestAcceptsAgainWhenThereAreFileDescriptors(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	cfg := DefaultConfig()
	limited := newLimitListener(&scarce{Listener: ln, failures: 2}, &cfg, true, nil, zerolog.Nop())
	client, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	c, err := limited.Accept()
	if err != nil {
		t.Fatalf("after two failures: %v", err)
	}
	c.Close()
	ln.Close()
	if _, err := limited.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("of a closed listener: got %v, want net.ErrClosed", err)
	}
}

func TestTheLargestBodyLeavesRoomOnASmallNode(t *testing.T) {
	b := &bodyBudget{most: BodyMemory(512 << 20), refused: prometheus.NewCounter(prometheus.CounterOpts{})}
	if !b.take(sender{1, 2}, 0, maxImport) || !b.take(sender{3, 4}, 0, 16<<20) {
		t.Errorf("got no room beside %d bytes, want some for another tenant", b.used.Load())
	}
}

func TestATenantAndBodiesWithoutAKeyLeaveRoom(t *testing.T) {
	b := &bodyBudget{most: 64 << 20, refused: prometheus.NewCounter(prometheus.CounterOpts{})}
	for _, p := range []core.Principal{{TenantID: "a", KeyID: "1"}, {TenantID: "a", KeyID: "2"}, {}, {TenantID: "public"}} {
		for b.take(senderOf(&p), 0, 64<<10) {
		}
	}
	if !b.take(senderOf(&core.Principal{TenantID: "b", KeyID: "3"}), 0, 8<<20) {
		t.Errorf("%d bytes are taken, want an eighth left", b.used.Load())
	}
}

// A proxy sends the requests of many clients over one connection. So no answer may leave a body behind.
func TestNoBodyIsTakenForARequest(t *testing.T) {
	a := startAPI(t)
	id := a.optimization(fmt.Sprintf(pageBody, "mab", 0)).ID
	a.must(200, patch, "/api/v2/optimizations/"+id, a.editor, `{"public_serve":true,"allowed_origins":["https://shop.example"]}`)
	const hidden = "GET /healthz HTTP/1.1\r\nHost: x\r\nX-Request-Id: hidden\r\n\r\n"
	body := strings.Repeat(" ", firstRead) + hidden
	targets := []string{"GET /console", "HEAD /console/", "GET /", "GET /nothing", "GET //"}
	for _, rt := range a.table {
		path := regexp.MustCompile(`\{.*\}`).ReplaceAllString(rt.path, id)
		targets = append(targets, rt.method+" "+path, "OPTIONS "+path, "HEAD "+path)
	}
	for _, target := range targets {
		got := a.raw(fmt.Sprintf("%s HTTP/1.1\r\nHost: x\r\nAccept: text/html\r\nOrigin: https://shop.example\r\nAccess-Control-Request-Method: POST\r\n"+
			"Content-Length: %d\r\n\r\n%sGET /healthz HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", target, len(body), body))
		if strings.Contains(got, "X-Request-Id: hidden") {
			t.Errorf("%s: the body was served as a request", target)
		}
	}
}
