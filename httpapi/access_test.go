package httpapi

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Every key learns who it is, whatever its role and its limits.
func TestIdentity(t *testing.T) {
	a := startAPI(t)
	var limited struct{ Key string }
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"till","role":"service","families":["cards"],"expiresAt":"2999-01-01T00:00:00Z"}`).into(t, &limited)
	for _, tc := range []struct {
		name, key, header, want string
	}{
		{"viewer", a.viewer, "", `{"tenantId":"acme","tenantName":"acme","role":"viewer","keyName":"viewer of acme","expiresAt":null,"sandbox":false,"node":"n1","version":""}`},
		{"limited", limited.Key, "", `{"tenantId":"acme","tenantName":"acme","role":"service","keyName":"till","families":["cards"],"expiresAt":"2999-01-01T00:00:00.000Z","sandbox":false,"node":"n1","version":""}`},
		{"operator", operatorKey, "", `{"tenantId":null,"tenantName":null,"role":"operator","keyName":"operator","expiresAt":null,"sandbox":false,"node":"n1","version":""}`},
		{"operator in a tenant", operatorKey, "X-Tenant-Id: other", `{"tenantId":"other","tenantName":"other","role":"operator","keyName":"operator","expiresAt":null,"sandbox":false,"node":"n1","version":""}`},
		{"a tenant's key names another", a.viewer, "X-Tenant-Id: other", `{"tenantId":"acme","tenantName":"acme","role":"viewer","keyName":"viewer of acme","expiresAt":null,"sandbox":false,"node":"n1","version":""}`},
	} {
		var headers []string
		if tc.header != "" {
			headers = []string{tc.header}
		}
		if got := strings.TrimSpace(string(a.must(200, get, "/api/v1/me", tc.key, "", headers...).body)); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
	a.must(401, get, "/api/v1/me", "prk_unknown", "")
}

// An idempotency key repeats an answer with a secret to the API key that asked for it, and
// to no other of the tenant.
func TestSecretsAreNotRepeatedToOthers(t *testing.T) {
	a := startAPI(t)
	other := a.newKey("acme", "admin")
	var hook struct{ ID string }
	const newHook = `{"url":"https://example.com/hook"}`
	a.must(201, post, "/api/v1/webhooks", a.admin, newHook).into(t, &hook)
	rotate := "/api/v1/webhooks/" + hook.ID + "/rotate-secret"
	for _, tc := range []struct {
		path, body string
		status     int
	}{
		{"/api/v1/api-keys", `{"name":"shop","role":"service"}`, 201},
		{"/api/v1/sandboxes", "", 201},
		{"/api/v1/webhooks", newHook, 201},
		{rotate, "", 200},
	} {
		secret := func(key string) string {
			var answer struct{ Key, Secret string }
			a.must(tc.status, post, tc.path, key, tc.body, "Idempotency-Key: "+tc.path).into(t, &answer)
			return answer.Key + answer.Secret
		}
		first := secret(a.admin)
		if again := secret(a.admin); first == "" || again != first {
			t.Errorf("%s: the same request again got %q, want %q", tc.path, again, first)
		}
		if secret(other) == first {
			t.Errorf("%s: another API key got the secret", tc.path)
		}
	}
	// A repetition does not show the secret that another API key has made since. The time of
	// the secret, in milliseconds, tells them apart.
	waitFor(t, func() bool {
		a.must(200, post, rotate, other, "")
		return a.do(post, rotate, a.admin, "", "Idempotency-Key: "+rotate).status == 409
	})
}

// A sandbox is a tenant of its own, which its maker can delete and nobody else.
func TestSandbox(t *testing.T) {
	a := startAPI(t)
	var s struct{ TenantID, Key string }
	first := a.must(201, post, "/api/v1/sandboxes", a.editor, "", "Idempotency-Key: one")
	first.into(t, &s)
	if again := a.must(201, post, "/api/v1/sandboxes", a.editor, "", "Idempotency-Key: one"); string(again.body) != string(first.body) {
		t.Errorf("the same request again: got %s, want %s", again.body, first.body)
	}
	var me struct{ Sandbox bool }
	if a.must(200, get, "/api/v1/me", s.Key, "").into(t, &me); !me.Sandbox {
		t.Error("the sandbox does not say that it is one")
	}
	bandit := a.create(fmt.Sprintf(banditBody, "real"))
	a.must(201, post, "/api/v1/algorithm-models", s.Key, fmt.Sprintf(banditBody, "play"))
	for range 20 {
		a.must(201, post, "/api/v1/respond", s.Key, `{"customerId":"c","offerId":"o","outcome":"accept"}`)
	}
	if r := a.must(200, get, "/api/v1/algorithm-models/"+bandit+"/adaptations", a.viewer, ""); strings.Contains(string(r.body), `"o"`) {
		t.Errorf("outcomes of the sandbox taught a model of its maker: %s", r.body)
	}
	a.must(200, get, "/api/v1/tenants", operatorKey, "")
	a.must(409, post, "/api/v1/sandboxes", s.Key, "")
	a.must(403, get, "/api/v1/cluster", s.Key, "")
	a.must(403, post, "/api/v1/sandboxes", a.viewer, "")
	a.must(404, remove, "/api/v1/sandboxes/"+s.TenantID, a.stranger, "")
	a.must(404, remove, "/api/v1/sandboxes/acme", a.admin, "")
	for key, want := range map[string]int{a.admin: 1, a.stranger: 0, s.Key: 0} {
		var list struct {
			Data []struct{ ID, SandboxOf string }
		}
		a.must(200, get, "/api/v1/sandboxes", key, "").into(t, &list)
		if len(list.Data) != want || want == 1 && (list.Data[0].ID != s.TenantID || list.Data[0].SandboxOf != "acme") {
			t.Errorf("sandboxes: got %+v, want %d of the key's tenant", list.Data, want)
		}
	}
	a.must(204, remove, "/api/v1/sandboxes/"+s.TenantID, a.editor, "")
	a.must(401, get, "/api/v1/me", s.Key, "")
}

// A tenant's idempotency key takes nothing from another tenant, or from the operator.
func TestTheKeyOfASandboxDeletionIsNotShared(t *testing.T) {
	a := startAPI(t)
	for _, key := range []string{a.editor, a.stranger} {
		var s struct{ TenantID string }
		a.must(201, post, "/api/v1/sandboxes", key, "").into(t, &s)
		a.must(204, remove, "/api/v1/sandboxes/"+s.TenantID, key, "", "Idempotency-Key: job-1")
	}
	a.must(201, post, "/api/v1/tenants", operatorKey, `{"id":"third","name":"Third"}`, "Idempotency-Key: job-1")
}

func TestKeysAndTenants(t *testing.T) {
	a := startAPI(t)
	r := a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"temp","role":"viewer","expiresAt":"2999-01-01T00:00:00Z"}`)
	var k struct{ ID, Key string }
	r.into(t, &k)
	a.must(200, get, "/api/v1/algorithm-models", k.Key, "")
	if list := a.must(200, get, "/api/v1/api-keys", a.admin, ""); strings.Contains(string(list.body), k.Key) || !strings.Contains(string(list.body), k.ID) {
		t.Errorf("the list of keys: got %s", list.body)
	}
	a.must(404, remove, "/api/v1/api-keys/"+k.ID, a.stranger, "")
	a.must(204, remove, "/api/v1/api-keys/"+k.ID, a.admin, "")
	a.must(401, get, "/api/v1/algorithm-models", k.Key, "")
	a.must(200, get, "/api/v1/tenants", operatorKey, "")
	a.must(200, get, "/api/v1/cluster", operatorKey, "")
	a.must(200, get, "/api/v1/cluster", a.admin, "")
	a.must(200, post, "/api/v1/cluster/snapshot", operatorKey, "")
	var d struct{ Models map[string]string }
	a.must(200, post, "/api/v1/cluster/digest", operatorKey, "").into(t, &d)
	if len(d.Models) != 0 {
		t.Errorf("digests of models: got %v, want none", d.Models)
	}
	a.must(204, remove, "/api/v1/tenants/other", operatorKey, "")
	a.must(401, get, "/api/v1/algorithm-models", a.stranger, "")
	a.must(404, get, "/api/v1/algorithm-models", operatorKey, "", "X-Tenant-Id: other")
	for _, path := range []string{"/healthz", "/readyz", "/metrics", "/openapi.json", "/docs"} {
		a.must(200, get, path, "", "")
	}
}

