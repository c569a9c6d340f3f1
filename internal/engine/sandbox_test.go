package engine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Sandboxes are bounded, outlive a restart, and end after a day; other tenants stay.
func TestSandboxesEnd(t *testing.T) {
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
