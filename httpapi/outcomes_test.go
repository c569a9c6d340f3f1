package httpapi

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
)

func TestRespond(t *testing.T) {
	a := startAPI(t)
	const body = `{"customerId":"c1","outcome":"click","offerId":"o1","channelId":"web","conversionValue":12.5,"direction":"outbound","attributes":{"a":{"b":1},"tags":["y","x"],"t":"é","f":false},"context":{"hour":9}}`
	for _, path := range []string{"/api/v1/respond", "/api/v1/capture"} {
		r := a.must(201, post, path, a.service, body)
		var got struct{ InteractionID, Classification, Status, Timestamp string }
		r.into(t, &got)
		if got.InteractionID == "" || got.Classification != "positive" || got.Status != "recorded" || r.header.Get("X-Applied-Index") == "" {
			t.Errorf("got %s", r.body)
		}
	}
	first := a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c1","outcome":"click"}`, "Idempotency-Key: k1")
	again := a.must(200, post, "/api/v1/respond", a.service, `{"outcome":"click", "customerId":"c1","idempotencyKey":"k1"}`)
	var one, two struct {
		InteractionID, Timestamp string
		Duplicate                bool
	}
	first.into(t, &one)
	again.into(t, &two)
	if one.InteractionID != two.InteractionID || one.Timestamp != two.Timestamp || one.Duplicate || !two.Duplicate {
		t.Errorf("a repetition: got %s, want the first answer %s", again.body, first.body)
	}
	a.must(409, post, "/api/v1/respond", a.service, `{"customerId":"c2","outcome":"click","idempotencyKey":"k1"}`)
	a.must(400, post, "/api/v1/respond", a.service, `{"customerId":"c2","outcome":"click","idempotencyKey":"k1"}`, "Idempotency-Key: k2")
	a.must(400, post, "/api/v1/respond", a.service, `{"customerId":"c2","outcome":"unheard"}`)
	ahead := time.Now().Add(25 * time.Hour).UTC().Format(time.RFC3339)
	a.must(400, post, "/api/v1/respond", a.service, fmt.Sprintf(`{"customerId":"c2","outcome":"click","timestamp":%q}`, ahead))

	var h struct {
		Data []struct {
			CustomerID, OfferID, Direction string
			ConversionValue                *float64
			Attributes, Context            map[string]any
		}
		Pagination pagination
	}
	a.must(200, get, "/api/v1/interaction-history?customerId=c1&offerId=o1&type=click", a.viewer, "").into(t, &h)
	want := map[string]any{"a.b": 1.0, "tags": []any{"x", "y"}, "t": "é", "f": false}
	if len(h.Data) != 2 || h.Data[0].Direction != "outbound" || *h.Data[0].ConversionValue != 12.5 || !reflect.DeepEqual(h.Data[0].Attributes, want) {
		t.Errorf("the history: got %+v", h)
	}
	var all struct{ Data []any }
	a.must(200, get, "/api/v1/interaction-history", a.viewer, "").into(t, &all)
	if len(all.Data) != 3 {
		t.Errorf("got %d interactions, want 3: nothing refused or repeated is counted", len(all.Data))
	}
	r := a.must(200, get, "/api/v1/interaction-summaries?customerId=c1", a.viewer, "")
	if !strings.Contains(string(r.body), `{"offerId":"o1","impressions":0,"positives":2,`) {
		t.Errorf("the summaries: got %s", r.body)
	}
	a.must(400, get, "/api/v1/interaction-summaries", a.viewer, "")
	a.must(200, get, "/api/v1/interaction-summaries?customerId=nobody", a.viewer, "")
	// What may be recorded may be asked for: names are counted in characters.
	name := strings.Repeat("%C3%A9", 255)
	a.must(200, get, "/api/v1/interaction-summaries?customerId="+name, a.viewer, "")
	a.must(200, get, "/api/v1/interaction-history?customerId="+name, a.viewer, "")
	a.must(400, get, "/api/v1/interaction-summaries?customerId="+name+"x", a.viewer, "")
	a.must(400, get, "/api/v1/interaction-summaries?customerId=%FF", a.viewer, "")
}

