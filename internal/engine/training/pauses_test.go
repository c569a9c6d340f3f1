package training

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
)

var pauseOfOffer = catalogue.Pause{Scope: "offer", ScopeID: "o", From: catalogue.Moment{Index: 10, At: 10_500}, To: catalogue.Moment{Index: 20, At: 20_500}}

// Silence is recorded a window later than a success. Both must be left out, or neither.
func TestADecisionIsOfAPauseAsAWhole(t *testing.T) {
	ps := pausesOf(&catalogue.ModelRecord{Pauses: []catalogue.Pause{pauseOfOffer}}, nil, true)
	for decided, want := range map[decision.Time]bool{9_900: false, 10_600: true, 20_400: true, 21_000: false} {
		for _, index := range []uint64{15, 30} {
			if got := ps.has(&decision.Outcome{ID: decision.InteractionID{Index: index}, OfferID: "o", Joined: true, Decided: decided}); got != want {
				t.Errorf("decided at %d, recorded at index %d: got %v, want %v", decided, index, got, want)
			}
		}
	}
}

func TestPausesThatTheEvidenceAndTheRecordDoNotShare(t *testing.T) {
	open, set := pauseOfOffer, evidence.New(evidence.Config{})
	open.To = catalogue.Moment{}
	if ps := pausesOf(&catalogue.ModelRecord{Pauses: []catalogue.Pause{open}}, set.Publish(), false); len(ps.list)+len(ps.warnings()) > 0 {
		t.Errorf("a pause that ended with the evidence: got %+v, want none", ps)
	}
	if _, err := set.Apply(evidence.Request{Action: evidence.ActionPause, Scope: evidence.ScopeOffer, ScopeID: "o"}, 1, true); err != nil {
		t.Fatal(err)
	}
	if got := pausesOf(&catalogue.ModelRecord{}, set.Publish(), false).warnings(); len(got) != 1 {
		t.Errorf("a pause from below the level: got the warnings %q, want one", got)
	}
}
