package engine

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/engine/training"
	"github.com/praetor-engine/praetor/internal/machine"
)

// The noes come by day and the acceptances in one batch at night; 0.1 is true.
func TestABatchOfAcceptancesIsFollowedByATraining(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.ContextualBandit, "learningConfig", `{"learnMode":"continuous"}`)
	manual := n.model("manual", decision.ContextualBandit)
	r := training.NewRetrainer(n.Training)
	r.Look(n.ctx, time.Now())
	send := func(kind string, count int) {
		all := make([]machine.OutcomeInput, count)
		for i := range all {
			all[i] = outcome(kind, fmt.Sprint("c", i), travel.ID)
			all[i].Attributes, all[i].OfferAttributes = number("age", 38), travel.Attributes
		}
		for part := range slices.Chunk(all, outcomes.MaxOutcomes) {
			n.record(part...)
		}
		if r.Look(n.ctx, time.Now()); len(r.Tried) > 0 {
			t.Fatalf("a training started after %d of %s, before the batch was over", count, kind)
		}
	}
	send("dismiss", 5400)
	send("accept", 300)
	send("accept", 300)
	if r.Look(n.ctx, time.Now()); len(r.Tried) != 1 {
		t.Fatalf("%d trainings started, want 1; the model expects %.3f", len(r.Tried), n.expects(m.ID))
	}
	until(t, n.ctx, func() bool { return n.get(m.ID).LastTrainedAt != 0 })
	n.record(outcome("impression", "c", travel.ID)) // is answered when the training's state is published
	got := n.expects(m.ID)
	if t.Logf("the model expects %.3f, without a training %.3f", got, n.expects(manual.ID)); math.Abs(got-0.1) > 0.04 {
		t.Errorf("the model expects %.3f, want 0.1", got)
	}
}
