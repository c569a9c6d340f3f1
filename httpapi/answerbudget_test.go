package httpapi

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/praetor-engine/praetor/internal/optimization"
)

func TestReadsTakeTurns(t *testing.T) {
	var working atomic.Int64
	goOn := make(chan struct{})
	release := sync.OnceFunc(func() { close(goOn) })
	defer release()
	ts := startServer(t, func(c *Config) { c.BodyMemory = 1 << 20 }, func(s *Server) []*route {
		return append(testRoutes(s), &route{method: get, path: "/slow", access: viewer, class: ClassRead, handle: func(*request) error {
			working.Add(1)
			<-goOn
			return nil
		}})
	})
	var clients []*wire
	flood := func(tenant string, want int64) {
		t.Helper()
		for range 10 {
			c := ts.dial()
			fmt.Fprintf(c, "GET /slow HTTP/1.1\r\nHost: x\r\nX-API-Key: viewer@%s\r\n\r\n", tenant)
			clients = append(clients, c)
		}
		waitFor(t, func() bool {
			ts.turns.mu.Lock()
			defer ts.turns.mu.Unlock()
			n := 0
			for _, q := range ts.turns.tenants {
				n += q.requests
			}
			return n == len(clients) && working.Load() == want
		})
	}
	passes := func(method, path, key string) {
		t.Helper()
		if r := ts.do(method, path, key, ""); r.status >= 300 {
			t.Errorf("%s: got %d, want success", path, r.status)
		}
	}
	flood("t1", tenantTurns)
	flood("sandbox-of-t1", tenantTurns)
	passes(get, "/items", "viewer@t2")
	flood("t2", 2*tenantTurns)
	flood("t3", 2*tenantTurns)
	passes(get, "/readyz", "")
	passes(get, "/metrics", "")
	passes(post, "/echo", "viewer@t1")
	passes(post, "/items", "editor@t1")
	release()
	for _, c := range clients {
		c.wantLine("HTTP/1.1 200")
	}
}

func TestUnreadAnswersAreCounted(t *testing.T) {
	text := strings.Repeat("x", 1<<20)
	megabytes := func(n int) handler {
		return func(rq *request) error { return rq.reply(200, slices.Repeat([]string{text}, n)) }
	}
	ts := startServer(t, func(c *Config) { c.BodyMemory = 32 << 20 }, func(s *Server) []*route {
		return append(testRoutes(s),
			&route{method: get, path: "/large", access: viewer, class: ClassRead, handle: megabytes(24)}, // more than sockets hold
			&route{method: put, path: "/large", access: viewer, class: ClassWrite, write: true, handle: megabytes(1)},
			&route{method: get, path: "/huge", access: viewer, class: ClassRead, handle: megabytes(200)},
			&route{method: post, path: "/appended", access: viewer, class: ClassScore, handle: func(rq *request) error {
				rq.out = append(rq.out, text...)
				return nil
			}})
	})
	slow := ts.dial()
	fmt.Fprint(slow, "GET /large HTTP/1.1\r\nHost: x\r\nX-API-Key: viewer@t1\r\n\r\n")
	slow.wantLine("HTTP/1.1 200")
	for _, tc := range []struct {
		method, path, key string
		want              int
	}{
		{get, "/large", "viewer@t1", 503},
		{get, "/large", "admin@sandbox-of-t1", 503},
		{post, "/appended", "viewer@t1", 503},
		{put, "/large", "viewer@t1", answerOf(errWriteUnanswered.Kind).status},
		{get, "/items", "viewer@t1", 200},
		{get, "/huge", "viewer@t2", 413},
		{"HEAD", "/large", "viewer@t2", 200},
		{get, "/large", "viewer@t2", 200},
	} {
		if r := ts.do(tc.method, tc.path, tc.key, ""); r.status != tc.want {
			t.Errorf("%v: got %d", tc, r.status)
		}
		waitFor(t, func() bool { return ts.answers.used.Load() == 16<<20 })
	}
	slow.Close()
	waitFor(t, func() bool { return ts.answers.used.Load() == 0 })
}

// longVariants is an optimization of 2^factors variants with the longest texts.
func longVariants(factors int) string {
	var design []string
	for i := range factors {
		design = append(design, fmt.Sprintf(`{"name":"f%d","dtype":"str","levels":["a%[2]s","b%[2]s"]}`, i, strings.Repeat(`\u0001`, 254)))
	}
	return `{"name":"o","model_type":"mab","holdout_percentage":0,"training_data_config":{"design_factors":[` + strings.Join(design, ",") +
		`],"context_factors":[],"reward":{"name":"r","type":"bool"},"attribution":{"type":"last_touch","conversion_window_hours":24}}}`
}

func TestTextOfVariantsIsBounded(t *testing.T) {
	a := startAPI(t)
	a.must(400, post, "/api/v2/optimizations", a.editor, longVariants(13))
	a.must(200, get, "/api/v2/models/"+a.optimization(longVariants(5)).ModelID+"/state", a.viewer, "")
}

func TestJSONSize(t *testing.T) {
	var d optimization.Definition
	if err := json.Unmarshal([]byte(longVariants(3)), &d); err != nil {
		t.Fatal(err)
	}
	for _, v := range []any{nil, &d, map[string]any{"a": json.RawMessage(longVariants(1))}, list[int]{Data: []int{1000, 2000}}} {
		b, _ := json.Marshal(v)
		if got := jsonSize(reflect.ValueOf(v), 1<<20); got < len(b)/2 || got > 2*len(b) {
			t.Errorf("%T: got %d, want about %d", v, got, len(b))
		}
	}
}

func TestExplanationsAreCounted(t *testing.T) {
	a := startAPI(t)
	path := "/api/v1/algorithm-models/" + a.create(fmt.Sprintf(scorecardBody, "s")) + "/score-batch?explain=true"
	body := `{"rows":[{}` + strings.Repeat(",{}", 4000) + `]}`
	a.answers.take(sender{1, 2}, 0, a.answers.most)
	a.must(503, post, path, a.viewer, body)
	a.answers.free(sender{1, 2}, a.answers.most)
	a.must(200, post, path, a.viewer, body)
	waitFor(t, func() bool { return a.answers.used.Load() == 0 })
}
