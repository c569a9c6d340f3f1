package decision

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestOrderSortsAsSortDoes(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	names := []string{"", "a", "ab", "b", "ba", "c", "é"}
	var order Order
	for range 5000 {
		row, seen := make(Row, rng.IntN(6)), map[string]bool{}
		for i := range row {
			row[i] = Field{Name: names[rng.IntN(len(names))], Text: names[rng.IntN(2)], Num: float64(i), Kind: Member}
			seen[row[i].Name] = true
		}
		want := slices.Clone(row).Sort()
		for range 2 { // the second time its order is known
			got, distinct := order.Sort(slices.Clone(row))
			if !slices.Equal(got, want) || !slices.IsSortedFunc(got, compareFields) || distinct != (len(seen) == len(row)) {
				t.Fatalf("%v: got %v, distinct %v, want %v", row, got, distinct, want)
			}
		}
	}
}
