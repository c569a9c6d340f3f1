package engine

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

var openRuns = flag.Int("open-runs", 0, "runs of each case of TestTrainingOfOpenDecisionsAgainstTruth")

const (
	weekOfSilence = `{"autoLearn":true,"reward":{"window":"168h","silence":"negative"}}`
	day           = 24 * oneHour
)

// traffic is the past of an offer whose decisions are all still open.
type traffic struct {
	decisions int
	span      decision.Time
	rate      float64
	// delay returns how long after a decision of an age its acceptance has its timestamp, and when it is sent.
	delay     func(rng *rand.Rand, age decision.Time) (stamped, sent decision.Time)
	dismissed float64 // the share of the refusals that is reported, at once
}

func after(mean decision.Time) func(*rand.Rand, decision.Time) (_, _ decision.Time) {
	return func(rng *rand.Rand, _ decision.Time) (_, _ decision.Time) {
		d := decision.Time(float64(mean) * rng.ExpFloat64())
		return d, d
	}
}

// nightly sends the acceptances with their true times once a day, the last time 20 hours ago.
func nightly(_ *rand.Rand, age decision.Time) (stamped, sent decision.Time) {
	return 0, (age + 4*oneHour) % day
}

// play makes the decisions and records the answers until now. It returns the share of the customers
// who accept, and the acceptances that are still to come.
func (n *node) play(model string, tr traffic, seed uint64) (truth float64, coming []machine.OutcomeInput) {
	type answer struct {
		sent decision.Time
		machine.OutcomeInput
	}
	var answers []answer
	rng, end := rand.New(rand.NewPCG(seed, 1)), now()/1000*1000
	for i := range tr.decisions {
		age := tr.span * decision.Time(tr.decisions-i) / decision.Time(tr.decisions)
		at := end - age
		a := n.answer(scoring.Request{ModelID: model, DecisionID: n.decisionID(), CustomerID: fmt.Sprint("c", i), At: at, Row: number("age", 38), Offers: []scoring.Offer{travel}})
		o := machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: strings.Clone(a.DecisionID), Type: "dismiss", At: int64(at)}}
		if rng.Float64() < tr.rate {
			stamped, sent := tr.delay(rng, age)
			truth += 1 / float64(tr.decisions)
			if o.Type, o.At = "accept", int64(min(at+stamped, end)); sent > age {
				coming = append(coming, o)
			} else {
				answers = append(answers, answer{at + sent, o})
			}
		} else if rng.Float64() < tr.dismissed {
			answers = append(answers, answer{at, o})
		}
	}
	slices.SortStableFunc(answers, func(a, b answer) int { return int(a.sent - b.sent) })
	for part := range slices.Chunk(answers, 500) {
		var all []machine.OutcomeInput
		for _, a := range part {
			all = append(all, a.OutcomeInput)
		}
		n.record(all...)
	}
	return truth, coming
}

func warnsOfOpen(r jobs.Result, reason string) bool {
	return slices.ContainsFunc(r.Metrics.Warnings, func(w string) bool {
		return strings.Contains(w, "reward window is still open") && strings.Contains(w, reason)
	})
}

// withPast records outcomes without decisions, so that a training has rows in any case.
func (n *node) withPast() (rows int) {
	var all []machine.OutcomeInput
	for i := range 60 {
		o := outcome([]string{"accept", "dismiss", "dismiss", "dismiss"}[i%4], fmt.Sprint("old", i), cashback.ID)
		o.At, o.Attributes = int64(now()-30*day)+int64(i), number("age", 38)
		all = append(all, o)
	}
	n.record(all...)
	return len(all)
}

// The trained state replaces one that has learned the open decisions. What comes of them later must
// not count a second time, nor be taken back.
func TestTrainingKeepsOpenDecisions(t *testing.T) {
	t.Parallel()
	withBothIDs(t, testTrainingKeepsOpenDecisions)
}

