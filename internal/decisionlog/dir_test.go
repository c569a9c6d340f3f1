//go:build unix

package decisionlog

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestATenantsFolderMayBeALink(t *testing.T) {
	o, elsewhere := testOptions(t), t.TempDir()
	check(t, os.Mkdir(o.Dir, 0o700), os.Symlink(elsewhere, filepath.Join(o.Dir, "acme")))
	l := mustOpen(t, o)
	l.Append("acme", NDJSON, AppendDecision(nil, some("a")))
	for _, customer := range []string{"another", some("a").CustomerID} {
		l.erase("acme", customer, endErase)
		l.Complete()
	}
	if got, _ := readIDs(t, elsewhere); len(got) > 0 {
		t.Errorf("got %v after the second erasure", got)
	}
}

func TestAnErasureOutlastsADiskThatRefusesIt(t *testing.T) {
	o := testOptions(t)
	l, dir := mustOpen(t, o), filepath.Join(o.Dir, "acme")
	l.Append("acme", NDJSON, AppendDecision(nil, some("a")))
	l.Complete()
	blocked := filepath.Join(dir, fmt.Sprintf("%x", sha256.Sum256([]byte(some("a").CustomerID)))+endErase+endTemp)
	check(t, os.MkdirAll(filepath.Join(blocked, "x"), 0o700))
	l.erase("acme", some("a").CustomerID, endErase)
	if l.Complete(); !l.Stats().ErasuresFailing || !l.erasingIn("acme/file") {
		t.Error("nothing says that the erasure waits")
	}
	if l.erasingIn("other/file") {
		t.Error("the files of another tenant wait too")
	}
	check(t, os.Rename(blocked, filepath.Join(t.TempDir(), "away")))
	l.Complete()
	if got, _ := readIDs(t, o.Dir); len(got) > 0 || l.Stats().ErasuresFailing {
		t.Errorf("got %v and %+v, want all erased", got, l.Stats())
	}
}

func TestErasuresReachFilesThatCouldNotBeCompleted(t *testing.T) {
	for name, erase := range map[string]func(*Log){
		"customer": func(l *Log) { l.erase("acme", some("a").CustomerID, endErase) },
		"tenant":   func(l *Log) { l.DropTenant("acme", 1) },
	} {
		o := testOptions(t)
		l := mustOpen(t, o)
		l.Append("acme", Parquet, AppendDecision(nil, some("a")))
		eventually(t, "written", func() bool { return l.Stats().Records == 1 })
		open, err := filepath.Glob(filepath.Join(o.Dir, "acme", "*"+endOpen))
		check(t, err, os.Mkdir(strings.TrimSuffix(open[0], endOpen), 0o700)) // in the place of the complete file
		l.Complete()
		erase(l)
		l.Close()
		if left, _ := os.ReadFile(open[0]); len(left) > 0 {
			t.Errorf("%s: %s is left", name, left)
		}
	}
}

func TestALinkToAnotherDiskSharesNone(t *testing.T) {
	data := t.TempDir()
	for target, want := range map[string]bool{t.TempDir(): true, "/dev": false} {
		l := &Log{options: testOptions(t)}
		check(t, os.Symlink(target, l.options.Dir))
		if l.SharesDisk(data) != want {
			t.Errorf("%s: got %v", target, !want)
		}
	}
}
