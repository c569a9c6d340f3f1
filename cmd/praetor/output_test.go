package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAFailedExportKeepsTheOlderFile(t *testing.T) {
	_, url, key := runningEngine(t)
	for _, export := range []string{"outcomes export ", "audit export -o "} {
		dir := t.TempDir()
		file := filepath.Join(dir, "all.ndjson")
		if err := os.WriteFile(file, []byte("yesterday"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, with := range []string{"prk_wrong", key} {
			code, _, errs := command(t, export+file+" --url "+url+" --key "+with)
			got, err := os.ReadFile(file)
			files, _ := os.ReadDir(dir)
			if fails := with != key; err != nil || (code != 0) != fails || strings.Contains(string(got), "yesterday") != fails || len(files) != 1 {
				t.Errorf("%s: got exit code %d, %q, the file %q, %v and %d files", export, code, errs, got, err, len(files))
			}
		}
	}
}

// The error of a member that was dialled at two addresses has two lines.
func TestATableHasOneLineForEachRow(t *testing.T) {
	var out bytes.Buffer
	if err := printTable(&out, []string{"NODE", "STATE"}, [][]string{{"n1", "refused\nno\troute"}, {"n2", "healthy"}}); err != nil {
		t.Fatal(err)
	}
	if got, want := out.String(), "NODE  STATE\nn1    refused; no route\nn2    healthy\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAReplacedFileStaysPrivate(t *testing.T) {
	path := filepath.Join(t.TempDir(), "outcomes")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := replaceFile(path, func(io.Writer) error { return nil }); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode() != 0o600 {
		t.Errorf("got %v, want it for its owner alone", info.Mode())
	}
}
