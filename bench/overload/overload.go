// Package overload offers a node many times the outcomes that it can record, and measures what
// it still records, its memory, and how soon it is as fast as before.
package overload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/praetor-engine/praetor/bench/generator"
	"github.com/praetor-engine/praetor/bench/nodes"
	"github.com/praetor-engine/praetor/bench/results"
)

// Plan says how much is offered, and for how long.
type Plan struct {
	For     time.Duration `default:"5m" placeholder:"D" help:"How long the overload lasts (${default})."`
	Times   float64       `default:"10" placeholder:"N" help:"Load that is offered, as a multiple of the capacity (${default})."`
	Rows    int64         `default:"20000000" placeholder:"N" help:"Interactions that the history holds; it is filled first (${default})."`
	Clients int           `default:"1000" placeholder:"N" help:"Connections that offer it (${default})."`
}

const (
	bulkSize  = 1000
	customers = 20_000 // few, so that the node's state stops growing soon
	// capacityConns are enough to keep a node busy, and too few to be refused.
	capacityConns = 8
	setupTimeout  = time.Minute
	// recoveryLimit is how long the measurement waits for the node to recover.
	recoveryLimit = 30 * time.Second
)

// measurement is what a run found. Rates are outcomes a second.
type measurement struct {
	before, after    float64 // capacity
	offered, goodput float64
	slowest          time.Duration // of the requests that were answered
	failed           int64         // requests that were neither recorded nor refused
	failure          string        // the answer to one of them
	memory, mapped   []float64     // resident MiB, own and of files, from the begin of the overload on
	recovery         time.Duration
}

// Run measures a node on loopback, which a command serves with its data below dir. Each
// measurement of the capacity takes the time given.
func Run(ctx context.Context, command []string, dir string, plan Plan, capacity time.Duration, progress io.Writer) (_ *results.Report, err error) {
	if plan.For < time.Second || plan.Times < 1 || plan.Clients < 1 || plan.Rows < 1 {
		return nil, fmt.Errorf("overload: --for must be at least 1s, --times, --rows and --clients at least 1, got %+v", plan)
	}
	if dir, err = os.MkdirTemp(dir, "praetor-overload-"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	machine, err := results.Describe(dir)
	if err != nil {
		return nil, err
	}
	c, err := nodes.New(nodes.Config{Command: command, Flags: []string{"--log-level=error", fmt.Sprint("--max-history-rows=", plan.Rows)}, Dir: dir, Places: make([]nodes.Place, 1)})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if err := c.Start(ctx); err != nil {
		return nil, err
	}
	m, err := measure(ctx, c.Nodes[0], plan, capacity, progress)
	if err != nil {
		log, _ := c.Nodes[0].LogFrom(0, 2000)
		return nil, fmt.Errorf("overload: %w\n%s", err, log)
	}
	r := m.report(plan)
	r.Machine = machine
	return r, nil
}

func measure(ctx context.Context, n *nodes.Node, plan Plan, d time.Duration, progress io.Writer) (*measurement, error) {
	load, err := prepare(ctx, n)
	if err != nil {
		return nil, err
	}
	// An empty history has nothing to compact or to drop. Its capacity does not last, with overload or without.
	for rows := int64(0); rows < plan.Rows+plan.Rows/4; {
		run, err := load.Closed(ctx, d/2)
		if err != nil {
			return nil, err
		}
		rows += run.Units
		_, _ = fmt.Fprintf(progress, "filling the history: %d outcomes, %.0f a second\n", rows, run.Rate())
	}
	before, err := load.Closed(ctx, d)
	if err != nil {
		return nil, err
	}
	m := &measurement{before: before.Rate()}
	_, _ = fmt.Fprintf(progress, "capacity: %.0f outcomes a second; offering %g times that for %v\n", m.before, plan.Times, plan.For)
	end := time.Now().Add(plan.For)
	if err := m.flood(ctx, n, load, plan); err != nil {
		return nil, err
	}
	m.awaitRecovery(ctx, &load, end)
	after, err := load.Closed(ctx, d)
	m.after = after.Rate()
	return m, err
}

// awaitRecovery measures the time from the end of the overload until the node is fast again.
func (m *measurement) awaitRecovery(ctx context.Context, load *generator.Load, end time.Time) {
	if now := time.Now(); now.Before(end) { // clients that fall behind stop early
		end = now
	}
	for m.recovery < recoveryLimit && ctx.Err() == nil {
		run, err := load.Closed(ctx, time.Second) // a refusal is an error
		m.recovery = time.Since(end)
		if err == nil && run.Rate() >= leastGoodput*m.before {
			break
		}
	}
}

// prepare makes a tenant with models that learn, and returns the load that finds the capacity.
func prepare(ctx context.Context, n *nodes.Node) (generator.Load, error) {
	load := generator.Load{Addr: n.Addr, Conns: capacityConns, Units: generator.BulkUnits}
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	if err := n.AwaitReady(ctx); err != nil {
		return load, err
	}
	key, err := n.CreateTenant(ctx, "overload")
	if err != nil {
		return load, err
	}
	for _, kind := range []string{"thompson_bandit", "online_learner", "contextual_bandit"} {
		a, err := n.Do(ctx, nodes.Request{Method: http.MethodPost, Path: "/api/v1/algorithm-models", Key: key, Body: map[string]any{
			"key": kind, "name": kind, "modelType": kind, "status": "active", "learningConfig": map[string]any{"autoLearn": true},
		}})
		if err == nil {
			err = a.Decode(new(struct{}))
		}
		if err != nil {
			return load, err
		}
	}
	for from := 0; from < customers; from += bulkSize {
		body := []byte(`{"outcomes":[`)
		for i := from; i < from+bulkSize; i++ {
			body = fmt.Appendf(body, `{"customerId":"c%d","offerId":"o%d","outcome":%q,"attributes":{"age":%d,"segment":"s%d"}},`,
				i, i%10, []string{"accept", "dismiss", "dismiss"}[i%3], 18+i%61, i%7)
		}
		load.Requests = append(load.Requests, generator.PrepareRequest("/api/v1/respond/bulk", key, append(body[:len(body)-1], "]}"...)))
	}
	return load, nil
}
