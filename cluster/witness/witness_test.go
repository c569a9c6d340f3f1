package witness

import (
	"maps"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/cluster/members"
)

var (
	data   = members.Incarnation{1}
	voters = []string{"a", "b", "c"}
)

func TestWhatProvesAnOldCopy(t *testing.T) {
	for name, c := range map[string]struct {
		remembered Mark
		old        bool
	}{
		"it had applied more than it has":   {Mark{data, 11}, true},
		"it has all that it had applied":    {Mark{data, 10}, false},
		"its id had other data then":        {Mark{members.Incarnation{2}, 11}, false},
		"the peer does not know, or is old": {Mark{}, false},
	} {
		w := New("a", Mark{data, 10}, nil)
		if proof := w.Hear("b", Note{Yours: c.remembered}); (proof != "") != c.old || w.Old() != c.old {
			t.Errorf("%s: got %q, old: %v, want %v", name, proof, w.Old(), c.old)
		}
	}
}

// What a node applies in this run must not be held against the log that it started with, and
// an old copy must not replace the proof against it.
func TestProgressIsToldAfterTheFirstNote(t *testing.T) {
	a, b := New("a", Mark{data, 10}, nil), New("b", Mark{}, nil)
	for range 3 {
		b.Hear("a", a.Tell("b", 50, End{1, 50})) // the answers are lost
	}
	for range 3 {
		a.Hear("b", b.Tell("a", 50, End{1, 50}))
		b.Hear("a", a.Tell("b", 50, End{1, 50}))
	}
	if got := b.Tell("a", 0, End{}).Yours; a.Old() || got != (Mark{data, 50}) {
		t.Fatalf("got old: %v, remembered: %v, want a whole node at 50", a.Old(), got)
	}
	a = New("a", Mark{data, 20}, nil)
	a.Hear("b", b.Tell("a", 50, End{1, 50}))
	b.Hear("a", a.Tell("b", 20, End{1, 20}))
	if got := b.Tell("a", 0, End{}).Yours; !a.Old() || got.Index != 50 {
		t.Errorf("got old: %v, remembered: %v, want an old copy, and 50", a.Old(), got)
	}
}

func TestAnOldCopyElectsOnlyTheNewestOfAll(t *testing.T) {
	w, own := New("a", Mark{data, 10}, nil), End{1, 10}
	w.Hear("b", Note{Yours: Mark{data, 20}, End: End{1, 90}})
	if w.MayElect("b", own, voters) || !strings.Contains(w.Problem(voters), "since c may have") {
		t.Errorf("got a vote without c, or the problem %q", w.Problem(voters))
	}
	w.Hear("c", Note{}) // an older build does not say where its log ends
	if w.MayElect("b", own, voters) {
		t.Error("got a vote without the end of c's log")
	}
	w.Hear("c", Note{End: End{2, 30}})
	for _, id := range voters {
		if got := w.MayElect(id, own, voters); got != (id == "c") {
			t.Errorf("got %v for %s, want a vote for c alone", got, id)
		}
	}
}

func TestFormerMembersAreForgotten(t *testing.T) {
	w := New("a", Mark{}, map[string]Mark{"b": {data, 1}, "gone": {data, 2}})
	if got := w.Marks(func(id string) bool { return id == "b" }); !maps.Equal(got, map[string]Mark{"b": {data, 1}}) {
		t.Errorf("got %v, want b alone", got)
	}
}

func FuzzForms(f *testing.F) {
	note, marks := Note{Mark{data, 300}, Mark{members.Incarnation{2}, 7}, End{3, 301}}, map[string]Mark{"b": {data, 1}, "c": {data, 1 << 40}}
	if got, err := DecodeNote(append(note.Encode(), "a later field"...)); err != nil || got != note {
		f.Fatalf("got %v, %v, want %v", got, err, note)
	}
	f.Add(note.Encode())
	f.Add(EncodeMarks(marks))
	f.Fuzz(func(t *testing.T, b []byte) {
		if want, err := DecodeNote(b); err == nil {
			if got, err := DecodeNote(want.Encode()); err != nil || got != want {
				t.Errorf("got %v, %v, want %v", got, err, want)
			}
		}
		if want, err := DecodeMarks(b); err == nil {
			if got, err := DecodeMarks(EncodeMarks(want)); err != nil || !maps.Equal(got, want) {
				t.Errorf("got %v, %v, want %v", got, err, want)
			}
		}
	})
}
