package experiment

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/wire"
)

// Simulations whose truth is known. Each draws the outcomes of an experiment and
// asks what somebody would have concluded.

// binomial returns the successes among n trials.
func binomial(rng *rand.Rand, n int, p float64) (k uint64) {
	gap := func() float64 { return math.Floor(math.Log(1-rng.Float64()) / math.Log1p(-p)) }
	for i := gap(); i < float64(n); i += 1 + gap() {
		k++
	}
	return k
}

// twoArms are a champion and a challenger with as many samples each.
type twoArms struct {
	champion, challenger Count
	p, q                 float64 // their true rates
}

func (s *twoArms) day(rng *rand.Rand, n int) {
	s.champion.Samples += uint64(n)
	s.challenger.Samples += uint64(n)
	s.champion.Positives += binomial(rng, n, s.p)
	s.challenger.Positives += binomial(rng, n, s.q)
}

// Somebody who looks every day for 90 days and stops at the first difference is
// wrong in at most 5 % of experiments without one. By the test for one look they
// are wrong in a quarter of them or more.
func TestLookingEveryDayMakesNoWinners(t *testing.T) {
	const runs, days, level = 600, 90, 0.05
	rng := rand.New(rand.NewPCG(7, 1))
	for _, c := range []struct {
		rate float64
		n    int // a day
	}{{0.01, 500}, {0.05, 200}, {0.3, 50}, {0.3, 1000}} {
		stopped, fixed := 0, 0
		for range runs {
			s := twoArms{p: c.rate, q: c.rate}
			any, once := false, false
			for range days {
				s.day(rng, c.n)
				r := s.challenger.against(s.champion, level)
				any = any || r.Anytime.Conclusive
				once = once || r.PValue < level && s.champion.Samples >= MinSamples
			}
			stopped, fixed = stopped+count(any), fixed+count(once)
		}
		t.Logf("rate %.2f, %d a day: %.1f %% wrong by the anytime test, %.1f %% by the fixed one", c.rate, c.n, 100*float64(stopped)/runs, 100*float64(fixed)/runs)
		if stopped > runs*level {
			t.Errorf("rate %.2f, %d a day: %d of %d experiments found a difference that is none", c.rate, c.n, stopped, runs)
		}
		if fixed < runs/5 {
			t.Errorf("rate %.2f, %d a day: the fixed test is wrong in %d of %d only: the simulation looks too seldom to show anything", c.rate, c.n, fixed, runs)
		}
	}
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// A real difference is found at most 30 % later, in the median, than by a fixed
// test that was planned for that very difference with a power of 80 %.
func TestRealDifferencesAreFoundInTime(t *testing.T) {
	const runs, planned, level = 300, 40, 0.05 // days
	rng := rand.New(rand.NewPCG(7, 2))
	for _, p := range []float64{0.02, 0.1, 0.4} {
		for _, lift := range []float64{0.05, 0.1, 0.2} {
			q := p * (1 + lift)
			const z = 1.959964 + 0.841621 // of 5 % and of 80 %
			need := z * z * (p*(1-p) + q*(1-q)) / ((q - p) * (q - p))
			var days []float64
			for range runs {
				s, day := twoArms{p: p, q: q}, 0
				for a := (Anytime{}); !a.Conclusive && day < 10*planned; day++ {
					s.day(rng, int(need/planned))
					a = s.challenger.anytime(s.champion, level)
				}
				days = append(days, float64(day)/planned)
			}
			slices.Sort(days)
			t.Logf("%.2f to %.3f: the median is %.2f of the planned time", p, q, days[runs/2])
			if days[runs/2] > 1.3 {
				t.Errorf("%.2f to %.3f: found after %.2f of the planned time, want at most 1.3", p, q, days[runs/2])
			}
		}
	}
}

// The 95 % intervals of rates and of uplifts cover the truth in 95 ± 1.5 % of
// experiments, also where few customers give many outcomes each.
func TestIntervalsCoverTheTruth(t *testing.T) {
	const runs = 2500
	for _, c := range []struct {
		name      string
		customers int
		most      int     // outcomes of a customer
		spread    float64 // of customers' own rates around the variant's
	}{
		{"each customer once", 1500, 1, 0},
		{"up to 20 times, all alike", 600, 20, 0},
		{"up to 20 times, with tastes", 600, 20, 0.15},
	} {
		rng := rand.New(rand.NewPCG(7, 3))
		const p, q = 0.2, 0.25
		var rates, uplifts, naive int
		for range runs {
			base, other := repeated(rng, p, c.customers, c.most, c.spread), repeated(rng, q, c.customers, c.most, c.spread)
			r := other.against(base, alpha)
			rates += count(r.CILower <= q && q <= r.CIUpper)
			uplifts += count(r.UpliftLower <= q-p && q-p <= r.UpliftUpper)
			base.designEffect, other.designEffect = 1, 1
			r = other.against(base, alpha)
			naive += count(r.UpliftLower <= q-p && q-p <= r.UpliftUpper)
		}
		percent := func(n int) float64 { return 100 * float64(n) / runs }
		t.Logf("%s: the rate's interval covers %.1f %%, the uplift's %.1f %%; without the design effect %.1f %%", c.name, percent(rates), percent(uplifts), percent(naive))
		for _, got := range []float64{percent(rates), percent(uplifts)} {
			if math.Abs(got-95) > 1.5 {
				t.Errorf("%s: an interval covers the truth in %.1f %% of experiments, want 95 ± 1.5", c.name, got)
			}
		}
	}
}

// repeated draws customers who answer 1 to most times, each with a rate of their own.
func repeated(rng *rand.Rand, p float64, customers, most int, spread float64) Count {
	var t Tally
	for range customers {
		hash := rng.Uint64()
		own := p + spread*float64(1-2*rng.IntN(2))
		for range 1 + rng.IntN(most) {
			t.Add(hash, rng.Float64() < own, 0, 0, 0)
		}
	}
	return t.Count(0)
}

// The variants that a customer has in two experiments are independent of each other,
// also where the keys differ in one character.
func TestSplitsAreIndependent(t *testing.T) {
	const customers = 20_000
	var plans []*Plan
	for i := range 12 {
		plans = append(plans, plan(t, fmt.Sprintf("test-%d", i+1), 0, 50_00, 50_00))
	}
	of := make([][]int, len(plans))
	for i, p := range plans {
		for c := range customers {
			of[i] = append(of[i], p.Assign(fmt.Sprint("C", c), 0).Index-1)
		}
	}
	dependent := 0
	for i := range plans {
		for j := range i {
			var cells [4]uint64
			for c := range customers {
				cells[2*of[i][c]+of[j][c]]++
			}
			if _, p := ChiSquare(cells[:], []float64{1, 1, 1, 1}); p < 0.001 {
				dependent++
			}
		}
	}
	if dependent > 1 { // 0.07 of 66 pairs are expected
		t.Errorf("%d of 66 pairs of experiments depend on each other", dependent)
	}
}

func TestTallyRoundTrip(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 4))
	const window = 60_000
	for _, n := range []int{0, 1, 50, 5000} {
		var tally Tally
		for i := range n {
			decided := int64(i * 20)
			tally.Add(rng.Uint64N(300), rng.IntN(3) == 0, decided, window*int64(i%2), decided+rng.Int64N(window))
		}
		encoded, open := tally.Append(nil), tally.AppendOpen(nil)
		r, o := wire.NewReader(string(encoded)), wire.NewReader(string(open))
		again := ReadTally(&r)
		again.ReadOpen(&o)
		if err := errors.Join(r.Close(), o.Close()); err != nil {
			t.Fatal(err)
		}
		if string(again.Append(nil)) != string(encoded) || string(again.AppendOpen(nil)) != string(open) {
			t.Errorf("%d outcomes are written in another way when they were read", n)
		}
		for _, at := range []int64{0, window, 2 * window, 1 << 40} {
			if !reflect.DeepEqual(tally.Count(at), again.Count(at)) {
				t.Errorf("%d outcomes at %d: %+v, read again %+v", n, at, tally.Count(at), again.Count(at))
			}
		}
		if c := tally.Count(1 << 40); c.Samples != uint64(n) || c.Open != 0 {
			t.Errorf("in the end %+v, want all %d", c, n)
		}
	}
}

