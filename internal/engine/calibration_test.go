package engine

import (
	"math"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// A node that starts again has forgotten the scores that it served. A model that says 0.1 where
// that is true is calibrated all the same, also where some of the customers return.
func TestCalibrationAfterARestart(t *testing.T) {
	n := fresh(t, quick)
	m := n.model("m", decision.LogisticRegression, "modelState", `{"bias":-2.1972,"weights":{"x":1}}`, "learningConfig", `{"reward":{"silence":"negative"}}`)
	n.everyTenthAccepts(m.ID, 1600, now())
	n = n.restart(t)
	n.everyTenthAccepts(m.ID, 300, now()+2000)
	later := now() + 2*learn.DefaultRewardWindow
	n.Outcomes.RecordSilence(n.ctx, later)
	n.Monitoring.Scores.Replicate(n.ctx, later)
	bins := must(n.Monitoring.Report(n.tenant, m.ID, 7, later)).Total.Calibration
	if len(bins) != 1 || math.Abs(bins[0].Rate-0.1) > 0.005 {
		t.Errorf("the calibration is %+v, want one bin with the rate 0.1", bins)
	}
}
