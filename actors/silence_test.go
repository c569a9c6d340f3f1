package actors

import (
	"container/heap"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/pending"
)

var silenceRuns = flag.Int("silence-runs", 1, "runs of each case of the tests with silence; above 1 they also show slower answers and level 12")

const (
	minute = decision.Time(60_000)
	window = 60 * minute
	dawn   = decision.Time(1_770_000_000_000)
)

// shop has one offer and reports acceptances alone. Its model is an actor without a mailbox, and
// gets silence from a node's store of pending decisions.
type shop struct {
	a       *modelActor
	pending *pending.Store
	rng     *rand.Rand
	now     decision.Time
	older   bool // the log is below command.LevelEvidence
	coming  acceptances
	since   decision.Time // when the model's state began
	trained bool

	perMinute int
	rate      float64       // with interaction features: of customers who accepted before
	delay     decision.Time // the mean, of an exponential distribution that ends with the window
}

type acceptance struct {
	id string
	at decision.Time
}

type acceptances []acceptance

func (h acceptances) Len() int           { return len(h) }
func (h acceptances) Less(i, j int) bool { return h[i].at < h[j].at }
func (h acceptances) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *acceptances) Push(x any)        { *h = append(*h, x.(acceptance)) }
func (h *acceptances) Pop() (last any) {
	last, *h = (*h)[len(*h)-1], (*h)[:len(*h)-1]
	return last
}

func newShop(spec learn.Spec, c evidence.Config, delay decision.Time, older bool, seed uint64) *shop {
	s := &shop{
		pending: pending.New(pending.Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20}),
		rng:     rand.New(rand.NewPCG(seed, 1)), now: dawn, older: older, perMinute: 30, rate: 0.28, delay: delay,
	}
	s.create(spec, c)
	return s
}

// create puts a new model in the place of the shop's.
func (s *shop) create(spec learn.Spec, c evidence.Config) {
	spec.Reward = learn.Reward{Silence: true, Window: window}
	s.a = &modelActor{model: &Model{id: "m"}, spec: &spec, evidence: evidence.New(c), workspace: new(workspace)}
	s.a.typ, _ = types.Of(spec.Type)
	s.a.learner, _ = s.a.typ.New(spec, nil)
	s.a.beginEvidence(s.at())
	s.since = s.now
}

func (s *shop) at() int64 {
	if s.older {
		return 0
	}
	return int64(s.now)
}

func (s *shop) send(m *pending.Match, o decision.Outcome) {
	o.DecisionID, o.Joined, o.Counted, o.OfferID, o.CategoryID = m.ID, true, m.Counted, m.OfferID, m.CategoryID
	o.Before = m.Seen.Offer
	o.Before.Impressions, o.Before.LastContactAt = o.Before.Impressions+1, int64(m.At) // the decision's own
	if !s.older {
		o.Seen = m.Seen
	}
	s.a.observe(&Observe{Outcomes: []decision.Outcome{o}, Since: int64(s.since), Trained: s.trained, AnyWindow: true, ByOffer: true, At: s.at()})
}

// customer returns the history and the rate of the next customer. For a model with interaction
// features, one in four has never accepted, and does so seldom.
func (s *shop) customer(at decision.Time) (decision.Summary, float64) {
	if len(s.a.spec.InteractionInputs) == 0 {
		return decision.Summary{}, s.rate
	}
	history := decision.Summary{Impressions: 1, LastContactAt: int64(at) - s.rng.Int64N(int64(48*window))}
	if s.rng.IntN(4) == 0 {
		return history, s.rate / 4
	}
	history.Positives = 1
	return history, s.rate
}

