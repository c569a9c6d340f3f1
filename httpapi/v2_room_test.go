package httpapi

import (
	"fmt"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/optimization"
)

func TestTheRewardOfAVisitorWithManyEventsCounts(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	exposure := fmt.Sprintf(`{"anonymous_id":"v","optimization_id":%q,"variant":{"headline":"short","badge":false}}`, o.ID)
	a.ingested("exposures", slices.Repeat([]string{exposure}, optimization.MaxEventsOfVisitor))
	a.ingested("rewards", []string{`{"anonymous_id":"v","name":"signup"}`})
	var r api.OptimizationResults
	a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").into(t, &r)
	if v := r.Variants[0]; v.Exposures != optimization.MaxEventsOfVisitor-1 || v.Conversions != 1 {
		t.Errorf("got %v conversions of %d exposures, want 1 of %d", v.Conversions, v.Exposures, optimization.MaxEventsOfVisitor-1)
	}
}
