//go:build unix

package objectstore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestALinkToADirectoryWithOtherFiles(t *testing.T) {
	d := directory{root: filepath.Join(t.TempDir(), "link"), existed: new(atomic.Bool)}
	download, old := d.path("download.part"), time.Now().Add(-2*abandoned)
	if err := errors.Join(os.Symlink(t.TempDir(), d.root), os.WriteFile(download, nil, 0o600), os.Chtimes(download, old, old),
		d.Put(t.Context(), "a", strings.NewReader("x"), 1, false)); err != nil {
		t.Fatal(err)
	}
	if all, err := d.List(t.Context(), ""); err != nil || len(all) != 1 || all[0].Name != "a" {
		t.Errorf("got %v, %v; want the object a", all, err)
	}
	if _, err := os.Stat(download); err != nil {
		t.Errorf("the file of another program: %v", err)
	}
}

func TestAFolderThatWasMovedToAnotherDisk(t *testing.T) {
	d := directory{root: t.TempDir(), existed: new(atomic.Bool)}
	if err := errors.Join(os.Symlink(t.TempDir(), d.path("day")), os.Symlink(d.root, d.path("day/loop")),
		d.Put(t.Context(), "day/a", strings.NewReader("x"), 1, false)); err != nil {
		t.Fatal(err)
	}
	if all, err := d.List(t.Context(), ""); err != nil || len(all) != 1 || all[0].Name != "day/a" {
		t.Errorf("got %v, %v; want the object day/a", all, err)
	}
	if err := os.Symlink(d.path("not/mounted"), d.path("next")); err != nil {
		t.Fatal(err)
	}
	if all, err := d.List(t.Context(), ""); err == nil {
		t.Errorf("got %v, want an error: a folder is out of reach", all)
	}
}

func TestALinkIntoALinkedFolder(t *testing.T) {
	d, disk := directory{root: t.TempDir(), existed: new(atomic.Bool)}, t.TempDir()
	if err := errors.Join(os.Symlink(disk, d.path("b")), os.Symlink(filepath.Join(disk, "sub"), d.path("a")),
		d.Put(t.Context(), "b/x", strings.NewReader("x"), 1, false), d.Put(t.Context(), "b/sub/y", strings.NewReader("y"), 1, false)); err != nil {
		t.Fatal(err)
	}
	if all, err := d.List(t.Context(), ""); err != nil || len(all) != 2 {
		t.Errorf("got %v, %v; want both objects, each once", all, err)
	}
}
