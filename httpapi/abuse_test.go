package httpapi

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

func TestEveryIDCanBeErased(t *testing.T) {
	a := startAPI(t)
	for _, id := range []string{"ab/cd==", `DOM\joe`, "..", "-"} {
		for path, status := range map[string]int{"customers/-?customerId=": 204, "imports/-?importId=": 200} {
			a.must(201, post, "/api/v1/respond", a.service, fmt.Sprintf(`{"customerId":%q,"importId":%[1]q,"outcome":"accept"}`, id))
			a.must(status, remove, "/api/v1/"+path+url.QueryEscape(id), a.admin, "")
			var left struct{ Data []any }
			if a.must(200, get, "/api/v1/interaction-history", a.admin, "").into(t, &left); len(left.Data) > 0 {
				t.Fatalf("%s%s: the history still has %v", path, id, left.Data)
			}
		}
	}
}

func TestALimitedKeyLearnsFromNoOtherFamily(t *testing.T) {
	a := startAPI(t)
	a.create(`{"key":"m","name":"m","modelType":"online_learner","family":"cards","learningConfig":{"filter":{"families":["given"]}}}`)
	var limited struct{ Key string }
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"team","role":"editor","families":["cards","own"]}`).into(t, &limited)
	for family, want := range map[string]int{"*": 403, "loans": 403, "own": 200} {
		a.must(want, put, "/api/v1/algorithm-models/m", limited.Key, fmt.Sprintf(`{"learningConfig":{"filter":{"families":["given",%q]}}}`, family))
	}
}

func TestAGuessedDecisionIDDisturbsNoOtherKey(t *testing.T) {
	a := startAPI(t)
	var limited struct{ Key string }
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"team","role":"service","families":["theirs"]}`).into(t, &limited)
	const model = `{"key":%q,"name":"m","modelType":"epsilon_greedy","family":%[1]q}`
	ours, theirs := a.create(fmt.Sprintf(model, "ours")), a.create(fmt.Sprintf(model, "theirs"))
	const ranking = `{"decisionId":"order-1","customerId":"c","offers":[{"id":"o"}]}`
	a.must(200, post, "/api/v1/algorithm-models/"+ours+"/score-offer-set", a.service, ranking)
	a.must(200, post, "/api/v1/algorithm-models/"+theirs+"/score-offer-set", limited.Key, ranking)
	var got struct{ ModelID string }
	if a.must(201, post, "/api/v1/respond", a.service, `{"decisionId":"order-1","outcome":"accept"}`).into(t, &got); got.ModelID != ours {
		t.Errorf("got model %s, want %s", got.ModelID, ours)
	}
}

func TestVeryLargeDecisionsAreNotRemembered(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(banditBody, "m"))
	members := make([]string, 490)
	for i := range members {
		members[i] = fmt.Sprintf(`"%d"`, i)
	}
	for name, want := range map[int]int{60: 201, 250: 404} {
		row := fmt.Sprintf(`{%q:[%s]}`, strings.Repeat("n", name), strings.Join(members, ","))
		for _, body := range []string{`{"customerId":"c","customerAttributes":%s,"offers":[{"id":"o"}]}`, `{"customerId":"c","offers":[{"id":"o","attributes":%s}]}`} {
			var decided struct{ DecisionID string }
			a.must(200, post, "/api/v1/algorithm-models/"+id+"/score-offer-set", a.service, fmt.Sprintf(body, row)).into(t, &decided)
			a.must(want, post, "/api/v1/respond", a.service, fmt.Sprintf(`{"decisionId":%q,"outcome":"click"}`, decided.DecisionID))
		}
	}
}

func TestAnswersAreBounded(t *testing.T) {
	a := startAPI(t)
	list := func(format string) string {
		items := make([]string, 600)
		for i := range items {
			items[i] = fmt.Sprintf(format, i)
		}
		return "[" + strings.Join(items, ",") + "]"
	}
	a.create(`{"key":"m","name":"m","modelType":"scorecard","config":{"rules":` + list(`{"field":"a","operator":"gt","value":0,"points":1,"id":"%0200d"}`) + `}}`)
	for route, body := range map[string]string{"score-batch": `{"rows":` + list(`{"attributes":{"a":%d}}`) + `}`, "score-offer-set": `{"offers":` + list(`{"id":"%d"}`) + `}`} {
		a.must(413, post, "/api/v1/algorithm-models/m/"+route+"?explain=true", a.service, body)
		a.must(200, post, "/api/v1/algorithm-models/m/"+route, a.service, body)
	}
}

func TestAbsurdValuesAreRefused(t *testing.T) {
	a := startAPI(t)
	const export = `{"format":"praetor","model":{"format":"praetor","formatVersion":1,"model":{%s}}}`
	for _, c := range []struct{ path, body, want string }{
		{"api-keys", `{"name":"n","role":"admin","expiresAt":"9999-12-31T23:59:59-23:00"}`, "expiresAt"},
		{"algorithm-models/import", fmt.Sprintf(export, `"version":18446744073709551615`), "2^53"},
		// The list is counted before the key that is no text is read.
		{"algorithm-models/import", fmt.Sprintf(export, `"key":1,"metricsHistory":[0`+strings.Repeat(",0", 500)+`]`), "metricsHistory"},
	} {
		if r := a.must(400, post, "/api/v1/"+c.path, a.admin, c.body); !strings.Contains(string(r.body), c.want) {
			t.Errorf("got %s, want it to name %s", r.body, c.want)
		}
	}
}

