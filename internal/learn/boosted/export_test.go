package boosted

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// A text has the columns with all that LightGBM's form cannot say: sets, spaces in
// names, and categories.
func TestTextHasItsColumns(t *testing.T) {
	trees := modelText("f0 f1 f2", "split_feature=0 1", "threshold=1 2", "decision_type=2 2") + "pandas_categorical:null\n"
	columns := []Column{{Name: "an age"}, {Name: "likes", Member: "golf"}, {Name: "an_age", Categorical: true, Categories: []string{"b", "a"}}}
	state, err := json.Marshal(textJSON{trees, columns})
	if err != nil {
		t.Fatal(err)
	}
	before := mustNew(t, state)
	text, ok, err := Text(state)
	if err != nil || !ok || !strings.Contains(text, "feature_names=an_age likes=golf an_age_2\n") || !strings.HasSuffix(text, "pandas_categorical:[[\"b\",\"a\"]]\n") {
		t.Fatalf("Text() = %s, %v, %v", text, ok, err)
	}
	alone, err := json.Marshal(textJSON{Model: text})
	if err != nil {
		t.Fatal(err)
	}
	after := mustNew(t, alone)
	for _, row := range []decision.Row{
		nil, {{Name: "an age", Kind: decision.Number, Num: 3}},
		{{Name: "an age", Kind: decision.Number, Num: 0}, {Name: "likes", Kind: decision.Member, Text: "golf"}},
	} {
		var a, b learn.Result
		before.Publish().Score(&learn.Request{Row: row}, &a)
		after.Publish().Score(&learn.Request{Row: row}, &b)
		if a.Score != b.Score {
			t.Errorf("score of %v = %v, was %v", row, b.Score, a.Score)
		}
	}
	if raw, err := after.StateJSON(); err != nil {
		t.Error(err)
	} else if again, _, err := Text(raw); err != nil || again != text {
		t.Errorf("a second way out gives %s, %v, want the same text", again, err)
	}
}