// Two variants with one rate, whose customers say yes after a second and after forty; no is
// silence. Neither is better at any time.
func TestQuickAnswersAreNoSuccess(t *testing.T) {
	const experiments, decisions, rate, window = 100, 8000, 0.3, 120_000
	rng := rand.New(rand.NewPCG(7, 5))
	wrong := 0
	for range experiments {
		type event struct {
			at, decided int64
			variant     int
			positive    bool
		}
		var events []event
		for i := range decisions {
			e := event{decided: int64(i * 30), variant: rng.IntN(2), positive: rng.Float64() < rate}
			e.at = e.decided + window
			if e.positive {
				e.at = e.decided + min(int64(rng.ExpFloat64()*[]float64{1000, 40_000}[e.variant]), window)
			}
			events = append(events, e)
		}
		slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
		var tallies [2]Tally
		for i, e := range events {
			tallies[e.variant].Add(rng.Uint64(), e.positive, e.decided, window, e.at)
			if i%50 == 0 && tallies[1].Count(e.at).anytime(tallies[0].Count(e.at), alpha).Conclusive {
				wrong++
				break
			}
		}
	}
	if wrong > experiments*8/100 {
		t.Errorf("%d of %d experiments without a difference found one, want at most 5 %%", wrong, experiments)
	}
}

