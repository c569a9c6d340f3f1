package pending

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// A rejoin that began before decisions were taken does not make the node forget their outcomes.
func TestRewind(t *testing.T) {
	p, err := OpenProgress(filepath.Join(t.TempDir(), "progress"), 0, true)
	if err != nil {
		t.Fatal(err)
	}
	p.SetRejoined(p.Rejoined(), 10, nil)
	was := p.Rejoined()
	p.Rewind(1, 5)
	p.Rewind(1, 7)
	p.Rewind(2, 20)
	p.SetRejoined(was, 30, nil)
	if got, want := p.Rejoined().Tenants, (map[uint32]uint64{1: 5, 2: 10}); !maps.Equal(got, want) {
		t.Errorf("the tenants are at %v, want %v", got, want)
	}
}

func TestDeletedDecisionsAreALoss(t *testing.T) {
	s, _ := filled(t, 10)
	path := filepath.Join(t.TempDir(), "pending")
	if err := errors.Join(s.Save(path), os.Remove(path)); err != nil {
		t.Fatal(err)
	}
	if first, second := emptyStore().Load(path), emptyStore().Load(path); first == nil || second != nil {
		t.Errorf("got %v, then %v; want an error once", first, second)
	}
}

func TestDecisionsWithoutRoomAreALoss(t *testing.T) {
	s, all := filled(t, 5000)
	path := filepath.Join(t.TempDir(), "pending")
	if err := s.Save(path); err != nil {
		t.Fatal(err)
	}
	small := New(Options{Node: "n1", Bytes: 256 << 10, TenantBytes: 256 << 10})
	if err := small.Load(path); err == nil || small.Stats().Decisions == 0 {
		t.Errorf("Load() took %d of %d decisions, %v, want some and an error", small.Stats().Decisions, len(all), err)
	}
}
