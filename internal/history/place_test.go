package history

import (
	"errors"
	"os"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestAMovedDirectoryGivesNoCheckpoint(t *testing.T) {
	opts := testOptions()
	opts.fs = nil
	s := openStore(t, opts)
	apply(t, s, 1, entry{at: 1, ops: []op{record(1, "c", "o", decision.Positive, 1)}})
	c, err := s.Capture()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Release()
	away := t.TempDir() + "/away"
	if err := errors.Join(os.Rename(c.image.dir, away), os.CopyFS(c.image.dir, os.DirFS(away))); err != nil {
		t.Fatal(err)
	}
	if err := c.Checkpoint(t.TempDir() + "/checkpoint"); err == nil || s.Err() == nil {
		t.Errorf("got %v and %v, want a failed store", err, s.Err())
	}
}
