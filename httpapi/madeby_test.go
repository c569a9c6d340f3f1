package httpapi

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
)

func TestWhatARevokedKeyLeavesBehind(t *testing.T) {
	a := startAPI(t, func(c *engine.Config) { c.Endpoints.AllowHTTP, c.Endpoints.Allow = true, []string{"127.0.0.1"} })
	const keys, hooks = "/api/v1/api-keys", "/api/v1/webhooks"
	const admin, hook = `{"name":"k","role":"admin"}`, `{"url":"http://127.0.0.1:1/in","eventTypes":["registry.*"]}`
	type made struct{ ID, Key string }
	create := func(path, key, body string) (m made) {
		a.must(201, post, path, key, body).into(t, &m)
		return m
	}
	leaked := create(keys, a.admin, admin)
	child := create(keys, leaked.Key, admin)
	grandchild := create(keys, child.Key, admin)
	brief := create(keys, leaked.Key, fmt.Sprintf(`{"name":"k","role":"viewer","expiresAt":%q}`, decision.TimeOf(time.Now().Add(time.Hour))))
	own, deleted, changed := create(hooks, grandchild.Key, hook), create(hooks, leaked.Key, hook), create(hooks, a.admin, hook)
	create(hooks, a.admin, hook)
	a.must(200, put, hooks+"/"+changed.ID, leaked.Key, `{"url":"http://127.0.0.1:2/in"}`)
	a.must(204, remove, hooks+"/"+deleted.ID, a.admin, "")
	a.must(204, remove, keys+"/"+child.ID, leaked.Key, "") // hides who made the grandchild

	path := keys + "/" + leaked.ID + "/made"
	if got, want := a.must(204, remove, keys+"/"+leaked.ID, a.admin, "").header.Get("Link"), "<"+path+`>; rel="related"`; got != want {
		t.Errorf("got the link %q, want %q", got, want)
	}
	check := func(got api.MadeByKey, want ...string) {
		t.Helper()
		var all []string
		for _, m := range slices.Concat(got.Keys, got.Webhooks) {
			all = append(all, m.ID, m.KeyID)
		}
		if !slices.Equal(all, want) || !got.Complete {
			t.Errorf("got %+v, want %v", got, want)
		}
	}
	var got api.MadeByKey
	a.must(200, get, path, a.admin, "").into(t, &got)
	check(got, grandchild.ID, child.ID, brief.ID, leaked.ID, own.ID, grandchild.ID, changed.ID, leaked.ID)
	later, err := a.Server.engine.Notifications.MadeBy(t.Context(), "acme", leaked.ID, decision.TimeOf(time.Now().Add(2*time.Hour)))
	if err != nil {
		t.Fatal(err)
	}
	check(later, grandchild.ID, child.ID, own.ID, grandchild.ID, changed.ID, leaked.ID)

	a.must(200, get, "/api/v1/me", grandchild.Key, "") // nothing is revoked with it
	a.must(404, get, path, a.stranger, "")
	a.must(404, get, keys+"/key_none/made", a.admin, "")
}