func (s *shop) run(d decision.Time) {
	const step = minute / 6
	all := func(string, string) bool { return true }
	for end := s.now + d; s.now < end; {
		n := decision.Time(s.perMinute / 6)
		for i := range n {
			at := s.now + i*step/n
			id := string(s.pending.NewID(nil, 1, "f", at, s.rng))
			history, rate := s.customer(at)
			s.pending.Remember(&pending.Decision{ID: id, TenantID: "t", Tenant: 1, At: at, Window: window, Family: "f", Offers: []pending.Offer{{ID: "o", CategoryID: "k", History: history}}})
			if s.rng.Float64() < rate {
				heap.Push(&s.coming, acceptance{id, at + min(decision.Time(float64(s.delay)*s.rng.ExpFloat64()), window-1)})
			}
		}
		for s.now += step; len(s.coming) > 0 && s.coming[0].at <= s.now; {
			c := heap.Pop(&s.coming).(acceptance)
			m := s.pending.Seek(1, "t", &pending.Question{ID: c.id})
			s.send(&m, decision.Outcome{Type: "accept", Class: decision.Positive, At: int64(c.at)})
			s.pending.Label(1, "t", c.id, c.at, true, func(string) bool { return true })
		}
		for _, m := range s.pending.Provisional(s.now, all, math.MaxInt) {
			s.send(&m, decision.Outcome{Type: decision.NoResponse, Provisional: true, At: int64(m.At)})
		}
		for due, ok := s.pending.Due(s.now, all); ok; due, ok = s.pending.Due(s.now, all) {
			for _, m := range due.Silent {
				s.send(&m, decision.Outcome{Type: decision.NoResponse, At: int64(m.At + window)})
			}
			s.pending.Done(due)
		}
	}
}

func (s *shop) adapt(action evidence.Action) {
	_, _ = s.a.evidence.Apply(evidence.Request{Action: action, Scope: evidence.ScopeOffer, ScopeID: "o", ResetTo: evidence.Zero}, int64(s.now), true)
}

func (s *shop) score() float64 {
	own, _ := s.a.predict(&learn.Example{}, false)
	return s.a.evidence.Publish().Score(&evidence.Query{OfferID: "o", Score: own, Scored: true, At: int64(s.now)}).Score
}

func steady(s *shop)      { s.run(2 * window) }
func growth(s *shop)      { s.perMinute = 6; steady(s); s.perMinute = 60 }
func slowAnswers(s *shop) { s.delay = 10 * minute; steady(s) }

func pause(s *shop) {
	s.run(window)
	s.adapt(evidence.ActionPause)
	s.run(window)
	s.adapt(evidence.ActionResume)
}

// simulate checks that the score of a model is near the true rate half a window, one and two windows
// after an event.
func simulate(t *testing.T, name string, spec learn.Spec, c evidence.Config, event func(*shop), score func(*shop) float64) {
	t.Helper()
	delays, levels := []decision.Time{minute / 2}, []bool{false}
	if *silenceRuns > 1 {
		delays, levels = append(delays, 10*minute), append(levels, true)
	}
	for _, delay := range delays {
		for _, older := range levels {
			var means, errs [3]float64
			var truth float64
			for seed := range uint64(*silenceRuns) {
				s := newShop(spec, c, delay, older, seed)
				event(s)
				truth = s.rate
				for i, d := range [...]decision.Time{window / 2, window / 2, window} {
					s.run(d)
					means[i] += score(s) / float64(*silenceRuns)
					errs[i] = max(errs[i], math.Abs(score(s)-truth))
				}
			}
			t.Logf("%s, answers after %d s, level 12 %v: means %.3f, largest errors %.3f, truth %v", name, delay/1000, older, means, errs, truth)
			for _, got := range means {
				if !older && delay < minute && math.Abs(got-truth) > 0.05 { // three standard errors of 750 decisions
					t.Errorf("%s: the score is %.3f, want about %v", name, got, truth)
				}
			}
		}
	}
}

func TestEvidenceWithSilence(t *testing.T) {
	card := learn.Spec{Type: decision.Scorecard, Config: json.RawMessage(`{"baseScore":30,"rules":[]}`)} // says 0.23
	cases := []struct {
		name     string
		halfLife decision.Time
		event    func(*shop)
	}{
		{"start", 0, func(*shop) {}},
		{"steady", 0, steady},
		{"growth", 0, growth},
		{"drift", 10 * minute, func(s *shop) { steady(s); s.rate = 0.1; s.run(window / 2) }},
		{"slow answers", 30 * minute, slowAnswers},
		{"training", 0, func(s *shop) { steady(s); s.a.evidence.ForgetScores(s.at()) }},
		{"reset", 0, func(s *shop) { steady(s); s.adapt(evidence.ActionReset) }},
		{"pause", 30 * minute, pause},
	}
	modes := []evidence.Mode{evidence.Blend}
	if *silenceRuns > 1 {
		modes = append(modes, evidence.Ladder)
	}
	for _, c := range cases {
		for _, mode := range modes {
			config := evidence.DefaultConfig()
			config.Mode, config.HalfLifeDays = mode, float64(c.halfLife)/float64(24*window)
			simulate(t, fmt.Sprint(c.name, ", ", mode), card, config, c.event, (*shop).score)
		}
	}
}
