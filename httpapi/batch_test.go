package httpapi

import (
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/scoring"
)

func TestBatch(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(scorecardBody, "card"))
	path := "/api/v1/algorithm-models/" + id + "/score-batch"
	r := a.must(200, post, path, a.viewer, `{"rows":[{"customerId":"c1","attributes":{"income":95000}},{"attributes":{}},{}]}`)
	var got struct {
		ModelID string
		Count   int
		Results []struct {
			Index      int
			CustomerID string
			Score      float64
			RawScore   float64
		}
	}
	r.into(t, &got)
	if got.ModelID != id || got.Count != 3 || len(got.Results) != 3 || got.Results[0].CustomerID != "c1" || got.Results[0].RawScore != 90 || got.Results[2].Index != 2 {
		t.Errorf("got %s", r.body)
	}
	r = a.must(200, post, path+"?explain=true", a.viewer, `{"rows":[{"offerId":"o1","attributes":{"income":95000}},{}]}`)
	if got := string(r.body); !strings.Contains(got, `"explanations":[{"rule":"r1","matched":true,"points":40,"contribution":40}]},{"index":1,`) || strings.Count(got, `"matched":false`) != 1 {
		t.Errorf("with explanations: got %s", got)
	}
	rows := func(n int) string { return `{"rows":[` + strings.Repeat("{},", n-1) + "{}]}" }
	a.must(200, post, path, a.viewer, rows(maxBatchRows))
	if e := a.must(400, post, path, a.viewer, rows(maxBatchRows+1)).failure(t); e.Details[0].Path != "rows" {
		t.Errorf("too many rows: got %+v", e)
	}
	a.must(404, post, "/api/v1/algorithm-models/none/score-batch", a.viewer, `{"rows":[{}]}`)
	// The body's faults come before the model's.
	a.must(400, post, "/api/v1/algorithm-models/none/score-batch", a.viewer, `{"rows":[]}`)
}

func TestNDJSON(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(scorecardBody, "card"))
	path := "/api/v1/algorithm-models/" + id + "/score-batch"
	lines := func(body string) []string {
		r := a.must(200, post, path, a.viewer, body, "Content-Type: "+mediaNDJSON)
		if r.header.Get("Content-Type") != mediaNDJSON {
			t.Errorf("got Content-Type %q", r.header.Get("Content-Type"))
		}
		out := strings.Split(strings.TrimSuffix(string(r.body), "\n"), "\n")
		for _, l := range out {
			if !json.Valid([]byte(l)) {
				t.Errorf("got the line %q", l)
			}
		}
		return out
	}
	got := lines(`{"customerId":"c1","attributes":{"income":95000}}` + "\r\n\n" + `{"attributes":{"income":NaN}}` + "\n" + `[1]` + "\n" + `{"attributes":{"a":[1]}}` + "\n" + `{"attributes":{"income":1}}`)
	for i, want := range []string{
		`{"index":0,"customerId":"c1","score":0.9168`, `{"index":1,"error":{"code":"BAD_REQUEST"`, `{"index":2,"error":{"code":"BAD_REQUEST"`,
		`{"index":3,"error":{"code":"BAD_REQUEST","message":"attributes.a[0]: must be a string`, `{"index":4,"score":0.5`,
	} {
		if i >= len(got) || !strings.HasPrefix(got[i], want) {
			t.Fatalf("line %d: got %q, want %s", i, got, want)
		}
	}
	if got := lines(strings.Repeat(`{"attributes":{"income":95000}}`+"\n", 20_000)); len(got) != 20_000 || !strings.HasPrefix(got[19_999], `{"index":19999,`) {
		t.Errorf("got %d lines", len(got))
	}
	got = lines("{}\n" + `{"customerId":"` + strings.Repeat("x", 5<<10) + "\"}\n{}\n")
	if len(got) != 3 || !strings.HasPrefix(got[1], `{"index":1,"error":{"code":"PAYLOAD_TOO_LARGE"`) || !strings.HasPrefix(got[2], `{"index":2,"score":`) {
		t.Errorf("a long line: got %.200q, want an error in its place", got)
	}
	got = lines("{}\n" + strings.Repeat("x", 5<<10))
	if len(got) != 2 || !strings.Contains(got[1], "PAYLOAD_TOO_LARGE") {
		t.Errorf("a long last line: got %.200q, want an error in its place", got)
	}
	if r := a.must(200, post, path, a.viewer, "", "Content-Type: "+mediaNDJSON); len(r.body) != 0 {
		t.Errorf("no lines: got %q, want none", r.body)
	}
	a.must(200, get, "/healthz", "", "")
	a.must(404, post, "/api/v1/algorithm-models/none/score-batch", a.viewer, "{}\n", "Content-Type: "+mediaNDJSON)
	a.must(415, post, "/api/v1/algorithm-models/"+id+"/score", a.viewer, "{}\n", "Content-Type: "+mediaNDJSON)
}

