package training

import (
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

func TestAClockThatWasAheadDelaysNoTraining(t *testing.T) {
	now := time.Date(2026, 3, 14, 6, 30, 0, 0, time.UTC)
	ahead := now.AddDate(0, 1, 0)
	rec := &catalogue.ModelRecord{Model: catalogue.Model{
		ID: "m", Status: decision.StatusActive, LearningConfig: []byte(`{"learnMode":"scheduled","learnSchedule":"0 * * * *"}`),
		LastTrainedAt: decision.Time(ahead.UnixMilli()), UpdatedAt: decision.Time(ahead.UnixMilli()),
	}}
	for tried, want := range map[time.Time]bool{ahead: true, now: false, now.Add(-time.Hour): true} {
		r := Retrainer{Tried: map[string]time.Time{"m": tried}}
		if got := r.Due(rec, now); got != want {
			t.Errorf("tried at %v: Due() = %t, want %t", tried, got, want)
		}
	}
}
