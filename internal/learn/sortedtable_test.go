package learn

import (
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestASortedTableIsMixedInParts(t *testing.T) {
	const table, later, memory = 40_000, 50, 1 << 20
	var got []int
	scan := func(part TablePart, age func(row int) int) *SortedTable {
		line := Timeline{Spec: &Spec{}, Memory: memory, Part: part, Window: func(*decision.Outcome) decision.Time { return 0 }, Next: func(o *decision.Outcome) error {
			got = append(got, int(o.ID.Index))
			return nil
		}}
		for i := range table + later {
			at := 1_000_001 + i/500 + i/table*i*1000
			_ = line.Add(&decision.Outcome{ID: decision.InteractionID{Index: uint64(i)}, At: int64(at), Type: "click", Class: decision.Positive,
				Attributes: decision.Row{{Name: "age", Kind: decision.Number, Num: float64(age(i))}}})
		}
		_, _ = line.Flush()
		return &line.Sorted
	}
	if found := scan(TablePart{}, func(i int) int { return i * 37 % 61 }); found.Field != "" {
		t.Errorf("a shuffled table is sorted by %s", found.Field)
	}
	rising := func(i int) int { return i / 1000 }
	found := scan(TablePart{}, rising)
	got = nil
	for part := range found.Parts(memory) {
		scan(TablePart{found, part, found.Parts(memory)}, rising)
	}
	if len(got) != table+later || len(slices.Compact(slices.Sorted(slices.Values(got)))) != len(got) {
		t.Fatalf("got %d rows, want each of %d once", len(got), table+later)
	}
	if slices.Max(got[:100]) < table*9/10 || !slices.IsSorted(got[table-1:]) || got[table] != table {
		t.Errorf("got %v first and %v last, want rows of the whole table, and the later ones in order", got[:100], got[table:])
	}
}