func TestRespondBulk(t *testing.T) {
	a := startAPI(t)
	const path = "/api/v1/respond/bulk"
	r := a.must(200, post, path, a.service, `{"outcomes":[{"customerId":"c1","outcome":"click","idempotencyKey":"a"},{"outcome":"click"},"text",{"customerId":"c1","outcome":"unheard"},{"customerId":"c1","outcome":"click","idempotencyKey":"a"},{"customerId":"c1","outcome":"click","conversionValue":"much"},{"customerId":"c2","outcome":"click","idempotencyKey":"a"},{"customerId":"c3","outcome":"dismiss"}]}`)
	var got struct {
		Processed, Succeeded, Failed, Duplicates int
		Errors                                   []struct {
			Index int
			Error struct{ Code, Message string }
		}
	}
	r.into(t, &got)
	var at []int
	for _, e := range got.Errors {
		at = append(at, e.Index)
	}
	if got.Processed != 8 || got.Succeeded != 2 || got.Failed != 5 || got.Duplicates != 1 || !reflect.DeepEqual(at, []int{1, 2, 3, 5, 6}) || got.Errors[4].Error.Code != "CONFLICT" {
		t.Errorf("got %s", r.body)
	}
	if !strings.Contains(got.Errors[0].Error.Message, "customerId") {
		t.Errorf("the missing field is not named: %s", r.body)
	}
	for i, want := range []string{"outcomes[1].customerId: ", "outcomes[2]: ", "outcomes[3].outcome: ", "outcomes[5].conversionValue: "} {
		if got := got.Errors[i].Error.Message; !strings.HasPrefix(got, want) {
			t.Errorf("error %d: got %q, want it to begin with %q", i, got, want)
		}
	}
	a.must(422, post, path, a.service, `{"outcomes":[{}]}`)
	a.must(422, post, path, a.service, `{"outcomes":[{"customerId":"c1","outcome":"unheard"}]}`)
	many := func(n int) string {
		return `{"outcomes":[` + strings.Repeat(`{"customerId":"c","outcome":"click"},`, n-1) + `{"customerId":"c","outcome":"click"}]}`
	}
	if e := a.must(400, post, path, a.service, many(maxOutcomes+1)).failure(t); e.Details[0].Path != "outcomes" {
		t.Errorf("too many: got %+v", e)
	}
	// The same request again, whole, counts nothing twice.
	a.must(200, post, path, a.service, many(maxOutcomes), "Idempotency-Key: bulk-1")
	r = a.must(200, post, path, a.service, many(maxOutcomes), "Idempotency-Key: bulk-1")
	if !strings.HasPrefix(string(r.body), `{"processed":1000,"succeeded":0,"failed":0,"duplicates":1000,`) {
		t.Errorf("a repeated bulk request: got %s", r.body)
	}
}

func TestIdempotentWrites(t *testing.T) {
	a := startAPI(t)
	body := fmt.Sprintf(scorecardBody, "once")
	first := a.must(201, post, "/api/v1/algorithm-models", a.editor, body, "Idempotency-Key: create-1")
	a.must(404, get, "/api/v1/algorithm-models/of-another-path", a.viewer, "") // the next request takes over its memory
	again := a.must(201, post, "/api/v1/algorithm-models", a.editor, body, "Idempotency-Key: create-1")
	if string(first.body) != string(again.body) {
		t.Errorf("got %s, want the first answer %s", again.body, first.body)
	}
	a.must(409, post, "/api/v1/algorithm-models", a.editor, fmt.Sprintf(scorecardBody, "twice"), "Idempotency-Key: create-1")
}

