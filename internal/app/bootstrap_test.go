package app

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// A node that is given the first tenant's key is usable with it. Once the tenant has
// another key, the first can be revoked for good.
func TestBootstrap(t *testing.T) {
	key := "prk_" + strings.Repeat("a1", 20)
	config := defaults(t)
	config.BootstrapTenant, config.BootstrapKeyFile = "acme", filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(config.BootstrapKeyFile, []byte(key+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	a := start(t, config)
	c := newClient(t, a.URL(), key, "")
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	for status := 0; status != http.StatusOK; time.Sleep(time.Millisecond) { // as a script waits
		resp, err := http.Get(a.URL() + "/readyz")
		if err != nil || ctx.Err() != nil {
			t.Fatalf("got %v and status %d from /readyz", err, status)
		}
		resp.Body.Close()
		status = resp.StatusCode
	}
	me, err := c.Me(ctx)
	if me.TenantID == nil || *me.TenantID != "acme" || me.Role != "admin" {
		t.Fatalf("Me() = %+v, %v, want the admin of acme", me, err)
	}
	other, err := c.Keys.Create(ctx, api.NewKey{Name: "alice", Role: "admin"})
	if err != nil {
		t.Fatal(err)
	}
	keys, err := c.Keys.List(ctx, client.ListOptions{})
	if err != nil || len(keys.Data) != 2 {
		t.Fatalf("Keys() = %+v, %v, want two", keys, err)
	}
	for _, k := range keys.Data {
		if k.Name == "bootstrap" {
			if err := newClient(t, a.URL(), other.Secret, "").Keys.Revoke(ctx, k.ID); err != nil {
				t.Fatal(err)
			}
		}
	}
	stop(t, a)

	a = start(t, config)
	made, err := a.engine.Access.Bootstrap(ctx, "acme", key) // what the node does in the background
	if made || err != nil {
		t.Errorf("Bootstrap() = %v, %v, want nothing made", made, err)
	}
	if _, err := newClient(t, a.URL(), key, "").Me(ctx); err == nil {
		t.Error("the revoked key is back after a restart")
	}
}

// The setting stays for years, and every start bootstraps again.
func TestBootstrapBringsNothingBack(t *testing.T) {
	config := defaults(t)
	config.MaxAnswerBytes = new(Size(1)) // idempotency keys are forgotten at once, as they are after a day
	a := start(t, config)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	access, tenant := a.engine.Access, config.BootstrapTenant
	operator := core.Write{Principal: core.Principal{Role: decision.RoleOperator, TenantID: tenant}}
	opens := func(key string) bool {
		a.bootstrap(ctx, key)
		_, err := newClient(t, a.URL(), key, "").Me(ctx)
		return err == nil
	}
	first, second := "prk_"+strings.Repeat("a1", 20), "prk_"+strings.Repeat("b2", 20)
	if !opens(first) {
		t.Fatal("the first key is not made")
	}
	keys, err := access.Keys(tenant, core.Page{Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := access.RevokeKey(ctx, operator, keys.Items[0].ID); err != nil {
		t.Fatal(err)
	}
	if opens(first) {
		t.Error("the tenant's only key was revoked, and is back")
	}
	if !opens(second) {
		t.Error("a tenant without a key does not get a new one")
	}
	if _, err := access.DeleteTenant(ctx, operator, tenant); err != nil { // also the last step of a move
		t.Fatal(err)
	}
	if opens(second) || access.TenantExists(tenant) {
		t.Error("the deleted tenant is back")
	}
}
