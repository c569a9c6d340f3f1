package engine

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/access"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// No request reads or changes another tenant's objects: they are as good as
// absent.
func TestTenantsAreIsolated(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.newTenant("t2")
	m := n.model("m", decision.OnlineLearner)
	n.stand(m.ID, decision.RegistryChallenger)
	n.stand(m.ID, decision.RegistryChampion)
	n.record(mixed(60)...)
	if _, _, err := n.Registry.CreateOutcomeType(n.ctx, n.w(), catalogue.OutcomeType{Key: "own", Classification: "positive"}); err != nil {
		t.Fatal(err)
	}
	k, _, err := n.Access.CreateKey(n.ctx, n.w(), "k", "admin", 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	trained := n.train(m.ID)
	job, err := n.Training.Start(n.ctx, n.w(), m.ID, nil)
	if err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { j, err := n.Jobs.Get(n.ctx, "t1", job.ID); return err == nil && j.FinishedAt != 0 })
	before := n.digest()

	n.tenant = "t2"
	ctx, w := n.ctx, n.w()
	f := with(t, catalogue.ModelFields{}, "name", `"stolen"`)
	for what, call := range map[string]func() error{
		"Model":       func() error { _, err := n.Registry.Model("t2", m.ID); return err },
		"ModelDetail": func() error { _, err := n.Registry.ModelDetail(ctx, "t2", m.ID, true); return err },
		"Registry":    func() error { _, _, err := n.Registry.Entry("t2", m.ID); return err },
		"Transition": func() error {
			_, _, err := n.Registry.Transition(ctx, w, m.ID, registry.Transition{To: decision.RegistryArchived})
			return err
		},
		"Family":            func() error { _, err := n.Registry.Family("t2", m.Family); return err },
		"Score by a family": func() error { _, err := n.ask(scoring.Request{Family: m.Family, CustomerID: "c1"}); return err },
		"Score":             func() error { _, err := n.ask(scoring.Request{ModelID: m.ID}); return err },
		"Rank":              func() error { _, err := n.ask(scoring.Request{ModelID: m.ID, Offers: named("o")}); return err },
		"ScoreBatch":        func() error { _, err := n.ScoreBatch("t2", m.ID, true); return err },
		"UpdateModel":       func() error { _, _, err := n.Registry.UpdateModel(ctx, w, m.ID, f); return err },
		"DeleteModel":       func() error { _, err := n.Registry.DeleteModel(ctx, w, m.ID, true); return err },
		"ResetLearning":     func() error { _, _, err := n.Registry.ResetLearning(ctx, w, m.ID); return err },
		"RestoreVersion":    func() error { _, _, err := n.Registry.RestoreVersion(ctx, w, m.ID, 1); return err },
		"Train":             func() error { _, _, err := n.Training.Train(ctx, w, m.ID); return err },
		"StartTraining":     func() error { _, err := n.Training.Start(ctx, w, m.ID, nil); return err },
		"Job":               func() error { _, err := n.Jobs.Get(n.ctx, "t2", job.ID); return err },
		"CancelJob":         func() error { _, err := n.Jobs.Cancel(n.ctx, "t2", job.ID); return err },
		"RevokeKey":         func() error { _, err := n.Access.RevokeKey(ctx, w, k.ID); return err },
		"UpdateOutcomeType": func() error {
			_, _, err := n.Registry.UpdateOutcomeType(ctx, w, "own", catalogue.OutcomeType{Name: "stolen"})
			return err
		},
		"DeleteOutcomeType": func() error { _, err := n.Registry.DeleteOutcomeType(ctx, w, "own"); return err },
	} {
		wantError(t, what+" of another tenant's", call(), decision.KindNotFound, "")
	}
	if l, err := n.Registry.Models("t2", core.Page{Limit: 10}); err != nil || l.Total != 0 || len(l.Items) != 0 {
		t.Errorf("Models() = %+v, %v, want none", l, err)
	}
	if l, err := n.Access.Keys("t2", core.Page{Limit: 10}); err != nil || l.Total != 0 {
		t.Errorf("Keys() = %+v, %v, want none", l, err)
	}
	if l, err := n.Jobs.List(n.ctx, "t2", core.Page{Limit: 10}); err != nil || l.Total != 0 {
		t.Errorf("Jobs() = %+v, %v, want none", l, err)
	}
	if l, err := n.Registry.OutcomeTypes("t2", core.Page{Limit: 100}); err != nil || l.Total != 17 {
		t.Errorf("OutcomeTypes() = %d, %v, want the system's 17", l.Total, err)
	}
	if got := n.count(); got != 0 {
		t.Errorf("%d interactions, want none", got)
	}
	if all, err := n.Outcomes.Summaries("t2", "c0"); err != nil || len(all) != 0 {
		t.Errorf("Summaries() = %+v, %v, want none", all, err)
	}
	results, _, err := n.Outcomes.Respond(ctx, w, now(), []machine.OutcomeInput{outcome("own", "c", "o")}, nil)
	if err != nil {
		t.Fatal(err)
	}
	wantError(t, "another tenant's outcome type", results[0].Err, decision.KindBadRequest, "outcome")
	n.record(repeat(60, outcome("click", "c0", "o0"))...) // teaches t1's model nothing
	if after := n.digest(); after.Models[m.ID] != before.Models[m.ID] || after.Interactions["t1"] != 60 {
		t.Errorf("digest = %+v, want t1's part as before, %+v", after, before)
	}
	if got, err := n.Registry.Model("t1", m.ID); err != nil || got.Name != "m" || got.Version != trained.Model.Version+1 {
		t.Errorf("Model() = %+v, %v, want it as it was", got, err)
	}
}