// A client that sends a line, waits for its result and goes on is served in
// step.
func TestNDJSONInStep(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(scorecardBody, "card"))
	c := a.dial()
	fmt.Fprintf(c, "POST /api/v1/algorithm-models/%s/score-batch HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nTransfer-Encoding: chunked\r\n\r\n", id, a.viewer, mediaNDJSON)
	const line = "{\"attributes\":{\"income\":95000}}\n"
	c.wantLine("HTTP/1.1 200")
	for i := range 3 {
		fmt.Fprintf(c, "%x\r\n%s\r\n", len(line), line)
		c.wantLine(fmt.Sprintf(`{"index":%d,"score":0.9`, i))
	}
	fmt.Fprint(c, "0\r\n\r\n")
	c.wantLine("0\r\n")
	fmt.Fprint(c, "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n") // the connection goes on
	c.wantLine("HTTP/1.1 200")
}

// A stream may last for hours: it ends with its key, and with its model.
func TestNDJSONEndsWithItsKeyAndItsModel(t *testing.T) {
	a := startAPI(t)
	a.recheck = 0
	const line = "{\"attributes\":{\"income\":95000}}\n"
	for name, end := range map[string]struct {
		do   func(keyID, model string)
		want string
	}{
		"key revoked": {func(keyID, _ string) { a.must(204, remove, "/api/v1/api-keys/"+keyID, a.admin, "") }, `{"index":1,"error":{"code":"UNAUTHORIZED"`},
		"model moved": {func(_, model string) {
			a.must(200, put, "/api/v1/algorithm-models/"+model, a.admin, `{"family":"other"}`)
		}, `{"index":1,"error":{"code":"FORBIDDEN"`},
		"model deleted": {func(_, model string) { a.must(204, remove, "/api/v1/algorithm-models/"+model, a.admin, "") }, `{"index":1,"error":{"code":"NOT_FOUND"`},
	} {
		var k struct{ ID, Key string }
		a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"stream","role":"viewer","families":["Card"]}`).into(t, &k)
		id := a.create(fmt.Sprintf(scorecardBody, "card"+k.ID))
		c := a.dial()
		fmt.Fprintf(c, "POST /api/v1/algorithm-models/%s/score-batch HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nTransfer-Encoding: chunked\r\n\r\n", id, k.Key, mediaNDJSON)
		c.wantLine("HTTP/1.1 200")
		fmt.Fprintf(c, "%x\r\n%s\r\n", len(line), line)
		c.wantLine(`{"index":0,"score":0.9`)
		end.do(k.ID, id)
		fmt.Fprintf(c, "%x\r\n%s\r\n", len(line), line)
		c.wantLine(end.want)
		if t.Failed() {
			t.Fatalf("%s: the stream went on", name)
		}
		c.wantLine("0\r\n")
	}
}

// Requests of all tenants reuse an Answer, and the decision log takes the experiment from it.
func TestABatchIsInNoExperiment(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(scorecardBody, "card"))
	p, _ := a.engine.Access.Authenticate([]byte(a.viewer))
	batch, err := a.engine.ScoreBatch(p.TenantID, id, false)
	if err != nil {
		t.Fatal(err)
	}
	answer := scoring.Answer{Variant: "earlier", ExperimentID: "exp_1"}
	batch.Score(t.Context(), &scoring.Request{}, &answer)
	if answer.Variant != "" || answer.ExperimentID != "" {
		t.Errorf("got variant %q of %q, want none", answer.Variant, answer.ExperimentID)
	}
}

func TestNDJSONGoesOnAfterAnEmptyLine(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(scorecardBody, "card"))
	got := a.raw(fmt.Sprintf("POST /api/v1/algorithm-models/%s/score-batch HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\n", id, a.viewer, mediaNDJSON) +
		"Connection: close\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n{}\n\r\n1\r\n\n\r\n3\r\n{}\n\r\n0\r\n\r\n")
	if !strings.Contains(got, `{"index":1,"score":`) {
		t.Errorf("got %q, want two results", got)
	}
}

func TestABatchDoesNotIgnoreADryRun(t *testing.T) {
	a := startAPI(t)
	path := "/api/v1/algorithm-models/" + a.create(`{"key":"m","name":"m","modelType":"online_learner"}`) + "/score-batch?dryRun="
	a.must(200, post, path+"false", a.editor, `{"rows":[{"attributes":{}}]}`)
	a.must(400, post, path+"true", a.editor, `{"rows":[{"attributes":{}}]}`)
}

func TestNDJSONErrorReachesAClientThatStillSends(t *testing.T) {
	a := startAPI(t)
	a.recheck = 0
	model := "/api/v1/algorithm-models/" + a.create(fmt.Sprintf(scorecardBody, "card"))
	lines := strings.Repeat("{\"attributes\":{}}\n", 1<<16) // more than the sockets hold
	c := a.dial()
	_ = c.Conn.(*net.TCPConn).SetWriteBuffer(64 << 10)
	fmt.Fprintf(c, "POST %s/score-batch HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nTransfer-Encoding: chunked\r\n\r\n", model, a.viewer, mediaNDJSON)
	c.wantLine("HTTP/1.1 200")
	a.must(204, remove, model, a.admin, "")
	if _, err := fmt.Fprintf(c, "%x\r\n%s\r\n", len(lines), lines); err != nil {
		t.Fatal(err)
	}
	c.wantLine(`{"index":0,"error":{"code":"NOT_FOUND"`)
}
