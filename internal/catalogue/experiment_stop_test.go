package catalogue

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/experiment"
)

func TestAnExperimentThatStopsKeepsWhatIsOver(t *testing.T) {
	const window = 60_000
	for level, want := range map[uint8]uint64{levelMatures - 1: 0, levelMatures: 1} { // as older builds, next to them
		c, x := New(), &experimentRecord{Experiment: &Experiment{}}
		c.settings.Level, x.Status = level, experiment.StatusPaused
		counted := new(experiment.Tally)
		x.tallies = append(x.tallies, tally{Tally: counted})
		counted.Add(1, true, 0, window, 0)
		counted.Add(2, true, window, window, window)
		c.dropInactive(&tenant{active: []*experimentRecord{x}}, 3*window/2)
		if got := experiment.Counts(10*window, counted)[0].Samples; got != want {
			t.Errorf("level %d: got %d samples, want %d", level, got, want)
		}
	}
}