// Nothing of one tenant can be read, changed or told from absent by another.
func TestTenantIsolation(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(banditBody, "secret-model"))
	a.stand(id, "challenger")
	a.stand(id, "champion")
	a.outcomes(60)
	var job struct{ JobID string }
	a.must(202, post, "/api/v1/algorithm-models/"+id+"/train?async=true", a.editor, "").into(t, &job)
	for _, tc := range []struct{ method, path, body string }{
		{get, "/api/v1/algorithm-models/%s", ""},
		{put, "/api/v1/algorithm-models/%s", `{"name":"x"}`},
		{remove, "/api/v1/algorithm-models/%s", ""},
		{remove, "/api/v1/algorithm-models?id=%s", ""},
		{post, "/api/v1/algorithm-models/%s/score", "{}"},
		{post, "/api/v1/algorithm-models/%s/score-offer-set", `{"offers":[{"id":"o"}]}`},
		{post, "/api/v1/algorithm-models/%s/score-batch", `{"rows":[{}]}`},
		{post, "/api/v1/algorithm-models/%s/train", ""},
		{post, "/api/v1/algorithm-models/%s/reset-learning", ""},
		{post, "/api/v1/algorithm-models/%s/upgrade", ""},
		{get, "/api/v1/algorithm-models/%s/evolution-history", ""},
		{post, "/api/v1/algorithm-models/%s/restore", `{"version":1}`},
		{get, "/api/v1/algorithm-models/%s/monitoring", ""},
		{get, "/api/v1/algorithm-models/%s/decision-log", ""},
		{put, "/api/v1/algorithm-models/%s/decision-log", `{"enabled":true}`},
		{remove, "/api/v1/algorithm-models/%s/decision-log", ""},
		{get, "/api/v1/models/%s/registry", ""},
		{post, "/api/v1/models/%s/registry", `{"status":"archived"}`},
	} {
		for _, header := range []string{"X-Tenant-Id: acme", "X-Other: none"} {
			theirs := a.must(404, tc.method, fmt.Sprintf(tc.path, id), a.stranger, tc.body, header)
			absent := a.must(404, tc.method, fmt.Sprintf(tc.path, "model_absent"), a.stranger, tc.body, header)
			if got, want := strings.ReplaceAll(theirs.failure(t).Message, id, "ID"), strings.ReplaceAll(absent.failure(t).Message, "model_absent", "ID"); got != want {
				t.Errorf("%s %s: got %q for another tenant's model, %q for an absent one", tc.method, tc.path, got, want)
			}
		}
	}
	for _, tc := range []struct{ method, path, body string }{
		{get, "/api/v1/families/%s", ""},
		{get, "/api/v1/families/%s/decision-log", ""},
		{put, "/api/v1/families/%s/decision-log", `{"enabled":true}`},
		{post, "/api/v1/families/%s/score", "{}"},
		{post, "/api/v1/families/%s/score-offer-set", `{"offers":[{"id":"o"}]}`},
	} {
		theirs := a.must(404, tc.method, fmt.Sprintf(tc.path, "Bandit"), a.stranger, tc.body)
		absent := a.must(404, tc.method, fmt.Sprintf(tc.path, "absent"), a.stranger, tc.body)
		if got, want := strings.ReplaceAll(theirs.failure(t).Message, "Bandit", "F"), strings.ReplaceAll(absent.failure(t).Message, "absent", "F"); got != want {
			t.Errorf("%s %s: got %q for another tenant's family, %q for an absent one", tc.method, tc.path, got, want)
		}
	}
	experiment := a.experiment(fmt.Sprintf(`{"key":"secret","name":"n","status":"active","championModelId":%q,"trafficSplit":{"championPct":100}}`, id))
	for _, tc := range []struct{ method, path, body string }{
		{get, "/api/v1/experiments/%s", ""},
		{put, "/api/v1/experiments/%s", `{"name":"x"}`},
		{remove, "/api/v1/experiments/%s", ""},
		{get, "/api/v1/experiments/%s/assignment?customerId=c1", ""},
		{get, "/api/v1/experiments/%s/results", ""},
	} {
		theirs := a.must(404, tc.method, fmt.Sprintf(tc.path, experiment), a.stranger, tc.body)
		absent := a.must(404, tc.method, fmt.Sprintf(tc.path, "absent"), a.stranger, tc.body)
		if got, want := strings.ReplaceAll(theirs.failure(t).Message, experiment, "X"), strings.ReplaceAll(absent.failure(t).Message, "absent", "X"); got != want {
			t.Errorf("%s %s: got %q for another tenant's experiment, %q for an absent one", tc.method, tc.path, got, want)
		}
	}
	// Nor may an experiment use another tenant's model.
	a.must(400, post, "/api/v1/experiments", a.stranger, fmt.Sprintf(`{"key":"k","name":"n","championModelId":%q,"trafficSplit":{"championPct":100}}`, id))
	a.must(404, get, "/api/v1/jobs/"+job.JobID, a.stranger, "")
	a.must(404, remove, "/api/v1/jobs/"+job.JobID, a.stranger, "")
	for _, path := range []string{"/api/v1/algorithm-models", "/api/v1/interaction-history", "/api/v1/jobs", "/api/v1/alerts", "/api/v1/families", "/api/v1/experiments", "/api/v1/interaction-summaries?customerId=c1"} {
		if r := a.must(200, get, path, a.stranger, ""); !strings.Contains(string(r.body), `"data":[]`) {
			t.Errorf("%s: another tenant sees %s", path, r.body)
		}
	}
	a.must(200, get, "/api/v1/algorithm-models/"+id, operatorKey, "", "X-Tenant-Id: acme")
}

