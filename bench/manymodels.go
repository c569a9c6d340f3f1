package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/bench/generator"
	"github.com/praetor-engine/praetor/bench/results"
)

// ManyModelsPlan says how many.
type ManyModelsPlan struct {
	Models int `default:"100000" placeholder:"N" help:"Bandits with ten arms each (${default})."`
	Nodes  int `default:"1" placeholder:"N" help:"Nodes of the cluster; the leader gets the requests (${default})."`
}

const (
	manyArms = 10
	// The project's targets.
	manyShare, manyBytes, manySeconds = 0.9, 4096, 10
)

// ManyModels measures what many models cost: the time that a killed node needs until it is ready
// again, memory, scores and outcomes a second, and pauses of the garbage collector.
func (o *Options) ManyModels(ctx context.Context, plan ManyModelsPlan) (_ *results.Report, err error) {
	dir, remove, err := o.workDir()
	if err != nil {
		return nil, err
	}
	defer remove()
	r := &results.Report{
		Name:   fmt.Sprintf("models: %d bandits, nodes: %d", plan.Models, plan.Nodes),
		Method: fmt.Sprintf("thompson_bandits with %d arms, each in a family of its own; kill -9 and a start; closed loops on %d connections, to one model and to each in turn", manyArms, scoreConns),
	}
	if r.Machine, err = results.Describe(dir); err != nil {
		return nil, err
	}
	var clusters started
	defer func() { err = errors.Join(err, clusters.stop()) }()
	// The one model has nodes of its own, or it would pay for the snapshots of the others too.
	one, all := &many{options: o, count: 1}, &many{options: o, report: r, count: plan.Models}
	for _, m := range []*many{one, all} {
		if err := m.start(ctx, dir, plan.Nodes, &clusters); err != nil {
			return nil, err
		}
	}
	if err := all.idle(ctx); err != nil {
		return nil, err
	}
	return r, all.busy(ctx, one)
}

// many is a measurement of many models.
type many struct {
	*trio
	engine  *Engine // the leader
	options *Options
	report  *results.Report
	count   int
	empty   float64 // live memory without the models
}

func (m *many) note(name, unit string, value, atMost float64) {
	m.options.logf("  %s: %.1f %s", name, value, unit)
	m.report.Figures = append(m.report.Figures, results.Figure{Name: name, Unit: unit, Value: results.Summarize([]float64{value}), AtMost: atMost})
}

// start starts nodes and makes the models, whose arms have evidence from elsewhere.
func (m *many) start(ctx context.Context, dir string, nodes int, all *started) (err error) {
	if dir, err = os.MkdirTemp(dir, ""); err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	if m.trio, err = m.options.startTrio(ctx, dir, nodes, append([]string{"--max-models=" + strconv.Itoa(m.count+len(learners()))}, siteFlags...)...); err != nil {
		return err
	}
	*all = append(*all, m.Close)
	if m.engine, err = m.leader(ctx); err != nil {
		return err
	}
	if m.empty, err = m.engine.live(ctx); err != nil {
		return err
	}
	arms := make([]string, manyArms)
	for i := range arms {
		arms[i] = fmt.Sprintf(`"offer-%d":{"rate":0.1,"weight":%d}`, i, 10+i)
	}
	load := &generator.Load{Addr: m.engine.Addr, Conns: scoreConns, Units: generator.OneUnit}
	for i := range m.count {
		body := fmt.Appendf(nil, `{"key":"bandit-%d","name":"bandit-%[1]d","modelType":"thompson_bandit","status":"active","config":{"bootstrap":{%s}}}`, i, strings.Join(arms, ","))
		load.Requests = append(load.Requests, generator.PrepareRequest("/api/v1/algorithm-models", m.key, body))
	}
	_, err = load.Once(ctx, time.Hour)
	return err
}

// idle measures what the models cost before any request.
func (m *many) idle(ctx context.Context) error {
	if err := m.restartAll(ctx, "kill -9 right after the creation, to ready"); err != nil {
		return err
	}
	if err := m.restartAll(ctx, "kill -9 after a snapshot, to ready"); err != nil {
		return err
	}
	return m.memory(ctx, "an idle model", manyBytes)
}

// restartAll kills and starts all nodes. They take a snapshot afterwards.
func (m *many) restartAll(ctx context.Context, name string) (err error) {
	for _, n := range m.Nodes {
		err = errors.Join(err, n.Kill())
	}
	began := time.Now()
	if err := errors.Join(err, m.Start(ctx)); err != nil {
		return err
	}
	if err := m.AwaitReady(ctx); err != nil {
		return err
	}
	m.note(name, "s", time.Since(began).Seconds(), manySeconds)
	m.engine, err = m.leader(ctx)
	for _, n := range m.Nodes {
		err = errors.Join(err, n.Snapshot(ctx))
	}
	return err
}

func (m *many) memory(ctx context.Context, name string, atMost float64) error {
	live, err := m.engine.live(ctx)
	m.note(name, "bytes of memory", (live-m.empty)/float64(m.count), atMost)
	return err
}

// busy holds requests to all models against requests to one.
func (m *many) busy(ctx context.Context, single *many) error {
	for _, kind := range []traffic{{name: "score?explain=false", unit: "scores"}, {name: "score-offer-set", unit: "decisions with outcomes", dial: dialLate}} {
		one, errOne := single.variant(kind)
		all, errAll := m.variant(kind)
		if err := errors.Join(errOne, errAll); err != nil {
			return err
		}
		first, err := all.load.Once(ctx, time.Hour) // makes what an idle model does not have
		if err != nil {
			return err
		}
		m.note("first request to each model", kind.unit+"/s", first.Rate(), 0)
		if err := errors.Join(m.options.alternate(ctx, one, all), m.memory(ctx, "a model after "+kind.unit, 0)); err != nil {
			return err
		}
		m.report.Rows, m.report.Ratios = append(m.report.Rows, one.row(kind.unit), all.row(kind.unit)), append(m.report.Ratios, ratio(all, one, manyShare))
	}
	pause, err := m.engine.Metric(ctx, `go_gc_duration_seconds{quantile="1"}`)
	m.note("longest pause of the garbage collector", "ms", 1000*pause, 0)
	return err
}

// variant sends requests to the models in turn. The name of their kind is their route.
func (m *many) variant(kind traffic) (*variant, error) {
	kind.conns, kind.each = scoreConns, 1
	kind.requests = func(s *site) ([][]byte, error) {
		requests, err := posts(s.model("KEY", kind.name), s.Key, max(m.count, scoreRequests), func(customer string, row map[string]any) any {
			if kind.dial != nil {
				return decision(customer, row)
			}
			return api.ScoreRequest{Attributes: row}
		})
		for i := range requests {
			requests[i] = bytes.Replace(requests[i], []byte("KEY"), fmt.Appendf(nil, "bandit-%d", i%m.count), 1)
		}
		return requests, err
	}
	return kind.variant(&site{Engine: m.engine, pids: m.pids()}, fmt.Sprintf("%s, models: %d", kind.unit, m.count))
}
