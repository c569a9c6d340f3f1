package engine

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/engine/training"
	"github.com/praetor-engine/praetor/internal/machine"
)

func TestScheduledModelsAreTrained(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(120)...)
	m := n.model("m", decision.LogisticRegression, "learningConfig", `{"learnMode":"scheduled","learnSchedule":"*/10 * * * *"}`)
	n.model("manual", decision.LogisticRegression)
	paused := n.model("paused", decision.LogisticRegression, "learningConfig", `{"learnMode":"scheduled"}`, "status", `"paused"`)
	r := training.NewRetrainer(n.Engine.Training)
	trainings := func() []api.Job {
		l, err := n.Jobs.List(n.ctx, "t1", core.Page{Limit: 100})
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range l.Items {
			n.ended(j.ID)
		}
		return l.Items
	}
	created := time.UnixMilli(int64(m.UpdatedAt)).UTC()
	next := created.Truncate(10 * time.Minute).Add(10 * time.Minute)

	r.Look(n.ctx, next.Add(-time.Millisecond))
	if got := trainings(); len(got) != 0 {
		t.Fatalf("before its time there are %d trainings", len(got))
	}
	r.Look(n.ctx, next)
	r.Look(n.ctx, next.Add(time.Second)) // once for one time
	got := trainings()
	if len(got) != 1 || got[0].ModelID != m.ID || got[0].Trigger != jobs.TriggerSchedule {
		t.Fatalf("jobs = %+v, want one of the schedule for %s", got, m.ID)
	}
	if v := n.get(m.ID).Version; v != 2 {
		t.Errorf("version = %d, want 2", v)
	}
	r.Look(n.ctx, next.Add(10*time.Minute))
	if got := trainings(); len(got) != 2 {
		t.Errorf("%d jobs after two times, want 2", len(got))
	}
	if v := n.get(paused.ID).Version; v != 1 {
		t.Errorf("the paused model has version %d, want 1", v)
	}
}

// A training that cannot start is not tried again before the next time.
func TestAScheduledTrainingMayFail(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.LogisticRegression, "learningConfig", `{"learnMode":"scheduled","learnSchedule":"@hourly"}`)
	r := training.NewRetrainer(n.Engine.Training)
	next := time.UnixMilli(int64(m.UpdatedAt)).UTC().Truncate(time.Hour).Add(time.Hour)
	r.Look(n.ctx, next)
	if got := r.Tried[m.ID]; !got.Equal(next) {
		t.Errorf("tried at %v, want %v", got, next)
	}
	if r.Due(record(n, m.ID), next.Add(time.Minute)) {
		t.Error("due again a minute later")
	}
	if !r.Due(record(n, m.ID), next.Add(time.Hour)) {
		t.Error("not due an hour later")
	}
	if s := n.Stats(); s.TrainingsFailed != 0 || s.TrainingsSkipped != 1 {
		t.Errorf("got %d failed and %d skipped trainings, want one skipped", s.TrainingsFailed, s.TrainingsSkipped)
	}
}

// Nobody waits for a scheduled training, so the log says that it failed.
func TestAFailedScheduledTrainingIsLogged(t *testing.T) {
	t.Parallel()
	var warned atomic.Bool
	n := openWithLog(t, t.TempDir(), zerolog.New(io.Discard).Hook(zerolog.HookFunc(func(_ *zerolog.Event, level zerolog.Level, message string) {
		if level == zerolog.WarnLevel && message == "a training failed; the model stays as it was" {
			warned.Store(true)
		}
	})))
	until(t, n.ctx, func() bool { return n.Ready() == nil })
	n.newTenant("t1")
	n.record(mixed(120)...)
	m := n.model("m", decision.GradientBoosted, "learningConfig", `{"learnMode":"scheduled"}`) // there is no ML worker
	training.NewRetrainer(n.Engine.Training).Look(n.ctx, time.UnixMilli(int64(m.UpdatedAt)).Add(25*time.Hour))
	l, err := n.Jobs.List(n.ctx, "t1", core.Page{Limit: 100})
	if err != nil || len(l.Items) == 0 {
		t.Fatalf("List() = %+v, %v, want a job", l, err)
	}
	if j := n.ended(l.Items[0].ID); j.Status != jobs.JobFailed || !warned.Load() {
		t.Errorf("the job is %s, logged: %v; want a failure with a warning", j.Status, warned.Load())
	}
	if _, _, err := n.Training.Train(n.ctx, n.w(), m.ID); err == nil {
		t.Fatal("a training without an ML worker succeeded")
	}
	if s := n.Stats(); s.TrainingsFailed != 1 || s.TrainingsSkipped != 0 {
		t.Errorf("got %d failed and %d skipped trainings, want the scheduled one as failed", s.TrainingsFailed, s.TrainingsSkipped)
	}
}

