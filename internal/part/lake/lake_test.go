package lake

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/part"
)

func TestTheLagShowsAfterAClockWasAhead(t *testing.T) {
	const year, hours = 365 * 24 * time.Hour, 2 * time.Hour
	for level, want := range map[uint8]time.Duration{LevelWritten - 1: 0, LevelWritten: hours} {
		l, now := New(), time.Now()
		for _, written := range []decision.Time{decision.TimeOf(now.Add(year)), decision.TimeOf(now.Add(-hours)), 0} {
			if _, err := l.move(&part.Entry{Level: level}, Move{Written: written}); err != nil {
				t.Fatal(err)
			}
		}
		if got := max(decision.TimeOf(now)-l.state.Written, 0); got != decision.Time(want.Milliseconds()) {
			t.Errorf("level %d: a lag of %d ms, want %v", level, got, want)
		}
	}
}

// What was restored can be used, and captured again.
func FuzzRestore(f *testing.F) {
	seed, err := json.Marshal(State{ID: "a", Positions: []Position{{Through: 3}}, Removals: []Removal{{At: 1}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(seed))
	f.Fuzz(func(t *testing.T, form string) {
		p := New()
		if p.Restore(form) != nil {
			return
		}
		p.Publish()
		p.Has(1)
		p.Metrics(nil)
		again, err := p.Capture()()
		if err := errors.Join(err, New().Restore(string(again))); err != nil {
			t.Error(err)
		}
	})
}
