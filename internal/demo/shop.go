package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/simulator"
)

// The shop's 28 days. What visitors do is the simulated market's truth, and models decide
// for them as they would have: nothing is made up but the visitors.
//
//	day  1–14  offers by chance; both models are trained on that
//	day 15–22  an experiment: one offer for all against the logistic model, which wins
//	day 23–28  an experiment under way: the logistic model against naive Bayes; incomes
//	           come a month instead of a year, so that the input has drifted
const (
	shopDays     = 28
	shopVisitors = 150 // a day
	firstTest    = 14  // whole days before it
	secondTest   = 22
	liveVisitors = 300 // of today, whose scores are monitored

	shopFamily = "Shop offers"
	oneForAll  = "shop-one-for-all"
	logistic   = "shop-logistic"
	naiveBayes = "shop-bayes"
)

// Shop leaves the 28 days in the tenant of an admin's key. A tenant that has the shop,
// or a part of it, stays as it is.
func Shop(ctx context.Context, url, key string) error {
	c, err := client.New(client.DefaultConfig(url, key))
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Models.Get(ctx, oneForAll); !client.HasStatus(err, http.StatusNotFound) {
		return err
	}
	me, err := c.Me(ctx)
	if err != nil {
		return err
	}
	if me.Role == decision.RoleEditor.String() { // it would be refused half-way; lower roles are at once
		return errors.New("the demo's shop promotes models, so it needs an admin's key, got an editor's")
	}
	if err := refuseRealModels(ctx, c); err != nil {
		return err
	}
	truth, err := simulator.New(simulator.DefaultConfig())
	if err != nil {
		return err
	}
	s := &shop{session: &session{client: c}, truth: truth, start: time.Now().UTC().AddDate(0, 0, -shopDays)}
	for _, step := range []func(context.Context) error{s.open, s.testOne, s.testTwo, s.leads, s.page, s.live} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("the demo's shop: %w", err)
		}
	}
	return nil
}

type shop struct {
	*session
	truth *simulator.Market
	start time.Time
}

// at returns when a visitor came.
func (s *shop) at(visitor int) time.Time {
	return s.start.Add(time.Duration(visitor) * 24 * time.Hour / shopVisitors).Add(time.Second)
}

func (s *shop) model(ctx context.Context, key, name, family string, kind decision.ModelType, config any) error {
	_, err := s.client.Models.Create(ctx, api.NewModel{
		Key: key, Name: name, ModelType: string(kind), Family: family, Config: config, Description: shopModel,
	}, client.IdempotencyKey(rand.Text()))
	return err
}

// promote gives a model a status in its family.
func (s *shop) promote(ctx context.Context, key string, statuses ...string) error {
	for _, status := range statuses {
		if _, err := s.client.Models.Transition(ctx, key, api.Transition{Status: status, Actor: "demo"}, client.IdempotencyKey(rand.Text())); err != nil {
			return err
		}
	}
	return nil
}

// open makes the models, sells by chance for two weeks, and trains on that.
func (s *shop) open(ctx context.Context) error {
	travel := object{"baseScore": 20, "rules": []object{rule("travel", "offer", "eq", "travel-card", 40)}}
	if err := errors.Join(
		s.model(ctx, oneForAll, "The travel card for everybody", shopFamily, decision.Scorecard, travel),
		s.model(ctx, logistic, "Logistic regression", shopFamily, decision.LogisticRegression, nil),
		s.model(ctx, naiveBayes, "Naive Bayes", shopFamily, decision.Bayesian, nil),
	); err != nil {
		return err
	}
	if err := s.sell(ctx, 0, firstTest, func(*simulator.Visitor) string { return "" }); err != nil {
		return err
	}
	for _, key := range []string{logistic, naiveBayes} {
		if _, err := s.client.Models.Train(ctx, key, client.IdempotencyKey(rand.Text())); err != nil {
			return err
		}
	}
	return errors.Join(s.promote(ctx, oneForAll, "challenger", "champion"), s.promote(ctx, logistic, "challenger"), s.promote(ctx, naiveBayes, "challenger"))
}

// test begins an experiment of two models, after some whole days.
func (s *shop) test(ctx context.Context, key, name, champion, challenger string, after int) (api.Experiment, error) {
	status, began := "active", s.at(after*shopVisitors).Add(-time.Second)
	return s.client.Experiments.Create(ctx, api.ExperimentFields{
		Key: &key, Name: &name, Status: &status, StartedAt: api.TimeOf(began), ChampionModelID: &champion,
		TrafficSplit: &api.TrafficSplit{ChampionPct: 50}, Challengers: []api.Challenger{{ModelID: challenger, TrafficPct: 50}},
	}, client.IdempotencyKey(rand.Text()))
}