func TestOutcomeTypes(t *testing.T) {
	a := startAPI(t)
	const path = "/api/v1/outcome-types"
	a.must(201, post, path, a.editor, `{"key":"applied","name":"Applied","classification":"positive","category":"response"}`)
	a.must(200, put, path+"/applied", a.editor, `{"name":"Applied online"}`)
	a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c","outcome":"applied"}`)
	a.must(200, get, path+"?limit=100", a.viewer, "")
	a.must(204, remove, path+"/applied", a.editor, "")
	a.must(404, remove, path+"/applied", a.editor, "")
	if r := a.do(remove, path+"/click", a.editor, ""); r.status < 400 || r.status >= 500 {
		t.Errorf("deleting a system outcome type: got %d", r.status)
	}
}

// Collectors of events send arrays, and one event a line.
func TestRespondBulkForms(t *testing.T) {
	a := startAPI(t)
	const good, bad = `{"customerId":"C1","outcome":"accept"}`, `{"customerId":"C2","outcome":"nonsense"}`
	for name, test := range map[string]struct {
		media, body string
		want        string
	}{
		"an array":          {mediaJSON, " [" + good + "," + bad + "]\n", `"processed":2,"succeeded":1,"failed":1`},
		"lines":             {mediaNDJSON, good + "\n\r\n" + bad + "\n" + good, `"processed":3,"succeeded":2,"failed":1`},
		"a broken line":     {mediaNDJSON, "rubbish\n" + good + "\n{\n" + bad, `"processed":4,"succeeded":1,"failed":3,"duplicates":0,"errors":[{"index":0,"error":{"code":"BAD_REQUEST","message":"outcomes[0] is not valid JSON: at byte 0: a value was expected`},
		"one line":          {mediaNDJSON, good, `"processed":1,"succeeded":1,"failed":0`},
		"the ordinary form": {mediaJSON, `{"outcomes":[` + good + `]}`, `"processed":1,"succeeded":1,"failed":0`},
	} {
		// The schema has the ordinary form alone: generated clients would get a union type.
		r := a.testServer.do(post, "/api/v1/respond/bulk", a.editor, test.body, "Content-Type: "+test.media)
		if r.status != 200 || !strings.Contains(string(r.body), test.want) {
			t.Errorf("%s: got %s, want %s", name, r.body, test.want)
		}
	}
	for _, body := range []string{"", "\n", "[]", good + good, "{", "1\n2"} {
		if r := a.do(post, "/api/v1/respond/bulk", a.editor, body, "Content-Type: "+mediaNDJSON); r.status != 400 && r.status != 422 {
			t.Errorf("%q: got %d %s, want a refusal", body, r.status, r.body)
		}
	}
}

func TestUndoImport(t *testing.T) {
	a := startAPI(t)
	a.must(200, post, "/api/v1/respond/bulk", a.service, `{"outcomes":[
		{"customerId":"c1","outcome":"click","offerId":"o1","importId":"july 1"},{"customerId":"c2","outcome":"click","importId":"july 1","idempotencyKey":"k"}]}`)
	a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c1","outcome":"click","offerId":"o1"}`)
	var h struct {
		Data []struct{ CustomerID, ImportID string }
	}
	a.must(200, get, "/api/v1/interaction-history?importId=july+1", a.viewer, "").into(t, &h)
	if len(h.Data) != 2 || h.Data[0].ImportID != "july 1" {
		t.Errorf("the import has %+v, want two outcomes", h.Data)
	}
	if r := a.must(200, get, "/api/v1/imports/july%201", a.service, ""); !strings.Contains(string(r.body), `"repeatable":false`) {
		t.Errorf("the first outcome has no idempotency key: got %s", r.body)
	}
	a.must(403, remove, "/api/v1/imports/july%201", a.service, "")
	r := a.must(200, remove, "/api/v1/imports/july%201", a.admin, "")
	if want := `{"importId":"july 1","outcomes":2,"complete":true,"modelsToTrain":[]}`; strings.TrimSpace(string(r.body)) != want {
		t.Errorf("got %s, want %s", r.body, want)
	}
	if r := a.must(404, remove, "/api/v1/imports/july%201", a.admin, ""); !strings.Contains(string(r.body), "it is undone") {
		t.Errorf("again: got %s", r.body)
	}
	h.Data = nil
	a.must(200, get, "/api/v1/interaction-history", a.viewer, "").into(t, &h)
	if len(h.Data) != 1 || h.Data[0].ImportID != "" {
		t.Errorf("%+v is left, want the outcome that is no import's", h.Data)
	}
	a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c2","outcome":"dismiss","idempotencyKey":"k"}`) // the corrected one
	a.must(400, remove, "/api/v1/imports/"+strings.Repeat("x", 256), a.admin, "")
}

