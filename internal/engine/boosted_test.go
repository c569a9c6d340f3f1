package engine

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/mlclient"
)

// stump is a model in LightGBM's text: one split of f0 at 0.5, margins −1 and 1.
const stump = `tree
version=v4
num_class=1
num_tree_per_iteration=1
label_index=0
max_feature_idx=0
objective=binary sigmoid:1
feature_names=f0
feature_infos=[0:1]
tree_sizes=300

Tree=0
num_leaves=2
num_cat=0
split_feature=0
split_gain=1
threshold=0.5
decision_type=2
left_child=-1
right_child=-2
leaf_value=-1 1
leaf_weight=10 10
leaf_count=10 10
internal_value=0
internal_weight=20
internal_count=20
is_linear=0
shrinkage=1


end of trees
`

// worker plays the ML worker, which may have more capabilities: it answers every training
// with a text, or, when that is empty, breaks off.
func worker(t *testing.T, text string, more ...string) (url string, headers *[]string) {
	t.Helper()
	capabilities, _ := json.Marshal(append([]string{"lightgbm"}, more...))
	headers = new([]string)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"status":"ok","protocol":1,"capabilities":%s}`, capabilities)
	})
	mux.HandleFunc("POST /train", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || len(body) < 4 {
			t.Errorf("the body has %d bytes, %v", len(body), err)
			return
		}
		*headers = append(*headers, string(body[4:4+binary.LittleEndian.Uint32(body)]))
		w.Header().Set("Content-Type", "application/x-ndjson")
		if text == "" {
			_, _ = io.WriteString(w, `{"progress":0.5}`+"\n")
			return
		}
		line, _ := json.Marshal(map[string]any{"model": text, "trees": 1, "seconds": 0.1})
		_, _ = w.Write(append(line, '\n'))
	})
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL, headers
}

func withWorker(url string) func(*Config) {
	return func(c *Config) { c.Worker = mlclient.DefaultConfig(url, "") }
}

func TestBoostedIsTrainedByTheWorker(t *testing.T) {
	t.Parallel()
	url, headers := worker(t, stump)
	n := fresh(t, withWorker(url))
	m := n.model("m", decision.GradientBoosted, "config", `{"numTrees":7}`, "predictors", `[{"field":"offer.id","selected":false}]`)
	n.record(mixed(300)...)
	r := n.train(m.ID)
	if r.Model.Version != 2 || r.Metrics.Evaluation != learn.EvaluationHoldout || r.SampleCount == 0 {
		t.Errorf("Train() = %+v, %+v", r.Model, r.Metrics)
	}
	if len(*headers) != 2 || !strings.Contains((*headers)[1], `"numTrees":7`) {
		t.Fatalf("the worker was asked %d times, want 2, with the model's parameters: %v", len(*headers), *headers)
	}
	state, err := n.Registry.ModelDetail(n.ctx, n.tenant, m.ID, true)
	if err != nil || !strings.Contains(string(state.ModelState), "end of trees") {
		t.Errorf("ModelDetail() = %.200s, %v, want the worker's text", state.ModelState, err)
	}
	n = n.restart(t)
	if got := n.get(m.ID); got.Version != 2 {
		t.Errorf("version after a restart = %d, want 2", got.Version)
	}
	if again, err := n.Registry.ModelDetail(n.ctx, n.tenant, m.ID, true); err != nil || string(again.ModelState) != string(state.ModelState) {
		t.Errorf("the state after a restart: %.200s, %v", again.ModelState, err)
	}
}

// Whatever is wrong with the worker, the model stays as it was, and the message
// names what to look at.
func TestBoostedWithoutAWorkingWorker(t *testing.T) {
	t.Parallel()
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	lying, _ := worker(t, "tree\nnothing of the sort\n")
	crashing, _ := worker(t, "")
	for name, url := range map[string]string{"none": "", "down": gone.URL, "lying": lying, "crashing": crashing} {
		n := fresh(t, withWorker(url))
		m := n.model("m", decision.GradientBoosted)
		n.record(mixed(60)...)
		_, _, err := n.Training.Train(n.ctx, n.w(), m.ID)
		wantError(t, "Train() with a worker that is "+name, err, decision.KindUnavailable, "")
		if err == nil || !strings.Contains(err.Error(), "ML_WORKER_URL") {
			t.Errorf("%s: Train() = %v, want it to name ML_WORKER_URL", name, err)
		}
		if got := n.get(m.ID); got.Version != 1 || got.Status != decision.StatusDraft {
			t.Errorf("%s: the model is %+v, want it untouched", name, got)
		}
		n.stop()
	}
}

// A model that was trained here knows its inputs by name, also after a way through
// LightGBM's own format.
func TestExportedTreesKnowTheirInputs(t *testing.T) {
	t.Parallel()
	url, _ := worker(t, stump)
	n := fresh(t, withWorker(url))
	m := n.model("m", decision.GradientBoosted, "predictors", `["x",{"field":"offer.id","selected":false}]`)
	n.record(mixed(300)...)
	n.train(m.ID)
	d, err := n.Registry.ExportModel(n.ctx, n.tenant, m.ID, registry.FormatLightGBMText, registry.ExportOptions{})
	if err != nil || !strings.Contains(string(d.Body), "feature_names=x\n") {
		t.Fatalf("ExportModel() = %.300s, %v, want x among the names", d.Body, err)
	}
	quoted, err := json.Marshal(string(d.Body))
	if err != nil {
		t.Fatal(err)
	}
	again, _, err := n.Registry.ImportModel(n.ctx, n.w(), registry.Import{Format: registry.FormatLightGBMText, Model: quoted, Fields: catalogue.ModelFields{Key: text("again"), Name: text("again")}})
	if err != nil {
		t.Fatalf("ImportModel() = %v", err)
	}
	for _, x := range []float64{0.2, 0.8} {
		if got, want := n.score(again.ID, "", number("x", x)), n.score(m.ID, "", number("x", x)); got != want {
			t.Errorf("score of %v = %v, was %v", x, got, want)
		}
	}
	if n.score(again.ID, "", number("x", 0.2)) == n.score(again.ID, "", number("x", 0.8)) {
		t.Error("the imported model does not know x")
	}
}

func TestImportedTreesBringTheirParameters(t *testing.T) {
	t.Parallel()
	url, headers := worker(t, stump)
	n := fresh(t, withWorker(url))
	n.record(mixed(300)...)
	for constraint, warns := range map[string]bool{"0": false, "-1": true} {
		file := strings.Replace(stump, "feature_infos", "monotone_constraints="+constraint+"\nfeature_infos", 1) +
			"\nparameters:\n[boosting: gbdt]\n[learning_rate: 0.05]\n[num_leaves: 4]\n[min_data_in_leaf: 0]\n[feature_fraction: nan]\nend of parameters\n"
		m, _, err := n.Registry.ImportModel(n.ctx, n.w(), registry.Import{Format: registry.FormatLightGBMText, Model: must(json.Marshal(file)),
			Fields: catalogue.ModelFields{Key: text("m" + constraint), Name: text("m" + constraint), Predictors: []byte(`["x",{"field":"offer.id","selected":false}]`)}})
		if err != nil {
			t.Fatal(err)
		}
		warnings := fmt.Sprint(n.train(m.ID).Metrics.Warnings)
		if got := (*headers)[0]; !strings.Contains(got, `"numTrees":1,"numLeaves":4,"learningRate":0.05,"minDataInLeaf":20`) || strings.Contains(warnings, "monotone") != warns {
			t.Errorf("constraint %s: the worker got %s; warnings %s", constraint, got, warnings)
		}
	}
}
