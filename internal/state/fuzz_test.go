package state

import (
	"testing"
)

func FuzzReadPieces(f *testing.F) {
	f.Add("\x02t1\x07\x01\x01k\x01v\x02\x01s\x01\x01v")
	f.Fuzz(func(t *testing.T, form string) {
		if _, position, all, err := ReadPieces(form); err == nil && (position > maxPosition || 3*len(all) > len(form)) {
			t.Errorf("got %d pieces at position %d from %d bytes", len(all), position, len(form))
		}
	})
}
