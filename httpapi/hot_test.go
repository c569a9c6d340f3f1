package httpapi

import (
	"fmt"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/scoring"
	"github.com/praetor-engine/praetor/internal/testenv"
)

type hotModel struct{ name, body string }

// hotModels are the bodies of a model of each type that scores in memory.
var hotModels = []hotModel{
	{"scorecard", fmt.Sprintf(scorecardBody, "s")},
	{"bayesian", `{"key":"b","name":"b","modelType":"bayesian"}`},
	{"logistic_regression", fmt.Sprintf(logisticBody, "l")},
	{"thompson_bandit", fmt.Sprintf(banditBody, "t")},
	{"epsilon_greedy", `{"key":"e","name":"e","modelType":"epsilon_greedy"}`},
	{"online_learner", `{"key":"o","name":"o","modelType":"online_learner"}`},
}

// From the body to the answer, a score allocates nothing: not in decoding, not
// in scoring, not in encoding.
func TestScoreAllocs(t *testing.T) {
	if testenv.Race {
		t.Skip("under the race detector pools drop what they hold at random")
	}
	a := startAPI(t)
	rq := a.requests.New().(*request)
	rq.server, rq.route = a.Server, &route{}
	rq.principal = core.Principal{TenantID: "acme"}
	rq.query.Parse("explain=false")
	body := []byte(scoreExample)
	for _, m := range hotModels {
		id := a.create(m.body)
		a.outcomes(20)
		rq.about = id
		run := func() {
			rq.body, rq.out = body, rq.out[:0]
			if err := a.scoreModel(rq); err != nil {
				t.Fatal(err)
			}
			rq.score.trim()
		}
		run()
		if n := testenv.Allocs(200, run); n != 0 {
			t.Errorf("a score of a %s: got %v allocations, want 0", m.name, n)
		}
	}
	// By the family the same, and the champion is named.
	id := a.create(fmt.Sprintf(scorecardBody, "champion"))
	a.stand(id, "challenger")
	a.stand(id, "champion")
	rq.about = "Card"
	a.wantFamilyAllocs(t, rq, "by the family")
	x := a.experiment(fmt.Sprintf(`{"key":"x","name":"x","status":"active","championModelId":%q,"trafficSplit":{"championPct":100}}`, id))
	a.wantFamilyAllocs(t, rq, "in an experiment")
	rq.about = x
	rq.query.Parse("customerId=c1")
	run := func() {
		rq.out = rq.out[:0]
		if err := a.assignment(rq); err != nil {
			t.Fatal(err)
		}
	}
	run()
	if n := testenv.Allocs(200, run); n != 0 {
		t.Errorf("an assignment: got %v allocations, want 0", n)
	}
}

// wantFamilyAllocs wants no allocation of the family's routes for a customer who
// was there before.
func (a *realServer) wantFamilyAllocs(t *testing.T, rq *request, what string) {
	t.Helper()
	for name, tc := range map[string]struct {
		body   string
		handle handler
	}{"score": {scoreExample, a.scoreFamily}, "ranking": {`{"customerId":"c1","offers":[{"id":"o1"},{"id":"o2","name":"Two"}]}`, a.rankByFamily}} {
		body := []byte(tc.body)
		run := func() {
			rq.body, rq.out = body, rq.out[:0]
			if err := tc.handle(rq); err != nil {
				t.Fatal(err)
			}
			rq.score.trim()
		}
		run()
		if n := testenv.Allocs(200, run); n != 0 {
			t.Errorf("a %s %s: got %v allocations, want 0", name, what, n)
		}
	}
}