func TestKeys(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	const life = 300 * time.Millisecond
	end := decision.TimeOf(time.Now().Add(life))
	k, _, err := n.Access.CreateKey(n.ctx, n.w(), "short", "editor", end, nil)
	if err != nil {
		t.Fatal(err)
	}
	expired := func() bool { return decision.Time(n.Node.Now()) >= end }
	p, ok := n.Access.Authenticate([]byte(k.Raw))
	if (!ok && !expired()) || (ok && (p.TenantID != "t1" || p.Role != decision.RoleEditor || p.KeyName != "short")) {
		t.Errorf("Authenticate() = %+v, %v", p, ok)
	}
	until(t, n.ctx, expired)
	if _, ok := n.Access.Authenticate([]byte(k.Raw)); ok {
		t.Error("an expired key opens")
	}
	k, _, err = n.Access.CreateKey(n.ctx, n.w(), "revoked", "admin", 0, nil)
	if err != nil || !strings.HasPrefix(k.Prefix, "prk_t1_K") || !strings.HasPrefix(k.Raw, k.Prefix) || len(k.Prefix) != len("prk_t1_K")+4 {
		t.Fatalf("CreateKey() = %+v, %v", k, err)
	}
	if _, ok := n.Access.Authenticate([]byte(k.Raw)); !ok {
		t.Error("a new key does not open")
	}
	for _, raw := range []string{"", "x", k.Raw + "x", k.Raw[:len(k.Raw)-1], k.ID, k.Prefix} {
		if _, ok := n.Access.Authenticate([]byte(raw)); ok {
			t.Errorf("%q opens", raw)
		}
	}
	if p, ok := n.Access.Authenticate([]byte(testOperatorKey)); !ok || p.Role != decision.RoleOperator || p.TenantID != "" {
		t.Errorf("Authenticate() of the operator = %+v, %v", p, ok)
	}
	l, err := n.Access.Keys("t1", core.Page{Limit: 10})
	if err != nil || l.Total != 2 || l.Items[0] != k.Key {
		t.Errorf("Keys() = %+v, %v, want two, the newest first", l, err)
	}
	n = n.restart(t)
	if _, ok := n.Access.Authenticate([]byte(k.Raw)); !ok {
		t.Error("a key does not open after a restart")
	}
	if _, err := n.Access.RevokeKey(n.ctx, n.w(), k.ID); err != nil {
		t.Fatal(err)
	}
	if _, ok := n.Access.Authenticate([]byte(k.Raw)); ok {
		t.Error("a revoked key opens")
	}
	_, err = n.Access.RevokeKey(n.ctx, n.w(), k.ID)
	wantError(t, "RevokeKey() again", err, decision.KindNotFound, "")

	for path, call := range map[string]func() (access.CreatedKey, core.Receipt, error){
		"name": func() (access.CreatedKey, core.Receipt, error) {
			return n.Access.CreateKey(n.ctx, n.w(), "", "admin", 0, nil)
		},
		"role": func() (access.CreatedKey, core.Receipt, error) {
			return n.Access.CreateKey(n.ctx, n.w(), "n", "operator", 0, nil)
		},
		"expiresAt": func() (access.CreatedKey, core.Receipt, error) {
			return n.Access.CreateKey(n.ctx, n.w(), "n", "admin", 1, nil)
		},
	} {
		_, _, err := call()
		wantError(t, "CreateKey() with a wrong "+path, err, decision.KindBadRequest, path)
	}
}

func TestNoOperatorKeyOpensNothing(t *testing.T) {
	t.Parallel()
	n := fresh(t, func(c *Config) { c.OperatorKey = "" })
	for _, raw := range []string{"", "operator", testOperatorKey} {
		if p, ok := n.Access.Authenticate([]byte(raw)); ok {
			t.Errorf("%q opens as %+v", raw, p)
		}
	}
}

