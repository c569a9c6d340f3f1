package httpapi

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnExportStopsAtItsBound(t *testing.T) {
	const model = "/api/v1/algorithm-models/m"
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"logistic_regression","modelState":{"weights":{` + numbered(400, `"%0240d":1`) + `}}}`)
	a.must(200, post, model+"/reset-learning", a.editor, "")
	for range 60 {
		a.must(200, post, model+"/restore", a.editor, `{"version":1}`)
	}
	whole := allocatedBy(func() { a.testServer.do(get, model+"/export", a.editor, "") })
	a.answers.most = 450 << 10 // four states
	var r *reply
	took := allocatedBy(func() { r = a.testServer.do(get, model+"/export", a.editor, "") })
	if r.status != 413 || !strings.Contains(string(r.body), "versions=3") || took > whole/10 {
		t.Errorf("got %d %s after %d KB, want 413 that names versions=3 after at most %d KB", r.status, r.body, took>>10, whole/10>>10)
	}
	for i, c := range []struct{ query, want string }{
		{"versions=3", "[{62} {61} {60}]"}, {"versions=0", "[]"}, {"version=1", "[{1}]"},
	} {
		var x struct{ Versions []struct{ Version int } }
		r := a.must(200, get, model+"/export?"+c.query, a.editor, "")
		if r.into(t, &x); fmt.Sprint(x.Versions) != c.want {
			t.Errorf("%s: got versions %v, want %s", c.query, x.Versions, c.want)
		}
		a.must(201, post, "/api/v1/algorithm-models/import", a.admin, fmt.Sprintf(`{"format":"praetor","key":"copy%d","model":%s}`, i, r.body))
	}
	a.must(404, get, model+"/export?version=63", a.editor, "")
	a.must(400, get, model+"/export?versions=-1", a.editor, "")
	a.must(400, get, model+"/export?versions=1&version=1", a.editor, "")
	a.must(400, get, model+"/export?version=1&format=pmml", a.editor, "")
	a.answers.most = 80 << 10
	if r := a.must(413, get, model+"/export", a.editor, ""); strings.Contains(string(r.body), "versions=") {
		t.Errorf("got %s, want no advice about versions: the state alone is too large", r.body)
	}
}