// Every route of the table asks for the role that it declares.
func TestRolesOfEveryRoute(t *testing.T) {
	a := startAPI(t)
	keys := []struct {
		role decision.Role
		key  string
	}{{decision.RoleNone, ""}, {decision.RoleService, a.service}, {decision.RoleViewer, a.viewer}, {decision.RoleEditor, a.editor}, {decision.RoleAdmin, a.admin}, {decision.RoleOperator, operatorKey}}
	permitted := map[access]string{
		scorer: "service viewer editor admin operator", recorder: "service editor admin operator",
		viewer: "viewer editor admin operator", editor: "editor admin operator", admin: "admin operator", operator: "operator",
	}
	for _, rt := range a.table {
		path := strings.NewReplacer("{id}", "none", "{key}", "none", "{family}", "none").Replace(rt.path)
		if rt.resumes {
			path += "?format=json" // the stream has no end
		}
		for _, k := range keys {
			if rt.path == "/api/v1/tenants/{id}" || (rt.path == "/api/v1/cluster/snapshot" && k.role == decision.RoleOperator) {
				continue
			}
			r := a.do(rt.method, path, k.key, "", "X-Tenant-Id: acme")
			want := "pass"
			switch {
			case rt.access == public:
			case k.key == "":
				want = "401"
			case !slices.Contains(strings.Fields(permitted[rt.access]), k.role.String()):
				want = "403"
			}
			got := "pass"
			if r.status == http.StatusUnauthorized || r.status == http.StatusForbidden {
				got = fmt.Sprint(r.status)
			}
			if got != want {
				t.Errorf("%s %s as %s: got %d, want %s", rt.method, rt.path, k.role, r.status, want)
			}
		}
	}
}

