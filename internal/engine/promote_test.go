package engine

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A challenger that the registry would not promote is refused at the start, not when it has won.
func TestAutoPromoteRefusesADraft(t *testing.T) {
	n := fresh(t)
	champion, challenger := n.rivals()
	n.stand(challenger.ID, decision.RegistryDraft)
	automatic := func(status string) json.RawMessage {
		return bytes.Replace(definition("e", status, champion.ID, 50, challenger.ID, 50), []byte("{"), []byte(`{"autoPromote":true,`), 1)
	}
	_, _, err := n.Experiments.Create(n.ctx, n.w(), automatic("active"))
	wantError(t, "active at once", err, decision.KindBadRequest, "challengers[0].modelId")
	x := n.experiment(automatic("draft"))
	_, _, err = n.Experiments.Update(n.ctx, n.w(), x.ID, json.RawMessage(`{"status":"active"}`))
	wantError(t, "started later", err, decision.KindBadRequest, "challengers[0].modelId")
	n.stand(challenger.ID, decision.RegistryChallenger)
	n.alter(x.ID, `{"status":"active"}`)
}