// between gives every other customer the one model, the rest the other.
func between(one, other string) func(*simulator.Visitor) string {
	return func(v *simulator.Visitor) string {
		if v.Customer.Index%2 == 0 {
			return one
		}
		return other
	}
}

// testOne is the experiment that is decided: its winner becomes the champion.
func (s *shop) testOne(ctx context.Context) error {
	x, err := s.test(ctx, "shop-test-1", "Does a model beat one offer for all?", oneForAll, logistic, firstTest)
	if err != nil {
		return err
	}
	if err := s.sell(ctx, firstTest, secondTest, between(oneForAll, logistic)); err != nil {
		return err
	}
	completed := "completed"
	if _, err := s.client.Experiments.Update(ctx, x.ID, api.ExperimentFields{Status: &completed}, client.IdempotencyKey(rand.Text())); err != nil {
		return err
	}
	return s.promote(ctx, logistic, "champion")
}

// testTwo is the experiment under way.
func (s *shop) testTwo(ctx context.Context) error {
	if _, err := s.test(ctx, "shop-test-2", "Is naive Bayes as good?", logistic, naiveBayes, secondTest); err != nil {
		return err
	}
	return s.sell(ctx, secondTest, shopDays, between(logistic, naiveBayes))
}

// row is what the shop knows of a visitor and records with the outcome. From the second
// test on incomes are those of a month.
func (s *shop) row(v *simulator.Visitor) object {
	row := v.Customer.Attributes()
	if income, ok := row["income"].(float64); ok && v.Index >= secondTest*shopVisitors {
		row["income"] = income / 12
	}
	return row
}

func (s *shop) offers(v *simulator.Visitor) (all []api.Offer) {
	for _, o := range s.truth.Shuffled(v) {
		all = append(all, api.Offer{ID: o.ID, Name: o.Name, CategoryID: o.Category.String(), Attributes: object{"offer": o.ID}})
	}
	return all
}

func offerOf(id string) *simulator.Offer {
	for i := range simulator.Offers() {
		if o := &simulator.Offers()[i]; o.ID == id {
			return o
		}
	}
	return nil
}

