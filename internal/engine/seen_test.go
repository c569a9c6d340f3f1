package engine

import (
	"fmt"
	"math"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Of the customers who accepted before, two in three accept again; of those who dismissed, one in six.
// Half of the decisions get their impression and their answer after their silence has counted.
func TestAModelWithInteractionFeaturesCountsSilenceEarly(t *testing.T) {
	t.Parallel()
	const customers = 240
	n := fresh(t, quick)
	rates := map[string]int{"accept": 4, "dismiss": 1} // in sixths
	var all []machine.OutcomeInput
	for past := range rates {
		for i := range customers + 1 {
			all = append(all, outcome(past, fmt.Sprint(past, i), travel.ID))
		}
	}
	n.record(all...)
	m := n.model("m", decision.Bayesian, "interactionFeatures", `{"features":["impressions","positives"]}`,
		"learningConfig", `{"autoLearn":true,"reward":{"silence":"negative"}}`)
	var answers [2][]machine.OutcomeInput
	for i := range customers {
		for past, rate := range rates {
			id, _ := n.decide(m.ID, fmt.Sprint(past, i), travel)
			some := &answers[i/6%2]
			*some = append(*some, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "impression"}})
			if i%6 < rate {
				*some = append(*some, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, Type: "accept"}})
			}
		}
	}
	check := func(when string) {
		t.Helper()
		for past, rate := range rates {
			a := n.answer(scoring.Request{ModelID: m.ID, CustomerID: fmt.Sprint(past, customers), Row: number("age", 38), Offer: travel})
			if got, want := a.Result.Score, float64(rate)/6; math.Abs(got-want) > 0.02 {
				t.Errorf("%s: a customer who sent %s scores %.3f, want about %.3f", when, past, got, want)
			}
		}
	}
	n.record(answers[0]...)
	n.Outcomes.CountSilence(n.ctx, now()+oneHour/2)
	n = n.restart(t)
	n.record(answers[1]...)
	check("within the window")
	n.Outcomes.RecordSilence(n.ctx, now()+2*oneHour)
	check("after the window")
}

// An older node cannot read the history that a ranking saw.
func TestTheSeenHistoryWaitsForItsLevel(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.Bayesian)
	for _, level := range []uint8{command.LevelSeen - 1, command.LevelSeen} {
		n.applyAtLevel(level)
		id, _ := n.decide(m.ID, "c", travel)
		n.respond(id, "accept")
		if got := n.newest().Seen; got.Known != (level == command.LevelSeen) || got.Known && got.Offer.Positives != 1 {
			t.Errorf("level %d: the history has %+v", level, got)
		}
	}
}
