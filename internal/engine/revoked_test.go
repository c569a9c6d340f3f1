package engine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/webhook"
)

// as returns the writes of a raw key, as a node that lags behind still makes them after the key ended.
func (n *node) as(raw string) core.Write {
	n.t.Helper()
	p, ok := n.Access.Authenticate([]byte(raw))
	if !ok {
		n.t.Fatalf("key %q is not accepted", raw)
	}
	return core.Write{Principal: p, RequestID: "r"}
}

func (n *node) newAdmin() core.Write {
	n.t.Helper()
	k, _, err := n.Access.CreateKey(n.ctx, n.w(), "k", "admin", 0, nil)
	if err != nil {
		n.t.Fatal(err)
	}
	return n.as(k.Raw)
}

func (n *node) revoke(w core.Write) {
	n.t.Helper()
	if _, err := n.Access.RevokeKey(n.ctx, n.w(), w.Principal.KeyID); err != nil {
		n.t.Fatal(err)
	}
}

func TestTheLogRefusesWritesOfKeysThatEnded(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	refused := func(who string, w core.Write) {
		t.Helper()
		_, _, err := n.Access.CreateKey(n.ctx, w, "k", "admin", 0, nil)
		wantError(t, "CreateKey() by "+who, err, decision.KindUnauthorized, "")
		_, _, err = n.Access.CreateSandbox(n.ctx, w)
		wantError(t, "CreateSandbox() by "+who, err, decision.KindUnauthorized, "")
		_, _, err = n.Notifications.CreateWebhook(n.ctx, w, webhook.Fields{URL: text("https://example.com/in")})
		wantError(t, "CreateWebhook() by "+who, err, decision.KindUnauthorized, "")
		_, err = n.Access.RevokeKey(n.ctx, w, n.newAdmin().Principal.KeyID)
		wantError(t, "RevokeKey() by "+who, err, decision.KindUnauthorized, "")
		_, _, err = n.Outcomes.Respond(n.ctx, w, now(), mixed(1), nil)
		wantError(t, "Respond() by "+who, err, decision.KindUnauthorized, "")
	}
	revoked := n.newAdmin()
	sandbox, _, err := n.Access.CreateSandbox(n.ctx, revoked)
	if err != nil {
		t.Fatal(err)
	}
	inSandbox := n.as(sandbox.Key)
	n.revoke(revoked)
	refused("a revoked key", revoked)
	refused("the key of its sandbox", inSandbox)

	expired := command.CreateKey{}
	expired.Key.ID, expired.Key.Role, expired.Key.ExpiresAt = "key_expired", "admin", 1
	if _, _, err := core.Do[any](n.ctx, n.Core, n.w().Header(command.KindCreateKey), expired); err != nil {
		t.Fatal(err)
	}
	refused("an expired key", core.Write{Principal: core.Principal{TenantID: "t1", KeyID: expired.Key.ID}})

	former := n.newAdmin()
	if _, err := n.Access.DeleteTenant(n.ctx, core.Write{}, "t1"); err != nil {
		t.Fatal(err)
	}
	n.newTenant("t1")
	refused("a key of a deleted tenant", former)
}

func TestATrainingOutlivesItsKey(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m, w := n.model("m", decision.OnlineLearner), n.newAdmin()
	n.record(mixed(60)...)
	n.revoke(w)
	if _, _, err := n.Training.Train(n.ctx, w, m.ID); err != nil {
		t.Errorf("Train() = %v, want its result installed", err)
	}
}

// Older builds apply such a write, and all nodes must do the same.
func TestWritesOfKeysThatEndedWaitForTheirLevel(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.Machine.RLock()
	settings := n.Machine.Catalogue.Settings()
	n.Machine.RUnlock()
	settings.Level = command.LevelLiveKeys - 1
	if _, _, err := core.Do[machine.Nothing](n.ctx, n.Core, &command.Header{Kind: command.KindSetSettings}, command.SetSettings{Settings: settings}); err != nil {
		t.Fatal(err)
	}
	w := n.newAdmin()
	n.revoke(w)
	if _, _, err := n.Access.CreateKey(n.ctx, w, "k", "admin", 0, nil); err != nil {
		t.Errorf("CreateKey() = %v, want a key", err)
	}
}
