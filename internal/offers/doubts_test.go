package offers

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestDoubtsAndFurtherYesesAreReplicatedState(t *testing.T) {
	click := []decision.OutcomeKind{{Type: "click", Class: decision.Positive}}
	yes := func(id string, earlier []decision.OutcomeKind, before decision.Summary) *decision.Outcome {
		o := outcome("a", "", "", "click", decision.Positive, start)
		o.CustomerID, o.DecisionID, o.Earlier, o.Before = "c", id, earlier, before
		return o
	}
	more := []*decision.Outcome{yes("d", click, decision.Summary{Impressions: 1}), yes("d", click, decision.Summary{Positives: 1})}
	for _, level := range []uint8{Level - 1, Level, levelDoubts} {
		s := New()
		s.Record("t", yes("d", nil, decision.Summary{}), false, start, level)
		before := s.Digest(nil)
		for _, o := range more {
			s.Record("t", o, false, start, level)
		}
		if changed := !bytes.Equal(s.Digest(nil), before); changed != (level == levelDoubts) {
			t.Errorf("level %d: the state changed: %t", level, changed)
		}
		restored, err := Restore(string(s.Capture().Append(nil)))
		if err != nil {
			t.Fatal(err)
		}
		got, want := restored.Report("t", Query{Days: 1}, start).Total, s.Report("t", Query{Days: 1}, start).Total
		if !reflect.DeepEqual(got, want) || !bytes.Equal(restored.Digest(nil), s.Digest(nil)) {
			t.Errorf("level %d: restored %+v, want %+v and the same digest", level, got, want)
		}
		for _, o := range more {
			s.Undo("t", o, false, level)
		}
		if !bytes.Equal(s.Digest(nil), before) {
			t.Errorf("level %d: an undo does not bring the state back", level)
		}
	}
}

func TestSilencesAreCountedFromTheirLevel(t *testing.T) {
	silence := outcome("a", "", "", decision.NoResponse, decision.Negative, start)
	silence.DecisionID = "d"
	for level, want := range map[uint8]uint64{levelSilent - 1: 0, levelSilent: 2} {
		s := New()
		for _, o := range []*decision.Outcome{silence, silence, silence, outcome("a", "", "", "dismiss", decision.Negative, start)} {
			s.Record("t", o, false, start, level)
		}
		s.Undo("t", silence, false, level)
		restored, err := Restore(string(s.Capture().Append(nil)))
		if err != nil || !bytes.Equal(restored.Digest(nil), s.Digest(nil)) {
			t.Fatalf("level %d: another state after a restore, %v", level, err)
		}
		if got := restored.Report("t", Query{Days: 1}, start).Total; got.Silent != want || got.Responses != 3 || got.Doubts != nil {
			t.Errorf("level %d: got %+v, want %d silent of 3 and no doubts", level, got, want)
		}
	}
}

func TestNeutralAndRepeatedAnswersAreCountedFromTheirLevel(t *testing.T) {
	deferred, again := outcome("a", "", "", "defer", decision.Neutral, start), outcome("a", "", "", "convert", decision.Positive, start)
	again.Before.Positives, deferred.CustomerID = 1, "c"
	for level, want := range map[uint8]uint64{levelRepeats - 1: 0, levelRepeats: 2} {
		s := New()
		for range 3 {
			s.Record("t", deferred, false, start, level)
			s.Answer("trials", "x", "a", again, start, level)
		}
		s.Record("t", again, false, start, level)
		s.Undo("t", deferred, false, level)
		s.Unanswer("trials", "x", "a", again)
		restored, err := Restore(string(s.Capture().Append(nil)))
		if err != nil || !bytes.Equal(restored.Digest(nil), s.Digest(nil)) {
			t.Fatalf("level %d: another state after a restore, %v", level, err)
		}
		if got := restored.Report("t", Query{Days: 1}, start).Total; got.Neutral != want || got.Contacts != 1 {
			t.Errorf("level %d: got %+v, want %d neutral answers and one contact", level, got, want)
		}
		if got := restored.Trial("trials", "x")[0].Variants[0]; got.Repeated != want || got.Samples != 2 {
			t.Errorf("level %d: got %+v, want %d repeated of 2", level, got, want)
		}
	}
}
