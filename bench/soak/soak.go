// Package soak keeps a cluster of real processes under load for long, with faults, and looks at
// what grows.
package soak

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/bench/nodes"
	"github.com/praetor-engine/praetor/bench/results"
	"github.com/praetor-engine/praetor/client"
)

// Plan says how long a cluster is under load, and how often it is harmed.
type Plan struct {
	For   time.Duration `default:"60m" placeholder:"D" help:"How long (${default})."`
	Every time.Duration `default:"30s" placeholder:"D" help:"Time from one fault to the next (${default})."`
	Rate  float64       `default:"200" placeholder:"N" help:"Decisions a second, each with its outcome (${default})."`
}

const (
	customers = 2000
	conns     = 8
	model     = "next-offer"
	// window is how long decisions wait for outcomes: memory for them is bounded soon.
	window = "10s"
	// filling is how many decisions are answered before the time starts: a tenant remembers
	// so many (labels.MaxDecisions), and no flag lowers that.
	filling      = 1 << 20
	bulkSize     = 1 << 9
	readyTimeout = 2 * time.Minute
)

// flags lower the bounds, so that all is full from the start. What grows then has no bound.
var flags = []string{"--log-level=error", "--max-history-rows=20000", "--max-answer-bytes=4194304"}

// soak is a cluster with its load.
type soak struct {
	*nodes.Cluster
	plan          Plan
	key           string
	profiler      string // address at the first node, which is never harmed
	acked, doubts atomic.Int64
	refused       sync.Map // by what was said
	trainings     []error  // how each ended
}

