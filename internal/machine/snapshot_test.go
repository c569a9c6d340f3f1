package machine

import (
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/state"
)

// A state that cannot be loaded costs its model, and not the node: the model is faulted and its
// state stays as it was stored, until it is reset.
func TestRestoreWithoutOneModel(t *testing.T) {
	l := newLogless(t)
	l.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}))
	l.create("bad", decision.OnlineLearner)
	l.create("good", decision.OnlineLearner)
	l.apply(recordCommand(mixed(20)...))
	damage := func(c *machineCapture) {
		i := slices.IndexFunc(c.models, func(m state.CapturedModel) bool { return m.ID == "bad" })
		<-c.models[i].State()
		state := make(chan actors.Captured, 1)
		state <- actors.Captured{State: []byte("no state"), Evidence: []byte("no evidence")}
		c.models[i].State = func() <-chan actors.Captured { return state }
	}

	restored, damaged := newLogless(t), l.snapshotOf(damage)
	if err := state.CheckModels(state.Sections(damaged)); err == nil || !strings.Contains(err.Error(), "model bad of tenant t1") || strings.Contains(err.Error(), "good") {
		t.Errorf("CheckModels() = %v, want it to name the one model", err)
	}
	if err := state.CheckModels(state.Sections(l.snapshotOf())); err != nil {
		t.Errorf("CheckModels() of a good snapshot = %v", err)
	}
	if err := restored.m.Restore(damaged); err != nil {
		t.Fatal(err)
	}
	restored.index = l.index
	again := newLogless(t)
	if err := again.m.Restore(restored.snapshotOf()); err != nil {
		t.Fatal(err)
	}
	again.index = l.index
	for _, r := range []*logless{restored, again} {
		if f := r.m.Directory.Models().Get("bad").Actor.Published().Fault; f == nil || f.Index != l.index {
			t.Errorf("fault = %+v, want one at the snapshot's index %d", f, l.index)
		}
		if r.state("bad") != "no state" || r.state("good") != l.state("good") {
			t.Error("the states are not those of the snapshot")
		}
		d := r.digest()
		if want := state.Fingerprint([]byte("no state"), []byte("no evidence")); d.Models["bad"] != want || len(d.Outdated) > 0 {
			t.Errorf("digest %s, outdated %v, want %s and none", d.Models["bad"], d.Outdated, want)
		}
	}

	more := recordCommand(mixed(10)...)
	reset := encode(t, command.KindResetLearning, "t1", command.ModelRef{ID: "bad"})
	l.apply(more)
	restored.apply(more)
	if d := restored.digest(); !slices.Equal(d.Outdated, []string{"bad"}) || d.Models["good"] != l.digest().Models["good"] {
		t.Errorf("after more outcomes: outdated %v, want [bad], and the other model as without a restore", d.Outdated)
	}
	version := encode(t, command.KindUpdateModel, "t1", command.UpdateModel{ID: "bad", Fields: with(t, catalogue.ModelFields{}, "modelState", `{"weights":{}}`)})
	restored.apply(version)
	l.apply(version)
	if d := restored.digest(); restored.m.Directory.Models().Get("bad").Actor.Published().Fault != nil || len(d.Outdated) != 1 {
		t.Errorf("after a new state: outdated %v, want the model in service, and its evidence still outdated", d.Outdated)
	}
	l.apply(reset)
	restored.apply(reset)
	if got, want := restored.digest(), l.digest(); got.Models["bad"] != want.Models["bad"] || len(got.Outdated) > 0 {
		t.Errorf("after a reset: digest %s, outdated %v, want %s and none", got.Models["bad"], got.Outdated, want.Models["bad"])
	}
}
