package httpapi

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
)

// laggingGate is that of a node which applies some writes only when it catches up.
type laggingGate struct {
	gate
	missed chan func()
}

func (g laggingGate) Barrier(ctx context.Context) error {
	select {
	case write := <-g.missed:
		write()
	default:
	}
	return g.gate.Barrier(ctx)
}

// A change is judged by all that was acknowledged before it, also at a follower.
func TestAChangeAtANodeThatLags(t *testing.T) {
	const models = "/api/v1/algorithm-models"
	a := startAPI(t)
	var limited struct{ Key string }
	if err := json.Unmarshal(a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"k","role":"editor","families":["mine"]}`).body, &limited); err != nil {
		t.Fatal(err)
	}
	s, err := New(a.cfg, a.engine, zerolog.Nop(), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	missed := make(chan func(), 1)
	s.gate = laggingGate{s.gate, missed}
	follower := &testServer{Server: s, t: t}
	follower.start()

	missed <- func() { a.do(post, models, a.admin, `{"key":"m","name":"m","modelType":"bayesian","family":"mine"}`) }
	if r := follower.do(put, models+"/m", limited.Key, `{"name":"n"}`); r.status != 200 {
		t.Fatalf("a change of a new model by its key: got %d %s", r.status, r.body)
	}
	missed <- func() { a.do(put, models+"/m", a.admin, `{"family":"theirs"}`) }
	if r := follower.do(remove, models+"/m", limited.Key, ""); r.status != 403 {
		t.Errorf("deleting a model that has left the key's family: got %d %s, want 403", r.status, r.body)
	}
}