func TestLearnModesAreChecked(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	for config, path := range map[string]string{
		`{"learnMode":"weekly"}`:                           "learningConfig.learnMode",
		`{"learnMode":"scheduled","learnSchedule":"soon"}`: "learningConfig.learnSchedule",
		`{"learnMode":7}`:                                  "learningConfig.learnMode",
	} {
		_, _, err := n.Registry.CreateModel(n.ctx, n.w(), fields(t, "k", decision.LogisticRegression, "learningConfig", config))
		wantError(t, "CreateModel() with "+config, err, decision.KindBadRequest, path)
	}
}

func record(n *node, id string) *catalogue.ModelRecord {
	mr, err := n.Machine.Directory.Find(n.tenant, id)
	if err != nil {
		n.t.Fatal(err)
	}
	return mr.Record()
}

// The history knows less than the imported state: its weights are of inputs that decide the outcomes,
// but each value is too rare to be learned.
func TestAScheduleLeavesABetterImportedState(t *testing.T) {
	t.Parallel()
	for _, rows := range []int{120, 600} {
		n := fresh(t)
		var all []machine.OutcomeInput
		weights := map[string]int{}
		for i := range rows {
			o := outcome([...]string{"click", "dismiss"}[i%2], fmt.Sprint("c", i), "o")
			o.Attributes = decision.Row{{Name: "shop", Kind: decision.Text, Text: fmt.Sprint("s", i)}}
			all, weights[fmt.Sprint("shop=s", i)] = append(all, o), 1-2*(i%2)
		}
		n.record(all...)
		state, _ := json.Marshal(map[string]any{"bias": 0, "weights": weights})
		m := n.model("m", decision.LogisticRegression, "learningConfig", `{"learnMode":"scheduled"}`, "modelState", string(state))
		training.NewRetrainer(n.Engine.Training).Look(n.ctx, time.UnixMilli(int64(m.UpdatedAt)).Add(25*time.Hour))
		l, err := n.Jobs.List(n.ctx, "t1", core.Page{Limit: 100})
		if err != nil || len(l.Items) == 0 {
			t.Fatalf("List() = %+v, %v, want a job", l, err)
		}
		if j := n.ended(l.Items[0].ID); j.Status != jobs.JobFailed || n.get(m.ID).Version != 1 {
			t.Errorf("%d rows: the job is %s and the model has version %d, want the imported state", rows, j.Status, n.get(m.ID).Version)
		}
		if _, _, err := n.Training.Train(n.ctx, n.w(), m.ID); err != nil || !strings.Contains(string(n.get(m.ID).Metrics), "replaced an imported state") {
			t.Errorf("%d rows: a training by hand gave %v and %s, want a warning", rows, err, n.get(m.ID).Metrics)
		}
	}
}

