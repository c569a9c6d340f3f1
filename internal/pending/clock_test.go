package pending

import (
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

const day = 24 * hour

func emptyStore() *Store { return New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20}) }

// rememberAt makes 100 decisions at a steady time, with a clock that has stepped by so much.
func rememberAt(s *Store, steady, steps decision.Time) {
	rng := rand.New(rand.NewPCG(uint64(steady), 1))
	for range 100 {
		d := newDecision(s, steady+steps, rng)
		d.Steps = steps
		s.Remember(d)
	}
}

func wantEnded(t *testing.T, s *Store, steady decision.Time, want int) {
	t.Helper()
	got := 0
	for d, ok := s.Due(steady, everybody); ok; d, ok = s.Due(steady, everybody) {
		got += len(d.Silent)
		s.Done(d)
	}
	if got != want {
		t.Errorf("%d windows end until %v, want %d", got, steady, want)
	}
}

func TestWindowsDoNotFollowSteps(t *testing.T) {
	s := emptyStore()
	const start = decision.Time(1_700_000_000_000)
	for range maxDelays { // all successes come at once, and so all silence counts
		s.delaysOf(1, "next-best-offer").add(0)
	}
	for round := range decision.Time(2) { // the second uses the chunks again
		all := []decision.Time{0, day, 0, -day, 30_000}
		made := func(i int) decision.Time { return start + round*2*hour + decision.Time(i)*1000 }
		for i, steps := range all {
			rememberAt(s, made(i), steps)
		}
		for i := range all {
			if got := len(s.Provisional(made(i)+firstAge, everybody, 1000)); got < 95 || got > 100 {
				t.Errorf("the silence of %d decisions counts in group %d, want nearly 100", got, i)
			}
		}
		for i := range all {
			wantEnded(t, s, made(i)+hour-1, 0)
			wantEnded(t, s, made(i)+hour, 100)
		}
	}
}

// A crash after a step forward loses decisions whose dates say that their windows are over.
func TestThroughWaitsForDecisionsFromBeforeAStep(t *testing.T) {
	s := emptyStore()
	start := s.Now().Steady()
	rememberAt(s, start, 0)
	s.SetClock(int64(start + day))
	if got := s.Through(start + 1); got != start+1 {
		t.Errorf("while they are open: got %v, want %v", got, start+1)
	}
	wantEnded(t, s, start+hour, 100)
	if got, want := s.Through(start+hour), start+hour+s.Now().Steps; got != want || got < start+day {
		t.Errorf("after their end: got %v, want %v", got, want)
	}
}

func TestAStartWithAWrongClockMovesNoWindow(t *testing.T) {
	for _, ahead := range []decision.Time{0, day, -day} {
		old, path := emptyStore(), filepath.Join(t.TempDir(), "pending")
		right := old.Now().At - ahead
		rememberAt(old, right-hour/2, 0)
		rememberAt(old, right+2*day, 0) // an older build, whose clock was ahead
		rememberAt(old, right-hour/8, 0)
		if err := old.Save(path); err != nil {
			t.Fatal(err)
		}
		s := emptyStore()
		if err := s.Load(path); err != nil {
			t.Fatal(err)
		}
		s.Resume(s.Now().At - ahead)
		now := s.Now().Steady()
		rememberAt(s, now, -ahead)
		wantEnded(t, s, now+hour/4, 0)
		wantEnded(t, s, now+3*hour/4, 100)
		wantEnded(t, s, now+hour, 300)
	}
}

func TestMovedDecisionsKeepTheirAge(t *testing.T) {
	s, rng := emptyStore(), rand.New(rand.NewPCG(1, 2))
	s.SetClock(int64(s.Now().At - day))
	at := s.Now().At
	s.Take([]Moved{{Decision: *newDecision(s, at-hour/2, rng)}, {Decision: *newDecision(s, at+day, rng)}})
	now := s.Now().Steady()
	wantEnded(t, s, now+hour/4, 0)
	wantEnded(t, s, now+3*hour/4, 1)
	wantEnded(t, s, now+hour, 1)
}
