//go:build unix

package decisionlog

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestTheDirectoryMayBeALink(t *testing.T) {
	o := testOptions(t)
	if err := os.Symlink(t.TempDir(), o.Dir); err != nil {
		t.Fatal(err)
	}
	l := mustOpen(t, o)
	l.Append("acme", NDJSON, AppendDecision(nil, some("a")))
	l.Append("other", NDJSON, AppendDecision(nil, some("b")))
	l.Close()
	l = mustOpen(t, o)
	l.erase("acme", some("a").CustomerID, endErase)
	l.Close()
	if got, _ := readIDs(t, o.Dir); !slices.Equal(got, []string{"b"}) {
		t.Errorf("got %v after the erasure, want b alone", got)
	}
}

func TestFilesOfOthersStay(t *testing.T) {
	o := testOptions(t)
	o.FileBytes, o.TotalBytes = 1<<19, 1<<20
	names := []string{"top.tmp", "etl/job.tmp", "etl/orders.parquet", "etl/x.open", "etl/x.undo", "lake/day/decisions-n1-20260101T000000.000Z-000001.parquet"}
	for _, name := range names {
		path := filepath.Join(o.Dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, make([]byte, 2<<20), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	mustOpen(t, o).Close()
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(o.Dir, name)); err != nil {
			t.Error(err)
		}
	}
}

func TestTwoNodesShareNoDirectory(t *testing.T) {
	o := testOptions(t)
	o.Lock = true
	first := mustOpen(t, o)
	o.Node = "n2"
	if l, err := Open(o); err == nil {
		l.Close()
		t.Error("the second node has opened it")
	}
	first.Close()
	mustOpen(t, o)
}
