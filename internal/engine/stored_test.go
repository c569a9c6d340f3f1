package engine

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/engine/warehouses"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// wideScope has 100 KB of names.
var wideScope = &catalogue.KeyScope{Families: slices.Repeat([]string{strings.Repeat("😀", 250)}, 100)}

// What a sandbox stores counts for its tenant, and is refused beyond the quota.
func TestWhatATenantStoresIsInItsQuota(t *testing.T) {
	t.Parallel()
	n := fresh(t, memoryByHand)
	sandbox, _, err := n.Access.CreateSandbox(n.ctx, n.w())
	if err != nil {
		t.Fatal(err)
	}
	n.tenant = sandbox.TenantID
	a, b := n.model("a", decision.ThompsonBandit), n.model("b", decision.ThompsonBandit)
	x, _, err := n.Experiments.Create(n.ctx, n.w(), definition("x", "draft", a.ID, 50, b.ID, 50))
	if err != nil {
		t.Fatal(err)
	}
	o, long := n.optimization(page("mab", 0)), strings.Repeat("x", 4000)
	errOf := func(_ any, _ core.Receipt, err error) error { return err }
	writes := []struct {
		name  string
		bytes int64
		write func() error
	}{
		{"a key", 100_000, func() error { return errOf(n.Access.CreateKey(n.ctx, n.w(), "k", "viewer", 0, wideScope)) }},
		{"an outcome type", 100, func() error {
			return errOf(n.Registry.CreateOutcomeType(n.ctx, n.w(), catalogue.OutcomeType{Key: "k", Classification: "positive"}))
		}},
		{"a connection", 100, func() error {
			return errOf(n.Warehouses.CreateConnection(n.ctx, n.w(), warehouses.ProviderEmbedded, nil))
		}},
		{"a metric", 4000, func() error {
			m := signups()
			m.SQL += " -- " + long
			return errOf(n.Warehouses.CreateMetric(n.ctx, n.w(), m))
		}},
		{"a description", 4000, func() error {
			return errOf(n.Experiments.Update(n.ctx, n.w(), x.ID, json.RawMessage(`{"description":"`+long+`"}`)))
		}},
		{"origins", 4000, func() error {
			return errOf(n.Optimizations.Update(n.ctx, n.w(), o.ID, &optimization.Patch{AllowedOrigins: &[]string{"https://" + long}}))
		}},
		{"excluded combinations", 200_000, func() error {
			d := page("mab", 0)
			f := d.TrainingDataConfig.DesignFactors[0]
			d.Excluded = slices.Repeat([]factorial.Combination{{f.Name: f.Levels[1]}}, 1000)
			return errOf(n.Optimizations.Create(n.ctx, n.w(), d))
		}},
		{"metrics of a transition", 20_000, func() error {
			tr := registry.Transition{To: decision.RegistryChallenger, Metrics: map[string]float64{}}
			for i := range 100 {
				tr.Metrics[fmt.Sprint(i, long[:200])] = 1
			}
			return errOf(n.Registry.Transition(n.ctx, n.w(), a.ID, tr))
		}},
	}
	measured := func() int64 {
		n.Memory.Watch(n.Log)
		return n.memoryOf("t1")
	}
	for _, w := range writes {
		before, room := measured(), n.Memory.Room.Swap(0)
		if err := w.write(); !core.OverQuota(err) {
			t.Errorf("%s beyond the quota: %v, want tenant_memory", w.name, err)
			n.Memory.Room.Store(room)
			continue
		}
		n.Memory.Room.Store(room)
		if err := w.write(); err != nil {
			t.Fatalf("%s: %v", w.name, err)
		}
		if got := measured() - before; got < w.bytes {
			t.Errorf("%s counts for %d bytes, want at least %d", w.name, got, w.bytes)
		}
	}

	n.Memory.Room.Store(0)
	if _, _, err := n.Experiments.Update(n.ctx, n.w(), x.ID, json.RawMessage(`{"status":"archived"}`)); err != nil {
		t.Errorf("a status beyond the quota: %v", err)
	}
}

// Keys count at once, not only from the next measurement on. An ordinary key is made on a full node too.
func TestKeysDoNotFillANode(t *testing.T) {
	t.Parallel()
	n := fresh(t, memoryByHand)
	n.Memory.Room.Store(1 << 20)
	var err error
	for i := 0; i < 12 && err == nil; i++ {
		_, _, err = n.Access.CreateKey(n.ctx, n.w(), "k", "viewer", 0, wideScope)
	}
	if !core.OverQuota(err) {
		t.Errorf("1.2 MB of keys in a room of 1 MiB: %v, want tenant_memory", err)
	}

	n.Memory.Room.Store(0)
	n.Memory.NodeRoom.Store(0)
	n.Memory.Margin.Store(0)
	n.Memory.Full.Store(true)
	k, _, err := n.Access.CreateKey(n.ctx, n.w(), "next", "service", 0, &catalogue.KeyScope{Families: []string{"cards", "loans"}})
	if err != nil {
		t.Fatalf("a key on a full node: %v", err)
	}
	if _, err := n.Access.RevokeKey(n.ctx, n.w(), k.ID); err != nil {
		t.Errorf("revoking it: %v", err)
	}
}

func TestATenantLeavesRoomForItsResults(t *testing.T) {
	t.Parallel()
	n := fresh(t, memoryByHand)
	o := n.optimization(page("mab", 0))
	n.serveVariant(o.ID, "v", 0)
	n.Memory.Watch(n.Log)
	n.Memory.Room.Store(1 << 30)
	left := n.Memory.Left("t1")
	if scratch := n.Machine.Shares.Account("t1").Scratch.Swap(0); n.Memory.Left("t1") <= left {
		t.Errorf("%d bytes for results do not lower the quota", scratch)
	}
}
