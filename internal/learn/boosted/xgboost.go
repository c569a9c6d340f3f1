package boosted

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// xgboostModel is what scoring needs of the JSON that XGBoost's save_model writes
// (https://xgboost.readthedocs.io, Introduction to Model IO).
type xgboostModel struct {
	Learner struct {
		FeatureNames []string `json:"feature_names"`
		Param        struct {
			BaseScore string `json:"base_score"`
			NumClass  string `json:"num_class"`
		} `json:"learner_model_param"`
		Objective struct {
			Name string `json:"name"`
		} `json:"objective"`
		Booster struct {
			Name  string `json:"name"`
			Model struct {
				Trees []xgboostTree `json:"trees"`
			} `json:"model"`
		} `json:"gradient_booster"`
	} `json:"learner"`
}

// xgboostTree has an array per property of its nodes; a leaf has no children and its
// value among the split conditions.
type xgboostTree struct {
	Left       []int     `json:"left_children"`
	Right      []int     `json:"right_children"`
	Feature    []int     `json:"split_indices"`
	Condition  []float64 `json:"split_conditions"`
	Missing    []flag    `json:"default_left"`
	Categories []int     `json:"split_type"` // 1: a split by categories
	Hessian    []float64 `json:"sum_hessian"`
}

// flag is a truth value, which versions of XGBoost write as 1 or as true.
type flag bool

func (f *flag) UnmarshalJSON(raw []byte) error {
	*f = string(raw) == "1" || string(raw) == "true"
	return nil
}

// FromXGBoost returns the modelState of a model that XGBoost saved as JSON: the same
// trees in the form of LightGBM's dump. What has no form there is refused with the way
// round.
func FromXGBoost(raw json.RawMessage) (json.RawMessage, error) {
	var lengths struct {
		Learner struct {
			Booster struct {
				Model struct{ Trees jsontext.Length }
			} `json:"gradient_booster"`
		}
	}
	_ = json.Unmarshal(raw, &lengths) // errors are reported below
	if n := lengths.Learner.Booster.Model.Trees; n > maxTrees {
		return nil, decision.Invalid("model", "has %d trees, want at most %d", n, maxTrees)
	}
	var x xgboostModel
	if err := json.Unmarshal(raw, &x); err != nil {
		return nil, decision.Invalid("model", "is not the JSON of XGBoost's save_model: %v", err)
	}
	l := &x.Learner
	classes, _ := strconv.Atoi(l.Param.NumClass)
	switch {
	case l.Objective.Name != "binary:logistic" && l.Objective.Name != "reg:logistic" || classes > 1:
		return nil, decision.Invalid("model.learner.objective", "must be binary:logistic, got %.40q: only it gives a probability of success", l.Objective.Name)
	case l.Booster.Name != "gbtree":
		return nil, decision.Invalid("model.learner.gradient_booster", "must be gbtree, got %.40q", l.Booster.Name)
	case len(l.FeatureNames) == 0:
		return nil, decision.Invalid("model.learner.feature_names", "is empty, so that nothing says which input is which: set booster.feature_names before save_model")
	}
	base, err := strconv.ParseFloat(strings.Trim(l.Param.BaseScore, "[]"), 64)
	if err != nil || !(base > 0 && base < 1) {
		return nil, decision.Invalid("model.learner.learner_model_param.base_score", "must be a probability, got %.40q", l.Param.BaseScore)
	}
	trees := []map[string]any{{"tree_structure": map[string]any{"leaf_value": math.Log(base / (1 - base)), "leaf_count": 1}}}
	for i := range l.Booster.Model.Trees {
		tree := &l.Booster.Model.Trees[i]
		root, err := tree.node(0, 0, make([]bool, len(tree.Left)))
		if err != nil {
			return nil, decision.Invalid(fmt.Sprintf("model.learner.gradient_booster.model.trees[%d]", i), "%v", err)
		}
		trees = append(trees, map[string]any{"tree_structure": root})
	}
	state, err := json.Marshal(map[string]any{"feature_names": l.FeatureNames, "objective": "binary sigmoid:1", "tree_info": trees})
	if err != nil {
		return nil, fmt.Errorf("gradient_boosted state: %w", err)
	}
	return state, nil
}

// node returns a node with all below it. Each node has one parent: otherwise a few nodes
// could stand for 2^depth. seen has those that were returned before.
func (t *xgboostTree) node(n, depth int, seen []bool) (map[string]any, error) {
	if n < 0 || depth > maxDepth || n >= min(len(t.Left), len(t.Right), len(t.Feature), len(t.Condition), len(t.Missing)) {
		return nil, fmt.Errorf("has no node %d, or is deeper than %d splits", n, maxDepth)
	}
	if seen[n] {
		return nil, fmt.Errorf("reaches node %d twice, want one parent for each node", n)
	}
	seen[n] = true
	if t.Left[n] < 0 {
		rows := 1.0
		if n < len(t.Hessian) {
			const perHessian = 4 // rows of a probability of a half
			rows = min(max(1, math.Round(perHessian*t.Hessian[n])), maxCount)
		}
		return map[string]any{"leaf_value": t.Condition[n], "leaf_count": rows}, nil
	}
	if n < len(t.Categories) && t.Categories[n] != 0 {
		return nil, fmt.Errorf("splits by categories, whose names the file does not have: encode them as numbers of their own, or train with LightGBM")
	}
	left, err := t.node(t.Left[n], depth+1, seen)
	if err != nil {
		return nil, err
	}
	right, err := t.node(t.Right[n], depth+1, seen)
	if err != nil {
		return nil, err
	}
	return map[string]any{
		"split_feature": t.Feature[n], "threshold": below(float32(t.Condition[n])), "decision_type": "<=",
		"default_left": bool(t.Missing[n]), "missing_type": "NaN", "left_child": left, "right_child": right,
	}, nil
}

// below returns the greatest number that XGBoost finds below a threshold: it rounds a
// value to single precision, halves to even, and then asks for less.
func below(threshold float32) float64 {
	last := math.Nextafter32(threshold, float32(math.Inf(-1)))
	half := (float64(last) + float64(threshold)) / 2
	if float32(half) == last {
		return half
	}
	return math.Nextafter(half, math.Inf(-1))
}
