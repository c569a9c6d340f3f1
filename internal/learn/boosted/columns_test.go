package boosted

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// LightGBM's file does not say which columns pandas_categorical is about.
func TestCategoriesThatFitAnotherFeatureBetter(t *testing.T) {
	const lists = `[["A","B","C","D","E","F"]]`
	for _, c := range []struct {
		name         string
		least, most  float64 // of the number
		highest      int     // of the codes
		columns      string
		wantsColumns bool
	}{
		{name: "the number has the codes", most: 5, highest: 3, wantsColumns: true},
		{name: "columns are given", most: 5, highest: 3, columns: `[{"name":"band"},{"name":"region"}]`},
		{name: "both fit", most: 5, highest: 5},
		{name: "a flag, and a rare last category", most: 1, highest: 4},
		{name: "a number from 1", least: 1, most: 5, highest: 3},
		{name: "a number with decimals", most: 5.5, highest: 3},
	} {
		text, _ := json.Marshal(fmt.Sprintf("tree\nversion=v4\nnum_class=1\nnum_tree_per_iteration=1\nmax_feature_idx=1\nobjective=binary sigmoid:1\n"+
			"feature_names=band region\nfeature_infos=[%v:%v] -1:0:%d\n\nTree=0\nnum_leaves=1\nnum_cat=0\nleaf_value=1\n\nend of trees\n\npandas_categorical:%s\n", c.least, c.most, c.highest, lists))
		dump := fmt.Sprintf(`"feature_names":["band","region"],"pandas_categorical":%s,"tree_info":[{"tree_structure":{"leaf_value":1}}],`+
			`"feature_infos":{"band":{"min_value":%v,"max_value":%v,"values":[]},"region":{"values":[-1,0,%d]}}`, lists, c.least, c.most, c.highest)
		for _, members := range []string{`"model":` + string(text), dump} {
			if c.columns != "" {
				members += `,"columns":` + c.columns
			}
			state := json.RawMessage("{" + members + "}")
			var p decision.Problems
			if readState(state, &p); p.Err() != nil { // stored models go on
				t.Fatalf("%s: %v", c.name, p.Err())
			}
			err := CheckCategories(state)
			if (err != nil) != c.wantsColumns || err != nil && !strings.Contains(err.Error(), `"band"`) {
				t.Errorf("%s, %.12s: got %v, want an error: %v", c.name, members, err, c.wantsColumns)
			}
		}
	}
}
