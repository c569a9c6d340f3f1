package datadir

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/cluster/witness"
)

func TestPeerMarks(t *testing.T) {
	p := PeerMarks{path: filepath.Join(t.TempDir(), PeerMarksName)}
	if got, err := p.Read(); got != nil || err != nil {
		t.Fatalf("got %v, %v without a file, want nothing", got, err)
	}
	want := map[string]witness.Mark{"n2": {Index: 7}}
	if err := p.Write(want); err != nil {
		t.Fatal(err)
	}
	if got, err := p.Read(); err != nil || !maps.Equal(got, want) {
		t.Fatalf("got %v, %v, want %v", got, err, want)
	}
	b, err := os.ReadFile(p.path)
	if err != nil {
		t.Fatal(err)
	}
	for i := range b {
		b[i] ^= 1
		if err := os.WriteFile(p.path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := p.Read(); err == nil {
			t.Errorf("got %v with a bit flipped in byte %d", got, i)
		}
		b[i] ^= 1
	}
}
