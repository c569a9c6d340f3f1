package engine

import (
	"context"
	"errors"
	"math"
	"testing"

	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/machine"
)

// Sandboxes are bounded, outlive a restart, and end after a day; other tenants stay.
func TestSandboxesEnd(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	key, _, err := n.Access.CreateKey(n.ctx, n.w(), "maker", "editor", 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	w := n.w()
	w.Principal.KeyID = key.ID
	for range catalogue.MaxSandboxes {
		if _, _, err := n.Access.CreateSandbox(n.ctx, w); err != nil {
			t.Fatal(err)
		}
	}
	_, _, err = n.Access.CreateSandbox(n.ctx, w)
	wantError(t, "one sandbox too many", err, decision.KindConflict, "")
	n.snapshot()
	n.stop()
	n = start(t, n.dir)
	const day = decision.Time(24 * 3600 * 1000)
	count := func() int { return len(n.Machine.Directory.Tenants()) }
	n.Access.EndSandboxes(n.ctx, now()+day-60_000)
	if got := count(); got != catalogue.MaxSandboxes+1 {
		t.Errorf("%d tenants before the sandboxes are over, want all %d", got, catalogue.MaxSandboxes+1)
	}
	n.Access.EndSandboxes(n.ctx, now()+day)
	if got := count(); got != 1 || !n.Access.TenantExists("t1") {
		t.Errorf("%d tenants after the sandboxes are over, want the one that made them", got)
	}
}

// Sandboxes give a tenant no more of the log, and no larger backlog.
func TestSandboxesUseTheShareOfTheirTenant(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	sandbox, _, err := n.Access.CreateSandbox(n.ctx, n.w())
	if err != nil {
		t.Fatal(err)
	}
	n.Outcomes.Backlog("t1").Add(admission.MaxBacklog)
	if n.Outcomes.Backlog(sandbox.TenantID).Check() == nil {
		t.Error("the sandbox has room in a backlog, want that of its tenant, which is full")
	}
	shares := &n.Machine.Shares
	whole, err := shares.Enter(n.ctx, shares.Of("t1"), shares.Of("t1"), math.MaxInt32, 1, 0, shares.Updates())
	if err != nil {
		t.Fatal(err)
	}
	n.tenant = sandbox.TenantID
	outcome := machine.OutcomeInput{Outcome: decision.Outcome{CustomerID: "c", OfferID: "o", Type: "accept"}}
	ended, cancel := context.WithCancel(n.ctx)
	cancel() // it does not wait for room
	_, _, err = n.Outcomes.Respond(ended, n.w(), now(), []machine.OutcomeInput{outcome}, nil)
	if e := (*decision.Error)(nil); !errors.As(err, &e) || e.Reason != "tenant_share" {
		t.Errorf("while the tenant takes its whole share: got %v, want tenant_share", err)
	}
	whole.Leave()
	n.record(outcome)
}

func TestTrainingsEndWithTheirSandbox(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	sandbox, _, err := n.Access.CreateSandbox(n.ctx, n.w())
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	train := func(tenant string) *jobs.Job {
		return must(n.Jobs.StartFor(&core.Write{}, tenant, "model of "+tenant, jobs.TriggerRequest, func(ctx context.Context, _ *jobs.Job) error {
			select {
			case <-done:
			case <-ctx.Done():
			}
			return ctx.Err()
		}))
	}
	ofSandbox, ofTenant := train(sandbox.TenantID), train("t1")
	if _, err := n.Access.DeleteSandbox(n.ctx, n.w(), sandbox.TenantID); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { return ofSandbox.Snapshot().Status == jobs.JobCancelled })
	close(done)
	if <-ofTenant.Done; ofTenant.Err != nil {
		t.Errorf("the tenant's own training: got %v, want it done", ofTenant.Err)
	}
}
