package lake

import (
	"encoding/json"
	"errors"
	"testing"
)

// What was restored can be used, and captured again.
func FuzzRestore(f *testing.F) {
	seed, err := json.Marshal(State{ID: "a", Positions: []Position{{Through: 3}}, Removals: []Removal{{At: 1}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(seed))
	f.Fuzz(func(t *testing.T, form string) {
		p := New()
		if p.Restore(form) != nil {
			return
		}
		p.Publish()
		p.Has(1)
		p.Metrics(nil)
		again, err := p.Capture()()
		if err := errors.Join(err, New().Restore(string(again))); err != nil {
			t.Error(err)
		}
	})
}
