package bayes

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Under smoothing "prior" an outcome can change the evidence of values that it does not have. A node
// that has learned outcome by outcome must score as one that has loaded the state.
func TestSmoothingByPriorDependsOnTheStateAlone(t *testing.T) {
	spec := learn.Spec{Config: json.RawMessage(`{"smoothing":"prior"}`)}
	live, err := New(spec, nil)
	if err != nil {
		t.Fatal(err)
	}
	text := func(name, value string) decision.Field {
		return decision.Field{Name: name, Kind: decision.Text, Text: value}
	}
	score := func(l learn.Learner, row ...decision.Field) float64 {
		var res learn.Result
		l.Publish().Score(&learn.Request{Row: row}, &res)
		return res.Score
	}
	live.Observe(&learn.Example{Row: decision.Row{text("once", "x")}, Positive: true, Weight: 1})
	rng := rand.New(rand.NewPCG(1, 1))
	for i := range 500 {
		live.Observe(&learn.Example{Row: decision.Row{text("region", strconv.Itoa(rng.IntN(5)))}, Positive: rng.Float64() < 0.1, Weight: 1})
		loaded, err := Load(spec, string(live.AppendState(nil)))
		if err != nil {
			t.Fatal(err)
		}
		row := decision.Row{text("once", "x"), text("region", "0")}
		if got, want := score(live, row...), score(loaded, row...); got != want {
			t.Fatalf("after %d outcomes: got %v, want %v", i, got, want)
		}
	}
	if got, want := score(live, text("region", "new")), score(live); got != want {
		t.Errorf("a new value: got %v, want %v as without it", got, want)
	}
	state, err := live.StateJSON()
	if err != nil {
		t.Fatal(err)
	}
	imported, err := New(spec, state)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := score(imported, text("region", "1")), score(live, text("region", "1")); math.Abs(got-want) > 1e-12 {
		t.Errorf("from JSON: got %v, want %v", got, want)
	}
}
