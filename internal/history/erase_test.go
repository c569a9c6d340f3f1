package history

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// The count must not depend on how far a node has swept, nor on a restart.
func TestErasureOfAnIDWithTheHashOfAnother(t *testing.T) {
	const anna, colliding = "anna.schmidt@example.com", "69Mbvn5mW60k@example.com"
	for _, how := range []string{"held", "swept", "restored"} {
		opts := testOptions()
		opts.fs = nil
		s := openStore(t, opts)
		a, b := record(1, anna, "o", decision.Positive, 1), record(1, colliding, "o", decision.Positive, 1)
		apply(t, s, 1, entry{at: 1, ops: []op{a, a}})
		for id, want := range map[string]bool{anna: false, colliding: true} {
			if got, err := s.SharesHash(t.Context(), 1, id); got != want || err != nil {
				t.Errorf("SharesHash(%s) = %v, %v", id, got, err)
			}
		}
		apply(t, s, 2, entry{at: 2, ops: []op{b}})
		if how != "swept" {
			s.image.Load().sweep.hold()
		}
		a.kind, b.kind = "uncount", "exact"
		apply(t, s, 3, entry{at: 3, ops: []op{b}})
		if how == "restored" {
			dir, form := checkpointed(t, s)
			s = openStore(t, opts)
			if err := s.Restore(dir, form); err != nil {
				t.Fatal(err)
			}
		}
		if how != "held" {
			swept(s)
		}
		if rows := scanAll(t, s, 1, 0, 9); len(rows) != 2 || rows[1].CustomerID != anna {
			t.Errorf("%s: got %d rows, want the two of the other customer", how, len(rows))
		}
		apply(t, s, 4, entry{at: 4, ops: []op{a}})
		if rows := scanAll(t, s, 1, 0, 9); len(rows) != 0 || s.Count(1) != 1 {
			t.Errorf("%s: got %d rows and a count of %d, want 0 and 1", how, len(rows), s.Count(1))
		}
	}
}
