package engine

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
	"weak"

	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
)

// A node that runs short of memory refuses what would make it grow, goes on scoring and
// deleting, and takes all writes again when there is room.
func TestShortMemoryRefusesGrowth(t *testing.T) {
	t.Parallel()
	n := fresh(t, memoryByHand)
	m := n.model("m", decision.ThompsonBandit)
	other := n.model("other", decision.ThompsonBandit)
	n.Memory.Full.Store(true)
	refused := func(what string, err error) {
		t.Helper()
		var e *decision.Error
		if !errors.As(err, &e) || e.Kind != decision.KindUnavailable || e.Reason != "memory_full" {
			t.Errorf("%s: %v, want it unavailable, memory_full", what, err)
		}
	}
	_, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), []machine.OutcomeInput{outcome("click", "c", "o")}, nil)
	refused("an outcome", err)
	_, _, err = n.Experiments.Create(n.ctx, n.w(), definition("x", "draft", m.ID, 50, other.ID, 50))
	refused("an experiment", err)
	if _, err := n.Registry.DeleteModel(n.ctx, n.w(), other.ID, false); err != nil {
		t.Errorf("a deletion: %v", err)
	}
	refused("/readyz?for=writes", n.TakesWrites())
	if err := n.Ready(); err != nil { // the leader's tasks go on: they make room
		t.Errorf("Ready() while memory runs short: %v", err)
	}
	n.Memory.Full.Store(false)
	n.record(outcome("click", "c", "o"))
}

// wide returns outcomes that each add about 100 KB to a contextual bandit.
func wide(from, count int) []machine.OutcomeInput {
	var row decision.Row
	for i := range 250 {
		row = append(row, number(fmt.Sprintf("a%03d", i), 1)...)
	}
	all := make([]machine.OutcomeInput, count)
	for i := range all {
		all[i].Outcome = decision.Outcome{Type: "click", CustomerID: "c", OfferID: fmt.Sprint("o", from+i), Attributes: row}
	}
	return all
}

func (n *node) memoryOf(tenant string) int64 { return n.Machine.Shares.Account(tenant).Bytes() }

// A tenant that fills the memory is refused, also in its sandboxes and within one request. The
// others go on, and so does the tenant when it has deleted a model.
func TestATenantHasAQuotaOfMemory(t *testing.T) {
	n := fresh(t, memoryByHand)
	n.newTenant("quiet")
	sandbox, _, err := n.Access.CreateSandbox(n.ctx, n.w())
	if err != nil {
		t.Fatal(err)
	}
	m := n.model("m", decision.ContextualBandit)
	const room = 10 << 20
	n.Memory.Room.Store(room)
	refused := func(what string, err error) {
		t.Helper()
		if !core.OverQuota(err) || decision.KindOf(err) != decision.KindUnavailable {
			t.Errorf("%s: %v, want it unavailable, tenant_memory", what, err)
		}
	}
	results, _, err := n.Outcomes.Respond(n.ctx, n.w(), now(), wide(0, 200), nil)
	if err != nil || results[0].Err != nil {
		t.Fatalf("the first outcome: %v", err)
	}
	refused("the last outcome", results[len(results)-1].Err)
	if got := n.memoryOf("t1"); got < room*7/10 || got > room*8/10 {
		t.Errorf("the tenant has %d bytes, want nearly four fifths of %d", got, room)
	}

	n.Memory.Room.Store(room * 9 / 10) // something else has grown
	_, _, err = n.Registry.UpdateModel(n.ctx, n.w(), m.ID, with(t, catalogue.ModelFields{}, "config", `{}`))
	refused("a configuration", err)
	_, _, err = n.Registry.RestoreVersion(n.ctx, n.w(), m.ID, 1)
	refused("a version", err)
	if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), m.ID, with(t, catalogue.ModelFields{}, "status", `"active"`)); err != nil {
		t.Errorf("a status: %v", err)
	}
	n.score(m.ID, "o1", nil)
	n.tenant = sandbox.TenantID
	_, _, err = n.Registry.CreateModel(n.ctx, n.w(), fields(t, "m", decision.ThompsonBandit))
	refused("a model in its sandbox", err)
	if err := n.TakesWrites(); err != nil {
		t.Errorf("/readyz?for=writes: %v", err)
	}
	n.tenant = "quiet"
	n.model("m", decision.ContextualBandit)
	n.record(mixed(100)...)
	if allocs := testing.AllocsPerRun(100, func() { _ = n.Memory.Admit("quiet", 0) }); allocs != 0 {
		t.Errorf("Admit() allocates %v times", allocs)
	}
	list, err := n.Access.Tenants(core.Page{Limit: 10})
	if err != nil {
		t.Fatal(err)
	}
	for _, got := range list.Items {
		if large := got.MemoryBytes > room/2; large != (got.ID == "t1") {
			t.Errorf("the list has %d bytes for %s", got.MemoryBytes, got.ID)
		}
	}

	n.tenant = "t1"
	if _, err := n.Registry.DeleteModel(n.ctx, n.w(), m.ID, true); err != nil {
		t.Fatal(err)
	}
	n.model("next", decision.ContextualBandit)
	n.record(wide(0, 10)...)
}