// Somebody who looks every day is not misled by answers that get lost, nor by customers who are
// silent, and still finds a real difference.
func TestLostAnswersMakeNoWinners(t *testing.T) {
	const runs, days, customers, most = 200, 30, 100, 3 // customers a day and variant, and how often they answer
	for _, c := range []struct {
		name            string
		p, q            float64    // the chance of a yes; the others say no or nothing
		noes, answers   float64    // the share that is lost of the challenger's
		warned, decided [2]float64 // the least and the greatest share of experiments
	}{
		{"nothing is lost", 0.2, 0.2, 0, 0, [2]float64{0, 0.05}, [2]float64{0, 0.05}},
		{"half of the noes are lost", 0.2, 0.2, 0.5, 0, [2]float64{0.95, 1}, [2]float64{0, 0.05}},
		{"half of the answers are lost", 0.2, 0.2, 0, 0.5, [2]float64{0.95, 1}, [2]float64{0, 0.05}},
		{"a better one has more answers", 0.2, 0.3, 0, 0, [2]float64{0, 1}, [2]float64{0.95, 1}},
	} {
		rng := rand.New(rand.NewPCG(7, 9))
		plan := plan(t, "k", 0, 50_00, 50_00)
		warned, decided := 0, 0
		for range runs {
			var tallies [3]Tally
			warning, conclusive := false, false
			for range days {
				for range 2 * customers {
					i := 1 + rng.IntN(2)
					hash, yes := rng.Uint64(), c.p
					if i == 2 {
						yes = c.q
					}
					for range 1 + rng.IntN(most) {
						luck := rng.Float64()
						if luck > 0.6+yes/2 || i == 2 && (rng.Float64() < c.answers || luck >= yes && rng.Float64() < c.noes) {
							continue // the customer is silent, or the answer is lost
						}
						tallies[i].Add(hash, luck < yes, 0, 0, 0)
					}
				}
				r := plan.Evaluate(Counts(0, new(Tally), &tallies[1], &tallies[2]))
				warning, conclusive = warning || r.Answers.Warning, conclusive || r.Variants[1].Anytime.Conclusive
			}
			warned, decided = warned+count(warning), decided+count(conclusive)
		}
		t.Logf("%s: %d of %d warned, %d decided", c.name, warned, runs, decided)
		for _, got := range []struct {
			what  string
			n     int
			bound [2]float64
		}{{"warned", warned, c.warned}, {"were decided", decided, c.decided}} {
			if share := float64(got.n) / runs; share < got.bound[0] || share > got.bound[1] {
				t.Errorf("%s: %d of %d experiments %s, want a share of %g to %g", c.name, got.n, runs, got.what, got.bound[0], got.bound[1])
			}
		}
	}
}