// The sandbox's admin can make more keys; they end too.
func TestASandboxEndsWithTheKeyThatMadeIt(t *testing.T) {
	a := startAPI(t)
	var maker, sandbox, second, other, operators struct{ ID, TenantID, Key, ExpiresAt string }
	end := decision.TimeOf(time.Now().Add(time.Hour))
	a.must(201, post, "/api/v1/api-keys", a.admin, fmt.Sprintf(`{"name":"guest","role":"editor","expiresAt":%q}`, end)).into(t, &maker)
	a.must(201, post, "/api/v1/sandboxes", maker.Key, "").into(t, &sandbox)
	a.must(201, post, "/api/v1/api-keys", sandbox.Key, `{"name":"second","role":"admin"}`).into(t, &second)
	a.must(201, post, "/api/v1/sandboxes", a.editor, "").into(t, &other)
	a.must(201, post, "/api/v1/sandboxes", operatorKey, "", "X-Tenant-Id: acme").into(t, &operators)
	access := a.Server.engine.Access
	for _, key := range []string{sandbox.Key, second.Key} {
		if p, ok := access.Authenticate([]byte(key)); !ok || p.ExpiresAt != end {
			t.Errorf("got a key that ends at %s, %v, want %s as its maker", p.ExpiresAt, ok, end)
		}
	}
	a.must(204, remove, "/api/v1/api-keys/"+maker.ID, a.admin, "")
	a.must(401, get, "/api/v1/me", sandbox.Key, "")
	a.must(401, get, "/api/v1/me", second.Key, "")
	if access.EndSandboxes(t.Context(), decision.TimeOf(time.Now())); access.TenantExists(sandbox.TenantID) {
		t.Error("the sandbox of a revoked key is not deleted")
	}
	a.must(200, get, "/api/v1/me", other.Key, "")
	a.must(200, get, "/api/v1/me", operators.Key, "")
}

func TestAKeyMakesNoKeyThatOutlivesIt(t *testing.T) {
	a := startAPI(t)
	const keys = "/api/v1/api-keys"
	until := func(at decision.Time) string { return fmt.Sprintf(`{"name":"k","role":"admin","expiresAt":%q}`, at) }
	end := decision.TimeOf(time.Now().Add(time.Hour))
	var guest struct{ Key string }
	a.must(201, post, keys, a.admin, until(end)).into(t, &guest)
	const forEver = `{"name":"k","role":"admin"}`
	for body, want := range map[string]decision.Time{forEver: end, until(end + 1000): end, until(end - 1000): end - 1000} {
		var made struct {
			Key       string
			ExpiresAt decision.Time
		}
		a.must(201, post, keys, guest.Key, body).into(t, &made)
		if p, _ := a.Server.engine.Access.Authenticate([]byte(made.Key)); p.ExpiresAt != want || made.ExpiresAt != want {
			t.Errorf("%s: got a key that ends at %s, shown as %s, want %s", body, p.ExpiresAt, made.ExpiresAt, want)
		}
	}
}

func TestSandboxesEndWithTheirTenant(t *testing.T) {
	a := startAPI(t)
	var sandbox struct{ Key string }
	a.must(201, post, "/api/v1/sandboxes", a.editor, `{}`).into(t, &sandbox)
	access := a.Server.engine.Access
	if _, err := access.DeleteTenant(t.Context(), core.Write{}, "acme"); err != nil {
		t.Fatal(err)
	}
	access.EndSandboxes(t.Context(), decision.TimeOf(time.Now()))
	a.must(401, get, "/api/v1/me", sandbox.Key, "")
}

func TestANewTenantInheritsNoSandbox(t *testing.T) {
	a := startAPI(t)
	const sandboxes, ofAcme = "/api/v1/sandboxes", "X-Tenant-Id: acme"
	var old, own struct{ TenantID, Key string }
	a.must(201, post, sandboxes, operatorKey, "", ofAcme).into(t, &old) // it has no maker's key to end with
	a.must(204, remove, "/api/v1/tenants/acme", operatorKey, "")
	a.must(201, post, "/api/v1/tenants", operatorKey, `{"id":"acme","name":"Another"}`)
	a.must(201, post, sandboxes, operatorKey, "", ofAcme).into(t, &own)

	a.must(401, get, "/api/v1/me", old.Key, "")
	var list struct{ Data []struct{ ID string } }
	a.must(200, get, sandboxes, operatorKey, "", ofAcme).into(t, &list)
	if len(list.Data) != 1 || list.Data[0].ID != own.TenantID {
		t.Errorf("got the sandboxes %v, want only %s", list.Data, own.TenantID)
	}
	access := a.Server.engine.Access
	if access.EndSandboxes(t.Context(), decision.TimeOf(time.Now())); access.TenantExists(old.TenantID) {
		t.Error("the sandbox of the deleted tenant is not deleted")
	}
	a.must(200, get, "/api/v1/me", own.Key, "")
}
