package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

func TestResultsNameRateAndValueWhereTheyDisagree(t *testing.T) {
	more, less := api.Anytime{Lower: 1, Upper: 2, Conclusive: true}, api.Anytime{Lower: -2, Upper: -1, Conclusive: true}
	for want, c := range map[string]struct{ rate, value api.Anytime }{
		"better":                         {more, more},
		"worse":                          {less, less},
		"lower rate, earns more":         {less, more},
		"higher rate, earns less":        {more, less},
		"higher rate, value not decided": {rate: more},
		"rate not decided, earns less":   {value: less},
	} {
		var out strings.Builder
		v := api.VariantResult{Variant: "next", Anytime: c.rate, Value: &api.VariantValue{Mean: 7.74, Anytime: &c.value}}
		err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: []api.VariantResult{v}})
		if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.Contains(got, want+" 7.7400") {
			t.Errorf("got %q, %v, want the verdict %q and the mean", got, err, want)
		}
	}
}

func TestResultsWarnOfLateAnswers(t *testing.T) {
	var out strings.Builder
	v := api.VariantResult{Variant: "next", Late: &api.LateAnswers{Positives: 85, Value: 3180, Rate: 0.1, Mean: 3.79, Warning: true}}
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: []api.VariantResult{v}})
	for _, want := range []string{"late answers could change it", "next 85 3180.00 0.1000 3.7900", "COULD CHANGE the verdict"} {
		if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.Contains(got, want) {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
}

func TestResultsSayWhatHoldsAPromotionBack(t *testing.T) {
	var out strings.Builder
	v := api.VariantResult{Variant: "next", HeldBack: []api.PromotionHold{{Reason: "auc", Message: "its AUC must be higher"}}}
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: []api.VariantResult{v}})
	if want := "not promoted next: its AUC must be higher"; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("got %q, %v, want %q", out.String(), err, want)
	}
}

func TestResultsNameThePromotedModel(t *testing.T) {
	var out strings.Builder
	var x api.Experiment
	if err := json.Unmarshal([]byte(`{"promotion":{"modelId":"next","promoted":true}}`), &x); err != nil {
		t.Fatal(err)
	}
	if err := printResults(&out, &x, &api.ExperimentResults{}); err != nil || !strings.Contains(out.String(), "promoted     next") {
		t.Errorf("got %q, %v, want the promoted model", out.String(), err)
	}
}

func TestResultsSayWhatWasLeftOut(t *testing.T) {
	var out strings.Builder
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: []api.VariantResult{{Excess: 221}, {Excess: 402}}})
	if want := "623 outcomes of customers who answer far more often"; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("got %q, %v, want %q", out.String(), err, want)
	}
}

func TestResultsNameTheDaysInDoubt(t *testing.T) {
	var out strings.Builder
	w := api.DaysWarning{Reason: api.DaysFell, From: 1, To: 2, Rival: api.DaysOfVariant{Variant: "__champion__", OtherRate: 0.3}}
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: []api.VariantResult{{Variant: "next", DaysWarning: &w}}})
	for _, want := range []string{"its days put it in doubt", "from 1970-01-02 to 1970-01-03 __champion__ has a rate of 0.0000, and 0.3000 on its other days"} {
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("got %q, %v, want %q", out.String(), err, want)
		}
	}
}

func TestResultsWithoutSamplesSayWhatCounts(t *testing.T) {
	for _, c := range []struct {
		status string
		second api.VariantResult
		want   bool
	}{
		{"active", api.VariantResult{}, true},
		{"active", api.VariantResult{Samples: 1}, false},
		{"active", api.VariantResult{Open: 1}, false},
		{"paused", api.VariantResult{}, false},
	} {
		var out strings.Builder
		err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Status: c.status, Variants: []api.VariantResult{{}, c.second}})
		if err != nil || strings.Contains(out.String(), "/assignment first") != c.want {
			t.Errorf("%s: got %q, %v, want the hint: %v", c.status, out.String(), err, c.want)
		}
	}
}

func TestResultsNameDegradedDecisions(t *testing.T) {
	var out strings.Builder
	variants := []api.VariantResult{{Variant: "__champion__", Endpoint: &api.EndpointDecisions{Decisions: 1000, Degraded: 703}}, {Variant: "next", DegradedWarning: true}}
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: variants})
	for _, want := range []string{"__champion__: 703 of 1000 decisions (70.3 %)", "degraded decisions put it in doubt"} {
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("got %q, %v, want %q", out.String(), err, want)
		}
	}
}

func TestResultsWarnOfSharedLearning(t *testing.T) {
	var out strings.Builder
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: []api.VariantResult{{Variant: "next", SharedLearning: "the remedy"}}})
	if want := "next: the remedy"; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("got %q, %v, want %q", out.String(), err, want)
	}
}

// An external_endpoint gives no shadow scores, so nothing can be compared with it.
func TestResultsShowNoFiguresOfMissingShadowScores(t *testing.T) {
	var out strings.Builder
	models := []api.ShadowModel{{Variant: "__champion__"}, {Variant: "next", Samples: 9, Mean: 0.2, StdDev: 0.1}}
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Shadow: api.ShadowResults{Models: models}})
	if got, want := strings.Join(strings.Fields(out.String()), " "), "__champion__ 0 – – – – – next 9 0.2000 0.1000 – – –"; err != nil || !strings.Contains(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestResultsShowUncountedValues(t *testing.T) {
	var out strings.Builder
	v := api.VariantResult{Variant: "next", Value: &api.VariantValue{Uncounted: &api.UncountedValues{Sum: -300, Mean: 7.5, Warning: true}}}
	err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Variants: []api.VariantResult{v}})
	for _, want := range []string{"uncounted values put its value in doubt", "next -300.00 7.5000"} {
		if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.Contains(got, want) {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
}

func TestResultsOfAnEndedExperimentPromiseNoMore(t *testing.T) {
	for _, c := range []struct {
		status string
		open   uint64
		want   string
	}{
		{"active", 0, "no difference yet"},
		{"completed", 0, "no difference shown"},
		{"archived", 0, "no difference shown"},
		{"active", 3, "learningConfig.reward.window"},
	} {
		var out strings.Builder
		err := printResults(&out, &api.Experiment{}, &api.ExperimentResults{Status: c.status, Variants: []api.VariantResult{{Open: c.open}}})
		if err != nil || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s with %d open: got %q, %v, want %q", c.status, c.open, out.String(), err, c.want)
		}
	}
}
