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

func TestAWarehouseSaysWhatDidNotCount(t *testing.T) {
	root := t.TempDir()
	a := startAPI(t, func(c *engine.Config) { c.Warehouse.Dir = root })
	o := a.optimization(fmt.Sprintf(pageBody, "cmab", 0))
	noon := time.Now().UTC().Truncate(24 * time.Hour).Add(-60 * time.Hour)
	write := func(name, header, rest string) {
		t.Helper()
		for i := range 30 {
			header += fmt.Sprintf("\nv%d,%s", i, rest)
		}
		if err := os.WriteFile(filepath.Join(root, "acme", name), []byte(header), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(root, "acme"), 0o755); err != nil {
		t.Fatal(err)
	}
	write("e.csv", "anonymous_id,timestamp,headline,badge,Device", noon.Format(time.RFC3339)+",short,false,mobile")
	write("r.csv", "anonymous_id,timestamp", noon.Add(-time.Minute).Format(time.RFC3339))
	var c connectionSeen
	a.must(201, post, "/api/v2/warehouse/connections", a.admin, `{"provider":"files","config":{"exposures":{"path":"e.csv"},"rewards":{"path":"r.csv"}}}`).into(t, &c)
	test, train := "/api/v2/warehouse/connections/"+c.ID+"/test?read=true", "/api/v2/models/"+o.ModelID+"/train"
	has := func(what string, body []byte, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(string(body), part) {
				t.Errorf("%s: got %.600s, want %s", what, body, part)
			}
		}
	}
	reading := []string{`"reward_rows":30`, `"before_exposure":30`, `\"Device\"`, "no reward is credited"}
	has("train", a.must(200, post, train, a.editor, "").body, reading...)
	has("results", a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").body, append(reading, `"early_rewards":{"count":30,"warning":true}`)...)
	has("test", a.must(200, post, test, a.admin, "").body, reading...)

	write("r.csv", "anonymous_id,timestamp", noon.Add(30*time.Hour).Format(time.RFC3339))
	a.must(200, post, train, a.editor, "")
	has("late", a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").body, `"after_window":30`, `"reason":"late_rewards"`)

	write("r.csv", "anonymous_id,timestamp", noon.Format(time.DateOnly))
	has("dates, test", a.must(200, post, test, a.admin, "").body, `"ok":true`, "a date without a time")
	has("dates, train", a.must(409, post, train, a.editor, "").body, "a date without a time")

	write("e.csv", "anonymous_id,timestamp,headline,badge", fmt.Sprint(noon.Unix(), ",short,false"))
	has("seconds", a.must(409, post, train, a.editor, "").body, "no observations", "timestamp_unit")
}

func TestAWinnerFromAWarehouseIsProvisionalInTheFirstWindow(t *testing.T) {
	root := t.TempDir()
	a := startAPI(t, func(c *engine.Config) { c.Warehouse.Dir = root })
	if err := os.Mkdir(filepath.Join(root, "acme"), 0o755); err != nil {
		t.Fatal(err)
	}
	a.must(201, post, "/api/v2/warehouse/connections", a.admin, `{"provider":"files","config":{"exposures":{"path":"e.csv"},"rewards":{"path":"r.csv"}}}`)
	for age, want := range map[time.Duration]string{23: `"warning":true,"reason":"provisional"}`, 25: `"warning":false}`} {
		at := time.Now().UTC().Add(-age * time.Hour).Truncate(time.Minute).Add(time.Second).Format(time.RFC3339) // never midnight
		exposures, rewards := "anonymous_id,timestamp,variant_number", "anonymous_id,timestamp"
		for i := range 400 {
			exposures += fmt.Sprintf("\nv%d,%s,%d", i, at, 1+i%4)
			if i%4 == 0 || i < 100 {
				rewards += fmt.Sprintf("\nv%d,%s", i, at)
			}
		}
		for name, rows := range map[string]string{"e.csv": exposures, "r.csv": rewards} {
			if err := os.WriteFile(filepath.Join(root, "acme", name), []byte(rows), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got := a.trainedResults(a.optimization(fmt.Sprintf(pageBody, "mab", 0))); !strings.Contains(got, want) {
			t.Errorf("after %d hours: got %s, want %s", age, got, want)
		}
	}
}
