package httpapi

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/scoring"
	"github.com/praetor-engine/praetor/internal/testenv"
)

// numbered returns n items with commas between; format gets the numbers from 1 on.
func numbered(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i+1)
	}
	return strings.Join(items, ",")
}

// allocatedBy returns the bytes that the process allocates while f runs.
func allocatedBy(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

func TestAStateIsNoLargerThanLearningMakesIt(t *testing.T) {
	const models = "/api/v1/algorithm-models"
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"contextual_bandit"}`)
	// An attribute of a customer, with its features from first on.
	full := func(name string, first int) string {
		values := make([]string, 24)
		for i := range values {
			values[i] = fmt.Sprintf(`{"value":"%d","feature":%d}`, i, first+9+i)
		}
		return fmt.Sprintf(`{"name":%q,"missing":%d,"number":%d,"values":[%s]}`, name, first, first+1, strings.Join(values, ","))
	}
	var wide []string
	for i := range 256 {
		wide = append(wide, full(fmt.Sprint(i), 1+33*i))
	}
	offers := `"offerAttributes":[` + numbered(2, `{"name":"%d","values":[`+strings.Repeat("{},", 255)+`{}]}`) + `]`
	for want, state := range map[string]string{
		"modelState.attributes: must have at most 256":        `{"attributes":[` + numbered(257, `{"name":"%[1]d","missing":%[1]d}`) + `],"traits":[{}]}`,
		"modelState.offerAttributes: must have at most 256":   `{"offerAttributes":[` + numbered(257, `{"name":"%d"}`) + `],"traits":[{}]}`,
		"modelState.attributes: must have at most 24 values":  `{"attributes":[{"name":"a","values":[` + numbered(25, `{"value":"%[1]d","feature":%[1]d}`) + `]}],"Attributes":[],"traits":[{}]}`,
		"modelState: must have at most 4194304 pairs of feat": `{"attributes":[` + strings.Join(wide, ",") + `],` + offers + `}`,
	} {
		const model = `"key":"x","name":"x","modelType":"contextual_bandit"`
		const export = `{"format":"praetor","formatVersion":1,"model":{` + model + `,"status":"draft","version":1},`
		for _, r := range []*reply{
			a.do(post, models, a.editor, `{`+model+`,"modelState":`+state+`}`),
			a.do(put, models+"/m", a.editor, `{"modelState":`+state+`}`),
			a.do(post, models+"/import", a.admin, export+`"modelState":`+state+`}`),
			a.do(post, models+"/import", a.admin, export+`"versions":[{"version":1,"reason":"train","modelType":"contextual_bandit","modelState":`+state+`}]}`),
		} {
			if r.status != 400 || !strings.Contains(string(r.body), want) {
				t.Errorf("got %d %.200s, want 400 with %q", r.status, r.body, want)
			}
		}
	}
}

func TestATooLargeRankingEndsEarly(t *testing.T) {
	const models = "/api/v1/algorithm-models"
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"logistic_regression","modelState":{"averages":{` + numbered(10_000, `"%d":1`) + `}}}`)
	var r *reply
	took := allocatedBy(func() {
		r = a.do(post, models+"/m/score-offer-set?explain=true", a.service, `{"decisionId":"d","offers":[`+numbered(maxOffers, `{"id":"%d"}`)+`]}`)
	})
	if r.status != 413 || took > 2*scoring.MaxAnswer {
		t.Errorf("got %d after %d MB, want 413 after at most %d MB", r.status, took>>20, 2*scoring.MaxAnswer>>20)
	}
	// Nobody got the ranking, so it must not wait for an outcome.
	a.must(404, post, "/api/v1/respond", a.service, `{"decisionId":"d","outcome":"accept"}`)
}