// What models and optimizations are charged survives a restart, and ends with their tenant.
func TestChargesEndWithTheirTenant(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.model("m", decision.ContextualBandit)
	n.model("configured", decision.ThompsonBandit, "metrics", `{"note":"`+strings.Repeat("x", 10_000)+`"}`)
	n.record(wide(0, 10)...)
	before := n.Machine.Shares.Charged()
	if before < 1e6 {
		t.Errorf("%d bytes are charged, want over a million", before)
	}
	until(t, n.ctx, func() bool { return n.memoryOf("t1") > before }) // with its customers
	if err := n.TakeSnapshot(n.ctx); err != nil {
		t.Fatal(err)
	}
	n = n.restart(t)
	if got := n.Machine.Shares.Charged(); got < before*9/10 || got > before*11/10 {
		t.Errorf("after a restart %d bytes are charged, want about %d", got, before)
	}
	if _, err := n.Access.DeleteTenant(n.ctx, core.Write{Principal: core.Principal{Role: decision.RoleOperator}}, "t1"); err != nil {
		t.Fatal(err)
	}
	if got := n.Machine.Shares.Charged(); got != 0 {
		t.Errorf("without a tenant %d bytes are charged", got)
	}
}

// The silence of a tenant beyond its quota waits, and does not hold up that of others.
func TestSilenceNextToATenantBeyondItsQuota(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick, memoryByHand)
	m := n.model("m", decision.ContextualBandit)
	n.newTenant("large")
	n.tenant = "large"
	n.model("m", decision.ContextualBandit)
	n.record(wide(0, 50)...)
	n.Memory.Room.Store(n.Machine.Shares.Charged() + 500_000)
	n.tenant = "t1"
	n.decide(m.ID, "C1", travel)
	due, _ := n.local.pending.Due(now()+2*learn.DefaultRewardWindow, func(string, string) bool { return true })
	due.Silent = append(due.Silent, pending.Match{ID: "d", TenantID: "large", Tenant: n.Machine.Directory.Tenants()["large"].Ordinal, CustomerID: "C3"})
	if err := n.Outcomes.ProposeSilence(n.ctx, &due); !core.OverQuota(err) || len(due.Silent) != 1 {
		t.Errorf("got %v and %d decisions that wait, want the refusal of one", err, len(due.Silent))
	}
	if n.count() != 1 {
		t.Errorf("the other tenant has %d interactions, want its silence", n.count())
	}
	if n.tenant = "large"; n.count() != 50 {
		t.Errorf("the large tenant has %d interactions, want its 50 outcomes", n.count())
	}
}

// A deletion frees the model at once. While memory runs short no outcome comes that could do it.
func TestADeletedModelIsFreed(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.ContextualBandit)
	n.record(outcome("click", "c", "o"))
	model := weak.Make(n.Machine.Directory.Models().Get(m.ID))
	if _, err := n.Registry.DeleteModel(n.ctx, n.w(), m.ID, true); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(n.ctx, 30*time.Second) // periodic tasks may have it for a moment
	defer cancel()
	until(t, ctx, func() bool { runtime.GC(); return model.Value() == nil })
}

// Growth between two measurements of the live memory is bounded, however many tenants write at once.
func TestTenantsTogetherDoNotOverfillANode(t *testing.T) {
	t.Parallel()
	const limit, free = 100 << 20, 10 << 20
	for _, tenants := range []int{1, 30} {
		n := fresh(t, memoryByHand)
		var writes []core.Write
		var m *catalogue.Model
		for i := range tenants {
			if i > 0 {
				n.tenant = fmt.Sprint("more", i)
				n.newTenant(n.tenant)
			}
			m = n.model("m", decision.ContextualBandit)
			if _, columns, _ := n.Machine.Directory.Models().Get(m.ID).Actor.Crosses(); columns == 0 {
				t.Fatal("the weights that the first outcomes add to a contextual bandit do not count")
			}
			n.record(wide(0, 1)...) // the attributes themselves are in no estimate
			writes = append(writes, n.w())
		}
		before := n.Machine.Shares.Charged()
		if tenants > 1 {
			n.Memory.Room.Store(before + free)
		}
		n.Memory.NodeRoom.Store(before + free)
		n.Memory.Margin.Store(limit / 10)
		var writing sync.WaitGroup
		for _, w := range writes {
			writing.Go(func() { _, _, _ = n.Outcomes.Respond(n.ctx, w, now(), wide(1, 30+300/tenants), nil) })
		}
		writing.Wait()
		if got := n.Machine.Shares.Charged() - before; got < free/2 || got > free+limit/10 {
			t.Errorf("%d tenants took %d bytes of %d that were free, want a tenth of the limit more at most", tenants, got, free)
		}
		n.Memory.NodeRoom.Store(before - limit/10) // something else has grown
		_, _, err := n.Registry.UpdateModel(n.ctx, n.w(), m.ID, with(t, catalogue.ModelFields{}, "config", `{}`))
		if e, _ := errors.AsType[*decision.Error](err); e == nil || e.Reason != "memory_full" && !core.OverQuota(err) {
			t.Errorf("one of %d tenants changes a model beyond the margin: %v, want it refused", tenants, err)
		}
	}
}

