package encode

import (
	"fmt"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Of 520 pairs in 8192 buckets, chance leaves about 504 different ones.
func TestNumberedValuesHaveTheirOwnCrosses(t *testing.T) {
	level := func(field string, i int) Level {
		return FieldLevel(field).Category(&decision.Field{Kind: decision.Text, Text: fmt.Sprint(field, i)})
	}
	buckets := func(h CrossHash) int {
		used := map[uint32]bool{}
		for offer := range 40 {
			for region := range 8 {
				used[h.Bucket(level("offer", offer), level("region", region))] = true
			}
			for _, x := range []float64{-1, -0.5, 0, 0.5, 1} {
				used[h.Bucket(level("offer", offer), FieldLevel("age").Bin(x))] = true
			}
		}
		return len(used)
	}
	t.Logf("%d buckets, and %d with the old hash", buckets(ProductHash), buckets(SumHash))
	if buckets(ProductHash) < 490 {
		t.Error("want at least 490")
	}
}