// Whoever tries operator's keys waits for each answer, and is in the log.
func TestWrongOperatorKeysAreSlowAndLogged(t *testing.T) {
	ts := startServer(t, func(c *Config) { c.WrongKeyDelay = time.Hour }, testRoutes)
	var log lockedBuffer
	ts.strangers = zerolog.New(&log)
	answered := make(chan *reply, 1)
	go func() { answered <- ts.do(get, "/items", "a-guess", "") }()
	waitFor(t, func() bool { return strings.Contains(log.String(), "a wrong operator's key was refused") })
	if r := ts.do(get, "/items", "prk_unknown", ""); r.status != 401 { // a revoked key is no guess
		t.Errorf("an unknown key of a tenant: got %d, want 401 at once", r.status)
	}
	select {
	case r := <-answered:
		t.Errorf("got %d at once, want it late", r.status)
	default:
	}
	ts.cancel() // or the test would last as long
	if r := <-answered; r.status != 401 {
		t.Errorf("got %d, want 401", r.status)
	}
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// A key for applications scores, serves and records, and reads nothing; one for looking
// cannot change what a model learns.
func TestServiceAndViewer(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(banditBody, "b"))
	for _, tc := range []struct {
		method, path, body string
		service, viewer    int
	}{
		{post, "/api/v1/algorithm-models/" + id + "/score-offer-set", `{"offers":[{"id":"o"}]}`, 200, 200},
		{post, "/api/v1/respond", `{"customerId":"c","offerId":"o","outcome":"click"}`, 201, 403},
		{post, "/api/v1/respond/bulk", `{"outcomes":[{"customerId":"c","offerId":"o","outcome":"click"}]}`, 200, 403},
		{post, "/api/v2/ingest/rewards", `{"events":[{"anonymous_id":"v","name":"n"}]}`, 404, 403}, // there is no such reward
		{get, "/api/v1/algorithm-models/" + id, "", 403, 200},
		{get, "/api/v1/interaction-history", "", 403, 200},
		{get, "/api/v1/interaction-summaries?customerId=c", "", 403, 200},
		{get, "/api/v1/events?format=json", "", 403, 200},
	} {
		a.must(tc.service, tc.method, tc.path, a.service, tc.body)
		a.must(tc.viewer, tc.method, tc.path, a.viewer, tc.body)
	}
}

