package notifications

import (
	"context"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/decision"
)

// maxMadeKeys bounds the keys that MadeBy lists.
const maxMadeKeys = 1000

// MadeBy finds in the audit log the keys and webhooks that go back to a key and still exist. The
// key may be revoked. It reads the whole log.
func (s *Notifications) MadeBy(ctx context.Context, tenant, keyID string, now decision.Time) (api.MadeByKey, error) {
	out := api.MadeByKey{Keys: []api.Made{}, Webhooks: []api.Made{}}
	makers, hooks := map[string]bool{keyID: true}, map[string]api.Made{}
	chain, known, cut := s.Machine.Directory.AuditChain(tenant), false, false
	for e, err := range s.auditEntries(ctx, chain) {
		if err != nil {
			return out, err
		}
		switch newKey := e.EntityType == "apiKey" && e.Action == "create"; {
		case newKey && e.EntityID == keyID:
			known = true
		case !makers[e.KeyID]:
		case e.EntityType == "webhook":
			hooks[e.EntityID] = madeOf(e)
		case newKey:
			makers[e.EntityID] = true
			if !s.valid(tenant, e.EntityID, now) {
				continue
			}
			if cut = len(out.Keys) == maxMadeKeys; !cut {
				out.Keys = append(out.Keys, madeOf(e))
			}
		}
	}
	if !known && chain.Dropped == 0 {
		return out, decision.Errorf(decision.KindNotFound, "the audit log has no API key %q", keyID)
	}
	for _, r := range s.webhooks() {
		if m, ok := hooks[r.ID]; ok && r.TenantID == tenant {
			out.Webhooks = append(out.Webhooks, m)
		}
	}
	out.Complete = known && !cut
	return out, nil
}

func madeOf(e *audit.Entry) api.Made {
	return api.Made{ID: e.EntityID, Name: e.EntityName, Action: e.Action, KeyID: e.KeyID, At: e.Timestamp}
}

// valid reports whether a key is neither revoked nor expired.
func (s *Notifications) valid(tenant, keyID string, now decision.Time) bool {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	k, ok := s.Machine.Catalogue.Key(tenant, keyID)
	return ok && (k.ExpiresAt == 0 || now < k.ExpiresAt)
}
