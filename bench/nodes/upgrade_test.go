package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"
)

// moreFields are types of what nodes store, compare and hash. The newer build of the
// test has one more field in each.
var moreFields = map[string][]string{
	"internal/catalogue/catalogue.go":     {"Settings"},
	"internal/catalogue/entity.go":        {"Tenant", "Key", "ModelFields"},
	"api/model.go":                        {"ModelData", "Version"},
	"internal/catalogue/experiment.go":    {"Experiment", "ExperimentPromotion"},
	"internal/catalogue/decisionlog.go":   {"DecisionLog"},
	"internal/catalogue/warehouse.go":     {"Connection", "WarehouseMetric"},
	"internal/experiment/definition.go":   {"Definition", "Challenger"},
	"internal/part/webhook/set.go":        {"Webhook", "State"},
	"internal/optimization/registry.go":   {"Optimization", "Model"},
	"internal/optimization/definition.go": {"Definition"},
	"internal/monitor/alert.go":           {"Alert"},
	"internal/machine/adapt.go":           {"Adaptation"},
}

// build builds the command with some files replaced.
func build(t *testing.T, name string, changed map[string]string) string {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	// Who looks at the sources is run again when they change.
	if err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".go" {
			_, err = os.Stat(path)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for file, content := range changed {
		path := filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		overlay.Replace[filepath.Join(root, file)] = path
	}
	list, err := json.Marshal(overlay)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "overlay.json"), list, 0o600); err != nil {
		t.Fatal(err)
	}
	binary := filepath.Join(dir, name)
	args := []string{"build", "-tags", "hashicorpmetrics", "-ldflags", "-s -w", "-overlay", filepath.Join(dir, "overlay.json"), "-o", binary}
	if len(changed) > 0 { // most packages are compiled again, which is much faster without optimizations
		args = append(args, "-gcflags", "./...=-N -l -dwarf=false")
	}
	cmd := exec.Command("go", append(args, "./cmd/praetor")...)
	cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, out)
	}
	return binary
}

// replaced returns a source file with one text in place of another.
func replaced(t *testing.T, file, old, with string) string {
	t.Helper()
	source, err := os.ReadFile(filepath.Join("../..", file))
	if err != nil {
		t.Fatal(err)
	}
	re := regexp.MustCompile(old)
	if !re.Match(source) {
		t.Fatalf("%s has no %s", file, old)
	}
	return re.ReplaceAllString(string(source), with)
}