// A limited key can use what it is limited to, and nothing else, whatever its role.
func TestLimitedKeys(t *testing.T) {
	a := startAPI(t)
	mine := a.create(`{"key":"mine","name":"mine","modelType":"thompson_bandit","family":"cards"}`)
	other := a.create(`{"key":"other","name":"other","modelType":"thompson_bandit","family":"loans"}`)
	var service, reader struct {
		Key      string
		Families []string
	}
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"shop","role":"service","families":["cards"]}`).into(t, &service)
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"team","role":"admin","families":["cards"],"optimizations":["none"]}`).into(t, &reader)
	if fmt.Sprint(service.Families) != "[cards]" {
		t.Errorf("the key says that it is limited to %v, want [cards]", service.Families)
	}
	const offers, outcome = `{"offers":[{"id":"o"}]}`, `{"customerId":"c","offerId":"o","outcome":"click"%s}`
	for _, tc := range []struct {
		want              int
		method, path, key string
		body              string
	}{
		{200, post, "/api/v1/algorithm-models/" + mine + "/score-offer-set", service.Key, offers},
		{200, post, "/api/v1/algorithm-models/mine/score-offer-set", service.Key, offers},
		{403, post, "/api/v1/algorithm-models/" + other + "/score-offer-set", service.Key, offers},
		{403, post, "/api/v1/algorithm-models/other/score-offer-set", service.Key, offers},
		{404, post, "/api/v1/algorithm-models/absent/score-offer-set", service.Key, offers},
		{404, post, "/api/v1/families/cards/score-offer-set", service.Key, offers}, // it has no champion
		{403, post, "/api/v1/families/loans/score-offer-set", service.Key, offers},
		{201, post, "/api/v1/respond", service.Key, fmt.Sprintf(outcome, `,"modelId":"mine"`)},
		{403, post, "/api/v1/respond", service.Key, fmt.Sprintf(outcome, `,"modelId":"other"`)},
		{403, post, "/api/v1/respond", service.Key, fmt.Sprintf(outcome, "")}, // all models would learn from it
		{422, post, "/api/v1/respond/bulk", service.Key, `{"outcomes":[` + fmt.Sprintf(outcome, "") + `]}`},
		{403, post, "/api/v2/optimizations/none/serve", service.Key, `{"anonymous_id":"v"}`},
		{403, post, "/api/v2/optimizations/best-variant", service.Key, `{"anonymous_id":"v","optimization_id":"none"}`},
		{404, post, "/api/v2/optimizations/none/serve", reader.Key, `{"anonymous_id":"v"}`},
		{403, post, "/api/v2/ingest/rewards", service.Key, `{"events":[{"anonymous_id":"v","name":"n"}]}`},
		{200, get, "/api/v1/algorithm-models/mine", reader.Key, ""},
		{403, get, "/api/v1/algorithm-models/other", reader.Key, ""},
		{200, get, "/api/v1/families/cards", reader.Key, ""},
		{403, get, "/api/v1/algorithm-models", reader.Key, ""},
		{403, get, "/api/v1/interaction-history", reader.Key, ""},
		{403, post, "/api/v1/algorithm-models", reader.Key, fmt.Sprintf(banditBody, "new")},
		{403, post, "/api/v1/api-keys", reader.Key, `{"name":"n","role":"admin"}`},
		{400, post, "/api/v1/api-keys", a.admin, `{"name":"n","role":"service","families":[]}`},
	} {
		a.must(tc.want, tc.method, tc.path, tc.key, tc.body)
	}
	// An outcome of a decision is about the model that decided.
	for id, want := range map[string]int{mine: 201, other: 403} {
		var decided struct{ DecisionID string }
		a.must(200, post, "/api/v1/algorithm-models/"+id+"/score-offer-set", a.service, `{"customerId":"c","offers":[{"id":"o"}]}`).into(t, &decided)
		a.must(want, post, "/api/v1/respond", service.Key, fmt.Sprintf(`{"decisionId":%q,"outcome":"click"}`, decided.DecisionID))
		a.must(want, post, "/api/v1/respond", service.Key, fmt.Sprintf(`{"decisionId":%q,"outcome":"accept","customerId":"c","modelId":"mine"}`, decided.DecisionID))
	}
}

