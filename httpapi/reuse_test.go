package httpapi

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/engine"
)

// replaceAcme deletes the tenant acme and makes another one with its id.
func (a *realServer) replaceAcme() {
	a.t.Helper()
	a.must(204, remove, "/api/v1/tenants/acme", operatorKey, "")
	a.must(201, post, "/api/v1/tenants", operatorKey, `{"id":"acme","name":"Another"}`)
	a.admin, a.editor = a.newKey("acme", "admin"), a.newKey("acme", "editor")
}

func TestANewTenantReadsNoFilesOfADeletedOne(t *testing.T) {
	root := t.TempDir()
	a := startAPI(t, func(c *engine.Config) { c.Warehouse.Dir = root })
	if err := os.Mkdir(filepath.Join(root, "acme"), 0o755); err != nil {
		t.Fatal(err)
	}
	write := func(at time.Time) {
		t.Helper()
		file := filepath.Join(root, "acme", "e.csv")
		if err := os.WriteFile(file, []byte("anonymous_id,timestamp,headline,badge\nv1,"+longAgo+",short,true\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(file, at, at); err != nil {
			t.Fatal(err)
		}
	}
	var test, train string
	connect := func() {
		var c connectionSeen
		a.must(201, post, "/api/v2/warehouse/connections", a.admin, `{"provider":"files","config":{"exposures":{"path":"e.csv"},"rewards":{"path":"e.csv"}}}`).into(t, &c)
		test, train = "/api/v2/warehouse/connections/"+c.ID+"/test", "/api/v2/models/"+a.optimization(fmt.Sprintf(pageBody, "cmab", 0)).ModelID+"/train"
	}
	write(time.Now().Add(-time.Hour)) // older than the first tenant
	connect()
	a.must(200, post, train, a.editor, "")

	a.replaceAcme()
	connect()
	_, refusal := a.must(409, post, train, a.editor, "").failureV2(t)
	var tested connectionTested
	if a.must(200, post, test, a.admin, "").into(t, &tested); tested.OK || !strings.Contains(refusal, "was deleted") {
		t.Errorf("got the test %+v and the refusal %q, want both to refuse", tested, refusal)
	}
	if err := os.Remove(filepath.Join(root, "acme", "e.csv")); err != nil {
		t.Fatalf("the operator's file is gone: %v", err)
	}
	if _, absent := a.must(409, post, train, a.editor, "").failureV2(t); absent != refusal {
		t.Errorf("got %q without the file and %q with it: the new tenant learns the names of old files", absent, refusal)
	}
	write(time.Now().Add(time.Minute))
	a.must(200, post, train, a.editor, "")
}
