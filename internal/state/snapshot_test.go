package state

import (
	"testing"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/wire"
)

func FuzzReadModels(f *testing.F) {
	b := AppendModel([]byte{ModelsVersion, 2}, "m", actors.Captured{State: []byte("state")})
	b = AppendModel(b, "n", actors.Captured{Fault: &actors.Fault{Index: 7, Reason: "why"}})
	f.Add(string(b))
	f.Add("\x01\xff\xff\xff\xff\x0f")
	f.Add("")
	f.Fuzz(func(t *testing.T, s string) {
		initials, err := ReadModels(s)
		if err != nil {
			return
		}
		// What can be read can be written, and then reads the same.
		b := wire.AppendUvarint([]byte{ModelsVersion}, uint64(len(initials)))
		for id, initial := range initials {
			b = AppendModel(b, id, actors.Captured{State: initial.State, Fault: initial.Fault})
		}
		again, err := ReadModels(string(b))
		if err != nil || len(again) != len(initials) {
			t.Fatalf("%d models read back as %d: %v", len(initials), len(again), err)
		}
	})
}
