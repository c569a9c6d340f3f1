package httpapi

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/internal/engine"
)

// A new key is derived from the caller's key and the idempotency key. The log has neither.
func TestTheLogGivesNoKeyAway(t *testing.T) {
	const second = "second-operator-key-of-the-tests"
	var dir string
	a := startAPI(t, func(c *engine.Config) { dir, c.SecondOperatorKey = c.Cluster.DataDir, second })
	secrets := []string{operatorKey, second}
	for path, body := range map[string]string{"/api/v1/api-keys": `{"name":"k","role":"admin"}`, "/api/v1/sandboxes": ""} {
		idempotencyKey := "once" + path
		create := func(caller string) string {
			var made struct{ Key string }
			a.must(201, post, path, caller, body, "X-Tenant-Id: acme", "Idempotency-Key: "+idempotencyKey).into(t, &made)
			a.must(200, get, "/api/v1/me", made.Key, "")
			return made.Key
		}
		first := create(operatorKey)
		if again := create(operatorKey); again != first {
			t.Errorf("%s: the same request again got %q, want %q", path, again, first)
		}
		if create(second) == first { // the log knows both as "operator"
			t.Errorf("%s: the key does not depend on the caller's", path)
		}
		secrets = append(secrets, idempotencyKey, first)
	}
	log, err := os.ReadFile(filepath.Join(dir, "raft.db"))
	if err != nil || !bytes.Contains(log, []byte("Sandbox of acme")) {
		t.Fatalf("got %v, want a log with the requests", err)
	}
	for _, secret := range secrets {
		if bytes.Contains(log, []byte(secret)) {
			t.Errorf("the log has %q", secret)
		}
	}
}
