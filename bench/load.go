package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/bench/generator"
	"github.com/praetor-engine/praetor/bench/results"
)

// LoadPlan says which traffic goes where.
type LoadPlan struct {
	Only  []string      `placeholder:"NAME,…" help:"Only these kinds of requests (${traffics})."`
	Model string        `default:"logistic_regression" placeholder:"TYPE" help:"Type of the model that scores and ranks (${default})."`
	Nodes int           `default:"1" placeholder:"N" help:"Nodes of the cluster; the leader gets the requests (${default})."`
	Open  time.Duration `default:"30s" placeholder:"D" help:"Length of the open loop with targets, the others take at most 30s; 0s: none (${default})."`
	Plot  string        `type:"path" placeholder:"FILE" help:"Draw the latencies of the open loops into this file, as SVG."`

	Versus []string `placeholder:"FLAG,…" help:"In place of bare servers and open loops, hold a second cluster against the first, with these flags of serve; write --versus=--monitor-scores=0."`
}

// Validate names what is wrong.
func (p *LoadPlan) Validate() error {
	for _, name := range p.Only {
		if !slices.Contains(TrafficNames(), name) {
			return fmt.Errorf("only: got %q, want some of %q", name, TrafficNames())
		}
	}
	if p.Nodes < 1 || p.Open < 0 {
		return fmt.Errorf("got %d nodes and open loops of %v, want at least 1 and 0s", p.Nodes, p.Open)
	}
	return nil
}

// measured is a kind of traffic, and what it is held against: a bare server, or another cluster.
type measured struct {
	kind traffic
	*variant
	against *variant
}

// started are processes to stop, the last one first.
type started []func() error

func (s *started) stop() error {
	var errs []error
	for _, stop := range slices.Backward(*s) {
		errs = append(errs, stop())
	}
	return errors.Join(errs...)
}

// Load measures each kind of traffic alone in a closed loop, against a bare server, and
// then mixes of them in open loops.
func (o *Options) Load(ctx context.Context, plan LoadPlan) (_ *results.Report, err error) {
	dir, remove, err := o.workDir()
	if err != nil {
		return nil, err
	}
	defer remove()
	r := &results.Report{
		Name: fmt.Sprintf("load: %s, nodes: %d", plan.Model, plan.Nodes),
		Method: fmt.Sprintf("closed loop for each kind of request in turn, then open loops; %d attributes a customer; connections kept alive, fsync on, each server in its own process, client on the same machine",
			attributes),
	}
	if r.Machine, err = results.Describe(dir); err != nil {
		return nil, err
	}
	var all started
	defer func() { err = errors.Join(err, all.stop()) }()
	s, err := o.startSite(ctx, filepath.Join(dir, "first"), plan, &all)
	if err != nil {
		return nil, err
	}
	var other *site
	if len(plan.Versus) > 0 {
		r.Name += ", versus " + strings.Join(plan.Versus, " ")
		if other, err = o.startSite(ctx, filepath.Join(dir, "second"), plan, &all, plan.Versus...); err != nil {
			return nil, err
		}
	}
	kinds, err := o.measured(ctx, s, other, plan.Only, &all)
	if err != nil {
		return nil, err
	}
	var turns []*variant
	for _, k := range kinds {
		for _, v := range []*variant{k.variant, k.against} {
			if !slices.Contains(turns, v) {
				turns = append(turns, v)
			}
		}
	}
	if err := o.alternate(ctx, turns...); err != nil {
		return nil, err
	}
	for _, v := range turns {
		r.Rows = append(r.Rows, v.row(v.unit))
	}
	for _, k := range kinds {
		r.Ratios = append(r.Ratios, ratio(k.variant, k.against, k.kind.target))
	}
	if plan.Open > 0 && other == nil {
		err = o.openLoops(ctx, s, kinds, plan, r)
	}
	return r, err
}

// measured prepares the kinds of traffic.
func (o *Options) measured(ctx context.Context, s, other *site, only []string, all *started) (kinds []measured, err error) {
	for _, t := range traffics() {
		if len(only) > 0 && !slices.Contains(only, t.name) {
			continue
		}
		k := measured{kind: t}
		if k.variant, err = t.variant(s, t.name); err != nil {
			return nil, err
		}
		switch {
		case other != nil:
			k.kind.target = 0
			k.against, err = t.variant(other, t.name+", second cluster")
		case t.target == 0 && len(kinds) > 0:
			// Against the first bare server: the ratio says little, but a change of it does.
			k.against = kinds[0].against
		default:
			k.against, err = o.bareVariant(ctx, k.variant, all)
		}
		if err != nil {
			return nil, err
		}
		kinds = append(kinds, k)
	}
	return kinds, nil
}

// bareVariant starts a bare server that answers as much as v's server does.
func (o *Options) bareVariant(ctx context.Context, v *variant, all *started) (*variant, error) {
	answer, err := medianAnswer(v.load.Addr, v.load.Requests[:min(len(v.load.Requests), scoreRequests)])
	if err != nil {
		return nil, err
	}
	p, addr, err := o.startBare(ctx, answer)
	if err != nil {
		return nil, err
	}
	*all = append(*all, p.Stop)
	if err := sameAnswer(addr, v.load.Requests[0], answer); err != nil {
		return nil, err
	}
	return &variant{
		name: v.name + ", bare server", unit: "requests", pids: []int{p.Pid()},
		load: &generator.Load{Addr: addr, Requests: v.load.Requests, Conns: v.load.Conns, Units: generator.OneUnit},
	}, nil
}

// siteFlags let all decisions of a run wait for their outcomes.
var siteFlags = []string{"--decision-bytes=4294967296", "--decision-tenant-bytes=4294967296"}

// startSite starts nodes with models that have learned, and a page.
func (o *Options) startSite(ctx context.Context, dir string, plan LoadPlan, all *started, flags ...string) (*site, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	t, err := o.startTrio(ctx, dir, plan.Nodes, slices.Concat(siteFlags, flags)...)
	if err != nil {
		return nil, err
	}
	*all = append(*all, t.Close)
	s := &site{decides: t.models[1], pids: t.pids()}
	if s.Engine, err = t.leader(ctx); err != nil {
		return nil, err
	}
	models := []api.NewModel{scored("scored", plan.Model)}
	ids, err := s.createAll(ctx, models)
	if err != nil {
		return nil, err
	}
	s.scored = ids[0]
	if err := s.teach(ctx, ids, models); err != nil {
		return nil, err
	}
	page, err := s.Optimizations.Create(ctx, page())
	if err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	s.page = page.ID
	return s, s.teachPage(ctx, &page)
}
