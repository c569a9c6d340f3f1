package boosted

import (
	"encoding/json"
	"fmt"
	"math"
	"regexp"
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
		Attributes   struct {
			BestIteration string `json:"best_iteration"`
			BestTrees     string `json:"best_ntree_limit"` // before XGBoost 2
			ScikitLearn   string `json:"scikit_learn"`
		} `json:"attributes"`
		Param struct {
			BaseScore string `json:"base_score"`
			NumClass  string `json:"num_class"`
			NumTarget string `json:"num_target"`
		} `json:"learner_model_param"`
		Objective struct {
			Name string `json:"name"`
		} `json:"objective"`
		Booster struct {
			Name    string          `json:"name"`
			Weights jsontext.Length `json:"weight_drop"`
			Model   struct {
				Trees   []json.RawMessage `json:"trees"`            // decoded one at a time
				Starts  []int             `json:"iteration_indptr"` // the first tree of each iteration
				Weights jsontext.Length   `json:"weight_drop"`
				Param   struct {
					Parallel string `json:"num_parallel_tree"`
				} `json:"gbtree_model_param"`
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
	Param      struct {
		LeafSize string `json:"size_leaf_vector"`
	} `json:"tree_param"`
}

// flag is a truth value, which versions of XGBoost write as 1 or as true.
type flag bool

func (f *flag) UnmarshalJSON(raw []byte) error {
	*f = string(raw) == "1" || string(raw) == "true"
	return nil
}

// maxXGBoostNodes bounds splits and leaves together. Each takes about 100 bytes of the dump,
// and a command of the log has at most 64 MiB.
const maxXGBoostNodes = 600_000

// FromXGBoost returns the modelState of a model that XGBoost saved as JSON: the same
// trees in the form of LightGBM's dump. What has no form there is refused with the way
// round.
func FromXGBoost(raw json.RawMessage) (json.RawMessage, error) {
	if err := checkXGBoostLengths(raw); err != nil {
		return nil, err
	}
	var x xgboostModel
	if err := json.Unmarshal(raw, &x); err != nil {
		return nil, decision.Invalid("model", "is not the JSON of XGBoost's save_model: %v", err)
	}
	if err := x.check(); err != nil {
		return nil, err
	}
	l := &x.Learner
	base, err := strconv.ParseFloat(strings.Trim(l.Param.BaseScore, "[]"), 64)
	if err != nil || !(base > 0 && base < 1) {
		return nil, decision.Invalid("model.learner.learner_model_param.base_score", "must be a probability, got %.40q", l.Param.BaseScore)
	}
	trees, err := x.bestTrees()
	if err != nil {
		return nil, err
	}
	if n := countNodes(trees); n > maxXGBoostNodes {
		return nil, decision.Invalid("model", "has %d nodes in its trees, want at most %d: train fewer or smaller trees", n, maxXGBoostNodes)
	}
	names, _ := json.Marshal(l.FeatureNames) // strings cannot fail
	b := fmt.Appendf(nil, `{"feature_names":%s,"objective":"binary sigmoid:1","tree_info":[{"tree_structure":`, names)
	b = appendLeaf(b, math.Log(base/(1-base)), 1)
	for i, tree := range trees {
		if b, err = appendTree(append(b, `},{"tree_structure":`...), tree); err != nil {
			return nil, decision.Invalid(fmt.Sprintf("model.learner.gradient_booster.model.trees[%d]", i), "%v", err)
		}
	}
	return append(b, "}]}"...), nil
}

// checkXGBoostLengths refuses lists that are too long before their items take memory.
func checkXGBoostLengths(raw json.RawMessage) error {
	var x struct {
		Learner struct {
			Names   jsontext.Length `json:"feature_names"`
			Booster struct {
				Model struct {
					Trees  jsontext.Length
					Starts jsontext.Length `json:"iteration_indptr"`
				}
			} `json:"gradient_booster"`
		}
	}
	_ = json.Unmarshal(raw, &x) // FromXGBoost reports errors
	if n := max(x.Learner.Booster.Model.Trees, x.Learner.Booster.Model.Starts-1); n > maxTrees {
		return decision.Invalid("model", "has %d trees, want at most %d", n, maxTrees)
	}
	if n := x.Learner.Names; n > maxFeatures {
		return decision.Invalid("model.learner.feature_names", "must be at most %d, got %d", maxFeatures, n)
	}
	return nil
}

// countNodes adds up the longest list of each tree.
func countNodes(trees []json.RawMessage) (n int) {
	var c jsontext.Cursor
	for _, tree := range trees {
		if c.Reset(tree); c.Kind() != '{' {
			continue
		}
		var longest jsontext.Length
		for c.Open(); c.More(); {
			_ = longest.UnmarshalJSON(c.Skip()) // it cannot fail
		}
		n += int(longest)
	}
	return n
}

// missingNumber finds a number that stands for a missing value in the parameters of an
// XGBClassifier, which were saved before XGBoost 2. They have NaN, so they are not JSON.
var missingNumber = regexp.MustCompile(`"missing": *-?\d`)

// check refuses what changes scores and has no form here.
func (x *xgboostModel) check() error {
	switch l := &x.Learner; {
	case l.Objective.Name != "binary:logistic" && l.Objective.Name != "reg:logistic" || parameter(l.Param.NumClass) > 1:
		return decision.Invalid("model.learner.objective", "must be binary:logistic, got %.40q: only it gives a probability of success", l.Objective.Name)
	case parameter(l.Param.NumTarget) > 1:
		return decision.Invalid("model.learner.learner_model_param.num_target", "must be 1, got %.40q: train a model for each target", l.Param.NumTarget)
	case l.Booster.Name != "gbtree":
		return decision.Invalid("model.learner.gradient_booster", "must be gbtree, got %.40q", l.Booster.Name)
	case l.Booster.Weights+l.Booster.Model.Weights > 0:
		return decision.Invalid("model.learner.gradient_booster", "must have no weight_drop: train without dropout")
	case missingNumber.MatchString(l.Attributes.ScikitLearn):
		return decision.Invalid("model.learner.attributes.scikit_learn", "missing must be NaN: set it before save_model, and leave missing values out of requests")
	case len(l.FeatureNames) == 0:
		return decision.Invalid("model.learner.feature_names", "is empty, so that nothing says which input is which: set booster.feature_names before save_model; "+
			"if it was fitted on a sparse matrix, as a OneHotEncoder makes, it takes 0 as missing: fit it on dense data, or leave all zeros out of requests")
	}
	return nil
}

// parameter reads a whole number, which XGBoost writes as text; 0 if there is none.
func parameter(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// bestTrees returns the trees that XGBClassifier predicts with. After early stopping the
// file also has those that were grown after the best iteration.
func (x *xgboostModel) bestTrees() ([]json.RawMessage, error) {
	a, m := &x.Learner.Attributes, &x.Learner.Booster.Model
	if a.BestIteration == "" {
		return m.Trees, nil
	}
	n := 0
	switch best, err := strconv.Atoi(a.BestIteration); {
	case err != nil || best < 0 || best >= len(m.Trees):
	case m.Starts != nil:
		if best+1 < len(m.Starts) {
			n = m.Starts[best+1]
		}
	case m.Param.Parallel == "" && a.BestTrees != "":
		n = parameter(a.BestTrees)
	default:
		n = (best + 1) * max(1, parameter(m.Param.Parallel))
	}
	if n < 1 || n > len(m.Trees) {
		return nil, decision.Invalid("model.learner.attributes.best_iteration", "must be an iteration of the model, got %.40q", a.BestIteration)
	}
	return m.Trees[:n], nil
}

func appendTree(b []byte, raw json.RawMessage) ([]byte, error) {
	var t xgboostTree
	if err := json.Unmarshal(raw, &t); err != nil {
		return nil, err
	}
	if parameter(t.Param.LeafSize) > 1 {
		return nil, fmt.Errorf("size_leaf_vector must be 1, got %.40q: train a model for each target", t.Param.LeafSize)
	}
	return t.appendNode(b, 0, 0, make([]bool, len(t.Left)))
}

func appendLeaf(b []byte, value, rows float64) []byte {
	b = jsontext.AppendNumber(append(b, '{'), "leaf_count", rows)
	return append(jsontext.AppendNumber(b, "leaf_value", value), '}')
}

// appendNode appends a node with all below it. Each node has one parent: otherwise a few nodes
// could stand for 2^depth. seen has those that were appended before.
func (t *xgboostTree) appendNode(b []byte, n, depth int, seen []bool) (_ []byte, err error) {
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
		return appendLeaf(b, t.Condition[n], rows), nil
	}
	if n < len(t.Categories) && t.Categories[n] != 0 {
		return nil, fmt.Errorf("splits by categories, whose names the file does not have: encode them as numbers of their own, or train with LightGBM")
	}
	threshold := below(float32(t.Condition[n]))
	if math.IsInf(threshold, 0) || math.IsInf(float64(float32(t.Condition[n])), 0) {
		return nil, fmt.Errorf("splits at %g, which is beyond single precision", t.Condition[n])
	}
	b = fmt.Appendf(b, `{"decision_type":"<=","default_left":%t,"left_child":`, t.Missing[n])
	if b, err = t.appendNode(b, t.Left[n], depth+1, seen); err != nil {
		return nil, err
	}
	b = append(b, `,"missing_type":"NaN","right_child":`...)
	if b, err = t.appendNode(b, t.Right[n], depth+1, seen); err != nil {
		return nil, err
	}
	b = jsontext.AppendCount(b, "split_feature", t.Feature[n])
	return append(jsontext.AppendNumber(b, "threshold", threshold), '}'), nil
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
