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
	a.admin, a.editor, a.service = a.newKey("acme", "admin"), a.newKey("acme", "editor"), a.newKey("acme", "service")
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

func TestANewTenantInheritsNoJobs(t *testing.T) {
	a := startAPI(t)
	train := func() string {
		var job struct{ JobID string }
		id := a.create(fmt.Sprintf(banditBody, "bandit"))
		a.outcomes(60)
		a.must(202, post, "/api/v1/algorithm-models/"+id+"/train?async=true", a.editor, "", "Idempotency-Key: nightly").into(t, &job)
		return "/api/v1/jobs/" + job.JobID
	}
	old := train()
	a.replaceAcme()
	var list struct{ Data []struct{ JobID string } }
	if a.must(200, get, "/api/v1/jobs", a.editor, "").into(t, &list); len(list.Data) != 0 {
		t.Errorf("got the jobs %v of the deleted tenant", list.Data)
	}
	a.must(404, get, old, a.editor, "")
	a.must(200, get, train(), a.editor, "") // the idempotency key is free
}
