package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestResultsReportRewardsBeforeTheirExposures(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	exposures, rewards := seen(o.ID, `{"headline":"short","badge":false}`, 0, 30, 20, func(i int) string { return fmt.Sprint("v", i) })
	at, _ := time.Parse(time.RFC3339, longAgo)
	for i := range rewards {
		rewards[i] = strings.Replace(rewards[i], longAgo, at.Add(-time.Second).Format(time.RFC3339), 1)
	}
	a.ingested("exposures", exposures)
	a.ingested("rewards", rewards)
	got := a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").body
	if want := `"early_rewards":{"count":20,"warning":true}`; !strings.Contains(string(got), want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
