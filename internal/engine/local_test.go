package engine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/engine/core"
)

// No question of another node ends this one.
func FuzzQuestions(f *testing.F) {
	n := fresh(f)
	for _, what := range []string{"job", "cancel", "training", "jobs"} {
		f.Add([]byte(`{"what":"` + what + `","tenant":"t1","job":"j","model":"m","before":1,"limit":2}`))
	}
	f.Add([]byte{core.AskMoving, 255, 2, 't', '1'})
	f.Add([]byte{core.AskTake, 1, 2, 't', '1'})
	f.Add([]byte{core.AskLost})
	f.Add([]byte{core.AskSilent, 1, 2, 't', '1', 255, 255, 1, 'f'})
	f.Fuzz(func(t *testing.T, question []byte) { _, _ = n.local.answer(t.Context(), question) })
}
