package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/bench/generator"
	"github.com/praetor-engine/praetor/bench/nodes"
	"github.com/praetor-engine/praetor/bench/results"
)

// SizingPlan is how much Sizing fills a node with.
type SizingPlan struct {
	Customers int `default:"100000" placeholder:"N" help:"Customers, with five outcomes each (${default})."`
	Models    int `default:"10" placeholder:"N" help:"Models of each type (${default})."`
	Taught    int `default:"20000" placeholder:"N" help:"Outcomes that each of them learns from (${default})."`
}

// sizedTypes are the types of model that learn without another program, and whether they are
// trained instead of learning from each outcome.
var sizedTypes = []struct {
	name    string
	trained bool
}{{"thompson_bandit", false}, {"contextual_bandit", false}, {"online_learner", false}, {"bayesian", false}, {"logistic_regression", true}, {"neural_cf", true}}

// offersEach is how many outcomes a customer has, each for another offer.
const offersEach = 5

// sizing is one run of Sizing.
type sizing struct {
	SizingPlan
	engine *Engine
	rng    *rand.Rand
	market *workload
	rows   []map[string]any // attributes of customers
	report *results.Report
}

// Sizing measures what a node needs for each customer, outcome, model and pending decision:
// live memory after a garbage collection, and bytes in the data directory.
func (o *Options) Sizing(ctx context.Context, plan SizingPlan) (_ *results.Report, err error) {
	dir, remove, err := o.workDir()
	if err != nil {
		return nil, err
	}
	defer remove()
	s := &sizing{SizingPlan: plan, rng: rand.New(rand.NewPCG(seed, 5)), report: &results.Report{
		Name: "sizing: memory and disk",
		Method: fmt.Sprintf("one node; growth of its live heap after a collection, and of its data directory; %d customers with %d outcomes of %d attributes each; %d models of each type that learned from %d outcomes, or more; decisions of %d offers",
			plan.Customers, offersEach, attributes, plan.Models, plan.Taught, decidedOffers),
	}}
	if s.report.Machine, err = results.Describe(dir); err != nil {
		return nil, err
	}
	if s.market, err = newWorkload(); err != nil {
		return nil, err
	}
	for range 10_000 {
		_, row := s.market.visitor()
		s.rows = append(s.rows, row)
	}
	admin, err := freeAddr()
	if err != nil {
		return nil, err
	}
	if s.engine, err = o.StartEngine(ctx, filepath.Join(dir, "engine"), "", "--admin-listen="+admin); err != nil {
		return nil, err
	}
	s.engine.admin = admin
	defer func() { err = errors.Join(err, s.engine.Stop()) }()
	for _, step := range []func(context.Context) error{s.idle, s.models, s.customers, func(ctx context.Context) error { return s.decisions(ctx, o.Duration) }} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return s.report, nil
}

func (s *sizing) figure(name, unit string, value float64) {
	s.report.Figures = append(s.report.Figures, results.Figure{Name: name, Unit: unit, Value: results.Summarize([]float64{value})})
}

func (s *sizing) idle(ctx context.Context) error {
	live, err := s.engine.live(ctx)
	s.figure("a node without anything", "MB of memory", live/1e6)
	return err
}

// outcomes records n outcomes, each of the customer and for the offer that of names.
func (s *sizing) outcomes(ctx context.Context, n int, of func(i int) (customer, offer int)) error {
	for done := 0; done < n; {
		batch := make([]api.Outcome, min(BulkSize, n-done))
		for i := range batch {
			customer, offer := of(done + i)
			batch[i] = api.Outcome{
				CustomerID: "customer-" + strconv.Itoa(customer), OfferID: "offer-" + strconv.Itoa(offer),
				Outcome: [...]string{"dismiss", "accept"}[s.rng.IntN(2)], Attributes: s.rows[customer%len(s.rows)],
			}
		}
		recorded, err := s.engine.RespondBulk(ctx, batch)
		if err != nil {
			return fmt.Errorf("bench: sizing: %w", err)
		}
		if recorded.Succeeded != len(batch) {
			return fmt.Errorf("bench: sizing: got %d outcomes recorded, want %d", recorded.Succeeded, len(batch))
		}
		done += len(batch)
	}
	return nil
}

// customers measures a customer with one offer, and each further offer. Those of models are
// others.
func (s *sizing) customers(ctx context.Context) error {
	before, err := nodes.DiskBytes(s.engine.Data)
	if err != nil {
		return err
	}
	first, err := s.engine.grown(ctx, func() error {
		return s.outcomes(ctx, s.Customers, func(i int) (int, int) { return s.Taught + i, i % offers })
	})
	if err != nil {
		return err
	}
	more, err := s.engine.grown(ctx, func() error {
		return s.outcomes(ctx, s.Customers*(offersEach-1), func(i int) (int, int) {
			return s.Taught + i%s.Customers, (i%s.Customers + 1 + i/s.Customers) % offers
		})
	})
	if err != nil {
		return err
	}
	after, err := nodes.DiskBytes(s.engine.Data)
	s.figure("a customer with an outcome", "bytes of memory", first/float64(s.Customers))
	s.figure("each further offer that the customer answered", "bytes of memory", more/float64(s.Customers*(offersEach-1)))
	s.figure("an outcome", "bytes of disk", (after-before)/float64(s.Customers*offersEach))
	return err
}

// models measures one of each type that has learned.
func (s *sizing) models(ctx context.Context) error {
	teach := func() error { return s.outcomes(ctx, s.Taught, func(i int) (int, int) { return i, i % offers }) }
	if err := teach(); err != nil { // the customers
		return err
	}
	for _, t := range sizedTypes {
		var ids []string
		grown, err := s.engine.grown(ctx, func() (err error) {
			models := make([]api.NewModel, s.Models)
			for i := range models {
				key := t.name + "-" + strconv.Itoa(i)
				models[i] = api.NewModel{Key: key, Name: key, ModelType: t.name, Status: "active", LearningConfig: map[string]any{"autoLearn": !t.trained}}
			}
			if ids, err = s.engine.createAll(ctx, models); err != nil || !t.trained {
				return errors.Join(err, teach())
			}
			for _, id := range ids {
				if _, err := s.engine.Models.Train(ctx, id); err != nil {
					return fmt.Errorf("bench: sizing: train: %w", err)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		s.figure("a model, "+t.name, "KB of memory", grown/1e3/float64(s.Models))
		for _, id := range ids {
			if err := s.engine.Models.Delete(ctx, id); err != nil {
				return fmt.Errorf("bench: sizing: %w", err)
			}
		}
	}
	return nil
}

// decisions measures one that waits for its outcome.
func (s *sizing) decisions(ctx context.Context, d time.Duration) error {
	ids, err := s.engine.createAll(ctx, []api.NewModel{{Key: "decides", Name: "Decides", ModelType: "contextual_bandit", Status: "active"}})
	if err != nil {
		return err
	}
	requests, err := posts("/api/v1/algorithm-models/"+ids[0]+"/score-offer-set", s.engine.Key, scoreRequests, decision)
	if err != nil {
		return err
	}
	load := &generator.Load{Addr: s.engine.Addr, Requests: requests, Conns: scoreConns, Units: generator.OneUnit}
	grown, err := s.engine.grown(ctx, func() error {
		_, err := load.Closed(ctx, d)
		return err
	})
	if err != nil {
		return err
	}
	waiting, err := s.engine.Metric(ctx, "praetor_decisions_remembered_total")
	s.figure("a decision that waits for its outcome", "bytes of memory", grown/waiting)
	return err
}
