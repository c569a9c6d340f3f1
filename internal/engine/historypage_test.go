package engine

import (
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
)

func TestAPageOfLargeOutcomesIsShort(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	for range 5 {
		o := outcome("accept", "c", "o")
		o.Attributes = decision.Row{{Name: "a", Kind: decision.Text, Text: strings.Repeat("x", 1<<20)}}
		n.record(o)
	}
	for _, filter := range []outcomes.HistoryFilter{{}, {CustomerID: "c"}} {
		var sizes []int
		for page := (core.List[decision.Outcome]{HasMore: true}); page.HasMore; sizes = append(sizes, len(page.Items)) {
			page = must(n.Outcomes.Interactions(n.ctx, n.tenant, filter, core.Page{Limit: 100, Cursor: page.Cursor}))
		}
		if !slices.Equal(sizes, []int{2, 2, 1}) {
			t.Errorf("%+v: got pages of %v, want 2, 2 and 1", filter, sizes)
		}
	}
}