// What this package does for a ranking: read the offers, write their order.
func TestOfferSetAllocs(t *testing.T) {
	body := []byte(`{"customerId":"c1","customerAttributes":{"income":1,"age":3},"offers":[{"id":"o1","attributes":{"fee":1}},{"id":"o2","name":"Two"},{"id":"o3"}]}`)
	ranked := []scoring.OfferScore{
		{Index: 2, Score: 0.75, HasHistory: true, History: decision.Summary{Impressions: 2, Positives: 1, LastContactAt: 1_700_000_000_000}},
		{Index: 0, Score: 0.5, HasPropensity: true, Propensity: 0.25}, {Index: 1},
	}
	model := &catalogue.Model{ID: "model_1", Key: "k", ModelType: decision.LogisticRegression}
	rq := &request{}
	run := func() {
		rq.body = body
		if err := rq.offerSetBody(); err != nil {
			t.Fatal(err)
		}
		rq.score.answer.Model, rq.score.answer.Ranked = model, ranked
		rq.out = appendRanking(rq.out[:0], &rq.score.request, &rq.score.answer)
		rq.score.trim()
	}
	run()
	if n := testenv.Allocs(200, run); n != 0 {
		t.Errorf("got %v allocations to decode and answer a ranking, want 0", n)
	}
}

func TestRespondAllocs(t *testing.T) {
	body := []byte(`{"customerId":"c1","offerId":"o1","outcome":"click","channelId":"web","conversionValue":1.5,"attributes":{"income":95000,"segment":"Gold"},"context":{"hour":9}}`)
	rq := &request{}
	var in outcomes.Input
	var res outcomes.Result
	run := func() {
		rq.body = body
		if err := rq.beginBody(); err != nil {
			t.Fatal(err)
		}
		rq.outcome(&in)
		rq.out = appendRecorded(rq.out[:0], &in, &res, nil)
	}
	run()
	if n := testenv.Allocs(200, run); n != 0 {
		t.Errorf("got %v allocations to decode and answer an outcome, want 0", n)
	}
}

func BenchmarkDecodeOfferSet(b *testing.B) {
	body := []byte(`{"customerId":"CUST001","customerAttributes":` + scoreExample[len(`{"attributes":`):len(scoreExample)-len(`,"customerId":"CUST001"}`)] + `,"offers":[`)
	for i := range 20 {
		if i > 0 {
			body = append(body, ',')
		}
		body = fmt.Appendf(body, `{"id":"offer_%03d","name":"Offer %d","attributes":{"fee":%d,"category":"cards","rate":%d.5}}`, i, i, i, i)
	}
	body = append(body, "]}"...)
	s, err := newServer(DefaultConfig(), &fakeGate{}, zerolog.Nop(), prometheus.NewRegistry())
	if err != nil {
		b.Fatal(err)
	}
	rq := s.requests.New().(*request)
	b.ReportAllocs()
	b.SetBytes(int64(len(body)))
	for b.Loop() {
		rq.body = body
		if err := rq.offerSetBody(); err != nil {
			b.Fatal(err)
		}
		rq.score.trim()
	}
}

// BenchmarkRanking is a ranking of 100 offers from its body to its answer.
func BenchmarkRanking(b *testing.B) {
	a := startAPI(b)
	rq := a.requests.New().(*request)
	rq.server, rq.route = a.Server, &route{}
	rq.principal = core.Principal{TenantID: "acme"}
	body := []byte(`{"customerId":"CUST001","customerAttributes":{"segment":"Gold","age":42,"income":95000,"region":"north","device":"phone","tenure":7,"visits":12,"score":0.25},"offers":[`)
	for i := range 100 {
		body = fmt.Appendf(body, `{"id":"offer_%03d","attributes":{"fee":%d}},`, i, i%7)
	}
	body = append(body[:len(body)-1], "]}"...)
	for _, m := range slices.Concat(hotModels, []hotModel{{"contextual_bandit", `{"key":"c","name":"c","modelType":"contextual_bandit"}`}}) {
		id := a.create(m.body)
		a.outcomes(20)
		b.Run(m.name, func(b *testing.B) {
			rq.about = id
			b.ReportAllocs()
			for b.Loop() {
				rq.body, rq.out = body, rq.out[:0]
				if err := a.rankByModel(rq); err != nil {
					b.Fatal(err)
				}
				rq.score.trim()
			}
		})
	}
}
