package endpoint

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/learn/external"
)

func TestLongAnswerTakesLittleMemory(t *testing.T) {
	c := &external.Config{ScoresPath: []string{"scores"}, OfferIDField: "id", ScoreField: "score"}
	q := &Query{Candidates: []Candidate{{ID: "a"}}}
	body := []byte(`{"\ud800":0,"scores":[` + strings.Repeat(`{"id":"b"},`, 10_000) + `{"id":"\u0061","score":0.25}]}`)
	allocs := testing.AllocsPerRun(1, func() {
		if got, err := decodeScores(c, q, body); err != nil || got[0] != (Score{Value: 0.25}) {
			t.Errorf("got %v, %v, want 0.25", got, err)
		}
	})
	if allocs > 100 {
		t.Errorf("got %v allocations, want at most 100", allocs)
	}
}