// Deleting a tenant removes everything it has, and its name is free for another
// life that has nothing of the first.
func TestDeletedTenantsLeaveNothing(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.newTenant("t2")
	m := n.model("m", decision.OnlineLearner)
	o := outcome("click", "c0", "o0")
	o.IdempotencyKey, o.Fingerprint = "k", 1
	n.record(append(mixed(60), o)...)
	n.train(m.ID)
	k, _, err := n.Access.CreateKey(n.ctx, n.keyed("key", 1), "k", "admin", 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	operator := core.Write{Principal: core.Principal{Role: decision.RoleOperator}}
	if _, err := n.Access.DeleteTenant(n.ctx, operator, "t1"); err != nil {
		t.Fatal(err)
	}
	_, err = n.Access.DeleteTenant(n.ctx, operator, "t1")
	wantError(t, "DeleteTenant() again", err, decision.KindNotFound, "")
	gone := func(n *node) {
		t.Helper()
		if _, ok := n.Access.Authenticate([]byte(k.Raw)); ok {
			t.Error("a key of a deleted tenant opens")
		}
		_, err := n.Registry.Model("t1", m.ID)
		wantError(t, "Model()", err, decision.KindNotFound, "")
		for what, read := range map[string]func() error{
			"Models":       func() error { _, err := n.Registry.Models("t1", core.Page{Limit: 1}); return err },
			"Keys":         func() error { _, err := n.Access.Keys("t1", core.Page{Limit: 1}); return err },
			"OutcomeTypes": func() error { _, err := n.Registry.OutcomeTypes("t1", core.Page{Limit: 1}); return err },
			"Interactions": func() error {
				_, err := n.Outcomes.Interactions(n.ctx, "t1", outcomes.HistoryFilter{}, core.Page{Limit: 1})
				return err
			},
			"Summaries": func() error { _, err := n.Outcomes.Summaries("t1", "c0"); return err },
			"CreateModel": func() error {
				_, _, err := n.Registry.CreateModel(n.ctx, n.w(), fields(t, "m", decision.EpsilonGreedy))
				return err
			},
			"CreateKey with the key of an answer": func() error {
				_, _, err := n.Access.CreateKey(n.ctx, n.keyed("key", 1), "k", "admin", 0, nil)
				return err
			},
		} {
			wantError(t, what, read(), decision.KindNotFound, "")
		}
		if s := n.Stats(); s.Models != 0 || s.Tenants != 1 || s.Interactions != 0 || s.Answers != 0 || s.Customers != 0 {
			t.Errorf("Stats() = %+v, want nothing of the tenant", s)
		}
	}
	gone(n)
	n = n.restart(t)
	gone(n)

	n.newTenant("t1")
	if got := n.count(); got != 0 {
		t.Errorf("%d interactions in a new tenant, want none", got)
	}
	if r := n.record(o)[0]; r.Duplicate {
		t.Error("an outcome of the new tenant is a duplicate of the old one's")
	}
	m2 := n.model("m", decision.OnlineLearner)
	if d, err := n.Registry.ModelDetail(n.ctx, "t1", m2.ID, false); err != nil || len(d.Versions) != 0 {
		t.Errorf("ModelDetail() = %+v, %v, want no versions", d, err)
	}
	_, _, err = n.Access.CreateTenant(n.ctx, operator, "t1", "again")
	wantError(t, "CreateTenant() of one that exists", err, decision.KindConflict, "")
	_, _, err = n.Access.CreateTenant(n.ctx, operator, "Über", "name")
	wantError(t, "CreateTenant() with a wrong id", err, decision.KindBadRequest, "id")
	_, _, err = n.Access.CreateTenant(n.ctx, operator, "", "")
	wantError(t, "CreateTenant() without a name", err, decision.KindBadRequest, "name")
	if made, _, err := n.Access.CreateTenant(n.ctx, operator, "", "chosen"); err != nil || !n.Access.TenantExists(made.ID) {
		t.Errorf("CreateTenant() without an id = %+v, %v", made, err)
	}
	if l, err := n.Access.Tenants(core.Page{Limit: 10}); err != nil || l.Total != 3 {
		t.Errorf("Tenants() = %+v, %v, want 3", l, err)
	}
}

func TestTimeouts(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	ctx, cancel := context.WithCancel(n.ctx)
	cancel()
	_, _, err := n.Registry.CreateModel(ctx, n.w(), fields(t, "m", decision.EpsilonGreedy))
	wantError(t, "CreateModel() after its end", err, decision.KindUnavailable, "")
	wantError(t, "WaitApplied() of what never comes", n.WaitApplied(ctx, n.AppliedIndex()+100), decision.KindUnavailable, "")
	if err := n.Barrier(n.ctx); err != nil {
		t.Errorf("Barrier() = %v", err)
	}
	s := n.ClusterStatus(n.ctx)
	if s.Leader != "n1" || len(s.Nodes) != 1 || s.Nodes[0].Role != "leader" || !s.Nodes[0].Healthy || n.Stale() {
		t.Errorf("ClusterStatus() = %+v", s)
	}
}
