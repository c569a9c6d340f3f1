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

func TestResultsWarnOfAWinnerThatIsNotShownToBeBest(t *testing.T) {
	for want, winner := range map[string]api.Winner{
		"variant 3, best with a chance of 0.480. It is NOT SHOWN": {Number: 3, ProbBest: 0.48, Warning: true},
		"variant 2 is behind variant 1: 0.1000 against 0.2000": {Number: 2, Warning: true, Days: &api.WinnerDaysWarning{
			Leader: api.RatesOfDays{Number: 2, Rate: 0.1}, Rival: api.RatesOfDays{Number: 1, Rate: 0.2},
		}},
		"it has 2.50 exposures and brings 0.1500; variant 1 has 1.30 and brings 0.1000": {Number: 1, Warning: true, Visits: &api.WinnerVisitsWarning{
			Leader: api.PerVisitor{Number: 1, Exposures: 1.3, Reward: 0.1}, Rival: api.PerVisitor{Number: 2, Exposures: 2.5, Reward: 0.15},
		}},
		"the rewards of variant 2 take longer":      {Number: 1, Warning: true, Reason: api.WinnerDelays, Slower: 2},
		"it is provisional, as most exposures":      {Number: 1, Warning: true, Reason: api.WinnerProvisional},
		`by the context factor "device"`:            {Number: 1, Warning: true, Reason: api.WinnerConfounded, Confounder: "device"},
		"variant 2 for device=phone":                {Contexts: []api.ContextWinner{{Context: map[string]any{"device": "phone"}, Number: 2}}},
		"by context, best with a chance of 0.995\n": {ProbBest: 0.995},
	} {
		var out strings.Builder
		err := printOptimizationResults(&out, &api.Optimization{}, &api.OptimizationResults{Winner: &winner})
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("got %q, %v, want %q", out.String(), err, want)
		}
	}
}

func TestResultsWarnOfAnUnknownContextFactor(t *testing.T) {
	var out strings.Builder
	err := printOptimizationResults(&out, &api.Optimization{}, &api.OptimizationResults{UnknownFactors: []string{"device"}})
	if want := `"device" is UNKNOWN`; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("got %q, %v, want %q", out.String(), err, want)
	}
}
