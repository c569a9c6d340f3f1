package httpapi

import (
	"fmt"
	"strings"
	"testing"
)

func TestRankingsWithLargeCrossedArraysAreRefused(t *testing.T) {
	a := startAPI(t)
	list := func(n int, format string) string {
		items := make([]string, n)
		for i := range items {
			items[i] = fmt.Sprintf(format, i)
		}
		return "[" + strings.Join(items, ",") + "]"
	}
	id := a.create(`{"key":"m","name":"m","modelType":"online_learner","config":{"crosses":` + list(100, `["a","b%d"]`) + `}}`)
	for members, status := range map[int]int{5: 200, 240: 413} {
		a.must(status, post, "/api/v1/algorithm-models/"+id+"/score-offer-set", a.editor,
			fmt.Sprintf(`{"customerAttributes":{"a":%s,"b0":%[1]s},"offers":%s}`, list(members, `"v%d"`), list(200, `{"id":"o%d"}`)))
	}
}
