package httpapi

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A balancer asks whether scores may come here; they may without a leader.
func TestReadyForWhat(t *testing.T) {
	lost, broken := errors.New("no leader is known"), errors.New("the state differs")
	for name, test := range map[string]struct {
		writes, scores error
		path           string
		want           int
	}{
		"all is well":              {nil, nil, "/readyz", 200},
		"all is well, writes":      {nil, nil, "/readyz?for=writes", 200},
		"without a leader":         {lost, nil, "/readyz", 200},
		"without a leader, scores": {lost, nil, "/readyz?for=scores", 200},
		"without a leader, writes": {lost, nil, "/readyz?for=writes", 503},
		"diverged":                 {broken, broken, "/readyz", 503},
		"another question":         {nil, nil, "/readyz?for=ever", 400},
	} {
		s := startServer(t, nil, testRoutes)
		s.gate.ready, s.gate.broken = test.writes, test.scores
		if r := s.do(get, test.path, "", ""); r.status != test.want {
			t.Errorf("%s: GET %s = %d %s, want %d", name, test.path, r.status, r.body, test.want)
		}
	}
}

func TestAStartHasAlwaysAStep(t *testing.T) {
	s := &Server{}
	if s.cfg.Starting = func() Starting { return Starting{} }; s.starting().Step == "" {
		t.Error("got no step before the first one, want a reason for /readyz")
	}
}

// A node that restores its state for minutes is alive, and says how far it is.
func TestProbesBeforeTheEngine(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Starting = func() Starting { return Starting{Step: "restoring the snapshot", Done: 3, Total: 7} }
	s, err := newServer(cfg, nil, zerolog.Nop(), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	if err := s.mount(testRoutes(s)); err != nil {
		t.Fatal(err)
	}
	ts := &testServer{Server: s, t: t}
	ts.start()
	want := `{"status":"starting","step":"restoring the snapshot","doneBytes":3,"totalBytes":7}`
	if r := ts.do(get, "/healthz", "", ""); r.status != 200 || strings.TrimSpace(string(r.body)) != want {
		t.Errorf("GET /healthz = %d %s, want 200 %s", r.status, r.body, want)
	}
	if r := ts.do(get, "/readyz", "", ""); r.status != 503 || !strings.Contains(string(r.body), "restoring the snapshot") {
		t.Errorf("GET /readyz = %d %s, want 503 with the reason", r.status, r.body)
	}
	if r := ts.do(get, "/items", "viewer@t1", ""); r.status != 503 || r.header.Get("Retry-After") == "" {
		t.Errorf("GET /items = %d %s, want 503 with Retry-After", r.status, r.body)
	}
	s.open(&fakeGate{})
	for path, key := range map[string]string{"/healthz": "", "/readyz": "", "/items": "viewer@t1"} {
		if r := ts.do(get, path, key, ""); r.status != 200 {
			t.Errorf("GET %s with an engine = %d %s, want 200", path, r.status, r.body)
		}
	}
}

// A node that has not caught up does not say of a key that it is wrong.
func TestUnknownKeyOfANodeThatIsNotReady(t *testing.T) {
	s := startServer(t, nil, testRoutes)
	if r := s.do(get, "/items", "unknown", ""); r.status != 401 {
		t.Errorf("ready: got %d, want 401", r.status)
	}
	s.gate.ready = errors.New("catching up")
	if r := s.do(get, "/items", "unknown", ""); r.status != 503 {
		t.Errorf("not ready: got %d %s, want 503", r.status, r.body)
	}
	if r := s.do(get, "/items", "viewer@t1", ""); r.status != 200 {
		t.Errorf("not ready, a known key: got %d %s, want 200", r.status, r.body)
	}
	if r := s.do(get, "/items", "", ""); r.status != 401 {
		t.Errorf("no key: got %d, want 401", r.status)
	}
}

// A node that has started has the state of its last snapshot, in which a revoked key is valid and a
// new model does not exist. It only scores from that, and only if it finds no leader.
func TestNoAnswersBeforeTheNodeHasCaughtUp(t *testing.T) {
	s := startServer(t, nil, testRoutes)
	want := func(when string, scores, others bool) {
		t.Helper()
		for _, c := range []struct {
			method, path, body string
			answers            bool
		}{{post, "/echo", "{}", scores}, {get, "/items", "", others}, {post, "/items", "{}", others}} {
			if r := s.do(c.method, c.path, "editor@t1", c.body); c.answers && r.status >= 300 || !c.answers && r.status != 503 {
				t.Errorf("%s: %s %s = %d %s, want an answer: %v", when, c.method, c.path, r.status, r.body, c.answers)
			}
		}
	}
	s.gate.broken = decision.Errorf(decision.KindUnavailable, "catching up")
	s.gate.stale.Store(true)
	s.openedAt = s.now().Add(time.Hour)
	want("while it looks for a leader", false, false)
	s.openedAt = s.now().Add(-leaderSearch)
	want("when it has found none", true, false)
	s.gate.stale.Store(false)
	want("while it catches up", false, false)
	s.gate.broken = nil
	want("when it has caught up", true, true)
	s.gate.broken = decision.Errorf(decision.KindUnavailable, "the disk is full")
	want("when it is not ready later", true, true)
}