func testTrainingKeepsOpenDecisions(t *testing.T, clientIDs bool) {
	n := fresh(t, quick).naming(clientIDs)
	past, ids := n.withPast(), map[decision.ModelType]string{}
	for _, kind := range []decision.ModelType{decision.ContextualBandit, decision.OnlineLearner, decision.Bayesian, decision.ThompsonBandit, decision.EpsilonGreedy} {
		ids[kind] = n.model(string(kind), kind, "family", `"f"`, "learningConfig", weekOfSilence).ID
	}
	_, coming := n.play(ids[decision.ContextualBandit], traffic{400, 2 * day, 0.3, after(oneHour / 6), 0.5}, 1)
	n.Outcomes.CountSilence(n.ctx, now())
	trained := map[string]string{}
	for kind, id := range ids {
		r := n.train(id)
		if rows := r.SampleCount - past; rows < 380 || rows > 400 || warnsOfOpen(r, "") {
			t.Errorf("%s: the training has %d of 400 open decisions and the warnings %q, want all but the last hours and none", kind, rows, r.Metrics.Warnings)
		}
		trained[id] = n.state(id)
	}
	if len(coming) > 0 {
		n.record(coming...)
	}
	n.Outcomes.CountSilence(n.ctx, now()+3*day)
	n.Outcomes.RecordSilence(n.ctx, now()+8*day)
	for kind, id := range ids {
		if n.state(id) != trained[id] {
			t.Errorf("%s: the end of the open decisions changed the trained state", kind)
		}
	}
	n.Training.Clock = func() time.Time { return time.Now().Add(8 * 24 * time.Hour) }
	if rows := n.train(ids[decision.ThompsonBandit]).SampleCount - past; rows != 400 {
		t.Errorf("after the window a training has %d rows, want 400", rows)
	}
}

func TestWhichOpenDecisionsATrainingTakes(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	past := n.withPast()
	f := func(name string, kind decision.ModelType, tr traffic, least, most int, warns bool) {
		t.Helper()
		m := n.model(name, kind, "learningConfig", weekOfSilence)
		n.play(m.ID, tr, 1)
		r := n.train(m.ID)
		if rows := r.SampleCount - past; rows < least || rows > most || warnsOfOpen(r, "may still get") != warns {
			t.Errorf("%s: got %d rows and the warnings %q, want %d to %d and a warning: %v", name, rows, r.Metrics.Warnings, least, most, warns)
		}
	}
	f("nightly-file", decision.ContextualBandit, traffic{240, 2 * day, 0.3, nightly, 0}, 120, 140, false) // none of the last 20 hours
	f("all-answered", decision.ContextualBandit, traffic{200, 1, 0.3, after(0), 1}, 200, 200, false)
	f("slow-yes-quick-no", decision.ContextualBandit, traffic{200, day, 0.5, after(day), 0.5}, 0, 5, true)
	f("few-successes", decision.ContextualBandit, traffic{40, day, 0.3, after(0), 0}, 0, 5, true)
	f("learns-by-training", decision.LogisticRegression, traffic{200, day, 0.3, after(0), 1}, 0, 0, false)
}

// The model has the click as a label. For another model of the family the decision is still silent.
func TestAnOpenDecisionIsOneRow(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.ThompsonBandit, "learningConfig", weekOfSilence)
	n.model("other", decision.ThompsonBandit, "family", `"`+m.Family+`"`, "learningConfig", weekOfSilence, "outcomeWeights", `{"dismiss":0}`)
	n.play(m.ID, traffic{200, day, 0.3, after(0), 1}, 1)
	if rows := n.train(m.ID).SampleCount; rows != 200 {
		t.Errorf("got %d rows, want 200", rows)
	}
}