// sell serves the visitors from one day to another, each by the model with a key, or by
// chance, and records what they did.
func (s *shop) sell(ctx context.Context, from, to int, by func(*simulator.Visitor) string) error {
	first, n := from*shopVisitors, (to-from)*shopVisitors
	outcomes := make([]api.Outcome, n)
	err := each(n, askers, func(i int) error {
		v := s.truth.Visitor(simulator.Play, first+i)
		o, model := s.truth.RandomOffer(&v), by(&v)
		if model != "" {
			ranking, err := s.client.ScoreOfferSet(ctx, model, api.OfferSet{
				CustomerID: v.Customer.ID(), CustomerAttributes: s.row(&v), ChannelID: v.Channel.ID, Offers: s.offers(&v),
			}, client.DryRun())
			if err != nil {
				return err
			}
			o = offerOf(ranking.Scores[0].OfferID)
		}
		outcomes[i] = api.Outcome{
			CustomerID: v.Customer.ID(), OfferID: o.ID, CategoryID: o.Category.String(), ChannelID: v.Channel.ID, ModelID: model, Outcome: s.answer(&v, o),
			Timestamp: s.at(v.Index), Attributes: s.row(&v), OfferAttributes: object{"offer": o.ID}, IdempotencyKey: "shop-" + strconv.Itoa(v.Index),
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.record(ctx, outcomes)
}

func (s *shop) answer(v *simulator.Visitor, o *simulator.Offer) string {
	if s.truth.Accepts(v, o) {
		return "accept"
	}
	return "dismiss"
}

// record sends outcomes, as many at a time as a request may have.
func (s *shop) record(ctx context.Context, outcomes []api.Outcome) error {
	for some := range slices.Chunk(outcomes, maxItems) {
		if err := s.respond(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

// leads is a model that needs somebody: a partner sends the noes alone.
func (s *shop) leads(ctx context.Context) error {
	if err := s.model(ctx, "shop-partner-leads", "Leads of a partner", "Partner leads", decision.Scorecard, object{"baseScore": 50}); err != nil {
		return err
	}
	outcomes := make([]api.Outcome, 120)
	for i := range outcomes {
		outcomes[i] = api.Outcome{
			CustomerID: "lead-" + strconv.Itoa(i), OfferID: "partner-loan", CategoryID: "loans", ChannelID: "partner", ModelID: "shop-partner-leads", Outcome: "dismiss",
			Timestamp: time.Now().UTC().Add(-time.Duration(i) * 30 * time.Minute), IdempotencyKey: "shop-lead-" + strconv.Itoa(i),
		}
	}
	return s.record(ctx, outcomes)
}

// page is an optimization of the sign-up page: the friendly headline is better, and on
// phones the large button.
func (s *shop) page(ctx context.Context) error {
	o, err := s.client.Optimizations.Create(ctx, api.NewOptimization{
		Name: "Sign-up page", ModelType: "cmab", HoldoutPercentage: 20,
		TrainingDataConfig: api.TrainingDataConfig{
			DesignFactors:  []api.Factor{{Name: "headline", Dtype: "str", Levels: []any{"plain", "friendly"}}, {Name: "large_button", Dtype: "bool", Levels: []any{false, true}}},
			ContextFactors: []api.Factor{{Name: "device", Dtype: "str", Levels: []any{"desktop", "phone"}}},
			Reward:         api.RewardConfig{Name: "signup", Type: "bool"}, Attribution: api.AttributionConfig{Type: "last_touch", ConversionWindowHours: 24},
		},
	}, client.IdempotencyKey(rand.Text()))
	if err != nil {
		return err
	}
	exposures := make([]api.Exposure, pageVisitors)
	err = each(pageVisitors, askers, func(i int) error {
		id, device := "page-"+strconv.Itoa(i), "desktop"
		if s.truth.Customer(i).Digital {
			device = "phone"
		}
		at, seen := s.start.Add(time.Duration(i)*shopDays*24*time.Hour/pageVisitors), object{"device": device}
		served, err := s.client.Serve(ctx, o.ID, api.ServeRequest{AnonymousID: id, Context: seen, DryRun: true})
		exposures[i] = api.Exposure{
			AnonymousID: id, OptimizationID: o.ID, Variant: served.Variant, Context: seen, Timestamp: &at, IdempotencyKey: "shop-" + id,
		}
		return err
	})
	if err != nil {
		return err
	}
	var rewards []api.Reward
	for i := range exposures {
		if e := &exposures[i]; s.truth.Chance(i) < signUps(e) {
			rewards = append(rewards, api.Reward{AnonymousID: e.AnonymousID, Name: "signup", OptimizationID: o.ID, Timestamp: e.Timestamp, IdempotencyKey: e.IdempotencyKey})
		}
	}
	if err := ingestAll(exposures, func(some []api.Exposure) (api.Ingested, error) { return s.client.RecordExposures(ctx, some) }); err != nil {
		return err
	}
	if err := ingestAll(rewards, func(some []api.Reward) (api.Ingested, error) { return s.client.RecordRewards(ctx, some) }); err != nil {
		return err
	}
	_, err = s.client.Optimizations.Train(ctx, o.ModelID, nil, client.IdempotencyKey(rand.Text()))
	return err
}

// pageVisitors is how many visitors the sign-up page had.
const pageVisitors = 2000

// signUps is the true probability that a visitor signs up.
func signUps(e *api.Exposure) float64 {
	p := 0.10
	if e.Variant["headline"] == "friendly" {
		p += 0.08
	}
	if e.Variant["large_button"] == true && e.Context["device"] == "phone" {
		p += 0.06
	}
	return p
}

// ingestAll sends events, as many at a time as a request may have.
func ingestAll[E any](events []E, send func([]E) (api.Ingested, error)) error {
	for some := range slices.Chunk(events, 500) {
		r, err := send(some)
		if err == nil && len(r.Rejected) > 0 {
			err = fmt.Errorf("%d of %d events were refused, the first: %s", len(r.Rejected), len(some), r.Rejected[0].Message)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// live serves visitors now: their scores are monitored, and the experiment has customers.
func (s *shop) live(ctx context.Context) error {
	outcomes := make([]api.Outcome, liveVisitors)
	err := each(liveVisitors, askers, func(i int) error {
		v := s.truth.Visitor(simulator.Play, shopDays*shopVisitors+i)
		ranking, err := s.client.ScoreFamilyOfferSet(ctx, shopFamily, api.OfferSet{
			CustomerID: v.Customer.ID(), CustomerAttributes: s.row(&v), ChannelID: v.Channel.ID, Offers: s.offers(&v),
		})
		if err != nil {
			return err
		}
		o := offerOf(ranking.Scores[0].OfferID)
		outcomes[i] = api.Outcome{DecisionID: ranking.DecisionID, Outcome: s.answer(&v, o), IdempotencyKey: ranking.DecisionID}
		return nil
	})
	if err != nil {
		return err
	}
	return s.record(ctx, outcomes)
}
