package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	logcommand "github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/objectstore/s3test"
	"github.com/praetor-engine/praetor/snapshot"
)

// backupBytes is a small backup.
func backupBytes(t *testing.T) []byte {
	t.Helper()
	return backupWith(t, map[string]string{})
}

// backupWith is a small backup with more sections.
func backupWith(t *testing.T, sections map[string]string) []byte {
	t.Helper()
	store, err := snapshot.Open(t.TempDir(), snapshot.Options{})
	if err != nil {
		t.Fatal(err)
	}
	w, err := store.Create(snapshot.Meta{Term: 2, Index: 70})
	if err != nil {
		t.Fatal(err)
	}
	var registry strings.Builder
	if err := catalogue.New().Capture().Encode(&registry); err != nil {
		t.Fatal(err)
	}
	sections["registry"], sections["models"] = registry.String(), "\x02\x00"
	for name, form := range sections {
		if dir, file := path.Split(name); dir != "" {
			at, err := w.Dir(path.Clean(dir))
			if err = errors.Join(err, os.Mkdir(at, 0o700), os.WriteFile(filepath.Join(at, file), []byte(form), 0o600)); err != nil {
				t.Fatal(err)
			}
			continue
		}
		section := w.Section(name)
		if _, err := io.WriteString(section, form); err != nil {
			t.Fatal(err)
		}
		if err := section.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Commit(); err != nil {
		t.Fatal(err)
	}
	infos, err := store.List()
	if err != nil {
		t.Fatal(err)
	}
	src, err := store.Open(infos[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := src.Stream()
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	b, err := io.ReadAll(stream)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// A backup needs no other place than its own, takes nobody's, and can be looked at.
func TestSaveInspectVerify(t *testing.T) {
	backup := backupBytes(t)
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(backup)
	}))
	defer engine.Close()
	t.Setenv("TMPDIR", "/does/not/exist")
	t.Setenv(operatorKeyVariable, "operator")
	dir := t.TempDir()
	file := filepath.Join(dir, "b.backup")
	praetor := func(args ...string) (string, int) {
		var out bytes.Buffer
		code := run(t.Context(), args, &environment{out: &out, err: &out})
		return out.String(), code
	}
	if out, code := praetor("snapshot", "save", "--url", engine.URL, file); code != 0 || !strings.Contains(out, "every file as written") {
		t.Fatalf("save: got exit code %d, %s", code, out)
	}
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, backup) {
		t.Fatalf("got %d bytes, %v, want the backup", len(got), err)
	}
	if out, code := praetor("snapshot", "inspect", file); code != 0 || !strings.Contains(out, "term 2, index 70") || !strings.Contains(out, "models") {
		t.Errorf("inspect: got exit code %d, %s", code, out)
	}
	if out, code := praetor("snapshot", "verify", file); code != 0 {
		t.Errorf("verify: got exit code %d, %s", code, out)
	}
	if out, code := praetor("snapshot", "save", "--url", engine.URL, file); code == 0 {
		t.Errorf("save over a backup: got %s, want it refused", out)
	}
	if out, code := praetor("snapshot", "save", "--json", "--url", engine.URL, filepath.Join(t.TempDir(), "b")); code != 0 || !strings.Contains(out, `"bytes": `) {
		t.Errorf("save --json: got exit code %d, %s", code, out)
	}
	backup = backup[:len(backup)-3]
	if out, code := praetor("snapshot", "save", "--url", engine.URL, filepath.Join(dir, "cut.backup")); code == 0 {
		t.Errorf("save of a half: got %s, want an error", out)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("got %v, %v, want the one good backup alone", entries, err)
	}
}

// Backups in a bucket are listed, checked and restored like files.
func TestBackupsInABucket(t *testing.T) {
	s3test.Serve(t, "backups")
	store, err := objectstore.Open("s3://backups/praetor")
	if err != nil {
		t.Fatal(err)
	}
	backup := backupBytes(t)
	for name, b := range map[string][]byte{"a.backup": backup, "b.backup": backup[:len(backup)-3], "notes": backup} {
		if err := store.Put(t.Context(), name, bytes.NewReader(b), int64(len(b))); err != nil {
			t.Fatal(err)
		}
	}
	data := filepath.Join(t.TempDir(), "data")
	for _, c := range []struct {
		args   string
		code   int
		want   string
		unwant string
	}{
		{"list s3://backups/praetor", exitOK, "s3://backups/praetor/b.backup", "notes"},
		{"list s3://backups/praetor/ --json", exitOK, `"location": "s3://backups/praetor/a.backup"`, "notes"},
		{"list s3://backups/elsewhere", 1, "has no backups", ""},
		{"inspect s3://backups/praetor/a.backup", exitOK, "term 2, index 70", ""},
		{"verify s3://backups/praetor/a.backup", exitOK, "every file as written", ""},
		{"verify s3://backups/praetor/b.backup", 1, "s3://backups/praetor/b.backup", "as written"},
		{"verify s3://backups/praetor/c.backup", 1, "does not exist", ""},
		{"restore s3://backups/praetor/b.backup --data " + data, 1, "s3://backups/praetor/b.backup", "restored"},
	} {
		var out bytes.Buffer
		code := run(t.Context(), append([]string{"snapshot"}, strings.Fields(c.args)...), &environment{out: &out, err: &out})
		if code != c.code || !strings.Contains(out.String(), c.want) || (c.unwant != "" && strings.Contains(out.String(), c.unwant)) {
			t.Errorf("snapshot %s: got exit code %d, %s, want %d and %q", c.args, code, out.String(), c.code, c.want)
		}
	}
}