// Customers buy, close the offer, or are silent. A challenger that is closed less often sells no more.
func TestFewerNoesMakeNoWinner(t *testing.T) {
	const runs, days, customers = 200, 14, 500
	for _, c := range []struct {
		name        string
		yes, no     [2]float64
		least, most int
	}{
		{"few noes", [2]float64{0.1, 0.1}, [2]float64{0.03, 0.005}, 0, 8},
		{"as many noes", [2]float64{0.1, 0.1}, [2]float64{0.12, 0.08}, 0, 8},
		{"more noes", [2]float64{0.1, 0.1}, [2]float64{0.28, 0.22}, 0, 16},
		{"better", [2]float64{0.1, 0.15}, [2]float64{0.1, 0.1}, 140, runs},
		{"better, and all answer", [2]float64{0.8, 0.86}, [2]float64{1, 1}, 190, runs},
	} {
		rng, plan, wins := rand.New(rand.NewPCG(7, 10)), plan(t, "k", 0, 50_00, 50_00), 0
		for range runs {
			var tallies [2]Tally
			var assigned [2]uint64
			for range days {
				for range customers {
					i, luck := rng.IntN(2), rng.Float64()
					if assigned[i]++; luck < c.yes[i]+c.no[i] {
						tallies[i].Add(rng.Uint64(), luck < c.yes[i], 0, 0, 0)
					}
				}
				counts := Counts(0, new(Tally), &tallies[0], &tallies[1])
				counts[1].Assigned, counts[2].Assigned = assigned[0], assigned[1]
				if plan.Evaluate(counts).Variants[1].Anytime.Direction() == 1 {
					wins++
					break
				}
			}
		}
		t.Logf("%s: %d of %d won", c.name, wins, runs)
		if wins < c.least || wins > c.most {
			t.Errorf("%s: %d of %d won, want %d to %d", c.name, wins, runs, c.least, c.most)
		}
	}
}

func TestLargeDifferencesWithFewYeses(t *testing.T) {
	const runs = 1000
	for _, c := range []struct {
		rates             [2]float64
		daily             [2]int
		days, least, most int
	}{
		{[2]float64{0.01, 0.04}, [2]int{480, 53}, 15, 700, runs},
		{[2]float64{0.01, 0.04}, [2]int{67, 67}, 15, 700, runs},
		{[2]float64{0.01, 0.01}, [2]int{480, 53}, 90, 0, 50},
		{[2]float64{0.04, 0.04}, [2]int{980, 20}, 90, 0, 50},
	} {
		rng, decided := rand.New(rand.NewPCG(7, 11)), 0
		for range runs {
			var counts [2]Count
			for range c.days {
				for i := range counts {
					counts[i].Samples += uint64(c.daily[i])
					counts[i].Positives += binomial(rng, c.daily[i], c.rates[i])
				}
				if counts[1].anytime(counts[0], alpha).Conclusive {
					decided++
					break
				}
			}
		}
		t.Logf("%v: %d of %d decided", c, decided, runs)
		if decided < c.least || decided > c.most {
			t.Errorf("want %d to %d", c.least, c.most)
		}
	}
}
