package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/engine/core"
)

func TestAnExportStopsAtItsBound(t *testing.T) {
	const model = "/api/v1/algorithm-models/m"
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"logistic_regression","modelState":{"weights":{` + numbered(400, `"%0240d":1`) + `}}}`)
	a.must(200, post, model+"/reset-learning", a.editor, "")
	for range 30 {
		a.must(200, post, model+"/restore", a.editor, `{"version":1}`)
	}
	whole := allocatedBy(func() { a.testServer.do(get, model+"/export", a.editor, "") })
	a.answers.most = 450 << 10 // four states
	var r *reply
	took := allocatedBy(func() { r = a.testServer.do(get, model+"/export", a.editor, "") })
	if r.status != 413 || !strings.Contains(string(r.body), "versions=3") || took > whole/5 {
		t.Errorf("got %d %s after %d KB, want 413 that names versions=3 after at most %d KB", r.status, r.body, took>>10, whole/5>>10)
	}
	for i, c := range []struct{ query, want string }{
		{"versions=3", "[{32} {31} {30}]"}, {"versions=0", "[]"}, {"version=1", "[{1}]"},
	} {
		var x struct{ Versions []struct{ Version int } }
		r := a.must(200, get, model+"/export?"+c.query, a.editor, "")
		if r.into(t, &x); fmt.Sprint(x.Versions) != c.want {
			t.Errorf("%s: got versions %v, want %s", c.query, x.Versions, c.want)
		}
		a.must(201, post, "/api/v1/algorithm-models/import", a.admin, fmt.Sprintf(`{"format":"praetor","key":"copy%d","model":%s}`, i, r.body))
	}
	a.must(404, get, model+"/export?version=33", a.editor, "")
	a.must(400, get, model+"/export?versions=-1", a.editor, "")
	a.must(400, get, model+"/export?versions=1&version=1", a.editor, "")
	a.must(400, get, model+"/export?version=1&format=pmml", a.editor, "")
	a.answers.most = 80 << 10
	if r := a.must(413, get, model+"/export", a.editor, ""); strings.Contains(string(r.body), "versions=") {
		t.Errorf("got %s, want no advice about versions: the state alone is too large", r.body)
	}
}

func TestLargeStatesTakeTurns(t *testing.T) {
	const models = "/api/v1/algorithm-models"
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"logistic_regression"}`)
	state := `"modelState":{"weights":{` + numbered(2000, `"%d":1`) + `}}`
	large := []struct{ method, path, body string }{
		{post, models, `{"key":"a","name":"a","modelType":"logistic_regression",` + state + `}`},
		{put, models + "/m", `{` + state + `}`},
		{post, models + "/import", importOf("logistic_regression", state)},
		{get, models + "/m/export", ""},
		{get, models + "/m?include=modelState", ""},
		{post, "/api/v1/outcome-types", `{"key":"k","name":"k","classification":"positive","unknown":{` + numbered(2000, `"%d":1`) + `}}`},
	}
	a.stateTurns.node <- struct{}{}
	status := make(chan int, len(large))
	for _, c := range large {
		go func() { status <- a.testServer.do(c.method, c.path, a.admin, c.body).status }()
	}
	waitFor(t, func() bool {
		a.stateTurns.mu.Lock()
		defer a.stateTurns.mu.Unlock()
		n := len(status)
		for _, q := range a.stateTurns.tenants {
			n += q.requests
		}
		a.rebuildTurns.mu.Lock()
		defer a.rebuildTurns.mu.Unlock()
		for _, q := range a.rebuildTurns.tenants {
			n += q.requests - 1 // one has gone on to the turns for states
		}
		return n == len(large)
	})
	// Those that wait hold up no other read, and no small write.
	a.must(200, get, models+"/m", a.viewer, "")
	a.must(200, put, models+"/m", a.editor, `{"status":"paused"}`)
	if len(status) > 0 {
		t.Errorf("%d requests were answered without a turn", len(status))
	}
	<-a.stateTurns.node
	for range large {
		if got := <-status; got >= 300 {
			t.Errorf("in its turn: got %d, want success", got)
		}
	}
}

