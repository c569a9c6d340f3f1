package experiment

import (
	"math/rand/v2"
	"testing"
)

// halves returns an experiment that promotes by itself, and its plan.
func halves(t *testing.T) (*Definition, *Plan) {
	t.Helper()
	d, err := Read([]byte(`{"key":"e","name":"e","status":"active","championModelId":"old","trafficSplit":{"championPct":50},
		"challengers":[{"modelId":"new","trafficPct":50}],"autoPromote":true,"promoteAfterDays":0}`))
	if err != nil {
		t.Fatal(err)
	}
	return &d, NewPlan(&d, func(id string) string { return id })
}

// The champion has an endpoint. Each run has 20 looks, the last with 5000 samples of each variant.
func TestDegradedDecisionsAgainstTheTruth(t *testing.T) {
	const runs = 100
	d, plan := halves(t)
	for _, c := range []struct {
		name                        string
		champion, challenger        float64 // true rates
		share, fallback             float64 // of degraded decisions, and their rate
		leastVerdicts, mostVerdicts int
	}{
		{"equal, a fifth fails", 0.5, 0.5, 0.2, 0.05, 0, 5},
		{"equal, a fifth fails without a success", 0.5, 0.5, 0.2, 0, 0, 5},
		{"equal, the fallback is twice as good", 0.2, 0.2, 0.2, 0.4, 0, 5},
		{"worse, most fail", 0.5, 0.425, 0.7, 0.05, 0, 0},
		{"better, none fails", 0.2, 0.25, 0, 0, 95, runs},
		{"better, one in a thousand fails", 0.2, 0.25, 0.001, 0.05, 95, runs},
		{"better, 5 % fail", 0.2, 0.25, 0.05, 0.05, 95, runs},
		{"better, 5 % fail without harm", 0.2, 0.25, 0.05, 0.2, 80, runs},
	} {
		rng := rand.New(rand.NewPCG(1, 2))
		verdicts, uncounted := 0, 0
		for range runs {
			counts := make([]Count, 3)
			old, next := &counts[1], &counts[2]
			found, foundUncounted := false, false
			for range 20 {
				for range 250 {
					rate := c.champion
					if old.Decisions.All++; rng.Float64() < c.share {
						rate = c.fallback
						old.Decisions.Degraded++
					}
					if old.Samples++; rng.Float64() < rate {
						old.Positives++
					}
					if next.Samples++; rng.Float64() < c.challenger {
						next.Positives++
					}
				}
				r := plan.Evaluate(counts)
				found = found || r.Variants[1].Anytime.Conclusive || d.Promote(&r, PromotionInput{StartedAt: 1, Now: 2}) != nil
				r = plan.Evaluate([]Count{{}, {Samples: old.Samples, Positives: old.Positives}, *next})
				foundUncounted = foundUncounted || r.Variants[1].Anytime.Conclusive
			}
			if found {
				verdicts++
			}
			if foundUncounted {
				uncounted++
			}
		}
		t.Logf("%s: %d verdicts, %d without the counts", c.name, verdicts, uncounted)
		if verdicts < c.leastVerdicts || verdicts > c.mostVerdicts {
			t.Errorf("%s: got %d verdicts in %d runs, want %d to %d", c.name, verdicts, runs, c.leastVerdicts, c.mostVerdicts)
		}
	}
}

func TestWhatDegradedDecisionsHoldBack(t *testing.T) {
	const million = 1_000_000
	d, plan := halves(t)
	for name, c := range map[string]struct {
		champion      Count
		held, verdict string
	}{
		"one in a million":      {Count{Positives: 470_000, Decisions: Decisions{All: million, Degraded: 1}}, "", "better"},
		"a part of the 5 %":     {Count{Positives: 470_000, Decisions: Decisions{All: million, Degraded: 30_000}}, "degraded", "better"},
		"all of the difference": {Count{Positives: 470_000, Decisions: Decisions{All: million, Degraded: 60_000}}, "degraded", "degraded decisions put it in doubt"},
		"few samples of many":   {Count{Positives: 400_000, Decisions: Decisions{All: 7 * million, Degraded: 200_000}}, "", "better"},
		"most decisions wait":   {Count{Positives: 400_000, Open: 1, Decisions: Decisions{All: 7 * million, Degraded: 200_000}}, "degraded", "degraded decisions put it in doubt"},
		"few, and equal rates":  {Count{Positives: 500_000, Decisions: Decisions{All: million, Degraded: 100}}, "undecided", "no difference yet"},
	} {
		c.champion.Samples = million
		r := plan.Evaluate([]Count{{}, c.champion, {Samples: million, Positives: 500_000}})
		d.Explain(&r, nil, PromotionInput{StartedAt: 1, Now: 2})
		v, held := &r.Variants[1], ""
		for _, h := range v.HeldBack {
			held += h.Reason
		}
		if held != c.held || v.Verdict() != c.verdict {
			t.Errorf("%s: got %q, held back by %q, want %q and %q", name, v.Verdict(), held, c.verdict, c.held)
		}
	}
}

func TestAReplacedChallengerHoldsTheOthersBack(t *testing.T) {
	d, err := Read([]byte(`{"key":"e","name":"e","status":"active","championModelId":"old","trafficSplit":{"championPct":34},
		"challengers":[{"modelId":"paused","trafficPct":33},{"modelId":"second","trafficPct":33}],"autoPromote":true,"promoteAfterDays":0}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		replaced, positives uint64
		promoted            string
	}{{0, 750, "second"}, {100, 750, "second"}, {3750, 750, ""}, {3750, 300, "second"}, {3750, 1500, "paused"}} {
		r := NewPlan(&d, func(id string) string { return id }).Evaluate([]Count{
			{}, {Samples: 5000, Positives: 500}, {Samples: 5000, Positives: c.positives, Decisions: Decisions{Replaced: c.replaced}}, {Samples: 5000, Positives: 1000},
		})
		got := ""
		if v := d.Promote(&r, PromotionInput{StartedAt: 1, Now: 30 * dayMillis}); v != nil {
			got = v.Variant
		}
		if got != c.promoted {
			t.Errorf("%+v: promoted %q", c, got)
		}
	}
}
