package boosted

import (
	"slices"
	"strings"
	"testing"
)

func TestNamesThatCollideStayShort(t *testing.T) {
	names := featureNames(slices.Repeat([]Column{{Name: "a b"}}, 1000))
	if size, distinct := len(strings.Join(names, "")), len(slices.Compact(slices.Sorted(slices.Values(names)))); size > 8000 || distinct != 1000 {
		t.Errorf("got %d different names with %d bytes, want 1000 with at most 8000", distinct, size)
	}
}

func TestModelsShareTheirRatios(t *testing.T) {
	if a, b := ratiosUpTo(10), ratiosUpTo(maxDepth); len(a) != 11 || &a[10][0] != &b[10][0] {
		t.Error("each model has its own")
	}
}

func TestTooManyCategoriesAreRefusedBeforeTheyTakeMemory(t *testing.T) {
	block := map[string]string{"num_cat": "1", "cat_boundaries": "0 200000", "cat_threshold": strings.Repeat(" 4294967295", 200_000)[1:]}
	if _, err := readSets(block); err == nil || !strings.Contains(err.Error(), "categories in its splits") {
		t.Errorf("got %v, want too many categories", err)
	}
}