// A small change can make the log load a large model. So a tenant has only one in the log at a time.
func TestChangesOfModelsTakeTurns(t *testing.T) {
	const model = "/api/v1/algorithm-models/m"
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"logistic_regression"}`)
	a.must(200, post, model+"/reset-learning", a.editor, "{}")
	changes := []struct{ method, path, body string }{
		{put, model, `{"status":"active","config":{"epochs":3}}`}, {post, model + "/restore", `{"version":1}`}, {post, model + "/reset-learning", "{}"},
	}
	tenant := senderOf(&core.Principal{TenantID: "acme"}).tenant
	turn := a.rebuildTurns.count(tenant, 1)
	turn <- struct{}{}
	status := make(chan int, len(changes))
	for _, c := range changes {
		go func() { status <- a.testServer.do(c.method, c.path, a.admin, c.body).status }()
	}
	waitFor(t, func() bool {
		a.rebuildTurns.mu.Lock()
		defer a.rebuildTurns.mu.Unlock()
		return a.rebuildTurns.tenants[tenant].requests+len(status) == 1+len(changes)
	})
	a.must(200, put, model, a.editor, `{"status":"paused"}`)
	if len(status) > 0 {
		t.Errorf("%d requests were answered without a turn", len(status))
	}
	<-turn
	for range changes {
		if got := <-status; got >= 300 {
			t.Errorf("in its turn: got %d, want success", got)
		}
	}

	const rest = 50 * time.Millisecond
	begin := time.Now()
	a.rebuildTurns.rest(tenant, rest)
	if a.must(200, put, model, a.editor, `{"name":"later"}`); time.Since(begin) < rest {
		t.Error("a change did not wait for the end of the rest")
	}
}

// importOf returns the import of a model at version 500 with further members.
func importOf(modelType, members string) string {
	return `{"format":"praetor","formatVersion":1,"model":{"key":"x","name":"x","modelType":"` + modelType + `","status":"draft","version":500},` + members + `}`
}

func TestAStateIsRefusedByWhatReadingItCosts(t *testing.T) {
	const models = "/api/v1/algorithm-models"
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"online_learner"}`)
	state := `"modelState":{"weights":{` + numbered(50_000, `"%d":1`) + `}}`
	a.engine.Registry.StateMemory = 16 << 20
	for _, c := range []struct{ method, path, body string }{
		{post, models, `{"key":"a","name":"a","modelType":"online_learner",` + state + `}`},
		{put, models + "/m", `{` + state + `}`},
		{post, models + "/import", `{"format":"lightgbm_text","key":"a","name":"a","model":"tree\nversion=v3\nobjective=binary\nfeature_names=a\n` +
			`Tree=0\nnum_leaves=1\nnum_cat=0\nleaf_value=0.1\nend of trees\npraetor_columns:[` + strings.Repeat("0,", 250_000) + `0]"}`},
		{post, models + "/import", `{"format":"lightgbm_text","key":"a","name":"a","model":"tree\nversion=v3\nobjective=binary\nfeature_names=a\n` +
			`Tree=0\nnum_leaves=1\nnum_cat=0\nleaf_value=0.1\nend of trees\n` + strings.Repeat("x", 1700<<10) + `"}`},
		{post, models + "/import", `{"format":"pmml","key":"a","name":"a","model":"<PMML>` + strings.Repeat("<a/>", 200_000) + `</PMML>"}`},
		{post, models + "/import", importOf("logistic_regression", state)},
		{post, models + "/import", importOf("online_learner", `"versions":[{"version":1,"reason":"train","modelType":"online_learner",`+state+`}]`)},
	} {
		var r *reply
		took := allocatedBy(func() { r = a.testServer.do(c.method, c.path, a.admin, c.body) })
		if r.status != 413 || !strings.Contains(string(r.body), "--max-memory") || took > 16<<20 {
			t.Errorf("%s %s: got %d %.150s after %d MB, want 413 after at most 16 MB", c.method, c.path, r.status, r.body, took>>20)
		}
	}
}

func TestABatchEndsWhenItsTimeIsOver(t *testing.T) {
	a := startAPI(t, allowLocal)
	own := a.create(`{"key":"m","name":"m","modelType":"thompson_bandit"}`)
	external := a.create(externalModel(startScoringSystem(t).URL + "/score"))
	a.cfg.WriteTimeout = 0 // for the handler alone: the connection has its time already
	r := a.must(413, post, "/api/v1/algorithm-models/"+own+"/score-batch", a.viewer, `{"rows":[{},{},{}]}`)
	if !strings.Contains(string(r.body), "application/x-ndjson") {
		t.Errorf("got %s, want the advice to stream", r.body)
	}
	r = a.must(200, post, "/api/v1/algorithm-models/"+external+"/score-batch", a.viewer, `{"rows":[{},{},{}]}`)
	if got := strings.Count(string(r.body), `"score":0.4`); got != 3 {
		t.Errorf("got %s, want the fallback for 3 rows", r.body)
	}
}

// The size that an import may have is for states. Settings take many times their JSON, on every node.
func TestTheSettingsOfAnImportAreBounded(t *testing.T) {
	a := startAPI(t)
	for _, c := range []struct {
		items, status int
		memory        int64
	}{{1000, 201, 16 << 20}, {1 << 20, 413, 64 << 20}, {3 << 20, 413, 0}} {
		a.engine.Registry.StateMemory = c.memory
		filter := `"learningConfig":{"filter":{"offerIds":[` + strings.Repeat(`"",`, c.items) + `""]}}`
		for _, body := range []string{
			`{"format":"praetor","formatVersion":1,"model":{"key":"a","name":"a","status":"draft","version":1,"modelType":"scorecard",` + filter + `}}`,
			`{"format":"lightgbm_json","key":"b","name":"b","model":{"feature_names":["x"],"tree_info":[{"tree_structure":{"leaf_value":1}}]},` + filter + `}`,
		} {
			if r := a.testServer.do(post, "/api/v1/algorithm-models/import", a.admin, body); r.status != c.status {
				t.Errorf("%+v, %.25s: got %d %.200s", c, body, r.status, r.body)
			}
		}
	}
}

func TestLargeSettingsBringFewVersions(t *testing.T) {
	a := startAPI(t)
	body := `{"format":"praetor","formatVersion":1,"model":{"key":"a","name":"a","status":"draft","version":500,"modelType":"scorecard","learningConfig":{"filter":{"offerIds":[` +
		numbered(50_000, `"%d"`) + `]}}},"versions":[` + numbered(500, `{"version":%d,"reason":"train","modelType":"scorecard"}`) + `]}`
	if r := a.testServer.do(post, "/api/v1/algorithm-models/import", a.admin, body); r.status != 413 || !strings.Contains(string(r.body), "--versions") {
		t.Errorf("got %d %.200s, want 413", r.status, r.body)
	}
}
