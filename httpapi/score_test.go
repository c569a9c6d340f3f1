package httpapi

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

type rankingWithReasons struct {
	Scores []struct {
		OfferID string
		Score   float64
		Reasons []struct {
			Field        string
			Contribution float64
		}
	}
}

// The reasons of a ranking name what differs between its offers, and nothing that the
// customer brings to all of them; they add up to the distance of the log-odds.
func TestReasonsTellOffersApart(t *testing.T) {
	a := startAPI(t)
	id := a.create(`{"key":"l","name":"L","modelType":"logistic_regression","modelState":{"weights":{"income":0.00002,"fee":-0.01},"bias":-1}}`)
	var r rankingWithReasons
	a.must(200, post, "/api/v1/algorithm-models/"+id+"/score-offer-set?explain=true", a.viewer,
		`{"customerAttributes":{"income":95000},"offers":[{"id":"dear","attributes":{"fee":100}},{"id":"cheap","attributes":{"fee":20}}]}`).into(t, &r)
	for i, want := range []float64{0.4, -0.4} {
		o := r.Scores[i]
		if len(o.Reasons) != 1 || o.Reasons[0].Field != "fee" || math.Abs(o.Reasons[0].Contribution-want) > 1e-9 {
			t.Errorf("%s: reasons %+v, want fee with %v", o.OfferID, o.Reasons, want)
		}
	}
	logit := func(p float64) float64 { return math.Log(p / (1 - p)) }
	if got := logit(r.Scores[0].Score) - logit(r.Scores[1].Score); math.Abs(got-0.8) > 1e-9 {
		t.Errorf("the log-odds differ by %v, want the reasons' 0.8", got)
	}
}

