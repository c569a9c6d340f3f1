package engine

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/machine"
)

// An older node cannot read a trained state with crossed sets, or with the newer hash.
func TestCrossedSetsWaitForTheirLevel(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	var all []machine.OutcomeInput
	for i := range 60 {
		o := outcome([]string{"click", "dismiss", "dismiss"}[i%3], fmt.Sprint("c", i), fmt.Sprint("o", i%2))
		o.Attributes = decision.Row{{Name: "interests", Kind: decision.Member, Text: "music"}}
		all = append(all, o)
	}
	n.record(all...)
	m := n.model("m", decision.LogisticRegression)
	for _, level := range []uint8{command.LevelSets - 1, command.LevelSets} {
		n.applyAtLevel(level)
		n.train(m.ID)
		if state := n.state(m.ID); strings.Contains(state, `"sets"`) != (level == command.LevelSets) {
			t.Errorf("level %d: got the state %s, want sets only from level %d", level, state, command.LevelSets)
		}
	}
	online := n.model("online", decision.OnlineLearner)
	for _, level := range []uint8{command.LevelCrossHash - 1, command.LevelCrossHash} {
		n.applyAtLevel(level)
		for _, id := range []string{m.ID, online.ID} {
			n.train(id)
			if state := n.state(id); strings.Contains(state, `"productHash"`) != (level == command.LevelCrossHash) {
				t.Errorf("level %d: got the state %s, want productHash only from level %d", level, state, command.LevelCrossHash)
			}
		}
	}
}

func TestSlopesWaitForTheirLevel(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	for from := 0; from < 2000; from += 1000 {
		var all []machine.OutcomeInput
		for i := from; i < from+1000; i++ {
			o := outcome([]string{"click", "dismiss"}[(i%2+i%21/11)%2], fmt.Sprint("c", i), fmt.Sprint("o", i%2))
			o.Attributes = decision.Row{{Name: "calls", Kind: decision.Number, Num: float64(i % 21)}}
			all = append(all, o)
		}
		n.record(all...)
	}
	m := n.model("m", decision.LogisticRegression)
	for _, level := range []uint8{command.LevelSlopes - 1, command.LevelSlopes} {
		n.applyAtLevel(level)
		n.train(m.ID)
		if state := n.state(m.ID); strings.Contains(state, "calls × offer.id=o1") != (level == command.LevelSlopes) {
			t.Errorf("level %d: got the state %s, want slopes only from level %d", level, state, command.LevelSlopes)
		}
	}
}

// An older node would ignore the sets of a given state, and score otherwise than its peers.
func TestAStateWithCrossedSetsNeedsItsLevel(t *testing.T) {
	t.Parallel()
	backup, err := os.ReadFile(filepath.Join("testdata", "backup-1.praetor"))
	if err != nil {
		t.Fatal(err)
	}
	const plain = `{"weights":{"a=b":1},"crosses":{"offer":true}}`
	const sets = `{"weights":{"a=b":1},"crosses":{"offer":true,"sets":["a"]}}`
	imports := func(state, older string) func(*node, string) error {
		return func(n *node, _ string) error {
			export := `{"format":"praetor","formatVersion":1,"model":{"key":"new","name":"new","modelType":"logistic_regression","status":"draft","version":2},
				"modelState":` + state + `,"versions":[{"version":1,"reason":"train","modelType":"logistic_regression","modelState":` + older + `}]}`
			_, _, err := n.Registry.ImportModel(n.ctx, n.w(), registry.Import{Format: registry.FormatPraetor, Model: json.RawMessage(export)})
			return err
		}
	}
	for name, write := range map[string]func(n *node, id string) error{
		"update": func(n *node, id string) error {
			_, _, err := n.Registry.UpdateModel(n.ctx, n.w(), id, catalogue.ModelFields{ModelState: json.RawMessage(sets)})
			return err
		},
		"import":              imports(sets, plain),
		"import of a version": imports(plain, sets),
	} {
		dir := filepath.Join(t.TempDir(), "data")
		if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		n := start(t, dir)
		old := n.model("without-sets", decision.LogisticRegression, "modelState", plain)
		if got := n.Node.Level(); got >= command.LevelSets {
			t.Errorf("%s: a state without sets raised the log to level %d", name, got)
		}
		if err := write(n, old.ID); err != nil || n.Node.Level() != command.LevelSets {
			t.Errorf("%s: got %v and level %d, want level %d", name, err, n.Node.Level(), command.LevelSets)
		}
		kind, state := decision.OnlineLearner, `{"crosses":{"productHash":{}}}`
		if name == "update" {
			kind, state = decision.LogisticRegression, `{"crosses":{"weights":{"productHash":0}}}`
		}
		if n.model("hash", kind, "modelState", state); n.Node.Level() != command.LevelCrossHash {
			t.Errorf("a state with productHash: got level %d, want %d", n.Node.Level(), command.LevelCrossHash)
		}
		n.model("slopes", decision.LogisticRegression, "modelState", `{"weights":{"n":2},"crosses":{"weights":{"productHash":0,"n × offer.id=a":1}}}`)
		if n.Node.Level() != command.LevelSlopes {
			t.Errorf("a state with slopes: got level %d, want %d", n.Node.Level(), command.LevelSlopes)
		}
		n.stop()
	}
}