// Run keeps three nodes, which a command serves with their data below dir, under a light load and
// harms two of them in turn. The first is never restarted: what grows there without end is a
// leak.
func Run(ctx context.Context, command []string, dir string, plan Plan, progress io.Writer) (_ *results.Report, err error) {
	r := &results.Report{
		Name: "soak: three nodes under load, with a fault again and again",
		Method: fmt.Sprintf("%v, with all bounds reached before; %.0f decisions a second of a contextual_bandit by %d customers, each with its outcome; every %v a node is killed, restarted or stopped for a while, and a model is trained; looked at is the node that is never restarted",
			plan.For, plan.Rate, customers, plan.Every),
	}
	if dir, err = os.MkdirTemp(dir, "praetor-soak-"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if r.Machine, err = results.Describe(dir); err != nil {
		return nil, err
	}
	s := &soak{plan: plan}
	if s.profiler, err = nodes.FixedAddr("127.0.0.1"); err != nil {
		return nil, err
	}
	s.Cluster, err = nodes.New(nodes.Config{
		Command: command, Flags: flags, Dir: dir, Places: []nodes.Place{{Flags: []string{"--admin-listen=" + s.profiler}}, {}, {}},
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.begin(ctx); err != nil {
		return nil, err
	}
	return r, s.run(ctx, r, progress)
}

// begin starts the nodes, makes the model and fills what has a bound.
func (s *soak) begin(ctx context.Context) (err error) {
	if err := s.Start(ctx); err != nil {
		return err
	}
	ready, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := s.AwaitReady(ready); err != nil {
		return err
	}
	leader, err := s.AwaitLeader(ready)
	if err != nil {
		return err
	}
	if s.key, err = leader.CreateTenant(ctx, "soak"); err != nil {
		return err
	}
	c, err := client.New(client.DefaultConfig("http://"+leader.Addr, s.key))
	if err != nil {
		return err
	}
	defer c.Close()
	if err := fill(ctx, c); err != nil {
		return err
	}
	_, err = c.Models.Create(ctx, api.NewModel{
		Key: model, Name: model, ModelType: "contextual_bandit", Status: "active",
		LearningConfig: map[string]any{"reward": map[string]any{"window": window, "silence": "ignore"}},
	})
	return err
}

// fill sends outcomes until the history, the idempotency keys and the answered decisions are full.
func fill(ctx context.Context, c *client.Client) error {
	outcomes := make([]api.Outcome, bulkSize)
	for from := 0; from < filling; from += bulkSize {
		for i := range outcomes {
			outcomes[i] = api.Outcome{CustomerID: fmt.Sprint("C", (from+i)%customers), DecisionID: fmt.Sprint("earlier-", from+i), OfferID: "a", Outcome: "dismiss"}
		}
		recorded, err := c.RespondBulk(ctx, outcomes)
		if err != nil {
			return err
		}
		if recorded.Failed > 0 {
			return fmt.Errorf("soak: an outcome was not recorded: %+v", recorded.Errors[0])
		}
	}
	return nil
}

func (s *soak) run(ctx context.Context, r *results.Report, progress io.Writer) error {
	loaded, stop := context.WithCancel(ctx)
	defer stop()
	var load sync.WaitGroup
	for i := range conns {
		load.Go(func() { s.decide(loaded, i) })
	}
	seen, began := []health{}, time.Now()
	for n := 0; time.Since(began) < s.plan.For; n++ {
		if err := s.harm(ctx, n); err != nil {
			return err
		}
		h, err := s.look(ctx)
		if err != nil {
			return err
		}
		seen = append(seen, h)
		_, _ = fmt.Fprintf(progress, "  %v: %d outcomes; %v\n", time.Since(began).Round(time.Second), s.acked.Load(), h)
	}
	stop()
	load.Wait()
	r.Figures = append(r.Figures, figure("faults", "", float64(len(seen))), figure("outcomes acknowledged", "outcomes", float64(s.acked.Load())))
	reportGrowth(r, seen)
	reportTrainings(r, s.trainings)
	s.refused.Range(func(what, _ any) bool {
		r.Notes = append(r.Notes, what.(string))
		return true
	})
	return s.compare(ctx, r)
}

// harm does what its number says to one of the nodes that may be harmed, and returns when the
// time of the fault is over and the node is ready.
func (s *soak) harm(ctx context.Context, n int) error {
	over := time.After(s.plan.Every)
	node := s.Nodes[1+n%2]
	var err error
	switch n / 2 % 3 {
	case 0:
		err = node.Kill()
	case 1:
		err = node.Process().Stop()
	case 2:
		err = node.Process().Signal(syscall.SIGSTOP)
	}
	if err != nil {
		return err
	}
	if !sleep(ctx, s.plan.Every/6) {
		return ctx.Err()
	}
	if node.Alive() {
		err = node.Process().Signal(syscall.SIGCONT)
	} else {
		err = node.Start(ctx)
	}
	if err != nil {
		return err
	}
	ready, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := s.AwaitReady(ready); err != nil {
		return err
	}
	c, err := client.New(client.DefaultConfig("http://"+s.Nodes[0].Addr, s.key))
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Models.Train(ctx, model)
	s.trainings = append(s.trainings, err)
	select {
	case <-over:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// reportTrainings adds a fault for each training that failed without an excuse, and one if none succeeded.
func reportTrainings(r *results.Report, ends []error) {
	for _, err := range ends {
		switch {
		case err == nil:
		case excused(err):
			r.Notes = append(r.Notes, "training: "+err.Error())
		default:
			r.Faults = append(r.Faults, "training: "+err.Error())
		}
	}
	if !slices.Contains(ends, nil) {
		r.Faults = append(r.Faults, fmt.Sprintf("none of %d trainings succeeded", len(ends)))
	}
}

// excused reports whether an election or a busy machine can explain the error of a training.
func excused(err error) bool {
	answer, ok := errors.AsType[*client.Error](err)
	if !ok { // no answer came
		return true
	}
	switch answer.Status {
	case http.StatusConflict, // an earlier one goes on
		http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return answer.Reason == "insufficient_data"
}

func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// decide asks for decisions and sends their outcomes, at its part of the rate, to whichever
// node answers.
func (s *soak) decide(ctx context.Context, worker int) {
	var urls []string
	for i := range s.Nodes {
		urls = append(urls, "http://"+s.Nodes[(i+worker)%len(s.Nodes)].Addr)
	}
	c, err := client.New(client.DefaultConfig(strings.Join(urls, ","), s.key))
	if err != nil {
		s.refused.Store(err.Error(), true)
		return
	}
	defer c.Close()
	rng := rand.New(rand.NewPCG(1, uint64(worker)))
	due := time.NewTicker(time.Duration(conns / s.plan.Rate * float64(time.Second)))
	defer due.Stop()
	offers := []api.Offer{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}}
	for {
		select {
		case <-due.C:
		case <-ctx.Done():
			return
		}
		customer := rng.IntN(customers)
		ranking, err := c.ScoreOfferSet(ctx, model, api.OfferSet{
			CustomerID: fmt.Sprintf("C%d", customer), CustomerAttributes: map[string]any{"segment": customer % 5, "age": 20 + customer%50}, Offers: offers,
		})
		if err != nil {
			s.note(ctx, "score", err)
			continue
		}
		outcome := "dismiss"
		if rng.Float64() < 0.2 {
			outcome = "accept"
		}
		if _, err = c.Respond(ctx, api.Outcome{CustomerID: fmt.Sprintf("C%d", customer), DecisionID: ranking.DecisionID, Outcome: outcome}); err != nil {
			s.doubts.Add(1)
			s.note(ctx, "respond", err)
			continue
		}
		s.acked.Add(1)
	}
}

// note saves an answer that was not a success.
func (s *soak) note(ctx context.Context, call string, err error) {
	if ctx.Err() == nil {
		s.refused.Store(call+": "+err.Error(), true)
	}
}

// compare counts on every node what was acknowledged.
func (s *soak) compare(ctx context.Context, r *results.Report) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := s.AwaitReady(ctx); err != nil {
		return err
	}
	if due := s.plan.Rate * s.plan.For.Seconds(); float64(s.acked.Load()) < due/10 {
		r.Faults = append(r.Faults, fmt.Sprintf("only %d of %.0f outcomes were acknowledged, so the run shows little", s.acked.Load(), due))
	}
	least := filling + s.acked.Load()
	most := least + s.doubts.Load()
	for _, n := range s.Nodes {
		err := nodes.Await(ctx, func(ctx context.Context) error {
			m, err := metrics(ctx, n, "praetor_interactions", "praetor_interactions_dropped_total")
			if err != nil {
				return err
			}
			if got := int64(m[0] + m[1]); got < least || got > most {
				return fmt.Errorf("%s has recorded %d outcomes, want %d to %d", n.ID(), got, least, most)
			}
			return nil
		})
		if err != nil {
			r.Faults = append(r.Faults, err.Error())
		}
	}
	return nil
}
