package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/httpapi"
)

// A file as Windows saves it, with outcomes of which 500 are too large for one request.
func TestImportWideOutcomes(t *testing.T) {
	clearEnvironment(t)
	f := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Outcomes []api.Outcome }
		if r.Method == http.MethodGet {
			w.WriteHeader(http.StatusNotFound)
		} else if json.NewDecoder(http.MaxBytesReader(w, r.Body, int64(httpapi.DefaultConfig().MaxBody))).Decode(&body) != nil {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		} else {
			fmt.Fprintf(w, `{"succeeded":%d}`, len(body.Outcomes))
		}
	}))
	defer f.Close()
	line := `{"customerId":"c","outcome":"accept","attributes":{"text":"` + strings.Repeat("<", 1000) + "\"}}\r\n"
	file := filepath.Join(t.TempDir(), "wide.ndjson")
	if err := os.WriteFile(file, []byte("\ufeff"+strings.Repeat(line, 400)), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out, errs := command(t, "outcomes import --import-id july "+file+" --key prk_test --url "+f.URL); code != exitOK || !strings.Contains(out, "recorded 400 outcomes") {
		t.Errorf("got exit code %d: %s%s", code, out, errs)
	}
}

// An undo adds up what its requests warn of, and says so too when one of them fails.
func TestAnUndoThatFailsSaysWhatIsLeftToDo(t *testing.T) {
	clearEnvironment(t)
	var requests atomic.Int32
	f := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) > 2 {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, `{"outcomes":5,"decisionsLost":1,"decisionsWithOtherAnswers":2}`)
	}))
	defer f.Close()
	code, out, errs := command(t, "outcomes undo july --key prk_test --url "+f.URL)
	for _, want := range []string{"took back 10 outcomes", "2 decisions now have no answer", "4 decisions have other answers", "may be partial", "run it again"} {
		if code == exitOK || !strings.Contains(out+errs, want) {
			t.Errorf("got exit code %d, want a failure with %q: %s%s", code, want, out, errs)
		}
	}
}

// A second run stops when the idempotency keys of the first begin to be forgotten.
func TestImportStopsWhenItsKeysAreEvicted(t *testing.T) {
	clearEnvironment(t)
	var batches atomic.Int32
	f := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet:
			fmt.Fprintf(w, `{"repeatable":%t}`, batches.Load() == 0)
		case batches.Add(1) == 1:
			fmt.Fprint(w, `{"duplicates":1}`)
		default:
			fmt.Fprint(w, `{"succeeded":1}`)
		}
	}))
	defer f.Close()
	file := filepath.Join(t.TempDir(), "july.ndjson")
	if err := os.WriteFile(file, []byte(strings.Repeat(`{"customerId":"c","outcome":"accept"}`+"\n", 2)), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, errs := command(t, "outcomes import --import-id july "+file+" --key prk_test --url "+f.URL)
	if code != exitFailed || batches.Load() != 1 || !strings.Contains(errs, "outcomes undo july") || strings.Contains(errs, "run it again") {
		t.Errorf("got exit code %d after %d requests: %s%s", code, batches.Load(), out, errs)
	}
}
