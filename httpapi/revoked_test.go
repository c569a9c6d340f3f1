package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// hold sends a request without the end of its body, and returns when the server is reading that
// body. finish sends the end and returns the status.
func (a *realServer) hold(method, path, key, body string) (finish func() int) {
	a.t.Helper()
	waitFor(a.t, func() bool { return a.bodies.used.Load() == 0 })
	body += strings.Repeat(" ", 2*firstRead)
	w := a.dial()
	fmt.Fprintf(w, "%s %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n",
		method, path, key, len(body), body)
	waitFor(a.t, func() bool { return a.bodies.used.Load() > 0 })
	return func() int {
		a.t.Helper()
		defer w.Close()
		fmt.Fprint(w, "0\r\n\r\n")
		r, err := http.ReadResponse(w.r, nil)
		if err != nil {
			a.t.Fatal(err)
		}
		defer r.Body.Close()
		return r.StatusCode
	}
}

func TestRevokedWhileTheBodyArrives(t *testing.T) {
	a := startAPI(t)
	const keys, admin = "/api/v1/api-keys", `{"name":"k","role":"admin"}`
	if got := a.hold(post, keys, a.admin, admin)(); got != 201 {
		t.Errorf("a valid key: got %d, want 201", got)
	}
	for _, method := range []string{post, get} {
		var k struct{ ID, Key string }
		a.must(201, post, keys, a.admin, admin).into(t, &k)
		finish := a.hold(method, keys, k.Key, admin)
		a.must(204, remove, keys+"/"+k.ID, a.admin, "")
		if got := finish(); got != 401 {
			t.Errorf("%s with a revoked key: got %d, want 401", method, got)
		}
	}

	finish := a.hold(get, keys, a.stranger, "")
	a.must(204, remove, "/api/v1/tenants/other", operatorKey, "")
	a.must(201, post, "/api/v1/tenants", operatorKey, `{"id":"other","name":"a new one"}`)
	if got := finish(); got != 401 {
		t.Errorf("a key of a deleted tenant: got %d, want 401", got)
	}

	var model struct{ ID string }
	var limited struct{ Key string }
	a.must(201, post, "/api/v1/algorithm-models", a.admin, `{"key":"m","name":"m","modelType":"thompson_bandit","family":"own"}`).into(t, &model)
	a.must(201, post, keys, a.admin, `{"name":"k","role":"viewer","families":["own"]}`).into(t, &limited)
	path := "/api/v1/algorithm-models/" + model.ID
	finish = a.hold(get, path, limited.Key, "")
	a.must(200, put, path, a.admin, `{"family":"another"}`)
	if got := finish(); got != 403 {
		t.Errorf("a model that left the key's family: got %d, want 403", got)
	}
}
