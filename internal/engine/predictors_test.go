package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/training"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
)

func TestPredictors(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(400)...)
	m := n.model("m", decision.LogisticRegression)
	r, err := n.Training.Predictors(n.ctx, "t1", m.ID, training.PredictorOptions{Bins: 5})
	if err != nil {
		t.Fatal(err)
	}
	// A quarter of the outcomes is neutral and teaches nothing.
	if r.ModelID != m.ID || r.SampleCount != 300 || r.Positives != 100 || r.SampledFraction != 1 || len(r.Predictors) == 0 {
		t.Errorf("Predictors() = %+v of %d predictors", r.Report, len(r.Predictors))
	}
	for _, p := range r.Predictors {
		if p.PSI != nil || len(p.Bins) > 6 {
			t.Errorf("%s: PSI %v before any training, %d bins", p.Field, p.PSI, len(p.Bins))
		}
	}
	_, err = n.Training.Predictors(n.ctx, "t1", m.ID, training.PredictorOptions{Bins: 1000})
	wantError(t, "Predictors() with 1000 bins", err, decision.KindBadRequest, "bins")
	_, err = n.Training.Predictors(n.ctx, "t2", m.ID, training.PredictorOptions{})
	wantError(t, "Predictors() of another tenant", err, decision.KindNotFound, "")

}

// A sample is a share of the rows, spread over the entries and the same in every
// scan.
func TestSampledRows(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	for range 20 {
		n.record(mixed(500)...)
	}
	spec := learn.Spec{Type: decision.LogisticRegression}
	mr, err := n.Machine.Directory.Find("t1", n.model("m", decision.LogisticRegression).ID)
	if err != nil {
		t.Fatal(err)
	}
	src := &training.SampledSource{Source: core.Source{Machine: n.Machine, Ordinal: mr.Ordinal, ModelID: mr.ID, Spec: &spec, Through: n.AppliedIndex()}, Fraction: 0.1}
	scan := func() (ids []string, entries map[uint64]int) {
		entries = map[uint64]int{}
		if err := src.Scan(n.ctx, func(ex *learn.Example) error {
			ids = append(ids, fmt.Sprint(ex.ID))
			entries[ex.ID.Index]++
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return ids, entries
	}
	ids, entries := scan()
	again, _ := scan()
	// 7500 labelled rows; the standard deviation of the count is 26.
	if len(ids) < 620 || len(ids) > 880 || len(entries) != 20 || fmt.Sprint(ids) != fmt.Sprint(again) {
		t.Errorf("a tenth of 7500 rows has %d, of %d entries, the second time %d", len(ids), len(entries), len(again))
	}
}

// After a restore the inputs are compared with the rows of the training that came back. Those of a
// later one may be what was wrong.
func TestDriftIsAgainstTheRestoredTraining(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.LogisticRegression)
	trainedAt := func() decision.Time {
		t.Helper()
		r, err := n.Training.Predictors(n.ctx, "t1", m.ID, training.PredictorOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return r.TrainedAt
	}
	at := map[uint64]decision.Time{}
	for _, version := range []uint64{2, 3} {
		n.record(mixed(300)...)
		n.train(m.ID)
		at[version] = trainedAt()
	}
	restore := func(version, training uint64) {
		t.Helper()
		if _, _, err := n.Registry.RestoreVersion(n.ctx, n.w(), m.ID, version); err != nil {
			t.Fatal(err)
		}
		if got := trainedAt(); got != at[training] || got == 0 {
			t.Errorf("with version %d restored, the rows are those up to %d, want %d", version, got, at[training])
		}
	}
	restore(2, 2)
	restore(3, 3)
	restore(4, 2) // which was a restore itself

	if _, _, err := n.Registry.ResetLearning(n.ctx, n.w(), m.ID); err != nil || trainedAt() != 0 {
		t.Fatalf("ResetLearning() = %v, trained at %d, want never", err, trainedAt())
	}
	restore(2, 2)
	named := outcome("accept", "c", "o")
	named.ModelID = m.ID
	n.record(named)
	n.Monitoring.MeasureDrifts(n.ctx, now())
	if n.monitoring(m.ID).PredictorsAt == 0 {
		t.Error("the inputs of a model that was reset and restored are not measured")
	}
}

func TestATrainingWarnsOfLateSilence(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(300)...)
	f := func(key string, kind decision.ModelType, adaptive, silence string, want bool) {
		t.Helper()
		m := n.model(key, kind, "learningConfig", fmt.Sprintf(`{"adaptive":%q,"reward":{"silence":%q}}`, adaptive, silence))
		n.train(m.ID)
		mr, err := n.Machine.Directory.Find("t1", m.ID)
		if err != nil {
			t.Fatal(err)
		}
		if metrics := string(mr.Record().Metrics); strings.Contains(metrics, "silence only after") != want {
			t.Errorf("%s, %s, silence %s: metrics %s, want a warning: %v", kind, adaptive, silence, metrics, want)
		}
	}
	f("new", decision.LogisticRegression, "blend", "negative", false)
	n.applyAtLevel(12)
	f("a", decision.LogisticRegression, "blend", "negative", true)
	f("b", decision.LogisticRegression, "blend", "ignore", false)
	f("c", decision.LogisticRegression, "off", "negative", false)
	f("d", decision.OnlineLearner, "blend", "negative", true)
}

func TestAnInputThatNamesReturningCustomersPredictsNothing(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	all := make([]machine.OutcomeInput, 900)
	for i := range all {
		customer := fmt.Sprint("c", i%60)
		all[i] = outcome([...]string{"click", "dismiss"}[i%2], customer, "o")
		all[i].Attributes = decision.Row{{Name: "street", Kind: decision.Text, Text: customer}}
	}
	n.record(all...)
	r, err := n.Training.Predictors(n.ctx, "t1", n.model("m", decision.LogisticRegression).ID, training.PredictorOptions{})
	if err != nil || r.Predictors[0].AUC > 0.6 {
		t.Errorf("got %+v, %v, want an AUC near 0.5", r.Predictors, err)
	}
}
