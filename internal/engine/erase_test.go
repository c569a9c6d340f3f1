package engine

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/learn"
)

// An erased customer is in no list, no training and no summary, also after a restart
// from the log and from a snapshot; the audit log tells of it without the customer's id.
func TestErasedCustomersAreGone(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(70)...) // of the customers c0 to c6
	if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"); err != nil {
		t.Fatal(err)
	}
	gone := func(when string) {
		t.Helper()
		all, err := n.Outcomes.Interactions(n.ctx, n.tenant, outcomes.HistoryFilter{}, core.Page{Limit: 100})
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range all.Items {
			if o.CustomerID == "c3" {
				t.Errorf("%s: the history has %+v", when, o)
			}
		}
		if len(all.Items) != 60 || all.Total != 60 {
			t.Errorf("%s: the history has %d interactions and the total %d, want the 60 of the other customers", when, len(all.Items), all.Total)
		}
		one, err := n.Outcomes.Interactions(n.ctx, n.tenant, outcomes.HistoryFilter{CustomerID: "c3"}, core.Page{Limit: 100})
		if err != nil || len(one.Items) != 0 || one.Total != 0 {
			t.Errorf("%s: the customer's history is %+v, %v", when, one, err)
		}
		if s, err := n.Outcomes.Summaries(n.tenant, "c3"); err != nil || len(s) != 0 {
			t.Errorf("%s: the customer's summaries are %+v, %v", when, s, err)
		}
	}
	gone("at once")
	digest := n.digest()
	n = n.restart(t)
	gone("after a restart from the log")
	n.snapshot()
	n = n.restart(t)
	gone("after a restart from a snapshot")
	if got := n.digest(); got.Registry != digest.Registry {
		t.Errorf("the digest is %s, want %s", got.Registry, digest.Registry)
	}
	logs, err := n.Notifications.AuditLogs(n.ctx, n.tenant, notifications.AuditFilter{EntityType: "customer"}, 1, 10)
	if err != nil || len(logs.Logs) != 1 {
		t.Fatalf("the audit log has %+v, %v, want one entry", logs, err)
	}
	// 24 hexadecimal digits can hold "c3" by chance, so the pseudonym is not searched for it.
	if e := logs.Logs[0]; e.Action != "erase" || len(e.EntityID) != 24 || strings.Contains(e.EntityName+string(e.Before)+string(e.After), "c3") {
		t.Errorf("the entry is %+v, want it without the customer", e)
	}
	n.record(outcome("click", "c3", "o1")) // the customer comes back
	if s, err := n.Outcomes.Summaries(n.tenant, "c3"); err != nil || len(s) != 1 || s[0].Positives != 1 {
		t.Errorf("the summaries of a new life are %+v, %v", s, err)
	}
}

// Nothing is written after the erasure. The history's files take a minute, and have their own test.
func TestAnErasedIDLeavesTheDataDirectory(t *testing.T) {
	t.Parallel()
	const id = "only-Zq7customer"
	n := fresh(t)
	n.decideAs("open", n.model("m", decision.ContextualBandit).ID, id)
	for range 2 {
		n.record(append(mixed(70), outcome("click", id, "o1"))...)
		n.snapshot()
	}
	must(n.Outcomes.EraseCustomer(n.ctx, n.w(), id))
	holders := func() (files []string) {
		n.stop()
		if err := filepath.WalkDir(n.dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() && d.Name() == "history" {
				return fs.SkipDir
			}
			if err == nil && !d.IsDir() && bytes.Contains(must(os.ReadFile(path)), []byte(id)) {
				files = append(files, path)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
		return files
	}
	if len(holders()) == 0 {
		t.Fatal("the search does not find the id in the log")
	}
	n = start(t, n.dir, func(c *Config) { c.Cluster.LogRetention = 100 * time.Millisecond })
	for range 2 {
		last := n.Node.Status().LogRewritten
		until(t, n.ctx, func() bool { return n.Node.Status().LogRewritten.After(last) })
	}
	if files := holders(); len(files) > 0 {
		t.Errorf("after two renewals the id is in %v", files)
	}
	if got := len(start(t, n.dir).history()); got != 140 {
		t.Errorf("got %d interactions, want the 140 of the other customers", got)
	}
}

// A category is a part of what a model has learned: a training after the erasure removes it.
// Earlier versions still have it, so only the export of a new model is without it.
func TestATrainingRemovesAnErasedCategory(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.ContextualBandit)
	only := outcome("click", "erased", "o1")
	only.Attributes = decision.Row{{Name: "employer", Kind: decision.Text, Text: "one-of-a-kind"}}
	n.record(append(mixed(300), only)...)
	exported := func() bool {
		d, err := n.Registry.ExportModel(n.ctx, n.tenant, m.ID, registry.FormatPraetor, registry.ExportOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(string(d.Body), "one-of-a-kind")
	}
	if !exported() {
		t.Fatal("the model has not learned the category")
	}
	if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), "erased"); err != nil {
		t.Fatal(err)
	}
	n.train(m.ID)
	if strings.Contains(n.state(m.ID), "one-of-a-kind") {
		t.Error("the state has the category after a training")
	}
	m = n.model("new", decision.ContextualBandit)
	n.train(m.ID)
	if exported() {
		t.Error("the export of a new model has the category")
	}
}

