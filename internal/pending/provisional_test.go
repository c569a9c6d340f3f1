package pending

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/contextual"
)

// expected is what a model expects of the offer.
func expected(l learn.Learner) float64 {
	var res learn.Result
	l.Publish().Score(&learn.Request{OfferID: "offer-0"}, &res)
	return res.Score
}

// simulate has decisions for an hour, one each spacing, of which a share succeeds after a mean
// delay, and returns what a model expects after some times.
func simulate(t *testing.T, rate float64, delay, spacing decision.Time, seed uint64, times []decision.Time) (all []float64) {
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	l, err := contextual.New(learn.Spec{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(seed, 2))
	const start = decision.Time(1_700_000_000_000)
	type success struct {
		id string
		at decision.Time
	}
	var coming []success
	observe := func(positive bool) {
		l.Observe(&learn.Example{OfferID: "offer-0", Positive: positive, Weight: 1})
	}
	next := start
	for now := start; len(all) < len(times); now += max(100, (now-start)/100) {
		for ; next <= now; next += spacing {
			d := newDecision(s, next, rng)
			s.Remember(d)
			if rng.Float64() < rate {
				coming = append(coming, success{d.ID, next + decision.Time(float64(delay)*rng.ExpFloat64())})
			}
		}
		for i := 0; i < len(coming); i++ {
			if c := coming[i]; c.at <= now {
				m, ok := seek(s, 1, "t1", c.id, "")
				if !ok {
					t.Fatal("a decision is not remembered")
				}
				if m.Counted != nil {
					l.(learn.Unlearner).Unlearn(&learn.Example{OfferID: "offer-0", Weight: 1})
				}
				observe(true)
				s.Label(1, "t1", c.id, now, true, func(string) bool { return true })
				coming[i] = coming[len(coming)-1]
				coming = coming[:len(coming)-1]
				i--
			}
		}
		for range s.Provisional(now, everybody, 1000) {
			observe(false)
		}
		if now-start >= times[len(all)] {
			all = append(all, expected(l))
		}
	}
	return all
}

// Successes and failures are known in about the same proportion at every time, however long
// successes take: what a new model expects goes from what every model expects, 5 %, to the
// truth, and not past it.
func TestExpectedWhileTheWindowsAreOpen(t *testing.T) {
	const rate, runs = 0.1, 8
	times := []decision.Time{60_000, 300_000, 900_000, 3_500_000}
	for delay, low := range map[decision.Time][]float64{
		5:       {0.07, 0.08, 0.085, 0.085},
		60_000:  {0.05, 0.08, 0.085, 0.085},
		600_000: {0.03, 0.03, 0.06, 0.085},
	} {
		means := make([]float64, len(times))
		for seed := range uint64(runs) {
			for i, e := range simulate(t, rate, delay, 1000, seed, times) {
				means[i] += e / runs
			}
		}
		for i, got := range means {
			if got < low[i] || got > 0.14 {
				t.Errorf("successes come after %d ms on average: after %d ms the model expects %.3f, want %.3f to 0.14; the truth is %v", delay, times[i], got, low[i], rate)
			}
		}
	}
}

// An outcome that comes later says which offer's silence counted; what could not be recorded
// counts another time.
func TestCountedDecisions(t *testing.T) {
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	rng := rand.New(rand.NewPCG(5, 6))
	const start = decision.Time(1_700_000_000_000)
	answer := func(d *Decision, at decision.Time) {
		s.Label(1, "t1", d.ID, at, true, func(string) bool { return true })
	}
	for range 1000 { // successes come at once
		d := newDecision(s, start, rng)
		s.Remember(d)
		answer(d, start+5)
	}
	all := map[string]*Decision{}
	for range 500 {
		d := newDecision(s, start+1000, rng)
		all[d.ID] = d
		s.Remember(d)
	}
	if got := s.Provisional(start+1000, everybody, 1000); len(got) != 0 {
		t.Fatalf("the silence of %d decisions counts at once", len(got))
	}
	if got := s.Provisional(start+1100, func(string, string) bool { return false }, 1000); len(got) != 0 {
		t.Fatalf("the silence of %d decisions counts though nobody asks for it", len(got))
	}
	counted := s.Provisional(start+1200, everybody, 200)
	if len(counted) != 200 {
		t.Fatalf("the silence of %d decisions counts, want as many as were asked for", len(counted))
	}
	s.Uncount(counted[100:])
	counted = append(counted[:100], s.Provisional(start+10_000, everybody, 1000)...)
	seen := map[string]bool{}
	for _, m := range counted {
		if all[m.ID] == nil || seen[m.ID] {
			t.Fatalf("the silence of decision %s counts twice, or was answered", m.ID)
		}
		seen[m.ID] = true
		got, ok := seek(s, 1, "t1", m.ID, "offer-2")
		if !ok || got.OfferID != "offer-2" || got.Counted == nil || got.Counted.OfferID != "offer-0" || got.Counted.At != int64(start+1000) || len(got.Counted.OfferAttributes) != 2 {
			t.Fatalf("the outcome of a decision whose silence counted finds %+v", got)
		}
		answer, err := s.Answer(string(AppendQuestions(nil, 1, "t1", []Question{{ID: m.ID, OfferID: "offer-2"}})))
		if err != nil {
			t.Fatal(err)
		}
		elsewhere, err := ReadAnswer(string(answer), 1)
		if err != nil || !reflect.DeepEqual(elsewhere[0].Counted, got.Counted) {
			t.Fatalf("another node is answered %+v, %v", elsewhere[0].Counted, err)
		}
	}
	if len(seen) < 495 { // the delays of 1000 successes leave one in a thousand open
		t.Errorf("the silence of %d decisions counts, want nearly all 500", len(seen))
	}
}

// A client repeats a ranking after a timeout, when the silence of the first one counts already.
func TestARepeatedRankingIsNotSilentTwice(t *testing.T) {
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	const start, decisions = decision.Time(1_700_000_000_000), 100
	rng, all := rand.New(rand.NewPCG(1, 2)), func(string, string) bool { return true }
	var made []*Decision
	for i := range decisions {
		d := newDecision(s, start, rng)
		d.ID = fmt.Sprint("d", i)
		s.Remember(d)
		s.delaysOf(d.Tenant, d.Family).add(1) // successes come at once
		made = append(made, d)
	}
	first := s.Provisional(start+10_000, all, decisions)
	for _, d := range made {
		d.At += 10_000
		slices.Reverse(d.Offers)
		s.Remember(d)
	}
	if again := s.Provisional(start+20_000, all, decisions); len(first) < decisions/2 || len(first)+len(again) > decisions {
		t.Errorf("%d silences count, and %d after the repetition, want at most %d in all", len(first), len(again), decisions)
	}
	for _, c := range first {
		if m, _ := seek(s, 1, "t1", c.ID, ""); m.Counted == nil || m.Counted.OfferID != c.OfferID {
			t.Fatalf("an answer takes back %+v, want the no to %s", m.Counted, c.OfferID)
		}
	}
}

// A page that is drawn again after the click repeats its ranking.
func TestARankingThatIsRepeatedAfterItsAnswerIsNotSilent(t *testing.T) {
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	const start = decision.Time(1_700_000_000_000)
	rng, all := rand.New(rand.NewPCG(1, 2)), func(string, string) bool { return true }
	for _, id := range []string{"answered", "another customer"} {
		d := newDecision(s, start, rng)
		d.ID = id
		s.Remember(d)
		s.Label(d.Tenant, d.TenantID, id, start+1, true, func(string) bool { return true })
		if id != "answered" {
			d.CustomerID += "2"
		}
		s.Remember(d)
	}
	var silent []string
	for due, ok := s.Due(start+30*24*3_600_000, all); ok; due, ok = s.Due(start+30*24*3_600_000, all) {
		for _, m := range due.Silent {
			silent = append(silent, m.ID)
		}
		s.Done(due)
	}
	if !slices.Equal(silent, []string{"another customer"}) {
		t.Errorf("got the silence of %q, want that of the other customer alone", silent)
	}
}

// An answer to another offer takes the silence back with the history of the offer that it counted for.
func TestSeenHasTheHistoryOfTheCountedOffer(t *testing.T) {
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	d := newDecision(s, 1_700_000_000_000, rand.New(rand.NewPCG(1, 2)))
	d.Offers[0].History = decision.Summary{Negatives: 7, LastContactAt: 1}
	s.remember(d, flagCounted, 0)
	asked := []Question{{ID: d.ID, OfferID: "offer-2"}}
	older := AppendKeys(AppendHints(AppendQuestions(nil, 1, "t1", asked), asked), asked)
	for question, want := range map[string]decision.Seen{
		string(older):          {},
		string(AskSeen(older)): {Known: true, Offer: d.Offers[2].History, Counted: d.Offers[0].History},
	} {
		answer, err := s.Answer(question)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := ReadAnswer(string(answer), 1); err != nil || got[0].Seen != want {
			t.Errorf("another node is answered %+v, %v, want %+v", got[0].Seen, err, want)
		}
	}
}
