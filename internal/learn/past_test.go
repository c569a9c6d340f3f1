package learn

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestFindPasts(t *testing.T) {
	row := func(index uint64, at int64, class decision.Classification, before decision.Summary) decision.Outcome {
		return decision.Outcome{ID: decision.InteractionID{Index: index}, CustomerID: "c", OfferID: "a", At: at, Class: class, Before: before}
	}
	type pasts = map[decision.InteractionID]decision.Summary
	f := func(name string, want pasts, log ...decision.Outcome) {
		t.Helper()
		got, err := FindPasts(scanOf(log), func(string) bool { return false }, 0)
		if err != nil || !maps.Equal(got.before, want) {
			t.Errorf("%s: got %v and %v, want %v", name, got.before, err, want)
		}
	}
	var none decision.Summary
	if _, err := FindPasts(scanOf([]decision.Outcome{row(1, 20, decision.Neutral, none), row(2, 10, decision.Positive, none)}), func(string) bool { return false }, 100); decision.KindOf(err) != decision.KindUnprocessable {
		t.Errorf("with memory for one row: got %v", err)
	}
	f("in order", nil, row(1, 10, decision.Positive, none), row(2, 20, decision.Negative, decision.Summary{Positives: 1, LastContactAt: 10}))
	f("an old answer after a silence", pasts{{Index: 1}: {Positives: 1, LastContactAt: 10}},
		row(1, 20, decision.Neutral, none), row(2, 10, decision.Positive, none))
	dropped := decision.Summary{Negatives: 3, LastContactAt: 5}
	f("rows that retention dropped still count", pasts{{Index: 1}: {Positives: 1, Negatives: 3, LastContactAt: 10}, {Index: 2}: dropped},
		row(1, 20, decision.Negative, dropped), row(2, 10, decision.Positive, decision.Summary{Negatives: 4, LastContactAt: 20}))
}

// The logs are those of shown, with refusals as "offer-minute". want has the minute that each answer is moved to.
func TestAnAnswerIsMovedToItsImpression(t *testing.T) {
	f := func(name string, ids []string, want []int64, rows ...string) {
		t.Helper()
		var log []decision.Outcome
		var impressions uint32
		for i, r := range rows {
			o := shown(strings.Replace(r, "-", "!", 1))[0]
			if strings.Contains(r, "-") {
				o.Type, o.Class = "dismiss", decision.Negative
			}
			if o.ID.Index, o.Before.Impressions = uint64(i+1), impressions; ids != nil {
				o.DecisionID = ids[i]
			}
			if o.Type == "impression" {
				impressions++
			}
			log = append(log, o)
		}
		pasts, err := FindPasts(scanOf(log), func(o string) bool { return o == "impression" }, 0)
		var got []int64
		for _, o := range log {
			if o.Type != "impression" {
				pasts.AsShown(&o, o.Class == decision.Positive, new(Ties))
				got = append(got, o.At/minute)
			}
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v and %v, want %v", name, got, err, want)
		}
	}
	f("after a silent impression", nil, []int64{5}, "a@1", "a@5", "a!9")
	f("a slow yes after a quick no", nil, []int64{5, 1}, "a@1", "a@5", "a-6", "a!9")
	f("a purchase after a click", nil, []int64{5, 5}, "a@1", "a@5", "a!6", "a!9")
	f("impressions have ended", nil, []int64{1, 5000, 6000}, "a@1", "a!2", "a!5000", "a-6000")
	f("by id", []string{"x", "y", "x"}, []int64{1}, "a@1", "a@5", "a!9")
	f("another id", []string{"x", "y"}, []int64{9}, "a@1", "a!9")
	f("only the answer has an id", []string{"", "y"}, []int64{1}, "a@1", "a!9")
}

// scanOf passes copies, which f may change.
func scanOf(log []decision.Outcome) ScanOutcomes {
	return func(f func(*decision.Outcome) error) error {
		for _, o := range log {
			if err := f(&o); err != nil {
				return err
			}
		}
		return nil
	}
}
