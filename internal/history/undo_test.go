package history

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// An import of more outcomes than one entry undoes goes in several entries. What the
// customers did else stays, with its counts and its last contact.
func TestUndoImport(t *testing.T) {
	s := openStore(t, testOptions())
	const imported = 2*maxUndone + 10
	e := entry{at: 1000}
	for i := range imported {
		p := record(1, fmt.Sprint("c", i%100), "loan", decision.Positive, int64(500+i))
		p.outcome.ImportID = "july"
		e.ops = append(e.ops, p)
	}
	apply(t, s, 1, entry{at: 1000, ops: []op{record(1, "c0", "loan", decision.Negative, 400)}})
	apply(t, s, 2, e)
	left := imported
	for index := uint64(3); ; index++ {
		b := s.Begin(index, 2000)
		more := b.UndoImport(1, "july", UndoRules{Exact: true, Sized: true}, seen, func(o *decision.Outcome, recorded int64) {
			if left--; o.ImportID != "july" || recorded != 1000 {
				t.Errorf("%+v of %d is undone", o, recorded)
			}
		})
		if err := b.Commit(); err != nil {
			t.Fatal(err)
		}
		if want := int64(left + 1); s.Count(1) != want {
			t.Fatalf("%d interactions are counted, want %d", s.Count(1), want)
		}
		if got := len(scanAll(t, s, 1, 0, index)); got != left+1 {
			t.Fatalf("%d interactions are left, want %d", got, left+1)
		}
		if !more {
			break
		}
	}
	if left != 0 {
		t.Errorf("%d outcomes were not undone", left)
	}
	want := decision.Summary{Negatives: 1, LastContactAt: 400}
	if got, _ := summary(s, 1, "c0", "loan"); got != want {
		t.Errorf("the summary is %+v, want %+v", got, want)
	}
	if all := s.Summaries(1, "c1"); len(all) != 0 {
		t.Errorf("a customer of the import alone has %+v", all)
	}
	swept(s)
	if page, err := s.List(1, Filter{CustomerID: "c0"}, decision.InteractionID{}, 10); err != nil || page.Total != 1 || len(page.Rows) != 1 {
		t.Errorf("List() = %+v, %v, want the one that is left", page, err)
	}
}

func TestAnUndoOfLargeRowsPausesSooner(t *testing.T) {
	for sized, want := range map[bool]int{false: 10, true: 2} { // each is read twice
		s, e := openStore(t, testOptions()), entry{at: 1000}
		for i := range 10 {
			p := record(1, fmt.Sprint("c", i), "loan", decision.Positive, 500)
			p.outcome.ImportID, p.outcome.Attributes = "july", decision.Row{{Name: "a", Kind: decision.Text, Text: strings.Repeat("x", 1<<20)}}
			e.ops = append(e.ops, p)
		}
		apply(t, s, 1, e)
		b, undone := s.Begin(2, 2000), 0
		more := b.UndoImport(1, "july", UndoRules{Exact: true, Sized: sized}, seen, func(*decision.Outcome, int64) { undone++ })
		if err := b.Commit(); err != nil || undone != want || more != sized {
			t.Errorf("sized %t: %d are undone, more %t, %v; want %d", sized, undone, more, err, want)
		}
	}
}