// A lake that begins after an erasure has nothing to remove: it never gets the customer.
func TestErasureBeforeTheLakeBegins(t *testing.T) {
	t.Parallel()
	n, dir := fresh(t), t.TempDir()
	n.record(mixed(70)...)
	must(n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"))
	n.options = append(n.options, into(dir))
	n.restart(t).wantLake(dir)
	if ids, _ := inLake(t, dir, n.tenant); len(ids) != 60 {
		t.Errorf("the lake has %d interactions, want 60", len(ids))
	}
}

func TestSilenceEndsWithItsTenant(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.decideAs("silent", n.model("m", decision.ContextualBandit).ID, "C1")
	operator := core.Write{Principal: core.Principal{Role: decision.RoleOperator}}
	must(n.Access.DeleteTenant(n.ctx, operator, n.tenant))
	if _, _, err := n.Access.CreateTenant(n.ctx, operator, n.tenant, "another"); err != nil {
		t.Fatal(err)
	}
	n.model("m", decision.ContextualBandit)
	n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
	if got := n.history(); len(got) > 0 {
		t.Errorf("the new tenant has the interactions %v", got)
	}
}

// Neither a restart nor a repeated outcome changes what an erasure left.
func TestAnErasedCustomerReturns(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	id := n.model("m", decision.ContextualBandit).ID
	n.log(catalogue.DecisionLogOf{ModelID: id}, true, 100)
	n.decideAs("before", id, "C1")
	click := outcome("click", "C1", "o1")
	click.DecisionID, click.IdempotencyKey = "answered", "k"
	n.record(click)
	must(n.Outcomes.EraseCustomer(n.ctx, n.w(), "C1"))
	for erased := now(); now() == erased; {
		runtime.Gosched()
	}
	n.decideAs("after", id, "C1")
	n = n.restart(t)
	if !n.record(click)[0].Duplicate {
		t.Error("the repeated outcome is no duplicate")
	}
	n.Outcomes.RecordSilence(n.ctx, now()+2*learn.DefaultRewardWindow)
	if got := n.history(); len(got) != 1 {
		t.Errorf("got the interactions %v, want the silence of the later decision", got)
	}
	if decisions, outcomes := n.logged(); len(decisions) != 1 || decisions[0].DecisionID != "after" || len(outcomes) != 0 {
		t.Errorf("%d decisions and %d outcomes are logged, want only the later decision", len(decisions), len(outcomes))
	}
}

// An erasure removes the visitor with the customer's id from the tenant's optimizations. What was counted stays.
func TestAnErasedCustomerIsNoVisitor(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	const id = "somebody@example.com"
	o := n.optimization(page("mab", 0))
	n.serveVariant(o.ID, id, 0)
	n.serveVariant(o.ID, "other", 0)
	n.newTenant("t2")
	n.tenant = "t2"
	must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), "other"))
	n.tenant = "t1"
	must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), id))
	actor := n.Machine.Directory.Optimizations()[o.ID].Actor
	if strings.Contains(string((<-actor.Capture()).State), id) {
		t.Error("the optimization's state has the id")
	}
	if view := actor.Published().View; view.Events != 1 || view.Sticky.Len() != 1 || view.Seen != 2 {
		t.Errorf("got %d events and %d variants of visitors, of %d exposures, want 1 and 1 of 2", view.Events, view.Sticky.Len(), view.Seen)
	}
	want := n.digest()
	wantEqual(t, "after a restart", n.restart(t).digest(), want)
}