// Summaries are of all families, so a limited key gets them neither in a ranking nor through an
// input that it gives its model.
func TestALimitedKeySeesNoSummaries(t *testing.T) {
	a := startAPI(t)
	a.create(`{"key":"mine","name":"mine","modelType":"logistic_regression","family":"cards"}`)
	a.create(`{"key":"other","name":"other","modelType":"thompson_bandit","family":"loans"}`)
	a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c","offerId":"loan","outcome":"accept","modelId":"other"}`)
	var team struct{ Key string }
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"team","role":"editor","families":["cards"]}`).into(t, &team)
	const model = "/api/v1/algorithm-models/mine"
	rank := func() {
		t.Helper()
		for key, want := range map[string]bool{a.service: true, team.Key: false} {
			r := a.must(200, post, model+"/score-offer-set?explain=true", key, `{"customerId":"c","offers":[{"id":"loan"}]}`)
			if got := bytes.Contains(r.body, []byte(`"interactionFeatures"`)); got != want {
				t.Errorf("got %s, want interactionFeatures: %v", r.body, want)
			}
		}
	}
	rank()
	inputs := func(names string) string { return `{"interactionFeatures":{"features":[` + names + `]}}` }
	a.must(403, put, model, team.Key, inputs(`"positives"`))
	a.must(200, put, model, a.editor, inputs(`"positives","impressions"`))
	rank()
	a.must(403, put, model, team.Key, inputs(`"positives","negatives"`))
	a.must(200, put, model, team.Key, inputs(`"interaction.positives"`)) // it may keep or remove what it was given
}

// Who may change a model, and not promote one, makes no champion of another family.
func TestMovingAModelIsNoPromotion(t *testing.T) {
	a := startAPI(t)
	model := `{"key":%q,"name":"m","modelType":"thompson_bandit","family":%q}`
	id := a.create(fmt.Sprintf(model, "first", "cards"))
	a.create(fmt.Sprintf(model, "second", "loans"))
	a.stand(id, "challenger")
	a.stand(id, "champion")
	var limited struct{ Key string }
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"team","role":"editor","families":["cards"]}`).into(t, &limited)
	status := func() string {
		var m struct{ Family, RegistryStatus string }
		a.must(200, get, "/api/v1/algorithm-models/"+id, a.viewer, "").into(t, &m)
		return m.Family + " " + m.RegistryStatus
	}
	a.must(403, put, "/api/v1/algorithm-models/first", limited.Key, `{"family":"loans"}`)
	a.must(200, put, "/api/v1/algorithm-models/first", limited.Key, `{"family":"cards","name":"n"}`)
	if got, want := status(), "cards champion"; got != want {
		t.Errorf("after what was refused: got %s, want %s", got, want)
	}
	a.must(200, put, "/api/v1/algorithm-models/first", a.editor, `{"family":"loans"}`)
	if got, want := status(), "loans challenger"; got != want {
		t.Errorf("moved by an editor: got %s, want %s", got, want)
	}
	a.stand(id, "champion")
	a.must(200, put, "/api/v1/algorithm-models/first", a.admin, `{"family":"savings"}`)
	if got, want := status(), "savings champion"; got != want {
		t.Errorf("moved by an admin: got %s, want %s", got, want)
	}
}
