package online

import (
	"fmt"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

func TestLargeCrossedSetsAllocateNothing(t *testing.T) {
	l, err := New(learn.Spec{Config: []byte(`{"crosses":[["a","b"]]}`)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	row := decision.Row{{Name: "a", Kind: decision.Text, Text: "x"}}
	for i := range 200 {
		row = append(row, decision.Field{Name: "b", Kind: decision.Member, Text: fmt.Sprint(100 + i)})
	}
	l.Observe(&learn.Example{Row: row, Weight: 1})
	view, req, res := l.Publish(), &learn.Request{Row: row}, new(learn.Result)
	if n := testing.AllocsPerRun(100, func() { view.Score(req, res) }); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}