// A dry run leaves no trace: it has no decision, counts nowhere, and its customer is not
// of the experiment.
func TestDryRun(t *testing.T) {
	a := startAPI(t, func(c *engine.Config) { c.MonitorInterval = 5 * time.Millisecond })
	first := a.create(fmt.Sprintf(scorecardBody, "one"))
	var x struct{ ID string }
	a.must(201, post, "/api/v1/experiments", a.editor, fmt.Sprintf(`{"key":"x","name":"X","status":"active","championModelId":%q,"trafficSplit":{"championPct":100},"challengers":[]}`, first)).into(t, &x)
	rank := func(query, customer string) (decisionID string) {
		var r struct{ DecisionID string }
		a.must(200, post, "/api/v1/families/Card/score-offer-set"+query, a.service, `{"customerId":"`+customer+`","offers":[{"id":"o1"},{"id":"o2"}]}`).into(t, &r)
		a.must(200, post, "/api/v1/families/Card/score"+query, a.service, `{"customerId":"`+customer+`"}`)
		return r.DecisionID
	}
	for range 5 {
		if id := rank("?dryRun=true", "dry"); id != "" {
			t.Errorf("a dry run has the decision %q", id)
		}
	}
	if id := rank("", "wet"); id == "" {
		t.Error("a ranking has no decision")
	}
	var m struct{ Total struct{ Served int } }
	for deadline := time.Now().Add(patience); m.Total.Served < 3 && time.Now().Before(deadline); {
		a.must(200, get, "/api/v1/algorithm-models/one/monitoring", a.viewer, "").into(t, &m)
	}
	if m.Total.Served != 3 {
		t.Errorf("%d scores were counted, want the 3 of the one customer who was served", m.Total.Served)
	}
	for _, customer := range []string{"dry", "wet"} {
		a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"`+customer+`","outcome":"accept"}`)
	}
	var results struct{ Variants []struct{ Samples int } }
	a.must(200, get, "/api/v1/experiments/"+x.ID+"/results", a.viewer, "").into(t, &results)
	if results.Variants[0].Samples != 1 {
		t.Errorf("the experiment has %+v, want the outcome of the customer whom it served", results)
	}
	a.must(400, post, "/api/v1/families/Card/score?dryRun=maybe", a.service, `{}`)
}

// Assignment, score, monitoring and log of a request are of one moment.
func TestAScoreReadsTheClockOnce(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(scorecardBody, "champion"))
	a.experiment(fmt.Sprintf(`{"key":"x","name":"x","status":"active","championModelId":%q,"trafficSplit":{"championPct":100}}`, id))
	reads := 0
	a.decisionTime = func() engine.Moment { reads++; return a.engine.DecisionTime() }
	rq := a.requests.New().(*request)
	rq.server, rq.route, rq.principal = a.Server, &route{}, core.Principal{TenantID: "acme"}
	rq.about = "Card"
	for name, tc := range map[string]struct {
		body   string
		handle handler
	}{"score": {scoreExample, a.scoreFamily}, "ranking": {`{"customerId":"c1","offers":[{"id":"o1"},{"id":"o2"}]}`, a.rankByFamily}} {
		reads, rq.body = 0, []byte(tc.body)
		if err := tc.handle(rq); err != nil {
			t.Fatal(err)
		}
		if reads != 1 {
			t.Errorf("a %s by a family reads the clock %d times, want once", name, reads)
		}
		rq.score.trim()
	}
}

// Values rank offers, and either all have one or none.
func TestOffersWithValues(t *testing.T) {
	a := startAPI(t)
	rank := "/api/v1/algorithm-models/" + a.create(fmt.Sprintf(logisticBody, "l")) + "/score-offer-set"
	var got struct {
		Undistinguished bool
		Scores          []struct {
			OfferID       string
			ExpectedValue *float64
		}
	}
	a.must(200, post, rank, a.viewer, `{"offers":[{"id":"a","value":1},{"id":"b","value":2.5}]}`).into(t, &got)
	if got.Scores[0].OfferID != "b" || got.Scores[1].ExpectedValue == nil || *got.Scores[0].ExpectedValue != 2.5**got.Scores[1].ExpectedValue || !got.Undistinguished {
		t.Errorf("ranked %+v, want b first", got)
	}
	for _, offers := range []string{`{"id":"a","value":1},{"id":"b"}`, `{"id":"a"},{"id":"b","value":0}`, `{"id":"a","value":-1}`, `{"id":"a","value":"1"}`} {
		a.must(400, post, rank, a.viewer, `{"offers":[`+offers+`]}`)
	}
	a.must(200, post, rank+"?explain=true", a.viewer, `{"offers":[{"id":"a","value":null},{"id":"b","categoryId":"c"}],"channelId":"web"}`)
}

// A number as text and a category that a model has not learned change its score, so the answer names them.
func TestAnAnswerNamesUnknownValues(t *testing.T) {
	a := startAPI(t)
	const models = "/api/v1/algorithm-models"
	ids := map[string]string{}
	for _, kind := range []string{"bayesian", "logistic_regression", "online_learner", "contextual_bandit"} {
		ids[kind] = a.create(fmt.Sprintf(`{"key":%[1]q,"name":"M","modelType":%[1]q}`, kind))
	}
	outcomes := make([]string, 240)
	for i := range outcomes {
		outcomes[i] = fmt.Sprintf(`{"customerId":"c%d","offerId":"loan","outcome":%q,"attributes":{"income":%[1]d,"region":%[3]q,"tags":["a","b"]}}`,
			i, []string{"accept", "dismiss", "dismiss"}[i%3], []string{"north", "south"}[i%2])
	}
	a.must(200, post, "/api/v1/respond/bulk", a.editor, `{"outcomes":[`+strings.Join(outcomes, ",")+`]}`)
	for _, id := range ids {
		a.must(200, post, models+"/"+id+"/train", a.editor, `{}`)
	}
	ids["scorecard"] = a.create(`{"key":"card","name":"M","modelType":"scorecard","config":{"rules":[
		{"field":"income","operator":"gt","value":50,"points":10},{"field":"region","operator":"eq","value":"north","points":10}]}}`)
	ids["gradient_boosted"] = a.create(`{"key":"trees","name":"M","modelType":"gradient_boosted","modelState":{"feature_names":["income"],"trees":[{"tree_structure":
		{"split_feature":0,"threshold":50,"decision_type":"<=","default_left":true,"missing_type":"NaN","left_child":{"leaf_value":-1},"right_child":{"leaf_value":1}}}]}}`)

	for kind, id := range ids {
		categories := "region tags"
		if kind == "scorecard" || kind == "gradient_boosted" {
			categories = ""
		}
		for attributes, want := range map[string]string{
			`{"income":70,"region":"north","tags":["a"],"other":"x"}`: "",
			`{"tags":[]}`:                                        "",
			`{"income":"70","region":"south"}`:                   "income",
			`{"income":70,"region":"east","tags":["a","y","z"]}`: categories,
		} {
			for route, body := range map[string]string{
				"score":                        `{"offerId":"loan","attributes":` + attributes + `}`,
				"score-offer-set?explain=true": `{"offers":[{"id":"loan"}],"customerAttributes":` + attributes + `}`,
			} {
				var got struct{ Unknown []string }
				a.must(200, post, models+"/"+id+"/"+route, a.viewer, body).into(t, &got)
				if strings.Join(got.Unknown, " ") != want {
					t.Errorf("%s, %s of %s: unknown %q, want %q", kind, route, attributes, got.Unknown, want)
				}
			}
		}
	}

	var got struct{ Unknown []string }
	a.must(200, post, models+"/"+ids["online_learner"]+"/score-offer-set?explain=true", a.viewer,
		`{"offers":[{"id":"new"},{"id":"loan"},{"id":"newer"}],"customerAttributes":{"region":"east"}}`).into(t, &got)
	if want := "offer.id region"; strings.Join(got.Unknown, " ") != want {
		t.Errorf("a ranking with new offers: unknown %q, want %q", got.Unknown, want)
	}
}

// The reasons of a scorecard are points, and so is the correction of blend among them.
func TestReasonsOfAScorecardHaveTheCorrection(t *testing.T) {
	a := startAPI(t)
	points := map[string]func(float64) float64{
		"linear":  func(p float64) float64 { return 100 * p },
		"sigmoid": func(p float64) float64 { return 100 * math.Log(p/(1-p)) / 6 },
	}
	for kind := range points {
		a.create(`{"key":"` + kind + `","name":"` + kind + `","modelType":"scorecard","learningConfig":{"adaptive":"blend"},
			"config":{"baseScore":30,"normalization":"` + kind + `","rules":[{"field":"fee","operator":"lt","value":50,"points":20}]}}`)
	}
	pair := `{"customerId":"c","offerId":"dear","outcome":"accept","offerAttributes":{"fee":100}},{"customerId":"c","offerId":"cheap","outcome":"dismiss","offerAttributes":{"fee":20}},`
	a.must(200, post, "/api/v1/respond/bulk", a.editor, `{"outcomes":[`+strings.Repeat(pair, 60)+`{"customerId":"c","offerId":"dear","outcome":"dismiss"}]}`)
	for kind, of := range points {
		var r rankingWithReasons
		a.must(200, post, "/api/v1/algorithm-models/"+kind+"/score-offer-set?explain=true", a.viewer,
			`{"offers":[{"id":"cheap","attributes":{"fee":20}},{"id":"dear","attributes":{"fee":100}}]}`).into(t, &r)
		first, sum := r.Scores[0], 0.0
		for _, reason := range first.Reasons {
			sum += reason.Contribution
		}
		if want := (of(first.Score) - of(r.Scores[1].Score)) / 2; first.OfferID != "dear" || math.Abs(sum-want) > 1e-6 {
			t.Errorf("%s: first is %+v, want dear with reasons that add up to %v", kind, first, want)
		}
	}
}

// Outcomes can turn the model's order round. The reasons are those of the order that is answered.
func TestReasonsAreOfTheAdaptedScores(t *testing.T) {
	a := startAPI(t)
	want := map[string]string{"blend": "[offer.id fee]", "ladder": "[offer.id]"}
	for mode := range want {
		a.create(`{"key":"` + mode + `","name":"` + mode + `","modelType":"logistic_regression","learningConfig":{"adaptive":"` + mode + `"},
			"modelState":{"weights":{"fee":-0.01},"bias":0}}`)
	}
	// Nobody takes the cheap offer, so its rate on the ladder is 0.
	pair := `{"customerId":"c","offerId":"dear","outcome":"accept","offerAttributes":{"fee":100}},{"customerId":"c","offerId":"cheap","outcome":"dismiss","offerAttributes":{"fee":20}},`
	a.must(200, post, "/api/v1/respond/bulk", a.editor, `{"outcomes":[`+strings.Repeat(pair, 60)+`{"customerId":"c","offerId":"dear","outcome":"dismiss"}]}`)
	logit := func(p float64) float64 { return math.Log(p / (1 - p)) }
	for mode, fields := range want {
		var r rankingWithReasons
		a.must(200, post, "/api/v1/algorithm-models/"+mode+"/score-offer-set?explain=true", a.viewer,
			`{"offers":[{"id":"cheap","attributes":{"fee":20}},{"id":"dear","attributes":{"fee":100}}]}`).into(t, &r)
		first, sum, got := r.Scores[0], 0.0, []string{}
		for _, reason := range first.Reasons {
			sum, got = sum+reason.Contribution, append(got, reason.Field)
		}
		distance := logit(first.Score) - logit(max(r.Scores[1].Score, 0x1p-24))
		if first.OfferID != "dear" || fmt.Sprint(got) != fields || math.Abs(2*sum-distance) > 1e-6 {
			t.Errorf("%s: first is %+v, want dear with the reasons %s, which add up to %v", mode, first, fields, distance/2)
		}
	}
}

// Arrears lower a loan from 40 to 30 %, the other offer has 4 %, and gender does nothing.
func TestWhatAllLikeIsNoReasonOfAField(t *testing.T) {
	a, rng := startAPI(t), rand.New(rand.NewPCG(1, 2))
	types := []string{"logistic_regression", "online_learner"}
	for _, kind := range types {
		a.create(fmt.Sprintf(`{"key":%q,"name":"m","modelType":%[1]q}`, kind))
	}
	for range 12 {
		rows := make([]string, 1000)
		for i := range rows {
			offer, arrears, outcome := rng.IntN(2), rng.IntN(2), "dismiss"
			if rng.Float64() < []float64{0.4 - 0.1*float64(arrears), 0.04}[offer] {
				outcome = "accept"
			}
			rows[i] = fmt.Sprintf(`{"customerId":"c%d","offerId":"o%d","outcome":%q,"attributes":{"arrears":%t,"gender":"g%d"}}`, rng.Int(), offer, outcome, arrears == 1, rng.IntN(2))
		}
		a.testServer.do(post, "/api/v1/respond/bulk", a.service, `{"outcomes":[`+strings.Join(rows, ",")+`]}`)
	}
	for _, kind := range types {
		a.must(200, post, "/api/v1/algorithm-models/"+kind+"/train", a.admin, "")
		r := a.must(200, post, "/api/v1/algorithm-models/"+kind+"/score-offer-set?explain=true", a.service, `{"customerAttributes":{"arrears":true,"gender":"g0"},"offers":[{"id":"o0"},{"id":"o1"}]}`)
		var got struct {
			Scores []struct {
				Reasons []struct {
					Field        string
					Contribution float64
				}
			}
		}
		if err := json.Unmarshal(r.body, &got); err != nil {
			t.Fatal(err)
		}
		of := map[string]float64{}
		for _, reason := range got.Scores[0].Reasons {
			of[reason.Field] = reason.Contribution
		}
		if of["arrears"] >= 0 || math.Abs(of["gender"]) > 0.08 || of["offer.id"] < 1 {
			t.Errorf("%s: got %v, want the offer, arrears against it, and next to nothing of gender", kind, of)
		}
	}
}
