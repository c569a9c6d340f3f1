package learn

import (
	"context"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

var longRow = decision.Row{{Name: "t", Kind: decision.Text, Text: strings.Repeat("x", 4000)}}

// numbered is a source of n examples.
type numbered struct {
	n        int
	positive func(i int) bool
}

func (l *numbered) Scan(_ context.Context, f func(*Example) error) error {
	for i := range l.n {
		if err := f(&Example{Row: longRow, Positive: l.positive(i), Weight: float64(i)}); err != nil {
			return err
		}
	}
	return nil
}

func TestShuffleIfSorted(t *testing.T) {
	f := func(name string, sorted bool, positive func(int) bool) {
		t.Helper()
		src := &numbered{2000, positive}
		got, err := ShuffleIfSorted(t.Context(), src, 0)
		s, shuffles := got.(*shuffledSource)
		if err != nil || shuffles != sorted {
			t.Fatalf("%s: shuffled %v (%v), want %v", name, shuffles, err, sorted)
		}
		if !sorted {
			return
		}
		s.parts = 3
		seen, n := map[float64]bool{}, 0
		_ = s.Scan(t.Context(), func(ex *Example) error { seen[ex.Weight] = true; n++; return nil })
		if again, _ := ShuffleIfSorted(t.Context(), s, 0); again != s || n != src.n || len(seen) != src.n {
			t.Errorf("%s: %d examples, %d different ones, still sorted: %v", name, n, len(seen), again != s)
		}
	}
	f("successes last", true, func(i int) bool { return i >= 1600 })
	f("in four groups", true, func(i int) bool { return i%500 < 100 })
	f("mixed", false, func(i int) bool { return i%5 == 0 })
	f("the rate fell", false, func(i int) bool { return i < 1000 && i%2 == 0 || i%50 == 0 })
	f("one success", false, func(i int) bool { return i == 0 })
	f("none", false, func(int) bool { return false })
}

func TestAShuffleCountsTheBytesOfTexts(t *testing.T) {
	got, _ := ShuffleIfSorted(t.Context(), &numbered{2000, func(i int) bool { return i < 1000 }}, 1_000_000)
	if parts := got.(*shuffledSource).parts; parts < 8 {
		t.Errorf("got %d parts of 1 MB for 8 MB", parts)
	}
}
