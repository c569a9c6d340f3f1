package learn

import (
	"maps"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestFindPasts(t *testing.T) {
	row := func(index uint64, at int64, class decision.Classification, before decision.Summary) decision.Outcome {
		return decision.Outcome{ID: decision.InteractionID{Index: index}, CustomerID: "c", OfferID: "a", At: at, Class: class, Before: before}
	}
	f := func(name string, want Pasts, log ...decision.Outcome) {
		t.Helper()
		got, err := FindPasts(func(f func(*decision.Outcome) error) error {
			for _, o := range log {
				if err := f(&o); err != nil {
					return err
				}
			}
			return nil
		}, func(string) bool { return false })
		if err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %v and %v, want %v", name, got, err, want)
		}
	}
	var none decision.Summary
	f("in order", nil, row(1, 10, decision.Positive, none), row(2, 20, decision.Negative, decision.Summary{Positives: 1, LastContactAt: 10}))
	f("an old answer after a silence", Pasts{{Index: 1}: {Positives: 1, LastContactAt: 10}},
		row(1, 20, decision.Neutral, none), row(2, 10, decision.Positive, none))
	dropped := decision.Summary{Negatives: 3, LastContactAt: 5}
	f("rows that retention dropped still count", Pasts{{Index: 1}: {Positives: 1, Negatives: 3, LastContactAt: 10}, {Index: 2}: dropped},
		row(1, 20, decision.Negative, dropped), row(2, 10, decision.Positive, decision.Summary{Negatives: 4, LastContactAt: 20}))
}
