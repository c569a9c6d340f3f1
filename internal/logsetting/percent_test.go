package logsetting

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
)

func TestEveryPercentageWithTwoDecimalsIsValid(t *testing.T) {
	for i := range 100_001 {
		s := &catalogue.DecisionLog{SamplePct: float64(i) / 1000, Format: "ndjson"}
		if err := Check(s); (err == nil) != (i%10 == 0) {
			t.Fatalf("%v: got %v", s.SamplePct, err)
		}
	}
}
