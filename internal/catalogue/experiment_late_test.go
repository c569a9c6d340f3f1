package catalogue

import (
	"reflect"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// buyLate counts purchases of the champion's customers, whose decisions were made at a time and were silent.
func buyLate(c *Catalogue, customers int, decided decision.Time) {
	for i := range customers {
		o := decision.Outcome{
			CustomerID: "m0" + strconv.Itoa(i), ModelID: "m0", DecisionID: "own", At: valueEnd, Type: "accept", Class: decision.Positive,
			ConversionValue: 100, HasValue: true, Earlier: []decision.OutcomeKind{{Type: decision.NoResponse, Class: decision.Neutral}},
		}
		Unjoined{Outcome: &o, First: decided + valueWindow, Now: valueEnd}.CountLate(c, "t", func(string) (decision.Time, bool) { return valueWindow, true })
	}
}

func TestLateAnswersHoldBackAPromotion(t *testing.T) {
	for name, c := range map[string]struct {
		level     uint8
		customers int
		decided   decision.Time
		promoted  bool
	}{
		"many":                  {levelLate, 500, 2000, false},
		"few":                   {levelLate, 5, 2000, true},
		"from before the start": {levelLate, 500, -2000, true},
		"older log":             {levelLate - 1, 500, 2000, true},
	} {
		one := valued(t, c.level)
		sell(one, 0, 4000, 100)
		buyLate(one, c.customers, c.decided)
		winner, want := winnerOf(t, one)
		if (winner != nil) != c.promoted || want.Variants[1].InDoubt() == c.promoted {
			t.Errorf("%s: got promoted %v with %+v, want %v", name, winner != nil, want.Variants[1].Late, c.promoted)
		}
		if _, got := winnerOf(t, reopened(t, one)); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: after a snapshot got %+v, want %+v", name, got, want)
		}
		if c.level < levelLate && one.CaptureExperiments()[0].doc.Late != nil {
			t.Errorf("%s: got late answers in the snapshot, want none", name)
		}
	}
}
