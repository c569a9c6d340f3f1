package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/moving"
)

// A move that fails at the proxy can be given up, or goes on when it is begun again.
func TestMove(t *testing.T) {
	urls := make([]string, 2)
	for i := range urls {
		config := defaults(t)
		config.OperatorKey = operatorKey
		urls[i] = start(t, config).URL()
	}
	models, key := prepare(t, urls[0])
	here, there := newClient(t, urls[0], key, ""), newClient(t, urls[1], key, "")
	operators := [2]*client.Client{newClient(t, urls[0], operatorKey, ""), newClient(t, urls[1], operatorKey, "")}
	record := func(c *client.Client, key string) (api.Recorded, error) {
		return c.Respond(t.Context(), api.Outcome{CustomerID: "c1", OfferID: "o1", Outcome: "accept", IdempotencyKey: key})
	}
	if _, err := record(here, "first"); err != nil {
		t.Fatal(err)
	}

	broken := errors.New("the proxy is away")
	var answer error
	m := moving.Move{TenantID: "acme", From: operators[0], To: operators[1], Switch: func(context.Context) error { return answer }}
	fail := func() {
		t.Helper()
		answer = broken
		if _, err := m.Run(t.Context()); !errors.Is(err, broken) {
			t.Fatalf("Run() = %v, want the error of the switch", err)
		}
		for i, c := range []*client.Client{here, there} {
			var refused *client.Error
			if _, err := record(c, "second"); !errors.As(err, &refused) || refused.Status != 503 || refused.Reason != "tenant_moves" || refused.RetryAfter == 0 {
				t.Errorf("cluster %d: a write in the middle = %v, want 503 tenant_moves with Retry-After", i, err)
			}
			if _, err := c.Models.Get(t.Context(), models["bayesian"]); err != nil {
				t.Errorf("cluster %d: a read in the middle = %v", i, err)
			}
		}
	}
	fail()
	if err := m.Undo(); err != nil {
		t.Fatal(err)
	}
	if _, err := record(here, "second"); err != nil {
		t.Errorf("a write after the move was given up = %v", err)
	}
	if tenants, err := operators[1].Tenants.List(t.Context(), client.ListOptions{}); err != nil || len(tenants.Data) != 0 {
		t.Errorf("the other cluster has the tenants %+v, %v, want none", tenants.Data, err)
	}

	fail()
	answer = nil
	if _, err := m.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if r, err := record(there, "first"); err != nil || !r.Duplicate {
		t.Errorf("the first outcome sent again = %+v, %v, want a duplicate", r, err)
	}
	if _, err := record(there, "third"); err != nil {
		t.Error(err)
	}
	if n := total(t, urls[1], key); n != 3 {
		t.Errorf("%d outcomes are recorded, want 3", n)
	}
	if tenants, err := operators[0].Tenants.List(t.Context(), client.ListOptions{}); err != nil || len(tenants.Data) != 0 {
		t.Errorf("the first cluster has the tenants %+v, %v, want none", tenants.Data, err)
	}
	if _, err := m.Run(t.Context()); err == nil {
		t.Error("a tenant that is gone was moved")
	}
}

// stepper calls a function before each request. An error of it ends the request.
type stepper func() error

func (s stepper) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := s(); err != nil {
		return nil, err
	}
	return (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
}

// stepped returns a move that calls before with the number of each request.
func stepped(t *testing.T, id, from, to string, before func(step int) error) *moving.Move {
	var step atomic.Int32
	operator := func(url string) *client.Client {
		config := client.DefaultConfig(url, operatorKey)
		config.MaxRetries, config.HTTP = 0, &http.Client{Transport: stepper(func() error { return before(int(step.Add(1))) })}
		c, err := client.New(config)
		if err != nil {
			t.Error(err)
		}
		return c
	}
	return &moving.Move{TenantID: id, From: operator(from), To: operator(to), Switch: func(context.Context) error { return nil }}
}

