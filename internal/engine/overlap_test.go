package engine

import (
	"context"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/training"
	"github.com/praetor-engine/praetor/internal/machine"
)

func TestAnErasureLeavesAnIDWithTheSameHash(t *testing.T) {
	t.Parallel()
	const anna, colliding = "anna.schmidt@example.com", "69Mbvn5mW60k@example.com"
	n := fresh(t)
	n.record(outcome("accept", anna, "o"), outcome("accept", colliding, "o"))
	id, _ := n.decide(n.model("m", decision.ContextualBandit).ID, anna, travel)
	if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), colliding); err != nil {
		t.Fatal(err)
	}
	n.respond(id, "accept")
	var left []string
	err := n.Machine.History.Scan(n.ctx, n.Machine.Directory.Tenants()[n.tenant].Ordinal, math.MaxUint64, func(o *decision.Outcome) error {
		left = append(left, strings.Clone(o.CustomerID))
		return nil
	})
	if err != nil || !slices.Equal(left, []string{anna, anna}) {
		t.Errorf("got %q, %v; want her outcome, and that of her decision", left, err)
	}
}

func TestATrainingDoesNotInstallAnUndoneImport(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(200)...)
	n.record(imported("july", in(5, "click", travel.ID, "")...)...)
	m := n.model("m", decision.LogisticRegression)
	own := training.New(n.Core, n.Registry, n.Jobs, nil, n.Lakes, nil)
	own.Clock = sync.OnceValue(func() time.Time { // the training has begun
		must2(n.Outcomes.UndoImport(n.ctx, n.w(), "july"))
		return time.Now()
	})
	if _, _, err := own.Train(n.ctx, n.w(), m.ID); decision.KindOf(err) != decision.KindConflict {
		t.Errorf("got %v, want a conflict", err)
	}
	n.train(m.ID)
}

func TestOutcomeTypesOfAMovedTenantAreAsAfterARestart(t *testing.T) {
	t.Parallel()
	a, b := fresh(t), start(t, filepath.Join(t.TempDir(), "data"))
	b.newTenant("other")
	a.leave(b)
	b.place(catalogue.Home)
	if err := b.TakeSnapshot(b.ctx); err != nil {
		t.Fatal(err)
	}
	restored := start(t, copyTree(t, b.dir))
	var places [2][]uint64
	for i, n := range []*node{b, restored} {
		n.Machine.RLock()
		_, places[i], _, _ = n.Machine.Catalogue.OutcomeTypes(a.tenant, 0, 100)
		n.Machine.RUnlock()
	}
	if len(places[0]) == 0 || !slices.Equal(places[0], places[1]) {
		t.Errorf("got the places %v; a rename would store them, and the nodes would differ", places)
	}
}

// A change of the config seeds bootstrap offers while there is room, as in older builds. A restart seeds none.
func TestBootstrapOfANearlyFullBandit(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.ThompsonBandit, "config", `{"maxArms":32}`)
	for i := range 31 {
		n.offersOf(m.ID, strconv.Itoa(i), 1, 1)
	}
	must2(n.Registry.UpdateModel(n.ctx, n.w(), m.ID, with(t, catalogue.ModelFields{}, "config", `{"maxArms":32,"bootstrap":{"seeded":{"rate":0.5,"weight":10}}}`)))
	if !strings.Contains(n.state(m.ID), "seeded") {
		t.Fatal("the new bootstrap offer has no arm")
	}
	n.offersOf(m.ID, "next", 1, 1) // the idle arm makes room
	n.snapshot()
	want := n.state(m.ID)
	if got := n.restart(t).state(m.ID); got != want || strings.Contains(got, "seeded") {
		t.Errorf("after a restart: got %s, want %s, without the bootstrap offer", got, want)
	}
}

func TestLookUpsOfForgottenDecisionsTakeTurns(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	o := outcome("accept", "c", "o")
	o.DecisionID = "dec_ak2370vb59zbw0wbrzmw2mhk"
	short, cancel := context.WithTimeout(n.ctx, 200*time.Millisecond)
	defer cancel()
	_ = n.Machine.Shares.Of(n.tenant).LookUp(n.ctx, func() {
		if _, _, err := n.Outcomes.Respond(short, n.w(), now(), []machine.OutcomeInput{o}, nil); err == nil || !strings.Contains(err.Error(), "not remembered") {
			t.Errorf("got %v, want that it waits for its turn", err)
		}
	})
	n.record(o)
}
