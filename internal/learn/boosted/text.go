package boosted

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// parseText reads LightGBM's model text: a header of key=value lines, a block of
// key=value lines per tree, "end of trees", and sections of which only the list
// of categorical features and pandas_categorical matter here. Keys that scoring
// does not need are skipped.
func parseText(s string) (*model, error) {
	if len(s) > maxBytes {
		return nil, problemf("", "must have at most %d bytes, got %d", maxBytes, len(s))
	}
	r := lines{rest: s}
	m := &model{sigma: 1}
	trees, err := m.readHeader(&r)
	if err != nil {
		return nil, r.at(err)
	}
	for codes := 0; strings.HasPrefix(r.line, "Tree="); {
		if len(m.trees) == maxTrees {
			return nil, r.at(problemf("", "has more than %d trees", maxTrees))
		}
		t, err := readTree(&r, len(m.names))
		if err != nil {
			return nil, r.at(fmt.Errorf("tree %d: %w", len(m.trees), err))
		}
		for i := range t.splits {
			if codes += len(t.splits[i].codes); codes > maxCodes {
				return nil, r.at(tooManyCodes())
			}
		}
		m.trees = append(m.trees, t)
	}
	switch {
	case r.line != "end of trees":
		return nil, r.at(problemf("", `must be "end of trees", got %s; the text is cut off or damaged`, quote(r.line)))
	case trees >= 0 && trees != len(m.trees):
		return nil, r.at(problemf("tree_sizes", "lists %d trees, got %d", trees, len(m.trees)))
	}
	if err := m.readTail(&r); err != nil {
		return nil, r.at(err)
	}
	return m, m.checkSize()
}

// lines reads a text line by line, without its empty lines.
type lines struct {
	rest   string
	line   string
	number int
}

// next goes to the next line that is not empty; it returns false at the end.
func (l *lines) next() bool {
	for l.rest != "" {
		l.line, l.rest, _ = strings.Cut(l.rest, "\n")
		l.line = strings.TrimSuffix(l.line, "\r")
		l.number++
		if l.line != "" {
			return true
		}
	}
	l.line = ""
	return false
}

// The keys that are read. A hostile text has millions of others.
var (
	headerKeys = []string{"version", "feature_names", "num_class", "num_tree_per_iteration", "max_feature_idx", "average_output", "objective", "feature_infos", "tree_sizes"}
	treeKeys   = []string{
		"num_leaves", "is_linear", "leaf_value", "leaf_count", "split_feature", "decision_type", "left_child", "right_child", "threshold", "num_cat", "cat_boundaries", "cat_threshold",
	}
)

// block reads the key=value lines of the wanted keys up to the next tree, or to the end of the trees.
func (l *lines) block(wanted []string) map[string]string {
	keys := make(map[string]string, len(wanted))
	for l.next() && !strings.HasPrefix(l.line, "Tree=") && l.line != "end of trees" {
		if key, value, _ := strings.Cut(l.line, "="); slices.Contains(wanted, key) {
			keys[key] = value
		}
	}
	return keys
}

func (l *lines) at(err error) error { return fmt.Errorf("line %d: %w", l.number, err) }

// quote shows a piece of the client's text, at most as long as a line bears.
func quote(s string) string {
	return strconv.Quote(decision.Clip(s, 40))
}

// readHeader reads up to the first tree and returns how many trees are announced,
// −1 when that is not said.
func (m *model) readHeader(r *lines) (trees int, err error) {
	if !r.next() || r.line != "tree" {
		return 0, problemf("", `must be the line "tree", with which LightGBM's model text starts, got %s`, quote(r.line))
	}
	keys := r.block(headerKeys)
	switch v := keys["version"]; v {
	case "v2", "v3", "v4":
	default:
		return 0, problemf("version", "must be v2, v3 or v4, got %s", quote(v))
	}
	if err := m.setNames(strings.SplitN(keys["feature_names"], " ", maxFeatures+1)); err != nil {
		return 0, err
	}
	for _, key := range []string{"num_class", "num_tree_per_iteration"} {
		n := 1
		if v, ok := keys[key]; ok {
			if n, err = strconv.Atoi(v); err != nil {
				return 0, problemf(key, "must be a number, got %s", quote(v))
			}
		}
		if err := setClasses(key, n); err != nil {
			return 0, err
		}
	}
	if v, ok := keys["max_feature_idx"]; ok && v != strconv.Itoa(len(m.names)-1) {
		return 0, problemf("max_feature_idx", "must be %d, one less than there are feature_names, got %s", len(m.names)-1, quote(v))
	}
	_, m.average = keys["average_output"]
	if err := m.setObjective(keys["objective"]); err != nil {
		return 0, err
	}
	if err := m.readInfos(keys["feature_infos"]); err != nil {
		return 0, err
	}
	if sizes, ok := keys["tree_sizes"]; ok {
		return countFields(sizes), nil
	}
	return -1, nil
}

func countFields(s string) (n int) {
	for range strings.FieldsSeq(s) {
		n++
	}
	return n
}

// readInfos reads feature_infos: "none", "[least:most]" or the codes "3:1:2" of
// each feature.
func (m *model) readInfos(s string) error {
	if s == "" {
		return nil
	}
	if n := 1 + strings.Count(s, " "); n != len(m.names) {
		return problemf("feature_infos", "must be %d, one per feature, got %d", len(m.names), n)
	}
	for i, text := range strings.Split(s, " ") {
		switch {
		case text == "none":
		case strings.HasPrefix(text, "["):
			least, most, _ := strings.Cut(strings.Trim(text, "[]"), ":")
			m.infos[i] = numerical(least, most)
		default:
			m.infos[i].kind = categoricalInfo
			for code := range strings.SplitSeq(text, ":") {
				n, err := strconv.Atoi(code)
				if err != nil {
					return problemf("feature_infos", "must be none, [least:most] or codes, got %s", quote(text))
				}
				m.infos[i].highest = max(m.infos[i].highest, n)
			}
		}
	}
	return nil
}

// What the lines at the end of a text begin with that say what the features are. The
// first is ours: LightGBM skips it.
const (
	columnsLine = "praetor_columns:"
	pandasLine  = "pandas_categorical:"
)

// readTail reads what follows the trees.
func (m *model) readTail(r *lines) error {
	for r.next() {
		if v, ok := strings.CutPrefix(r.line, "[categorical_feature: "); ok {
			m.readParametric(strings.TrimSuffix(v, "]"))
		}
		if v, ok := strings.CutPrefix(r.line, columnsLine); ok {
			if err := json.Unmarshal([]byte(v), &m.given); err != nil {
				return problemf(strings.TrimSuffix(columnsLine, ":"), "%v", err)
			}
		}
		if v, ok := strings.CutPrefix(r.line, pandasLine); ok {
			return m.setPandas(json.RawMessage(v))
		}
	}
	return nil
}

// readParametric reads the parameter categorical_feature where it is a list of
// indexes; other forms (names) are left to feature_infos.
func (m *model) readParametric(s string) {
	if s == "" {
		return
	}
	var features []int
	for item := range strings.SplitSeq(s, ",") {
		i, err := strconv.Atoi(item)
		if err != nil || i < 0 || i >= len(m.names) || len(features) > 0 && i <= features[len(features)-1] {
			return
		}
		features = append(features, i)
	}
	m.parametric = features
}
