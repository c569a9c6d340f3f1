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

// Where rewards are rare, a variant can lead because little is known of it.
func TestResultsWarnOfALeaderWithoutARewardOfItsOwn(t *testing.T) {
	check := func(name string, leader api.VariantFigures, want bool) {
		t.Helper()
		leader.Number, leader.Variant = 3, []byte(`{"h":"c"}`)
		other := api.VariantFigures{Number: 2, Variant: []byte(`{"h":"b"}`), Exposures: 5893, Conversions: 27, Weight: 0.9 * leader.Weight}
		var out strings.Builder
		err := printOptimizationResults(&out, &api.Optimization{}, &api.OptimizationResults{Variants: []api.VariantFigures{other, leader}})
		if got := strings.Contains(out.String(), "variant 3 leads WITHOUT A REWARD"); err != nil || got != want {
			t.Errorf("%s: got %q, %v, want a warning: %v", name, out.String(), err, want)
		}
	}
	rate := 0.007
	trained := api.VariantFigures{Exposures: 138, Weight: 0.52, Mean: &rate, Lower: &rate, Upper: &rate}
	check("no reward", trained, true)
	trained.Conversions = 1
	check("a reward", trained, false)
	check("not trained", api.VariantFigures{Exposures: 138, Weight: 0.5}, false)
}