func TestAScheduleAddsNoLeakToAnImportedState(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	var all []machine.OutcomeInput
	for i := range 600 {
		o := outcome([...]string{"click", "dismiss"}[i%2], fmt.Sprint("c", i), "o")
		o.Attributes = decision.Row{{Name: "duration", Kind: decision.Number, Num: float64(i % 2)}, {Name: "x", Kind: decision.Number, Num: float64(i % 7)}}
		all = append(all, o)
	}
	n.record(all...)
	m := n.model("m", decision.LogisticRegression, "learningConfig", `{"learnMode":"scheduled"}`, "modelState", `{"weights":{"x":1}}`)
	training.NewRetrainer(n.Engine.Training).Look(n.ctx, time.UnixMilli(int64(m.UpdatedAt)).Add(25*time.Hour))
	l, _ := n.Jobs.List(n.ctx, "t1", core.Page{Limit: 1})
	if j := n.ended(l.Items[0].ID); j.Error == nil || !strings.Contains(j.Error.Message, `["duration"]`) {
		t.Errorf("got %+v, want a failure that names the input", j)
	}
}

// A state's own choices do not show how customers answer the other offers, whatever the AUC on them.
func TestATrainingOnTheChoicesOfAnImportedStateWarns(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	const state = `{"bias":0,"weights":{"x":1}}`
	warns := func(id string) bool {
		n.train(id)
		return strings.Contains(string(n.get(id).Metrics), "without exploring")
	}
	decided := func(by string, rows int) {
		all := mixed(rows)
		for i := range all {
			all[i].ModelID = by
		}
		n.record(all...)
	}
	m := n.model("m", decision.LogisticRegression, "family", `"f"`, "modelState", state)
	decided(m.ID, 1000)
	if !warns(m.ID) || warns(m.ID) {
		t.Error("want a warning of the first training, and none of the second")
	}
	if _, _, err := n.Registry.RestoreVersion(n.ctx, n.w(), m.ID, 1); err != nil || !warns(m.ID) {
		t.Errorf("RestoreVersion() = %v; want a warning again after the imported state is back", err)
	}
	if warns(n.model("card", decision.Scorecard, "family", `"f"`, "config", `{"rules":[{"field":"x","operator":"gt","value":1,"points":10}]}`).ID) {
		t.Error("a warning of a scorecard, whose training only measures it")
	}
	decided(n.model("bandit", decision.ContextualBandit, "family", `"f"`).ID, 400)
	if warns(n.model("other", decision.LogisticRegression, "family", `"f"`, "modelState", state).ID) {
		t.Error("a warning, though many rows are of a model that explores")
	}
}

// Figures that were measured on the training's own rows are too good. They keep no other model out.
func TestTheGuardIgnoresAChampionsInSampleFigures(t *testing.T) {
	t.Parallel()
	for evaluation, refused := range map[string]bool{"holdout": true, "in_sample": false} {
		n := fresh(t)
		champion, challenger := n.rivals()
		for m, metrics := range map[*catalogue.Model]string{champion: `{"auc":0.9,"logLoss":0.2,"evaluation":"` + evaluation + `"}`, challenger: `{"auc":0.65,"logLoss":0.5}`} {
			if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), m.ID, catalogue.ModelFields{Metrics: json.RawMessage(metrics)}); err != nil {
				t.Fatal(err)
			}
		}
		_, _, err := n.Registry.Transition(n.ctx, n.w(), challenger.ID, registry.Transition{To: decision.RegistryChampion})
		if (err != nil) != refused {
			t.Errorf("%s: got %v, want a refusal: %v", evaluation, err, refused)
		}
	}
}

func TestATrainingWithoutTheInputsOfAnImportedStateWarns(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(600)...)
	for id, want := range map[string]bool{
		n.model("brought", decision.LogisticRegression, "modelState", `{"weights":{"elsewhere":1}}`).ID: true,
		n.model("new", decision.LogisticRegression, "predictors", `["x"]`).ID:                           false,
		n.model("bayes", decision.Bayesian, "predictors", `["x"]`).ID:                                   false,
	} {
		if n.train(id); strings.Contains(string(n.get(id).Metrics), "lack its inputs") != want {
			t.Errorf("%s: got %s, want a warning: %t", n.get(id).Key, n.get(id).Metrics, want)
		}
	}
}
