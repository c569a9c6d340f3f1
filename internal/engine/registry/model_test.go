package registry

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
)

// A learner ignores a key in another case, and encoding/json does not.
func TestAKeyInAnotherCaseHidesNoLevel(t *testing.T) {
	for weights, want := range map[string]uint8{
		`{"productHash":0}`:                    command.LevelCrossHash,
		`{"productHash":0,"n × offer.id=a":1}`: command.LevelSlopes,
	} {
		state := `{"weights":{"n":2},"crosses":{"weights":` + weights + `,"Weights":null}}`
		if got := levelOf([]byte(state)); got != want {
			t.Errorf("%s: got level %d, want %d", state, got, want)
		}
	}
}
