package history

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A flipped bit is found in any byte of a table, except in the footer's padding, which nothing reads.
func TestCheckFindsAFlippedBit(t *testing.T) {
	s, err := Open(t.TempDir(), DefaultOptions())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	apply(t, s, 1, entry{ops: []op{record(1, "anna", "loan", decision.Positive, 1), record(1, "ben", "loan", decision.Positive, 1)}})
	c, err := s.Capture()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Release()
	dir := filepath.Join(t.TempDir(), "checkpoint")
	if err := c.Checkpoint(dir); err != nil {
		t.Fatal(err)
	}
	tables, _ := filepath.Glob(filepath.Join(dir, "*"+tableSuffix))
	if len(tables) == 0 {
		t.Fatal("the checkpoint has no tables")
	}
	name := tables[0]
	b, err := os.ReadFile(name)
	if err = errors.Join(err, CheckFile(name, name), CheckContent(name, bytes.NewReader(b))); err != nil {
		t.Fatalf("a whole table: %v", err)
	}
	const footer, versionAndMagic = 53, 12
	for i := range b {
		if fromEnd := len(b) - i; fromEnd <= footer && fromEnd > versionAndMagic && b[i] == 0 {
			continue
		}
		b[i] ^= 1 << (i % 8)
		if err := CheckContent(name, bytes.NewReader(b)); !errors.Is(err, errDamaged) {
			t.Errorf("a flipped bit in byte %d of %d: got %v, want damage", i, len(b), err)
		}
		b[i] ^= 1 << (i % 8)
		if err := CheckContent(name, bytes.NewReader(b[:i])); !errors.Is(err, errDamaged) {
			t.Errorf("cut off after %d of %d bytes: got %v, want damage", i, len(b), err)
		}
	}
}
