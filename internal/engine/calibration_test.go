package engine

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
)

// A node that starts again has forgotten the scores that it served. A model that says 0.1 where
// that is true is calibrated all the same, also where some of the customers return.
func TestCalibrationAfterARestart(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.LogisticRegression, "modelState", `{"bias":-2.1972,"weights":{"x":1}}`, "learningConfig", `{"reward":{"silence":"negative"}}`)
	n.everyTenthAccepts(m, 1600, now())
	n = n.restart(t)
	n.everyTenthAccepts(m, 300, now()+2000)
	later := now() + 2*learn.DefaultRewardWindow
	n.Outcomes.RecordSilence(n.ctx, later)
	n.Monitoring.Scores.Replicate(n.ctx, later)
	bins := must(n.Monitoring.Report(n.tenant, m.ID, 7, later)).Total.Calibration
	if len(bins) != 1 || math.Abs(bins[0].Rate-0.1) > 0.005 {
		t.Errorf("the calibration is %+v, want one bin with the rate 0.1", bins)
	}
}

// promised stores a day on which a model scored 1000 decisions with 0.27, and some were accepted.
func (n *node) promised(model string, at decision.Time, yeses uint32) {
	n.t.Helper()
	bin := uint32(monitor.BinOf(0.27))
	err := n.Machine.Monitor.Add(&monitor.Delta{
		Tenant: n.tenant, Model: model, Day: int32(decision.DateOf(at)), Responses: 1000, ResponsePositives: uint64(yeses),
		Positives: monitor.Counts{{bin, yeses}}, Negatives: monitor.Counts{{bin, 1000 - yeses}},
	}, at)
	if err != nil {
		n.t.Fatal(err)
	}
}

func TestCalibrationOffOpensAndCloses(t *testing.T) {
	t.Parallel()
	const day = 24 * oneHour
	calibration := func(n *node) []monitor.ModelAlert {
		return n.alertsOf(n.tenant, monitoring.AlertFilter{State: monitor.Open, Rule: monitor.RuleCalibration})
	}
	n, at := fresh(t), now()
	m := n.model("m", decision.LogisticRegression)
	for _, of := range []*catalogue.Model{
		m, n.points("points", "f", 1), n.model("draws", decision.ThompsonBandit),
		n.model("weighted", decision.LogisticRegression, "outcomeWeights", `{"accept":5}`),
	} {
		for i, yeses := range []uint32{270, 70, 70, 70} {
			n.promised(of.ID, at+decision.Time(i-3)*day, yeses)
		}
	}
	w := monitoring.NewWatcher(n.Monitoring)
	w.Look(n.ctx, at)
	if got := calibration(n); len(got) != 1 || got[0].ModelID != m.ID || !strings.Contains(got[0].Message, "and 7 % came") || math.Abs(got[0].Value-27.0/7) > 0.1 {
		t.Fatalf("got %+v, want one alert, of the model whose scores are probabilities", got)
	}
	n.promised(m.ID, at+day, 270)
	n.promised(m.ID, at+2*day, 270)
	w.Look(n.ctx, at+2*day)
	w.Look(n.ctx, at+2*day+oneHour)
	if got := calibration(n); len(got) != 0 {
		t.Errorf("after two good days: got %+v, want none", got)
	}
}

// An older member would store the alert without its severity.
func TestCalibrationOffNeedsItsLevel(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	backup := must(os.ReadFile(filepath.Join("testdata", "backup-1.praetor")))
	must(cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)))
	n := start(t, dir)
	m := n.model("off", decision.LogisticRegression)
	for i := range decision.Time(3) {
		n.promised(m.ID, now()-i*24*oneHour, 70)
	}
	monitoring.NewWatcher(n.Monitoring).Look(n.ctx, now())
	if got := n.alertsOf(n.tenant, monitoring.AlertFilter{Rule: monitor.RuleCalibration}); len(got) != 0 {
		t.Errorf("at level %d: got %+v, want no alert", n.Node.Level(), got)
	}
}

// Every 50th outcome of the offer "weak" is a success, and every 5th of the others.
func TestNeverTrainedOpensAndCloses(t *testing.T) {
	t.Parallel()
	const onlyWeak = `"filter":{"offerIds":["weak"]}`
	n := fresh(t, quick)
	want := map[string]string{} // by model, a part of the message
	model := func(message string, kind decision.ModelType, fields ...string) string {
		m := n.model(fmt.Sprint("m", len(want)), kind, fields...)
		want[m.ID] = message
		n.promised(m.ID, now(), 270) // it is in use
		return m.ID
	}
	weak := model(`the weak offer "weak"`, decision.OnlineLearner)
	model("config.biasLearningRate", decision.OnlineLearner, "learningConfig", `{`+onlyWeak+`}`)
	model("config.smoothing", decision.Bayesian, "learningConfig", `{"autoLearn":true,`+onlyWeak+`}`)
	model("", decision.Bayesian, "learningConfig", `{"autoLearn":true,`+onlyWeak+`}`, "config", `{"smoothing":"prior"}`)
	model("", decision.Bayesian, "learningConfig", `{"autoLearn":true}`)
	model("", decision.OnlineLearner, "learningConfig", `{"filter":{"offerIds":["a","b"]}}`)
	model("", decision.OnlineLearner, "learningConfig", `{"adaptive":"ladder"}`)
	model("", decision.OnlineLearner, "learningConfig", `{`+onlyWeak+`}`, "modelState", `{"bias":-4,"weights":{"x":0.1}}`)
	var all []machine.OutcomeInput
	for i := range 3000 {
		o := outcome("dismiss", fmt.Sprint("c", i), []string{"weak", "a", "b"}[i%3])
		if i/3%[]int{50, 5, 5}[i%3] == 0 {
			o.Type = "accept"
		}
		all = append(all, o)
	}
	for part := range slices.Chunk(all, 500) {
		n.record(part...)
	}
	w, at := monitoring.NewWatcher(n.Monitoring), now()
	check := func(when string, want map[string]string) {
		t.Helper()
		w.Look(n.ctx, at)
		at += oneHour
		w.Look(n.ctx, at)
		got := map[string]string{}
		for _, a := range n.alertsOf(n.tenant, monitoring.AlertFilter{State: monitor.Open, Rule: "never_trained"}) {
			got[a.ModelID] = a.Message
		}
		for id, part := range want {
			if !strings.Contains(got[id], part) || part == "" && got[id] != "" {
				t.Errorf("%s: got %q, want %q", when, got[id], part)
			}
		}
	}
	check("never trained", want)
	n.train(weak)
	want[weak] = ""
	check("after one training", want)
}
