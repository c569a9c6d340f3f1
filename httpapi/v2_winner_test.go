package httpapi

import (
	"fmt"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

func TestCompletingWarnsOfAWinnerThatIsNotShownToBeBest(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	path, visitors := "/api/v2/optimizations/"+o.ID, 0
	show := func(variant string, n, hits int) {
		exposures, rewards := seen(o.ID, variant, visitors, n, hits, func(i int) string { return fmt.Sprint("v", i) })
		visitors += n
		a.ingested("exposures", exposures)
		a.ingested("rewards", rewards)
	}
	check := func(number int, warning bool) {
		t.Helper()
		a.must(200, post, "/api/v2/models/"+o.ModelID+"/train", a.editor, "{}")
		var results, completed, live struct{ Winner *api.Winner }
		a.must(200, get, path+"/results", a.viewer, "").into(t, &results)
		a.must(200, "PATCH", path, a.editor, `{"status":"completed"}`).into(t, &completed)
		for _, w := range []*api.Winner{results.Winner, completed.Winner} {
			if w == nil || w.Number != number || w.Warning != warning {
				t.Errorf("got %v, want variant %d, with a warning: %v", w, number, warning)
			}
		}
		if got := a.serves(o.ID, a.viewer, "new", `,"dry_run":true`).Number; got != number {
			t.Errorf("got variant %d served, want %d", got, number)
		}
		if a.must(200, "PATCH", path, a.editor, `{"status":"live"}`).into(t, &live); live.Winner != nil {
			t.Errorf("live: got the winner %v", live.Winner)
		}
	}
	show(`{"headline":"short","badge":false}`, 200, 1)
	show(`{"headline":"short","badge":true}`, 200, 3)
	show(`{"headline":"long","badge":false}`, 20, 0)
	show(`{"headline":"long","badge":true}`, 20, 0)
	check(2, true)
	show(`{"headline":"long","badge":true}`, 100, 70)
	check(4, false)
}
