package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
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
	if code, out, errs := command(t, "outcomes import "+file+" --key prk_test --url "+f.URL); code != exitOK || !strings.Contains(out, "recorded 400 outcomes") {
		t.Errorf("got exit code %d: %s%s", code, out, errs)
	}
}