// A move stalls before one of its requests, and another command runs meanwhile. One more
// run at most completes the move, with the whole tenant.
func TestMovesThatOverlap(t *testing.T) {
	// The requests of a move with one piece.
	const firstPiece, leaving, entering, left, home, never = 6, 8, 11, 12, 15, 100
	var urls [3]string
	for i := range urls {
		config := defaults(t)
		config.OperatorKey = operatorKey
		urls[i] = start(t, config).URL()
	}
	run := func(m *moving.Move) error { _, err := m.Run(t.Context()); return err }
	undo := (*moving.Move).Undo
	for i, other := range []struct {
		name          string
		do            func(*moving.Move) error
		from, to, end int // it is killed before request end
		at            []int
	}{
		{"move", run, 0, 1, never, []int{entering, home}},
		{"move killed at 4", run, 0, 1, 4, []int{leaving, left}},
		{"move killed at 5", run, 0, 1, 5, []int{firstPiece, leaving}},
		{"move to a namesake", run, 0, 2, never, []int{home}},
		{"undo", undo, 0, 1, never, []int{home}},
		{"undo swapped", undo, 1, 0, never, []int{leaving}},
		{"undo to itself", undo, 0, 0, never, []int{leaving}},
	} {
		t.Run(other.name, func(t *testing.T) {
			for _, at := range other.at {
				id := fmt.Sprintf("t%d-%d", i, at)
				withOutcome(t, urls[0], id)
				withOutcome(t, urls[2], id)
				move := func(from, to, end int) *moving.Move {
					return stepped(t, id, urls[from], urls[to], func(step int) error {
						if step >= end {
							return errors.New("killed")
						}
						return nil
					})
				}
				first := run(stepped(t, id, urls[0], urls[1], func(step int) error {
					if step == at {
						err := other.do(move(other.from, other.to, other.end))
						if other.to != 1 && err == nil || other.name == "move" && err != nil {
							t.Errorf("before request %d: the other command = %v", at, err)
						}
					}
					return nil
				}))
				last := run(move(0, 1, never))
				if old, moved := interactions(t, urls[0], id), interactions(t, urls[1], id); old != 0 || moved != 1 {
					t.Errorf("before request %d: the clusters have %d and %d interactions, want 0 and 1; the runs: %v; %v", at, old, moved, first, last)
				}
			}
		})
	}
}

// withOutcome makes a tenant with one outcome.
func withOutcome(t *testing.T, url, id string) {
	t.Helper()
	_, err := newClient(t, url, operatorKey, "").Tenants.Create(t.Context(), id, id)
	if err == nil {
		_, err = newClient(t, url, operatorKey, id).Respond(t.Context(), api.Outcome{CustomerID: "c1", OfferID: "o1", Outcome: "accept", IdempotencyKey: "one"})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// interactions counts those of a tenant that can be read, whatever their total says.
func interactions(t *testing.T, url, id string) int {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/api/v1/interaction-history", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header = http.Header{"Authorization": {"Bearer " + operatorKey}, "X-Tenant-Id": {id}}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	var list struct{ Data []struct{} }
	if err := json.NewDecoder(answer.Body).Decode(&list); err != nil {
		t.Fatal(err)
	}
	return len(list.Data)
}

// An undo that stalls while the move ends does not delete the tenant where it is now.
func TestLateUndo(t *testing.T) {
	var urls [2]string
	for i := range urls {
		config := defaults(t)
		config.OperatorKey = operatorKey
		urls[i] = start(t, config).URL()
	}
	for at := 2; at <= 3; at++ {
		id := fmt.Sprint("t", at)
		withOutcome(t, urls[0], id)
		m := stepped(t, id, urls[0], urls[1], func(int) error { return nil })
		broken := *m
		broken.Switch = func(context.Context) error { return errors.ErrUnsupported }
		if _, err := broken.Run(t.Context()); !errors.Is(err, errors.ErrUnsupported) {
			t.Fatalf("Run() = %v, want the error of the switch", err)
		}
		err := stepped(t, id, urls[0], urls[1], func(step int) (err error) {
			if step == at {
				_, err = m.Run(t.Context())
			}
			return err
		}).Undo()
		if n := interactions(t, urls[1], id); err == nil || n != 1 {
			t.Errorf("before request %d: Undo() = %v and leaves %d interactions, want an error and 1", at, err, n)
		}
	}
}

// A client sends the index of its last write with each read. The new cell's log may be far shorter.
func TestAClientGoesOnInAYoungerCell(t *testing.T) {
	var urls [2]string
	for i := range urls {
		config := defaults(t)
		config.OperatorKey = operatorKey
		urls[i] = start(t, config).URL()
	}
	models, key := prepare(t, urls[0])
	here, there := newClient(t, urls[0], key, ""), newClient(t, urls[1], key, "")
	var before, after uint64
	for i := range 50 {
		if _, err := here.Models.Update(t.Context(), models["bayesian"], map[string]any{"name": fmt.Sprint(i)}, client.AppliedIndex(&before)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := stepped(t, "acme", urls[0], urls[1], func(int) error { return nil }).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := there.Models.Get(t.Context(), models["bayesian"], client.MinIndex(before)); err != nil {
		t.Errorf("a read with the index of the old cell = %v", err)
	}
	if _, err := there.Models.Update(t.Context(), models["bayesian"], map[string]any{"name": "moved"}, client.AppliedIndex(&after)); err != nil || after <= before {
		t.Errorf("a write in the new cell = index %d, %v, want an index above %d", after, err, before)
	}
	if m, err := there.Models.Get(t.Context(), models["bayesian"]); err != nil || m.Name != "moved" {
		t.Errorf("a read of the own write = %q, %v", m.Name, err)
	}
}