// Three nodes are upgraded one by one to a build whose stored types have one field
// more. All the time their digests are equal, none is out of service, and their audit
// chains are intact and equal.
func TestRollingUpgradeToABuildWithMoreFields(t *testing.T) {
	changed := map[string]string{}
	for file, types := range moreFields {
		changed[file] = replaced(t, file, `(?m)^(type (`+strings.Join(types, "|")+`) struct \{)$`, "$1\nAddedField string `json:\"addedField\"`\n")
	}
	older, newer := build(t, "older", nil), build(t, "newer", changed)

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c, err := New(Config{Command: []string{older, "serve"}, Flags: []string{"--check-interval=200ms"}, Dir: t.TempDir(), Places: make([]Place, 3)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := c.Close(); err != nil {
			t.Errorf("Close() = %v", err)
		}
	}()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(c.Start(ctx))
	must(c.AwaitReady(ctx))
	u := &upgrade{t: t, ctx: ctx, c: c}
	u.post(c.Nodes[0], "", "/api/v1/tenants", `{"id":"acme","name":"Acme"}`)
	u.live("older everywhere")
	for i := range c.Nodes {
		n := c.Nodes[(i+1)%3]
		must(n.Terminate(ctx))
		n.Use(newer)
		must(n.Start(ctx))
		must(n.AwaitReady(ctx))
		u.live(fmt.Sprintf("%d of 3 upgraded", i+1))
	}
	// Back to the older build: nobody has set what it does not know.
	must(c.Nodes[0].Terminate(ctx))
	c.Nodes[0].Use(older)
	must(c.Nodes[0].Start(ctx))
	must(c.Nodes[0].AwaitReady(ctx))
	u.live("one went back")
}

// upgrade is a cluster under test.
type upgrade struct {
	t    *testing.T
	ctx  context.Context
	c    *Cluster
	n    int // rounds of changes
	keys int
}

// do sends a request, again while no leader is known, as clients do: the first attempt
// that got through counts.
func (u *upgrade) do(n *Node, method, tenant, path, body string) (a Answer) {
	u.t.Helper()
	u.keys++
	r := Request{Method: method, Path: path, Tenant: tenant, IdempotencyKey: fmt.Sprint("k", u.keys)}
	if body != "" {
		r.Body = json.RawMessage(body)
	}
	err := Await(u.ctx, func(ctx context.Context) (err error) {
		if a, err = n.Do(ctx, r); err == nil && (a.Status == http.StatusServiceUnavailable || a.Status == http.StatusGatewayTimeout) {
			err = errors.New(a.String())
		}
		return err
	})
	if err != nil || !a.OK() {
		u.t.Fatalf("%s %s on %s: %v, %v", method, path, n.ID(), err, &a)
	}
	return a
}

func (u *upgrade) post(n *Node, tenant, path, body string) (id string) {
	u.t.Helper()
	var made struct{ ID string }
	a := u.do(n, http.MethodPost, tenant, path, body)
	_ = json.Unmarshal(a.Body, &made) // not every answer has one
	return made.ID
}

// live changes something of every kind, by each node, and compares the nodes.
func (u *upgrade) live(when string) {
	u.t.Helper()
	for _, n := range u.c.Nodes {
		u.n++
		model := u.post(n, "acme", "/api/v1/algorithm-models", fmt.Sprintf(`{"key":"m%d","name":"M","modelType":"thompson_bandit"}`, u.n))
		other := u.post(n, "acme", "/api/v1/algorithm-models", fmt.Sprintf(`{"key":"o%d","name":"O","modelType":"bayesian"}`, u.n))
		u.post(n, "acme", "/api/v1/respond", `{"customerId":"c1","offerId":"o1","outcome":"click"}`)
		u.post(n, "acme", "/api/v1/algorithm-models/"+model+"/reset-offer", `{"offerId":"o1","reason":"test"}`)
		u.post(n, "acme", "/api/v1/api-keys", `{"name":"k","role":"viewer"}`)
		u.post(n, "acme", "/api/v1/outcome-types", fmt.Sprintf(`{"key":"own%d","classification":"positive"}`, u.n))
		u.post(n, "acme", "/api/v1/experiments", fmt.Sprintf(
			`{"key":"x%d","name":"X","championModelId":%q,"trafficSplit":{"championPct":50},"challengers":[{"modelId":%q,"trafficPct":50}]}`, u.n, model, other))
		u.post(n, "acme", "/api/v1/models/"+model+"/registry", `{"status":"challenger"}`)
		u.do(n, http.MethodPut, "acme", "/api/v1/algorithm-models/"+model+"/decision-log", `{"enabled":true}`)
		u.do(n, http.MethodDelete, "acme", "/api/v1/algorithm-models/"+other+"?force=true", "")
	}
	u.do(u.c.Nodes[0], http.MethodPost, "", "/api/v1/cluster/snapshot", `{}`)
	if err := Await(u.ctx, u.equal); err != nil {
		u.t.Fatalf("%s: %v", when, err)
	}
	for _, n := range u.c.Nodes {
		if err := n.AwaitReady(u.ctx); err != nil {
			u.t.Errorf("%s: %s is out of service: %v", when, n.ID(), err)
		}
		log, err := n.LogFrom(0, 64<<20)
		if err != nil || strings.Contains(log, "ALARM") {
			u.t.Errorf("%s: %s raised an alarm: %v\n%s", when, n.ID(), err, log)
		}
	}
}

// equal compares the digests and the audit logs of all nodes.
func (u *upgrade) equal(ctx context.Context) error {
	var first map[string]any
	audits := ""
	for _, n := range u.c.Nodes {
		digest := map[string]any{}
		a := u.do(n, http.MethodPost, "", "/api/v1/cluster/digest", `{}`)
		if err := a.Decode(&digest); err != nil {
			return err
		}
		delete(digest, "index")
		if first == nil {
			first = digest
		} else if !reflect.DeepEqual(first, digest) {
			return fmt.Errorf("%s has the digest\n%v, want\n%v", n.ID(), digest, first)
		}
		if v := u.do(n, http.MethodGet, "acme", "/api/v1/audit-logs/verify", ""); !strings.Contains(string(v.Body), `"intact":true`) {
			return fmt.Errorf("the audit log of %s is broken: %s", n.ID(), v.Body)
		}
		export := string(u.do(n, http.MethodGet, "acme", "/api/v1/audit-logs/export", "").Body)
		if audits == "" {
			audits = export
		} else if export != audits {
			return fmt.Errorf("the audit log of %s is another", n.ID())
		}
		if strings.Contains(export, "addedField") {
			return errors.New("the audit log has a field that nobody set")
		}
	}
	return nil
}
