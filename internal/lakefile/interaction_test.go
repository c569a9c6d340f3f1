package lakefile

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestARowHasTheTimeOfItsDecision(t *testing.T) {
	row, _ := interactionOf(&decision.Outcome{Joined: true, Decided: 1234}, nil)
	var got decision.Outcome
	if err := row.outcome(&got); err != nil || got.Decided != 1234 {
		t.Errorf("got %d, %v, want 1234", got.Decided, err)
	}
}
