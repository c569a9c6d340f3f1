package boosted

import (
	"encoding/json"
	"math"
	"runtime"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// testdata/xgboost/generate.py says how the model and the rows were made; among them
// are the thresholds of all splits and their neighbours. XGBoost adds its leaves in
// single precision.
func TestXGBoostsModelScoresAsThere(t *testing.T) {
	state, err := FromXGBoost(json.RawMessage(readFile(t, "testdata/xgboost/model.json")))
	if err != nil {
		t.Fatal(err)
	}
	var ref struct {
		Names   []string
		Rows    [][]*float64
		Margins []float64
	}
	if err := json.Unmarshal([]byte(readFile(t, "testdata/xgboost/rows.json")), &ref); err != nil {
		t.Fatal(err)
	}
	view := mustNew(t, state).Publish()
	for i, values := range ref.Rows {
		var row decision.Row
		for k, v := range values {
			if v != nil {
				row = append(row, number(ref.Names[k], *v))
			}
		}
		var res learn.Result
		view.Score(&learn.Request{Row: row.Sort(), Explain: true}, &res)
		if math.Abs(res.Raw-ref.Margins[i]) > 2e-6 {
			t.Errorf("row %d, %v: margin %v, XGBoost's is %v", i, row, res.Raw, ref.Margins[i])
		}
	}
	if len(ref.Rows) < 200 {
		t.Errorf("%d rows, want the splits' neighbours too", len(ref.Rows))
	}
}

func TestXGBoostIsRefusedWithTheWayRound(t *testing.T) {
	model := readFile(t, "testdata/xgboost/model.json")
	for _, c := range []struct{ old, new, want string }{
		{"binary:logistic", "rank:pairwise", "must be binary:logistic"},
		{`"name":"gbtree"`, `"name":"dart"`, "must be gbtree"},
		{`"feature_names":["age","visits","income"]`, `"feature_names":[]`, "set booster.feature_names"},
		{`"split_type":[0`, `"split_type":[1`, "encode them"},
		{`"left_children":[1`, `"left_children":[99`, "has no node 99"},
		{`"left_children":[1`, `"left_children":[0`, "reaches node 0 twice"},
		{`"right_children":[2`, `"right_children":[1`, "reaches node 1 twice"},
		{`"num_target":"1"`, `"num_target":"2"`, "num_target"},
		{`"size_leaf_vector":"1"`, `"size_leaf_vector":"2"`, "size_leaf_vector"},
		{`"name":"gbtree"`, `"name":"gbtree","weight_drop":[0.5]`, "weight_drop"},
		{`"attributes":{}`, `"attributes":{"best_iteration":"9999"}`, "best_iteration"},
		{`"attributes":{}`, `"attributes":{"scikit_learn":"{\"missing\": -999}"}`, "missing"},
		{`"split_conditions":[`, `"split_conditions":[1e39,`, "single precision"},
		{`"base_score":"[4.05E-1]"`, `"base_score":"x"`, "must be a probability"},
	} {
		spoilt := strings.Replace(model, c.old, c.new, 1)
		if spoilt == model {
			t.Fatalf("the model has no %s", c.old)
		}
		if _, err := FromXGBoost(json.RawMessage(spoilt)); decision.KindOf(err) != decision.KindBadRequest || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want a bad request with %q", c.new, err, c.want)
		}
	}
}

// xgboostOf returns a model of n equal trees.
func xgboostOf(attributes, members, tree string, n int) json.RawMessage {
	return json.RawMessage(`{"learner":{"attributes":{` + attributes + `},"feature_names":["a"],"learner_model_param":{"base_score":"0.5"},
"objective":{"name":"binary:logistic"},"gradient_booster":{"name":"gbtree","model":{` + members + `"trees":[` + strings.Repeat(tree+",", n-1) + tree + `]}}}}`)
}

func TestXGBoostStopsAtTheBestIteration(t *testing.T) {
	const one = `{"left_children":[-1],"right_children":[-1],"split_indices":[0],"split_conditions":[1],"default_left":[0]}`
	f := func(attributes, members string, want float64) {
		t.Helper()
		state, err := FromXGBoost(xgboostOf(attributes, members, one, 6))
		if err != nil {
			t.Fatal(err)
		}
		var res learn.Result
		if mustNew(t, state).Publish().Score(&learn.Request{}, &res); res.Raw != want {
			t.Errorf("%v trees count, want %v", res.Raw, want)
		}
	}
	f(`"scikit_learn":"{\"missing\": NaN}"`, ``, 6)
	f(`"best_iteration":"0"`, ``, 1)
	f(`"best_iteration":"5"`, ``, 6)
	f(`"best_iteration":"1"`, `"iteration_indptr":[0,1,3,6],`, 3)
	f(`"best_iteration":"1"`, `"gbtree_model_param":{"num_parallel_tree":"2"},`, 4)
	f(`"best_iteration":"0","best_ntree_limit":"3"`, ``, 3)
}

func TestXGBoostWithTooManyNodesIsRefusedUnread(t *testing.T) {
	tree := `{"left_children":[` + strings.Repeat("0,", 1000) + `0]}`
	if _, err := FromXGBoost(xgboostOf("", "", tree, 1000)); err == nil || !strings.Contains(err.Error(), "has 1001000 nodes") {
		t.Errorf("got %v, want the number of nodes refused", err)
	}
}

// An item of three bytes must not become a tree or a column before the list is found too long.
func TestLongListsTakeLittleMemory(t *testing.T) {
	list := "[" + strings.Repeat("{},", 200_000) + "{}]"
	for _, form := range []string{
		`{"learner":{"gradient_booster":{"model":{"trees":LIST}}}}`,
		`{"learner":{"gradient_booster":{"model":{"trees":LIST,"trees":[]}}}}`,
		`{"tree_info":LIST}`, `{"trees":LIST}`, `{"tree_info":[],"columns":LIST}`, `{"model":"","columns":LIST}`,
	} {
		raw := json.RawMessage(strings.Replace(form, "LIST", list, 1))
		var before, after runtime.MemStats
		var err error
		runtime.ReadMemStats(&before)
		if strings.Contains(form, "learner") {
			_, err = FromXGBoost(raw)
		} else {
			var p decision.Problems
			readState(raw, &p)
			err = p.Err()
		}
		runtime.ReadMemStats(&after)
		if times := int(after.TotalAlloc-before.TotalAlloc) / len(raw); err == nil || times > 3 {
			t.Errorf("%s: took %d times its size, want a refusal and at most 3 times (error: %.80v)", form, times, err)
		}
	}
}

func FuzzXGBoost(f *testing.F) {
	f.Add([]byte(`{"learner":{"feature_names":["a"],"learner_model_param":{"base_score":"0.5"},"objective":{"name":"binary:logistic"},
"gradient_booster":{"name":"gbtree","model":{"trees":[{"left_children":[1,-1,-1],"right_children":[2,-1,-1],"split_indices":[0,0,0],
"split_conditions":[1,0.5,-0.5],"default_left":[1,0,0],"split_type":[0,0,0],"sum_hessian":[2,1,1]}]}}}}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		state, err := FromXGBoost(raw)
		if err != nil {
			return
		}
		var p decision.Problems
		if readState(state, &p); p.Err() != nil {
			return
		}
		var res learn.Result
		mustNew(t, state).Publish().Score(&learn.Request{Row: decision.Row{number("a", 1)}, Explain: true}, &res)
		if !(res.Score >= 0 && res.Score <= 1) {
			t.Errorf("got the score %v, want 0 to 1", res.Score)
		}
	})
}
