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

func TestARejoinIsNeutralInTheTableAndALabelInATraining(t *testing.T) {
	id := decision.InteractionID{Index: 7, Seq: 1}
	row, _ := interactionOf(&decision.Outcome{Type: "accept", Class: decision.Positive, ConversionValue: 9, HasValue: true, Joined: true, Original: &decision.Original{ID: id}}, nil)
	if row.Outcome != "(rejoin)" || row.Classification != "neutral" || row.ConversionValue != nil {
		t.Errorf("got the row %+v, want one that no sum counts", row)
	}
	var got decision.Outcome
	if err := row.outcome(&got); err != nil || got.Type != "accept" || got.Class != decision.Positive || got.ConversionValue != 9 || got.Original == nil || got.Original.ID != id {
		t.Errorf("got %+v, %v, want the acceptance", got, err)
	}
}
