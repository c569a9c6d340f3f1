package logstore

import (
	"errors"
	"os"
	"testing"
)

func TestADamagedHeaderIsFound(t *testing.T) {
	for page := range 2 {
		dir := t.TempDir()
		for _, want := range []bool{false, true} {
			s, err := Open(dir, false)
			if err != nil {
				t.Fatal(err)
			}
			if s.HeaderDamaged != want {
				t.Errorf("header %d: damaged is %t, want %t", page, !want, want)
			}
			file, err := os.ReadFile(s.Path)
			if err := errors.Join(err, s.Close()); err != nil {
				t.Fatal(err)
			}
			file[page*os.Getpagesize()+40] ^= 1
			if err := os.WriteFile(s.Path, file, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}
