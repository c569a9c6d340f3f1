package evidence

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

func reloaded(t *testing.T, s *Set) *Set {
	t.Helper()
	state := string(s.AppendState(nil))
	again, err := Load(s.Config(), state)
	if err != nil || string(again.AppendState(nil)) != state || (again.rows == nil) != (s.rows == nil) {
		t.Fatalf("the state does not load as it was: %v", err)
	}
	return again
}

// After an undo a set has the sums of one that never got the import, whatever else both went through.
func TestUndoImportEqualsNoImport(t *testing.T) {
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 1))
		config := Config{Mode: Blend, Smoothing: 10, MaxRows: 10, HalfLifeDays: float64(seed % 3)}
		got, want := New(config), New(config)
		both := func(f func(*Set)) { f(got); f(want) }
		both(func(s *Set) { s.Begin(1) })
		got = reloaded(t, got)
		at := int64(day)
		draw := func(offer int) Outcome {
			return Outcome{
				OfferID: fmt.Sprint("o", offer), CategoryID: fmt.Sprint("k", offer%2), ChannelID: "web", At: at, Decided: at, Now: at,
				Positive: rng.IntN(3) == 0, Weight: 1, Score: rng.Float64(), Scored: true,
			}
		}
		// Rows fade by a new half-life from their last outcome on, so both sets get one.
		touch := func() {
			for offer := range 4 {
				o := draw(offer)
				both(func(s *Set) { s.Observe(&o) })
			}
		}
		touch()
		for range 200 {
			at += rng.Int64N(day / 20)
			o := draw(rng.IntN(4))
			r := []Request{{Scope: ScopeOffer, ScopeID: o.OfferID}, {Scope: ScopeCategory, ScopeID: o.CategoryID}, {Scope: ScopeChannel, ScopeID: "web"}, {Scope: ScopeGlobal}}[rng.IntN(4)]
			apply := func(action Action) {
				r.Action, r.ResetTo = action, Zero
				both(func(s *Set) { _, _ = s.Apply(r, at, false) })
			}
			switch step := rng.IntN(60); {
			case step == 0:
				apply(ActionReset)
			case step == 1:
				apply(ActionPause)
				o.ImportID = "wrong"
				got.Observe(&o)
				apply(ActionResume)
			case step == 2:
				both(func(s *Set) { s.ForgetScores(at) })
			case step == 3:
				touch()
				config.HalfLifeDays = float64(rng.IntN(3))
				both(func(s *Set) { s.Configure(config) })
			case step == 4:
				got = reloaded(t, got)
			case step < 15: // an imported answer takes the place of a silence
				o.Positive = false
				both(func(s *Set) { s.Observe(&o) })
				o.ImportID, o.Weight = "wrong", -1
				got.Observe(&o)
				o.Positive, o.Weight = true, 1
				got.Observe(&o)
			case step < 35:
				o.ImportID, o.At = "wrong", at-rng.Int64N(day/2)
				got.Observe(&o)
			default:
				o.ImportID = []string{"", "right"}[step%2]
				both(func(s *Set) { s.Observe(&o) })
			}
		}
		got.UndoImport("wrong")
		got = reloaded(t, got)
		for _, p := range []place{{inOffers, "o0"}, {inOffers, "o3"}, {inCategories, "k1"}, {inChannels, "web"}, {scope: inGlobal}} {
			a, b := got.cellAt(p).asOf(at, got.view.half), want.cellAt(p).asOf(at, want.view.half)
			diff := math.Abs(a.positives-b.positives) + math.Abs(a.negatives-b.negatives) +
				math.Abs(a.scored-b.scored) + math.Abs(a.scoredPositives-b.scoredPositives) + math.Abs(a.scoreSum-b.scoreSum)
			if !(diff < 1e-9) || (a.evidence() == 0) != (b.evidence() == 0) {
				t.Fatalf("seed %d, row %v: got %+v, want %+v", seed, p, a, b)
			}
		}
	}
}

func TestOnlyTheNewestImportsCanBeUndone(t *testing.T) {
	s := New(DefaultConfig())
	for i := range maxImports + 3 {
		s.Observe(&Outcome{OfferID: "o", At: day, Weight: 1, ImportID: fmt.Sprint(i)})
	}
	s = reloaded(t, s)
	for i := range maxImports + 3 {
		s.UndoImport(fmt.Sprint(i))
	}
	if got := s.Publish().Rows(ScopeOffer, 0)[0].Evidence; got != 3 {
		t.Errorf("the evidence is %v, want the 3 oldest imports", got)
	}
	o := &Outcome{OfferID: "o", At: day, Weight: 1, ImportID: "x", Decided: day, Now: day}
	if n := testing.AllocsPerRun(100, func() { s.Observe(o) }); n != 0 {
		t.Errorf("an outcome of a known import allocates %v times", n)
	}
}

// An answer that comes after a reset takes its silence back in the rows that still have it.
func TestALateAnswerAfterAReset(t *testing.T) {
	s := New(DefaultConfig())
	s.Begin(1)
	step := func(weight float64, positive bool, now int64) {
		s.Observe(&Outcome{OfferID: "o", At: 10, Decided: 10, Now: now, Weight: weight, Positive: positive})
	}
	step(1, false, 11)
	if _, err := s.Apply(Request{Action: ActionReset, Scope: ScopeOffer, ScopeID: "o", ResetTo: Zero}, 20, false); err != nil {
		t.Fatal(err)
	}
	s = reloaded(t, s)
	step(-1, false, 30)
	step(1, true, 30)
	if offer := s.cellAt(place{inOffers, "o"}); offer.evidence() != 0 || s.global.positives != 1 || s.global.negatives != 0 {
		t.Errorf("the offer has %+v and the global row %+v, want nothing and one positive", offer.row, s.global.row)
	}
	s.Begin(day) // by a wrong clock
	if step(1, true, 40); s.global.positives != 2 {
		t.Error("a start in the future stops the counting")
	}
}

// A rejoin takes a success back and counts it again.
func TestUndoOfASuccessThatWasTakenBack(t *testing.T) {
	s := New(Config{Mode: Blend, Smoothing: 10, MaxRows: 10})
	o := Outcome{OfferID: "o", At: day, Positive: true, Weight: 1, Score: 0.5, Scored: true}
	s.Observe(&o)
	want := s.global.row
	o.ImportID = "night"
	for _, o.Weight = range []float64{1, -1} {
		s.Observe(&o)
	}
	if got := s.global.row; got != want {
		t.Errorf("after it was taken back: got %+v, want %+v", got, want)
	}
	o.Weight = 1
	s.Observe(&o)
	if s.UndoImport(o.ImportID); s.global.row != want {
		t.Errorf("after the undo: got %+v, want %+v", s.global.row, want)
	}
}