// The backup of a node without a leader may lack much. It stays, and a script notices.
func TestSaveOfANodeWithoutALeader(t *testing.T) {
	backup := backupBytes(t)
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Stale", "true")
		_, _ = w.Write(backup)
	}))
	defer engine.Close()
	t.Setenv(operatorKeyVariable, "operator")
	file := filepath.Join(t.TempDir(), "b.backup")
	var out bytes.Buffer
	code := run(t.Context(), []string{"snapshot", "save", "--url", engine.URL, file}, &environment{out: &out, err: &out})
	if code == 0 || !strings.Contains(out.String(), "may lack") {
		t.Errorf("got exit code %d, %s, want an error that says what the backup may lack", code, &out)
	}
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, backup) {
		t.Errorf("got %d bytes, %v, want the backup", len(got), err)
	}
}

func TestAnswersOfANodeWithoutALeader(t *testing.T) {
	for args, want := range map[string]int{"keys list": exitOK, "outcomes export " + filepath.Join(t.TempDir(), "o.ndjson"): exitFailed} {
		for _, stale := range []bool{false, true} {
			engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("X-Stale", fmt.Sprint(stale))
				_, _ = w.Write([]byte(`{"data":[]}`))
			}))
			var out bytes.Buffer
			code := run(t.Context(), append(strings.Fields(args), "--url", engine.URL, "--key", "k"), &environment{out: &out, err: &out})
			if engine.Close(); stale && code != want || !stale && code != exitOK || strings.Contains(out.String(), "may lack") != stale {
				t.Errorf("%s, stale %v: got exit code %d, %s", args, stale, code, &out)
			}
		}
	}
}

func TestSaveEndsWhenNothingArrives(t *testing.T) {
	backup, ended := backupBytes(t), make(chan struct{})
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(backup[:10])
		w.(http.Flusher).Flush()
		<-ended
	}))
	defer engine.Close()
	defer close(ended)
	t.Setenv(operatorKeyVariable, "operator")
	dir := t.TempDir()
	code, _, errs := command(t, "snapshot save --timeout 20ms --url "+engine.URL+" "+filepath.Join(dir, "b.backup"))
	if left, _ := os.ReadDir(dir); code != exitFailed || !strings.Contains(errs, "--timeout") || len(left) != 0 {
		t.Errorf("got exit code %d, %s, the files %v, want a failure that names --timeout, and no file", code, errs, left)
	}
}

// Before a rollback people check a backup with the older build, which cannot start from it.
func TestABackupOfAHigherLevel(t *testing.T) {
	clearEnvironment(t)
	for level, known := range map[byte]bool{logcommand.Level: true, logcommand.Level + 1: false} {
		file, data := filepath.Join(t.TempDir(), "b.backup"), t.TempDir()
		noMembers := "\x02" + strings.Repeat("\x00", 9)
		if err := os.WriteFile(file, backupWith(t, map[string]string{"cluster": noMembers, "cluster-level": string([]byte{level})}), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{{"verify", file}, {"restore", file, "--data", data}, {"verify", data}} {
			var out, errs bytes.Buffer
			code := run(t.Context(), append([]string{"snapshot"}, args...), &environment{out: &out, err: &errs})
			named := strings.Contains(errs.String(), fmt.Sprintf("needs level %d, this build has level %d", level, logcommand.Level))
			if wantOK := known || args[0] == "restore"; (code == exitOK) != wantOK || named == known {
				t.Errorf("level %d, %s: got exit code %d, %s%s", level, args, code, &out, &errs)
			}
		}
	}
}

// Older builds gave a file that was damaged already a checksum of its own. Such a backup may be
// the last one, so it is restored, with a warning.
func TestABackupOfADamagedHistory(t *testing.T) {
	clearEnvironment(t)
	file, data := filepath.Join(t.TempDir(), "b.backup"), t.TempDir()
	noMembers := "\x02" + strings.Repeat("\x00", 9)
	if err := os.WriteFile(file, backupWith(t, map[string]string{"cluster": noMembers, "history/000004.sst": "no table"}), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{"verify " + file, "restore " + file + " --data " + data, "verify " + data} {
		code, out, errs := command(t, "snapshot "+args)
		if (code == exitOK) != strings.HasPrefix(args, "restore") || !strings.Contains(errs, "000004.sst is damaged") {
			t.Errorf("%s: got exit code %d, %s%s", args, code, out, errs)
		}
	}
}

func TestAStaleExportReplacesNoFile(t *testing.T) {
	clearEnvironment(t)
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Stale", "true")
		fmt.Fprint(w, `{"data":[]}`)
	}))
	defer engine.Close()
	for _, line := range []string{"outcomes export ", "audit export -o "} {
		file := filepath.Join(t.TempDir(), "o.ndjson")
		line += file + " --key k --url " + engine.URL
		command(t, line)
		if _, err := os.Stat(file); err != nil {
			t.Errorf("%s: got %v, want a new file", line, err)
		}
		if err := os.WriteFile(file, []byte("older"), 0o600); err != nil {
			t.Fatal(err)
		}
		code, _, errs := command(t, line)
		if got, _ := os.ReadFile(file); string(got) != "older" || code != exitFailed {
			t.Errorf("%s: got %q, exit code %d, %s, want the older file and a failure", line, got, code, errs)
		}
	}
}