// The limit counts lines that are not JSON too: each costs an error in memory.
func TestTooManyBrokenLines(t *testing.T) {
	rq := &request{ndjson: true, server: &Server{cfg: DefaultConfig()}}
	rq.body = []byte(strings.Repeat("x\n", 1<<19))
	_, err := rq.bulkBody()
	if e := asError(err); e.Kind != decision.KindBadRequest || len(e.Details) != 1 || e.Details[0].Path != "outcomes" {
		t.Errorf("got %v, want a bad request for the outcomes", err)
	}
	if n := len(rq.outcomes.malformed); n > maxOutcomes {
		t.Errorf("%d lines got an error, want at most %d", n, maxOutcomes)
	}
}

// A full backlog refuses bulk requests before they are decoded, and no others.
func TestBulkRequestsBeyondTheBacklog(t *testing.T) {
	a := startAPI(t)
	const bulk, one = "/api/v1/respond/bulk", `{"customerId":"c","outcome":"accept"}`
	who, _ := a.engine.Access.Authenticate([]byte(a.service))
	backlog := a.engine.Outcomes.Backlog(who.TenantID)
	backlog.Add(admission.MaxBacklog - 1)
	for range 2 { // each request gives back what it took
		a.must(400, post, bulk, a.service, "["+one+",")
		a.must(200, post, bulk, a.service, `{"outcomes":[`+one+"]}")
	}
	backlog.Add(1)
	if r := a.must(503, post, bulk, a.service, "not JSON"); r.header.Get("Retry-After") == "" {
		t.Error("the refusal has no Retry-After")
	}
	a.must(201, post, "/api/v1/respond", a.service, one)
}

func TestAConnectorHearsOfOutcomesThatItMustSendAgain(t *testing.T) {
	for kind, again := range map[decision.Kind]bool{decision.KindUnavailable: true, decision.KindIndeterminate: true, decision.KindBadRequest: false, decision.KindTooLarge: false} {
		if err := incomplete([]outcomes.Result{{}, {Err: decision.Errorf(kind, "cause")}}); (err != nil) != again {
			t.Errorf("%v: got %v", kind, err)
		}
	}
	if err := incomplete([]outcomes.Result{{}, {Err: outcomes.ErrAway}}); err != nil {
		t.Errorf("a node that is away stops the connector: %v", err)
	}
	a := startAPI(t)
	a.must(200, post, "/api/v1/respond/bulk?partial=false&strict=true", a.service, `{"outcomes":[{"customerId":"c","outcome":"accept"},{"customerId":"c","outcome":"nonsense"}]}`)
}

// Decoded outcomes are many times larger than their JSON, and count as memory of bodies.
func TestDecodedOutcomesCountAsBodies(t *testing.T) {
	a := startAPI(t)
	const bulk = "/api/v1/respond/bulk"
	one := `{"customerId":"c","outcome":"accept","attributes":{` + numbered(100, `"a%d":1`) + `}}`
	body := `{"outcomes":[` + strings.Repeat(one+",", 19) + one + "]}"
	others := a.bodies.most - 4*int64(len(body))
	a.bodies.take(sender{1, 2}, 0, others)
	if r := a.must(503, post, bulk, a.service, body); r.failure(t).Reason != rejectMem {
		t.Errorf("got %s, want %s", r.body, rejectMem)
	}
	a.bodies.free(sender{1, 2}, others)
	a.must(200, post, bulk, a.service, body)
	waitFor(t, func() bool { return a.bodies.used.Load() == 0 })
}

