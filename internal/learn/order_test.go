package learn

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// passTimeline gives a timeline n outcomes, and returns their places in the log as it passes them on.
func passTimeline(t *testing.T, mix bool, n int, row func(i int) (at int64, positive bool)) (order []int, mixed int) {
	t.Helper()
	line := Timeline{Spec: &Spec{}, Mix: mix, Window: func(*decision.Outcome) decision.Time { return minute }}
	line.Next = func(o *decision.Outcome) error {
		order = append(order, int(o.ID.Index))
		return nil
	}
	for i := range n {
		at, positive := row(i)
		o := decision.Outcome{ID: decision.InteractionID{Index: uint64(i)}, At: 1e12 + at, Class: decision.Negative}
		if positive {
			o.Class = decision.Positive
		}
		if err := line.Add(&o); err != nil {
			t.Fatal(err)
		}
	}
	mixed, err := line.Flush()
	if err != nil || len(order) != n {
		t.Fatalf("got %d outcomes and %v, want %d", len(order), err, n)
	}
	return order, mixed
}

func TestWideOutcomesFitTheMemory(t *testing.T) {
	const rows = 1000
	var order []int64
	line := Timeline{Spec: &Spec{}, Memory: 100_000, Window: func(*decision.Outcome) decision.Time { return minute }}
	line.Next = func(o *decision.Outcome) error {
		order = append(order, o.At)
		return nil
	}
	wide := decision.Row{{Name: "x", Kind: decision.Text, Text: strings.Repeat("x", 1000)}}
	for i := range rows { // each ten in reverse
		if err := line.Add(&decision.Outcome{At: int64(i/10*10 + 9 - i%10), Class: decision.Negative, Attributes: wide}); err != nil {
			t.Fatal(err)
		}
	}
	if held := rows - len(order); held < 50 || held > 100 || line.Ordered() != held {
		t.Errorf("%d outcomes of 1 KB are held in 100 KB, and %d are reported", held, line.Ordered())
	}
	if _, err := line.Flush(); err != nil || len(order) != rows || !slices.IsSorted(order) {
		t.Errorf("got %d outcomes and %v, want %d in order", len(order), err, rows)
	}
}

func TestTheNewestOutcomesComeLast(t *testing.T) {
	order, _ := passTimeline(t, false, maxHeld+1000, func(i int) (int64, bool) { return int64(-i), false })
	for i := range maxHeld {
		if got := order[len(order)-1-i]; got != i {
			t.Fatalf("place %d from the end has the outcome %d", i, got)
		}
	}
}

func TestTimelineMixesWhereTimesDoNotTell(t *testing.T) {
	const n = 2050
	// f checks that the first want outcomes are in a random order, and the others as they came.
	f := func(name string, want int, batch bool, row func(i int) (int64, bool)) {
		t.Helper()
		order, mixed := passTimeline(t, true, n, row)
		stayed := 0
		for place, i := range order {
			if place < want && i == place {
				stayed++
			}
			if place >= want && i != place {
				t.Fatalf("%s: place %d has the outcome %d", name, place, i)
			}
		}
		if stayed > 10 || batch != (mixed > 0) {
			t.Errorf("%s: %d of %d outcomes stayed in place, and %d were mixed for a batch", name, stayed, want, mixed)
		}
	}
	rng := rand.New(rand.NewPCG(1, 2))
	f("a rate that falls", 0, false, func(i int) (int64, bool) { return int64(i), rng.IntN(n) > i/2+n/2 })
	f("a table without timestamps", n, false, func(i int) (int64, bool) { return int64(i / 1000 * 300), i >= 1900 })
	f("one date", 90, false, func(i int) (int64, bool) { return int64(max(i-89, 0)), i >= 80 && i < 90 || i%10 == 5 })
	f("successes last", n, true, func(i int) (int64, bool) { return int64(i), i >= n-5 })
	f("successes first", n, true, func(i int) (int64, bool) { return int64(i), i < 200 })
	f("traffic after a batch", 1000, true, func(i int) (int64, bool) { return int64(i), i >= 890 && i < 990 || i >= 1000 && i%10 == 0 })
}
