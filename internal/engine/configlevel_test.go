package engine

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
)

// An older build would ignore a new key, and score otherwise than its peers.
func TestANewKeyOfAConfigNeedsItsLevel(t *testing.T) {
	t.Parallel()
	backup, err := os.ReadFile(filepath.Join("testdata", "backup-1.praetor"))
	if err != nil {
		t.Fatal(err)
	}
	const prior = `{"smoothing":"prior"}`
	for name, write := range map[string]func(n *node, id string) error{
		"create": func(n *node, _ string) error {
			_, _, err := n.Registry.CreateModel(n.ctx, n.w(), fields(t, "new", decision.OnlineLearner, "config", `{"biasLearningRate":0.5}`))
			return err
		},
		"update": func(n *node, id string) error {
			_, _, err := n.Registry.UpdateModel(n.ctx, n.w(), id, catalogue.ModelFields{Config: json.RawMessage(prior)})
			return err
		},
		"import": func(n *node, _ string) error {
			export := `{"format":"` + string(registry.FormatPraetor) + `","formatVersion":1,"model":{"key":"new","name":"new","modelType":"bayesian","status":"draft","version":1,"config":` + prior + `}}`
			_, _, err := n.Registry.ImportModel(n.ctx, n.w(), registry.Import{Format: registry.FormatPraetor, Model: json.RawMessage(export)})
			return err
		},
	} {
		dir := filepath.Join(t.TempDir(), "data")
		if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		n := start(t, dir)
		old := n.model("with-old-keys", decision.Bayesian, "config", `{"calibrate":false}`)
		_, _, err := n.Registry.CreateModel(n.ctx, n.w(), fields(t, "invalid", decision.OnlineLearner, "config", `{"biasLearningRate":-1}`))
		wantError(t, "a new key with an invalid value", err, decision.KindBadRequest, "config.biasLearningRate")
		if got := n.Node.Level(); got >= command.LevelRareValues {
			t.Errorf("%s: old keys or an invalid request raised the log to level %d", name, got)
		}
		if err := write(n, old.ID); err != nil || n.Node.Level() != command.LevelRareValues {
			t.Errorf("%s: got %v and level %d, want level %d", name, err, n.Node.Level(), command.LevelRareValues)
		}
		n.stop()
	}
}

// The export of a newer build can have a key that this one does not know. If it were stored, each
// node would begin to use it at its own upgrade, and the nodes would differ for good.
func TestAnImportWithAnUnknownKeyIsRefused(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	in := registry.Import{Format: registry.FormatPraetor, Model: json.RawMessage(`{"format":"praetor","formatVersion":1,
		"model":{"key":"m","name":"m","modelType":"online_learner","status":"draft","version":1,"config":{"newer":0.5}}}`)}
	_, _, err := n.Registry.ImportModel(n.ctx, n.w(), in)
	wantError(t, "a key in the export", err, decision.KindBadRequest, "model.model.config.newer")

	in.Fields.Config = json.RawMessage(`{"learningrate":0.5}`)
	_, _, err = n.Registry.ImportModel(n.ctx, n.w(), in)
	wantError(t, "a key next to the export", err, decision.KindBadRequest, "config.learningrate")

	in.Fields.Config = json.RawMessage(`{"learningRate":0.5}`)
	if _, _, err = n.Registry.ImportModel(n.ctx, n.w(), in); err != nil {
		t.Errorf("a config in place of the export's: %v", err)
	}
}

// The same holds for the members of a learningConfig.
func TestAnImportWithAnUnknownLearningKeyIsRefused(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	export := func(key, learning string) registry.Import {
		return registry.Import{Format: registry.FormatPraetor, Model: json.RawMessage(`{"format":"praetor","formatVersion":1,
			"model":{"key":"` + key + `","name":"m","modelType":"online_learner","status":"draft","version":1,"learningConfig":` + learning + `}}`)}
	}
	for learning, path := range map[string]string{`{"newer":1}`: "newer", `{"filter":{"newer":1}}`: "filter.newer", `{"reward":{"newer":1}}`: "reward.newer"} {
		_, _, err := n.Registry.ImportModel(n.ctx, n.w(), export("m", learning))
		wantError(t, learning, err, decision.KindBadRequest, "model.model.learningConfig."+path)
	}

	in := export("m", `{"newer":1}`)
	in.Fields.LearningConfig = json.RawMessage(`{"learnmode":"none"}`)
	_, _, err := n.Registry.ImportModel(n.ctx, n.w(), in)
	wantError(t, "a key next to the export", err, decision.KindBadRequest, "learningConfig.learnmode")

	in.Fields.LearningConfig = json.RawMessage(`{"reward":{"window":"1h"}}`)
	if _, _, err = n.Registry.ImportModel(n.ctx, n.w(), in); err != nil {
		t.Errorf("a learningConfig in place of the export's: %v", err)
	}
	// A create refuses this, but an old model can have it, and it does no harm.
	if _, _, err = n.Registry.ImportModel(n.ctx, n.w(), export("old", `{"learnSchedule":"0 3 * * *"}`)); err != nil {
		t.Errorf("a schedule without effect: %v", err)
	}
}