func TestTheHistoryHasTheFamily(t *testing.T) {
	a := startAPI(t)
	id := a.create(`{"key":"m","name":"m","modelType":"thompson_bandit","family":"cards"}`)
	a.must(200, post, "/api/v1/algorithm-models/"+id+"/score-offer-set", a.service, `{"customerId":"c","decisionId":"d","offers":[{"id":"o"}]}`)
	a.must(201, post, "/api/v1/respond", a.service, `{"decisionId":"d","outcome":"accept"}`)
	var history struct{ Data []struct{ Family string } }
	if a.must(200, get, "/api/v1/interaction-history", a.viewer, "").into(t, &history); len(history.Data) != 1 || history.Data[0].Family != "cards" {
		t.Errorf("got %+v, want one outcome of the family cards", history.Data)
	}
}

// A small body can stand for much: outcomes get the attributes of their decision, and a reward
// without an optimization goes to all that have its name.
func TestWhatAWriteAddsCountsAsItsBody(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(banditBody, "b"))
	var ranking struct{ DecisionID string }
	a.must(200, post, "/api/v1/algorithm-models/"+id+"/score-offer-set", a.service,
		`{"customerId":"c","customerAttributes":{"a":"`+strings.Repeat("x", 4000)+`"},"offers":[{"id":"o"}]}`).into(t, &ranking)
	for range 10 {
		a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	}
	for path, body := range map[string]func(n int) string{
		"/api/v1/respond/bulk": func(n int) string {
			return `{"outcomes":[` + strings.Repeat(`,{"decisionId":"`+ranking.DecisionID+`","outcome":"impression"}`, n)[1:] + `]}`
		},
		"/api/v2/ingest/rewards": func(n int) string {
			return `{"events":[` + strings.Repeat(`,{"anonymous_id":"v","name":"signup"}`, n)[1:] + `]}`
		},
	} {
		others := a.bodies.most - firstRead
		a.bodies.take(sender{1, 2}, 0, others)
		a.must(200, post, path, a.service, body(2))
		a.must(503, post, path, a.service, body(100))
		a.bodies.free(sender{1, 2}, others)
		a.must(200, post, path, a.service, body(100))
		waitFor(t, func() bool { return a.bodies.used.Load() == 0 })
	}
}

func TestADryRunIsNeverIgnoredByAWrite(t *testing.T) {
	a := startAPI(t)
	a.must(400, post, "/api/v1/respond", a.service, `{"customerId":"c","outcome":"accept","dryRun":true}`)
	a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c","outcome":"accept","dryRun":false,"attributes":{"dryRun":true}}`)
	a.must(400, remove, "/api/v1/customers/c?dryRun=true", a.admin, "")
	a.must(400, post, "/api/v1/respond?dry_run=true", a.service, `{"customerId":"c","outcome":"accept"}`)
}

func TestOutcomesThatExpandGoToTheLogInPortions(t *testing.T) {
	a := startAPI(t)
	one := `{"customerId":"c%d","outcome":"accept","attributes":{"` + strings.Repeat("n", 80) + `":[` + numbered(499, `"%d"`) + `]}}`
	before := a.engine.AppliedIndex()
	a.must(200, post, "/api/v1/respond/bulk", a.service, `{"outcomes":[`+numbered(330, one)+`]}`)
	if n := a.engine.AppliedIndex() - before; n < 4 {
		t.Errorf("14 MB are in %d entries, want at least 4", n)
	}
}