func TestLargeExplanationsOfFewOffersTakeATurn(t *testing.T) {
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"logistic_regression","modelState":{"averages":{` + numbered(3000, `"%d":1`) + `}}}`)
	rank := func(offers int) int {
		return a.testServer.do(post, "/api/v1/algorithm-models/m/score-offer-set?explain=true", a.service, `{"offers":[`+numbered(offers, `{"id":"%d"}`)+`]}`).status
	}
	a.wantTurn(t, func() int { return rank(2) }, func() int { return rank(fewExplained) })
}

func TestExplanationsOfLargeModelsTakeATurn(t *testing.T) {
	long := strings.Repeat("x", 240)
	for name, model := range map[string]string{
		"many inputs":  `"logistic_regression","modelState":{"averages":{` + numbered(10_000, `"%d":1`) + `}}`,
		"only missing": `"logistic_regression","modelState":{"weights":{` + numbered(1200, `"%d`+long+`":1`) + `}}`,
		"online":       `"online_learner","modelState":{"weights":{` + numbered(1200, `"%d`+long+`":1`) + `}}`,
		"rules":        `"scorecard","config":{"rules":[` + numbered(1000, `{"field":"a","operator":"gt","value":0,"points":1,"id":"%d`+long+`"}`) + `]}`,
	} {
		for _, c := range []struct{ route, body, media string }{
			{"score", `{}`, mediaJSON},
			{"score-offer-set", `{"offers":[{"id":"o"}]}`, mediaJSON},
			{"score-batch", `{"rows":[{}]}`, mediaJSON},
			{"score-batch", "{}\n", mediaNDJSON},
		} {
			t.Run(name+"/"+c.route, func(t *testing.T) {
				a := startAPI(t)
				a.create(`{"key":"m","name":"m","modelType":` + model + `}`)
				score := func(explain string) func() int {
					return func() int {
						return a.testServer.do(post, "/api/v1/algorithm-models/m/"+c.route+"?explain="+explain, a.service, c.body, "Content-Type: "+c.media).status
					}
				}
				a.wantTurn(t, score("false"), score("true"))
			})
		}
	}
}

func TestScoresOfManyArmsTakeATurn(t *testing.T) {
	for path, body := range map[string]string{
		"/api/v1/algorithm-models/m/score":       `{}`,
		"/api/v1/algorithm-models/m/score-batch": `{"rows":[{}]}`,
		"/ofrep/v1/evaluate/flags/m":             `{"context":{"targetingKey":"c"}}`,
	} {
		t.Run(path, func(t *testing.T) {
			a := startAPI(t)
			a.create(`{"key":"m","name":"m","modelType":"epsilon_greedy"}`)
			for _, status := range []string{"challenger", "champion"} {
				a.must(200, post, "/api/v1/models/m/registry", a.admin, `{"status":"`+status+`"}`)
			}
			for _, prefix := range []string{"a", "b"} {
				a.must(200, post, "/api/v1/respond/bulk", a.service, `{"outcomes":[`+numbered(600, `{"modelId":"m","customerId":"c","offerId":"`+prefix+`%d","outcome":"accept"}`)+`]}`)
			}
			score := func(path, body string) int { return a.testServer.do(post, path, a.service, body).status }
			waitFor(t, func() bool {
				return strings.Count(string(a.testServer.do(post, "/api/v1/algorithm-models/m/score", a.service, `{}`).body), `"offerId"`) >= 1200
			})
			a.wantTurn(t, func() int { return score("/api/v1/algorithm-models/m/score?explain=false", `{"offerId":"a1"}`) }, func() int { return score(path, body) })
		})
	}
}

// A name is not copied for each field under it that is null, nor beyond a multiple of the body.
func TestDottedNamesAreBounded(t *testing.T) {
	for name, c := range map[string]struct {
		object, fields string
		rows           int
		problem        string
	}{
		"too long":   {strings.Repeat("x", 20_000), numbered(2000, `"%d":null`), 1, "at most 255 characters"},
		"nulls":      {strings.Repeat("x", 240), numbered(20_000, `"%d":null`), 1, ""},
		"empty":      {strings.Repeat("x", 240), numbered(20_000, `"%d":{}`), 1, ""},
		"one row":    {strings.Repeat("x", 240), numbered(500, `"%d":1`), 1, ""},
		"many rows":  {strings.Repeat("x", 240), numbered(500, `"%d":1`), 50, "8 times as long as the body"},
		"long sets":  {strings.Repeat("x", 240), `"s":[` + numbered(499, `"%d"`) + "]", 50, "so long a name"},
		"usual sets": {strings.Repeat("x", 64), `"s":[` + numbered(499, `"%d"`) + "]", 50, ""},
		"usual rows": {"customer_preferences", numbered(500, `"%d":1`), 50, ""},
	} {
		var d decoder
		body := "[" + strings.Repeat(`{"`+c.object+`":{`+c.fields+`}},`, c.rows) + "null]"
		if err := d.begin([]byte(body), false); err != nil {
			t.Fatal(err)
		}
		for d.enterArray(); d.nextItem(100); {
			d.row()
		}
		if got := fmt.Sprint(d.err()); d.failed != (c.problem != "") || !strings.Contains(got, c.problem) || len(d.names) > d.maxNames {
			t.Errorf("%s: got %.200s and %d bytes of names, want %q and at most %d", name, got, len(d.names), c.problem, d.maxNames)
		}
	}
}

// wantTurn wants that one request is answered while the tenant's turns are taken, and that another waits.
func (a *realServer) wantTurn(t *testing.T, small, large func() int) {
	t.Helper()
	p, _ := a.Server.gate.Authenticate([]byte(a.service))
	tenant := senderOf(&p).tenant
	working := a.turns.count(tenant, 1)
	for range tenantTurns {
		working <- struct{}{}
	}
	if got := small(); got != 200 {
		t.Errorf("a small answer: got %d, want 200 without a turn", got)
	}
	status := make(chan int, 1)
	go func() { status <- large() }()
	waitFor(t, func() bool {
		a.turns.mu.Lock()
		defer a.turns.mu.Unlock()
		return a.turns.tenants[tenant].requests > 1 || len(status) > 0
	})
	if len(status) > 0 {
		t.Error("a large answer was made without a turn")
	}
	<-working
	if got := <-status; got != 200 {
		t.Errorf("in its turn: got %d, want 200", got)
	}
}

// chains returns the import of a model whose trees are as deep as they have splits.
func chains(key string, trees, depth int) string {
	var left, right, features string
	for i := range depth {
		left, right, features = left+fmt.Sprint(2*i+1, ",-1,"), right+fmt.Sprint(2*i+2, ",-1,"), features+fmt.Sprint(i, ",0,")
	}
	tree := fmt.Sprintf(`{"left_children":[%s-1],"right_children":[%s-1],"split_indices":[%s0],"split_conditions":[%s0],"default_left":[%s0]}`,
		left, right, features, strings.Repeat("1,", 2*depth), strings.Repeat("0,", 2*depth))
	return `{"format":"xgboost_json","key":"` + key + `","name":"m","model":{"learner":{"feature_names":[` + numbered(depth, `"f%d"`) +
		`],"learner_model_param":{"base_score":"0.5"},"objective":{"name":"binary:logistic"},"gradient_booster":{"name":"gbtree","model":{"trees":[` +
		strings.Repeat(tree+",", trees-1) + tree + `]}}}}}`
}

// The answers are small, but each takes much time or memory.
func TestCostlyExplanationsTakeATurn(t *testing.T) {
	const model = "/api/v1/algorithm-models/m/"
	offers := func(n int) string { return `{"offers":[` + numbered(n, `{"id":"o%d"}`) + `]}` }
	for _, c := range []struct {
		route, body  string
		trees, depth int
	}{
		{"score", `{}`, 2, 200},
		{"score-batch", `{"rows":[{}]}`, 2, 200},
		{"score-offer-set", offers(5), 15, 100},
	} {
		t.Run(c.route, func(t *testing.T) {
			a := startAPI(t)
			a.must(201, post, "/api/v1/algorithm-models/import", a.admin, chains("m", c.trees, c.depth))
			score := func(explain string) func() int {
				return func() int { return a.testServer.do(post, model+c.route+"?explain="+explain, a.service, c.body).status }
			}
			a.wantTurn(t, score("false"), score("true"))
			if !t.Failed() {
				a.must(413, post, model+"score-offer-set?explain=true", a.service, offers(maxOffers))
			}
		})
	}
}

func TestCostlyRankingsTakeATurn(t *testing.T) {
	a := startAPI(t)
	a.must(201, post, "/api/v1/algorithm-models/import", a.admin, chains("m", 200, 200))
	rank := func(n int) func() int {
		body := `{"offers":[` + numbered(n, `{"id":"o%d"}`) + `]}`
		return func() int {
			return a.testServer.do(post, "/api/v1/algorithm-models/m/score-offer-set", a.service, body).status
		}
	}
	a.wantTurn(t, rank(500), rank(1000))
}

func TestCostlyRequestsOfATenantTakeTurns(t *testing.T) {
	a := startAPI(t)
	path := "/api/v1/algorithm-models/" + a.create(`{"key":"m","name":"m","modelType":"logistic_regression"}`) + "/predictors"
	waits := func(queue *turns, method, path, body string, want int) {
		p, _ := a.Server.gate.Authenticate([]byte(a.admin))
		tenant := senderOf(&p).tenant
		working := queue.count(tenant, 1)
		defer queue.count(tenant, -1)
		for range queue.perTenant {
			working <- struct{}{}
		}
		status := make(chan int, 1)
		go func() { status <- a.testServer.do(method, path, a.admin, body).status }()
		waitFor(t, func() bool {
			queue.mu.Lock()
			defer queue.mu.Unlock()
			return queue.tenants[tenant].requests > 1 || len(status) > 0
		})
		if len(status) > 0 {
			t.Errorf("%s did not wait for its turn", path)
		}
		<-working
		if got := <-status; got != want {
			t.Errorf("in its turn: got %d, want %d", got, want)
		}
	}
	waits(a.reportTurns, get, path, "", 200)
	waits(a.resultTurns, get, "/api/v2/optimizations/o/results", "", 404)
	waits(a.serialTurns, remove, "/api/v1/customers/c", "", 204)
	waits(a.serialTurns, remove, "/api/v1/imports/i", "", 404)
	waits(a.serialTurns, post, "/api/v2/warehouse/connections/c/test", "", 404)
	large := a.create(`{"key":"l","name":"l","modelType":"bayesian","learningConfig":{"filter":{"offerIds":[` + numbered(keepBytes/4, `"%d"`) + `]}}}`)
	waits(a.rebuildTurns, put, "/api/v1/algorithm-models/"+large, `{"status":"paused"}`, 200)
	waits(a.ingestTurns, post, "/api/v2/ingest/exposures", `{}`+strings.Repeat(" ", firstRead), 400)
}

func TestABodyThatIsCutOffIsRefused(t *testing.T) {
	a := startAPI(t)
	half := strings.Repeat(`{"customerId":"c","offerId":"o","outcome":"accept"}`+"\n", 250)
	chunk := fmt.Sprintf("Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", len(half), half)
	for rest, want := range map[string]string{
		fmt.Sprintf("Content-Length: %d\r\n\r\n%s", 2*len(half), half): "ended early",
		chunk:               "ended early",
		chunk + "0\r\n\r\n": "200 OK",
	} {
		c, err := net.Dial("tcp", a.addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		fmt.Fprintf(c, "POST /api/v1/respond/bulk HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\n%s", a.service, mediaNDJSON, rest)
		if err := c.(*net.TCPConn).CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if answer, _ := io.ReadAll(c); !strings.Contains(string(answer), want) {
			t.Errorf("%.20s: got %.600s, want %q", rest, answer, want)
		}
	}
}

func TestATenantHasOnlyItsShareOfTheBatchStreams(t *testing.T) {
	a := startAPI(t)
	path := "/api/v1/algorithm-models/" + a.create(`{"key":"m","name":"m","modelType":"bayesian"}`) + "/score-batch"
	stream := func() int { return a.testServer.do(post, path, a.service, "{}\n", "Content-Type: "+mediaNDJSON).status }
	for a.batches.admit("acme") == nil {
	}
	if got := stream(); got != 429 {
		t.Errorf("beyond its share: got %d, want 429", got)
	}
	a.batches.release("acme")
	for range 2 { // each gives its place back
		waitFor(t, func() bool { return stream() == 200 })
	}
}

func TestCostlyBatchesGoOnInTurns(t *testing.T) {
	a := startAPI(t)
	a.must(201, post, "/api/v1/algorithm-models/import", a.admin, chains("m", 200, 200))
	batch := func(n int) func() int {
		body := `{"rows":[` + numbered(n, `{"customerId":"c%d"}`) + `]}`
		return func() int {
			r := a.testServer.do(post, "/api/v1/algorithm-models/m/score-batch", a.service, body)
			if got := strings.Count(string(r.body), `"index"`); r.status == 200 && (got != n || !json.Valid(r.body)) {
				t.Errorf("got %d results, want %d in valid JSON", got, n)
			}
			return r.status
		}
	}
	a.wantTurn(t, batch(5), batch(500))
}

func TestBatchesThatChooseAmongManyArmsTakeTurns(t *testing.T) {
	for media, rows := range map[string]func(n int) string{
		mediaJSON:   func(n int) string { return `{"rows":[` + numbered(n, `{"customerId":"c%d"}`) + `]}` },
		mediaNDJSON: func(n int) string { return strings.Repeat("{}\n", n) },
	} {
		t.Run(media, func(t *testing.T) {
			a := startAPI(t)
			a.create(`{"key":"m","name":"m","modelType":"thompson_bandit","modelState":{"arms":{` + numbered(200, `"o%d":{"alpha":1,"beta":1}`) + `}}}`)
			batch := func(n int) func() int {
				return func() int {
					return a.testServer.do(post, "/api/v1/algorithm-models/m/score-batch", a.service, rows(n), "Content-Type: "+media).status
				}
			}
			a.wantTurn(t, batch(2), batch(100))
		})
	}
}

// Each word of a model is made long in turn. Its refusal must not repeat the word.
func TestRefusalsOfImportsAreShort(t *testing.T) {
	if testenv.Race {
		t.Skip("it sends one request at a time, and takes a minute under the race detector")
	}
	const models, mostBytes = "/api/v1/algorithm-models", 32 << 10
	long := strings.Repeat("x", 2*mostBytes)
	a, tries := startAPI(t), 0
	tryWords := func(format, document string, isText bool) {
		seen, refused := map[string]bool{}, 0
		for _, at := range regexp.MustCompile(`([A-Za-z_]\w*)(["=: \[]+[\w.-]+)?`).FindAllStringSubmatchIndex(document, -1) {
			key := document[at[2]:at[3]]
			if seen[key] {
				continue
			}
			seen[key] = true
			for _, end := range slices.Compact([]int{at[3], at[1]}) {
				model := []byte(document[:end] + long + document[end:])
				if isText {
					model, _ = json.Marshal(string(model))
				}
				tries++
				r := a.do(post, models+"/import", a.admin, fmt.Sprintf(`{"format":%q,"key":"k%d","name":"n","model":%s}`, format, tries, model))
				if r.status == 400 {
					refused++
				}
				if len(r.body) > mostBytes {
					t.Errorf("%s, a long %s: got %d bytes: %.200s", format, key, len(r.body), r.body)
				}
			}
		}
		if refused == 0 {
			t.Errorf("%s: no long word was refused", format)
		}
	}
	for _, c := range []struct{ format, file string }{
		{"pmml", "pmml/testdata/logistic.pmml"}, {"pmml", "pmml/testdata/scorecard.pmml"},
		{"lightgbm_text", "learn/boosted/testdata/lightgbm/constant.txt"}, {"lightgbm_json", "learn/boosted/testdata/lightgbm/constant.dump.json"},
		{"xgboost_json", "learn/boosted/testdata/xgboost/model.json"},
	} {
		document, err := os.ReadFile("../internal/" + c.file)
		if err != nil {
			t.Fatal(err)
		}
		tryWords(c.format, string(document), !strings.HasSuffix(c.format, "json"))
	}
	id := a.create(`{"key":"m","name":"m","modelType":"scorecard","config":{"rules":[{"id":"r","field":"a","operator":"gt","value":0,"points":1}]}}`)
	tryWords("praetor", string(a.must(200, get, models+"/"+id+"/export", a.admin, "").body), false)
}
