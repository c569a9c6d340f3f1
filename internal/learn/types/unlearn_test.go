package types

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/learn"
)

// A failure that is taken back leaves a bandit's arms as they were, at whatever time it comes.
func TestUnlearn(t *testing.T) {
	const day = 24 * 3_600_000
	for name, e := range table {
		l, err := e.New(learn.Spec{Type: name}, nil)
		if err != nil {
			continue // it needs a configuration
		}
		unlearner, can := l.(learn.Unlearner)
		if can != e.Unlearns {
			t.Errorf("%s: the table says %v", name, e.Unlearns)
		}
		if !can || !name.HasArms() { // the others have tests of their own
			continue
		}
		for i := range 5 {
			l.Observe(&learn.Example{OfferID: "a", Positive: i%2 == 0, Weight: 1, At: day})
		}
		want := string(l.AppendState(nil))
		for i := range 3 {
			l.Observe(&learn.Example{OfferID: "a", Weight: 1, At: day - int64(i)})
		}
		for i := range 3 {
			unlearner.Unlearn(&learn.Example{OfferID: "a", Weight: 1, At: day - int64(i)})
		}
		unlearner.Unlearn(&learn.Example{OfferID: "unknown", Weight: 1, At: day})
		if got := string(l.AppendState(nil)); got != want {
			t.Errorf("%s: the state is %q, want %q", name, got, want)
		}
	}
}
