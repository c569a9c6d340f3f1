package bayes

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

func TestUnlearn(t *testing.T) {
	row := func(age float64, region string, tags ...string) decision.Row {
		r := decision.Row{{Name: "age", Kind: decision.Number, Num: age}, {Name: "region", Kind: decision.Text, Text: region}}
		for _, tag := range tags {
			r = append(r, decision.Field{Name: "tags", Kind: decision.Member, Text: tag})
		}
		return r.Sort()
	}
	spec := learn.Spec{AutoLearn: true}
	l, _ := New(spec, nil)
	for i := range 300 {
		l.Observe(&learn.Example{Row: row(float64(i), []string{"north", "south"}[i%2], "a", "b"), Positive: i%3 == 0, Weight: 1})
	}
	silent := learn.Example{Row: row(40.5, "north", "a"), Weight: 1}
	score := func(l learn.Learner) float64 {
		var res learn.Result
		l.Publish().Score(&learn.Request{Row: silent.Row}, &res)
		return res.Score
	}
	state, want := string(l.AppendState(nil)), score(l)
	l.Observe(&silent)
	score(l)
	l.(learn.Unlearner).Unlearn(&silent)
	if got := score(l); got != want || string(l.AppendState(nil)) != state {
		t.Errorf("the score is %v, want %v and the same state", got, want)
	}

	// An answer may bring other attributes than its decision had. The state stays one that loads.
	for range 300 {
		l.(learn.Unlearner).Unlearn(&learn.Example{Row: row(7, "west", "a", "new"), Weight: 1})
		text, _ := l.StateJSON()
		if _, err := New(spec, text); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Load(spec, string(l.AppendState(nil))); err != nil {
		t.Error(err)
	}
}