// A reward without an optimization is stored once for each that has its name.
func TestRewardsForManyOptimizationsMustFitTheQuota(t *testing.T) {
	n := fresh(t, memoryByHand)
	n.newTenant("quiet")
	var reward string
	for range 10 {
		reward = n.optimization(page("mab", 0)).TrainingDataConfig.Reward.Name
	}
	events := make([]optimizations.IngestEvent, optimizations.MaxEvents)
	for i := range events {
		events[i] = optimizations.IngestEvent{AnonymousID: fmt.Sprint("v", i), RewardName: reward, Value: 1}
	}
	n.Memory.Room.Store(n.Machine.Shares.Charged()*2 + 1<<20)
	if _, _, err := n.Optimizations.Ingest(n.ctx, n.w(), true, events, now()); !core.OverQuota(err) {
		t.Errorf("%d rewards: got %v, want tenant_memory", len(events), err)
	}
	n.ingest(true, events[:50])
}

func TestTheLargestHistoryLeavesTheRestOfTheDisk(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(500)...)
	if err := n.Node.Snapshot(n.ctx); err != nil { // the rows go to the disk
		t.Fatal(err)
	}
	own := &core.Core{Log: n.Log, Node: n.Node, Machine: n.Machine, Memory: n.Memory, Checker: n.Checker} // no task shows it the real disk
	s := outcomes.New(own, n.Registry, n.Experiments, n.local.pending, n.local.progress, n.local.decisions)
	f := func(name, tenant string, size, free uint64, refused bool) {
		t.Helper()
		s.WatchDisk(size, free)
		w := core.Write{Principal: core.Principal{TenantID: tenant}}
		if _, _, err := s.Respond(n.ctx, w, now(), mixed(1), nil); (err != nil) != refused {
			t.Errorf("%s: got %v, want refused: %v", name, err, refused)
		}
		if tenant == n.tenant && own.DiskRefusesTenant() != refused {
			t.Errorf("%s: the gauge says %v", name, !refused)
		}
	}
	f("alone", n.tenant, 1000, 150, false)
	if _, _, err := n.Access.CreateTenant(n.ctx, core.Write{}, "other", "Other"); err != nil {
		t.Fatal(err)
	}
	f("the largest", n.tenant, 1000, 150, true)
	for kind, want := range map[command.Kind]decision.Kind{command.KindRestoreVersion: decision.KindUnavailable, command.KindDeleteModel: decision.KindNotFound} {
		if _, _, err := core.Do[machine.Nothing](n.ctx, own, &command.Header{Kind: kind, Tenant: n.tenant}, struct{}{}); decision.KindOf(err) != want {
			t.Errorf("command %d: got %v, want %v", kind, err, want)
		}
	}
	f("its neighbour", "other", 1000, 150, false)
	f("with room", n.tenant, 1000, 550, false)
	f("half of a small disk", n.tenant, 1000, 450, true)
	f("other files fill the disk", n.tenant, 1<<40, 150, false)
}

func TestTenantsTakeTurnsWithTheirChanges(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	if _, _, err := n.Access.CreateTenant(n.ctx, core.Write{}, "other", "Other"); err != nil {
		t.Fatal(err)
	}
	share := n.Machine.Shares.Of(n.tenant)
	for range admission.ChangesUnderWay {
		if err := share.EnterChange(n.ctx); err != nil {
			t.Fatal(err)
		}
	}
	f := func(ctx context.Context, kind command.Kind, tenant string, want decision.Kind) {
		t.Helper()
		if _, _, err := core.Do[machine.Nothing](ctx, n.Core, &command.Header{Kind: kind, Tenant: tenant}, struct{}{}); decision.KindOf(err) != want {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	short, cancel := context.WithTimeout(n.ctx, 200*time.Millisecond)
	defer cancel()
	f(short, command.KindDeleteModel, n.tenant, decision.KindUnavailable)
	f(n.ctx, command.KindDeleteModel, "other", decision.KindNotFound)
	f(n.ctx, command.KindRevokeKey, n.tenant, decision.KindNotFound)
	share.LeaveChange()
	f(n.ctx, command.KindDeleteModel, n.tenant, decision.KindNotFound)
}

func TestSandboxesDoNotFloodTheOperatorsAuditLog(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	for i := range 300 {
		s, _, err := n.Access.CreateSandbox(n.ctx, n.w())
		if i >= 200 && decision.KindOf(err) == decision.KindRateLimited {
			return
		}
		if err == nil {
			_, err = n.Access.DeleteSandbox(n.ctx, n.w(), s.TenantID)
		}
		if err != nil {
			t.Fatal(i, err)
		}
	}
	t.Error("no sandbox was refused")
}
