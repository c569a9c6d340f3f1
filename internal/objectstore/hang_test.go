//go:build unix

package objectstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// A FIFO without a writer hangs as a mount does whose server is gone.
func TestADirectoryThatHangs(t *testing.T) {
	dir := t.TempDir()
	fifo := filepath.Join(dir, "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir)
	ended, end := context.WithCancel(t.Context())
	end()
	if _, err := s.Get(ended, "fifo"); !errors.Is(err, errHangs) {
		t.Fatalf("Get() = %v, want %v", err, errHangs)
	}
	put := func() error { return s.Put(t.Context(), "a", strings.NewReader("a"), 1) }
	if err := put(); !errors.Is(err, errHangs) {
		t.Errorf("Put() next to a call that hangs = %v, want %v", err, errHangs)
	}

	if err := os.WriteFile(fifo, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	err := put()
	for ; errors.Is(err, errHangs); err = put() {
		runtime.Gosched()
	}
	if err != nil {
		t.Errorf("Put() after the call has returned = %v", err)
	}
}
