package catalogue

import (
	"encoding/json"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestWhatReplacesAModel(t *testing.T) {
	for _, c := range []struct {
		kind               decision.ModelType
		was, config, state string
		want               bool
	}{
		{decision.Bayesian, `{}`, "", `{}`, true},
		{decision.Bayesian, `{}`, `{"calibrate":false}`, `null`, false},
		{decision.Scorecard, `{"rules":[{"points":1,"field":"a"}]}`, `{"rules":[{"points":2,"field":"a"}]}`, "", true},
		{decision.Scorecard, `{"rules":[{"points":1,"field":"a"}]}`, `{"rules": [{"field": "a", "points": 1.0}]}`, "", false},
		{decision.Scorecard, `{"baseScore":1}`, "", `{}`, false},
		{decision.ExternalEndpoint, `{"endpoint":"a"}`, `{"endpoint":"b"}`, "", true},
		{decision.ExternalEndpoint, `{"endpoint":"a"}`, `{"endpoint":"a","auth":{"token":"new"},"timeoutMs":9}`, "", false},
	} {
		f := ModelFields{Config: json.RawMessage(c.config), ModelState: json.RawMessage(c.state)}
		if got := f.replaces(&Model{ModelType: c.kind, Config: json.RawMessage(c.was)}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAReplacementIsStoredFromItsLevel(t *testing.T) {
	for level, want := range map[uint8]decision.Time{levelReplaced - 1: 0, levelReplaced: 5} {
		c := New()
		c.SetSettings(Settings{Level: level})
		newTenant(t, c, "t")
		newModel(t, c, "t", "m")
		if _, err := c.UpdateModel("t", "m", &ModelFields{ModelState: emptyObject}, "me", false, 5); err != nil {
			t.Fatal(err)
		}
		stored, err := c.Capture().encoded()
		if err == nil {
			c, err = Restore(stored)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := c.AllModels()[0].ResetAt(); got != want {
			t.Errorf("level %d: got %d, want %d", level, got, want)
		}
	}
}

func TestAnUploadDropsTheMetricsOfATraining(t *testing.T) {
	const trained, own = `{"auc":0.7,"evaluation":"holdout"}`, `{"auc":0.6}`
	for _, tc := range []struct {
		level           uint8
		had, sent, want string
	}{
		{levelStaleMetrics, trained, "", "{}"}, {levelStaleMetrics, trained, own, own}, {levelStaleMetrics, own, "", own}, {levelStaleMetrics - 1, trained, "", trained},
	} {
		c := New()
		c.SetSettings(Settings{Level: tc.level})
		newTenant(t, c, "t")
		newModel(t, c, "t", "m")
		if _, err := c.InstallTraining("t", "m", c.AllModels()[0].Revision, json.RawMessage(tc.had), 100, 4); err != nil {
			t.Fatal(err)
		}
		f := ModelFields{ModelState: emptyObject}
		if tc.sent != "" {
			f.Metrics = json.RawMessage(tc.sent)
		}
		if m, err := c.UpdateModel("t", "m", &f, "me", false, 5); err != nil || string(m.Metrics) != tc.want || m.Untrained() != (tc.want == "{}") {
			t.Errorf("%+v: got %+v, %v", tc, m, err)
		}
	}
}
