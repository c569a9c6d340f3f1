package main

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

func TestResultsOfAnOptimizationNameItsReward(t *testing.T) {
	for kind, want := range map[string]string{"bool": "EXPOSURES CONVERSIONS RATE", "numeric": "EXPOSURES SUM MEAN"} {
		var out strings.Builder
		var o api.Optimization
		o.TrainingDataConfig.Reward.Type = kind
		err := printOptimizationResults(&out, &o, &api.OptimizationResults{})
		if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, %v, want %q", kind, got, err, want)
		}
	}
}