// Without the silence of a node, its acceptances alone would be learned.
func TestTrainingAsksAllNodesForTheirSilence(t *testing.T) {
	t.Parallel()
	n, others := leader(t, trio(t))
	n.tenant, others[0].tenant = "t1", "t1"
	past, m := n.withPast(), n.model("m", decision.ThompsonBandit, "learningConfig", weekOfSilence)
	if err := others[0].Barrier(n.ctx); err != nil {
		t.Fatal(err)
	}
	others[0].play(m.ID, traffic{200, day, 0.3, after(0), 0}, 1)
	var r jobs.Result
	train := func() (err error) {
		r, _, err = n.Training.Train(n.ctx, n.w(), m.ID)
		return err
	}
	patiently(t, n, "train", func() error {
		if err := train(); err != nil || !warnsOfOpen(r, "") {
			return err
		}
		return decision.Errorf(decision.KindUnavailable, "%q", r.Metrics.Warnings) // a busy node answers late
	})
	if rows := r.SampleCount - past; rows < 180 {
		t.Errorf("got %d rows, want nearly all 200 decisions of the other node", rows)
	}
	others[0].stop()
	if patiently(t, n, "train", train); r.SampleCount != past || !warnsOfOpen(r, "node") {
		t.Errorf("a node is down: got %d rows and the warnings %q, want %d and a warning", r.SampleCount, r.Metrics.Warnings, past)
	}
}

func TestTrainingOfOpenDecisionsAfterACrash(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	past, m := n.withPast(), n.model("m", decision.ThompsonBandit, "learningConfig", weekOfSilence)
	n.play(m.ID, traffic{200, day, 0.3, after(0), 0}, 1)
	n = n.killed(t)
	for _, when := range []string{"before the loss is reported", "after that"} {
		if rows := n.train(m.ID).SampleCount; rows != past {
			t.Errorf("%s: got %d rows, want %d", when, rows, past)
		}
		n.Outcomes.RecordSilence(n.ctx, now())
	}
}

// With -open-runs 20 -v it gives the table of docs/decisions.md.
func TestTrainingOfOpenDecisionsAgainstTruth(t *testing.T) {
	t.Parallel()
	if *openRuns == 0 {
		t.Skip("needs -open-runs")
	}
	tail := func(rng *rand.Rand, age decision.Time) (_, _ decision.Time) {
		if rng.IntN(25) == 0 {
			return after(2*day)(rng, age)
		}
		return after(60_000)(rng, age)
	}
	for _, c := range []struct {
		name string
		traffic
	}{
		{"all answered", traffic{3000, 6 * day, 0.3, after(0), 1}},
		{"yes after a minute", traffic{3000, 6 * day, 0.3, after(60_000), 0}},
		{"yes after 6 hours", traffic{3000, 6 * day, 0.3, after(6 * oneHour), 0}},
		{"yes after 6 hours, no at once", traffic{3000, 6 * day, 0.3, after(6 * oneHour), 1}},
		{"yes after 2 days", traffic{3000, 6 * day, 0.3, after(2 * day), 0}},
		{"4 % of the yeses after 2 days", traffic{3000, 6 * day, 0.3, tail, 0}},
		{"nightly file", traffic{3000, 6 * day, 0.3, nightly, 0}},
		{"sample", traffic{200_000, 6 * day, 0.03, after(60_000), 0}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, kind := range []decision.ModelType{decision.ThompsonBandit, decision.ContextualBandit} {
				var kept, expected, squares, warned float64
				runs := float64(*openRuns)
				if c.decisions > 3000 {
					runs = 2
				}
				for seed := range uint64(runs) {
					n := fresh(t, quick)
					past, m := n.withPast(), n.model("m", kind, "learningConfig", weekOfSilence)
					n.play(m.ID, c.traffic, seed)
					r := n.train(m.ID)
					got := n.expects(m.ID)
					for _, o := range r.Metrics.Offers {
						if o.OfferID == travel.ID {
							got = o.Rate
						}
					}
					kept += float64(r.SampleCount-past) / float64(c.decisions) / runs
					expected, squares = expected+got/runs, squares+got*got/runs
					if warnsOfOpen(r, "") {
						warned++
					}
					n.stop()
				}
				t.Logf("%s: keeps %.3f, expects %.4f ± %.4f of %v, warns %v of %v times", kind, kept, expected, math.Sqrt((squares-expected*expected)/runs), c.rate, warned, runs)
			}
		})
	}
}
