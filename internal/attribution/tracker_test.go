package attribution

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// What happens to a tracker during a survey does not change the survey, nor the other way round.
func TestASurveyIsOfItsBeginning(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		rules, events := drawEvents(rt)
		cut := rapid.IntRange(0, len(events)).Draw(rt, "cut")
		surveyed, plain := NewTracker(rules), NewTracker(rules)
		record := func(tracker *Tracker, events []event) {
			for _, e := range events {
				if e.exposure != nil {
					tracker.Expose(e.visitor, *e.exposure, 0)
				} else {
					tracker.Reward(e.visitor, *e.reward, 0)
				}
			}
		}
		record(surveyed, events[:cut])
		record(plain, events[:cut])
		finish, want := surveyed.Survey(45), plain.Table(45)
		change := rapid.SampledFrom([]func(*Tracker){
			func(t *Tracker) { record(t, events[cut:]) },
			func(t *Tracker) { t.Advance(1000); t.Forget(40) },
			(*Tracker).ForgetVisitors,
			func(t *Tracker) {
				for _, e := range events {
					t.Trim(e.visitor, 3)
				}
			},
		}).Draw(rt, "change")
		change(surveyed)
		change(plain)
		if got := finish(); !slices.Equal(got.Weighted(), want.Weighted()) || got.Immature() != want.Immature() || got.Late() != want.Late() {
			rt.Fatalf("got %+v, want %+v", got.Weighted(), want.Weighted())
		}
		if surveyed.Digest() != plain.Digest() || surveyed.surveys.Load() != 0 {
			rt.Fatal("the survey has changed the tracker")
		}
	})
}
