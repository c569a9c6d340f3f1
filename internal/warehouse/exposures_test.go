package warehouse

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/factorial"
)

func TestANumberFindsItsLevel(t *testing.T) {
	prices := newFactorColumn(&factorial.Factor{Levels: []factorial.Value{{Text: "10.00"}, {Text: "9.90"}, {Text: "1.10"}, {Text: "1.100"}}}, 0, 0)
	for x, want := range map[float64]int{10: 0, 9.9: 1, 1.1: -1, 5: -1} {
		if got, ok := prices.level(&Cell{Type: Float, Float: x}); ok != (want >= 0) || ok && got != want {
			t.Errorf("%v: got level %d, %t; want %d", x, got, ok, want)
		}
	}
}
