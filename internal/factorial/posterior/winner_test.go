package posterior

import (
	"bytes"
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// counted returns observations by variant from pairs of rewards and exposures.
func counted(pairs ...[2]int) (observed []factorial.Observed) {
	for v, p := range pairs {
		observed = append(observed, factorial.Observed{Variant: v, N: uint64(p[1]), Sum: float64(p[0]), SumSq: float64(p[0])})
	}
	return observed
}

func TestAWinnerOfAMabHasConverted(t *testing.T) {
	s := space(t, []int{3}, nil)
	for name, c := range map[string]struct {
		observed []factorial.Observed
		want     int
	}{
		"few exposures":     {counted([2]int{4, 2000}, [2]int{27, 5893}, [2]int{0, 138}), 1},
		"never shown":       {counted([2]int{20, 4000}, [2]int{20, 4000}), 0},
		"hardly shown":      {counted([2]int{0, 1}, [2]int{20, 4000}, [2]int{21, 4000}), 2},
		"one lucky visitor": {counted([2]int{10, 4000}, [2]int{40, 4000}, [2]int{1, 80}), 1},
		"no reward at all":  {counted([2]int{0, 900}, [2]int{0, 10}, [2]int{0, 500}), factorial.Baseline},
		"new and better":    {counted([2]int{200, 4000}, [2]int{220, 4000}, [2]int{12, 100}), 2},
	} {
		trained, err := Decode(s, string(train(t, s, MAB, Bool, c.observed, Options{Seed: 1}).Append(nil)))
		if err != nil {
			t.Fatal(err)
		}
		if got := trained.Winner(0); got != c.want {
			t.Errorf("%s: got variant %d, want %d", name, got, c.want)
		}
	}
}

// An optimization that an older build completed serves the same variant after an upgrade.
func TestAWinnerByChanceStays(t *testing.T) {
	s, observed := space(t, []int{2}, nil), counted([2]int{27, 5893}, [2]int{0, 1})
	old := train(t, s, MAB, Bool, observed, Options{Seed: 1, WinnerByChance: true}).Append(nil)
	now := train(t, s, MAB, Bool, observed, Options{Seed: 1}).Append(nil)
	if old[0] != format || !bytes.Equal(now[1:len(now)-1], old[1:]) {
		t.Error("the forms differ by more than the version and the winner")
	}
	trained, err := Decode(s, string(old))
	if err != nil {
		t.Fatal(err)
	}
	if v := trained.Verdict(); v.Variant != 1 || v.ProbBest < 0.98 || v.Shown {
		t.Errorf("got %+v, want variant 1, which is not shown to be best", v)
	}
	if _, err := Decode(s, string(append(now[:len(now)-1], 2))); err == nil {
		t.Error("a variant that does not exist wins")
	}
}

func TestVerdictOfContexts(t *testing.T) {
	observed := []factorial.Observed{
		{Variant: 0, Cell: 0, N: 3000, Sum: 600}, {Variant: 1, Cell: 0, N: 3000, Sum: 300},
		{Variant: 0, Cell: 1, N: 1000, Sum: 100}, {Variant: 1, Cell: 1, N: 1000, Sum: 200},
	}
	s := space(t, []int{2}, []int{2})
	if v := train(t, s, CMAB, Bool, observed, Options{Seed: 1}).Verdict(); v.Variant != -1 || !v.Shown {
		t.Errorf("got %+v, want several winners that are shown", v)
	}
	observed[3].Sum = 100
	if v := train(t, s, CMAB, Bool, observed, Options{Seed: 1}).Verdict(); v.Shown || math.Abs(v.ProbBest-0.9) > 0.05 {
		t.Errorf("a quarter of the visitors has equal variants: got %+v, want about 0.9", v)
	}
}

// choices are percentages of the winners of one rule.
type choices struct {
	right, unconverted float64
	regret             float64 // of the best variant's rate
	shown, wrongShown  float64
}

// completions simulates mabs that are trained after each tenth of their visitors, and then completed.
// The log-odds of the variants are normal around those of rate.
func completions(t *testing.T, runs, variants, visitors, draws int, rate, spread float64) (byChance, shrunk choices) {
	s, each := space(t, []int{variants}, nil), 100/float64(runs)
	for run := range uint64(runs) {
		rng, truth, observed := rand.New(rand.NewPCG(run, 77)), make([]float64, variants), make([]factorial.Observed, variants)
		for v := range truth {
			truth[v], observed[v].Variant = 1/(1+(1-rate)/rate*math.Exp(spread*rng.NormFloat64())), v
		}
		choose := func() int { return rng.IntN(variants) }
		for range 10 {
			for range visitors / 10 {
				o := &observed[choose()]
				if o.N++; rng.Float64() < truth[o.Variant] {
					o.Sum++
				}
			}
			rows, _ := allocate(t.Context(), s, newArms(variants, observed, false, nil), everywhere(), newVariates(rng.Uint64(), 1), 64)
			choose = func() int { return rows[0].at(rng.Uint32N(64)) }
		}
		trained, best := train(t, s, MAB, Bool, observed, Options{Seed: run, Draws: draws}), slices.Max(truth)
		for _, c := range []*choices{&shrunk, &byChance} {
			v := trained.Verdict()
			c.regret += each * (1 - truth[v.Variant]/best)
			right := spread > 0 && truth[v.Variant] == best
			for share, is := range map[*float64]bool{&c.right: right, &c.unconverted: observed[v.Variant].Sum == 0, &c.shown: v.Shown, &c.wrongShown: v.Shown && !right} {
				if is {
					*share += each
				}
			}
			trained.winners[0] = uint16(trained.rows[0].winner())
		}
	}
	return byChance, shrunk
}

func TestWinnersAgainstTheTruth(t *testing.T) {
	old, now := completions(t, 100, 32, 6000, 256, 0.002, 0.6)
	if now.regret > old.regret-3 || now.right < old.right || now.unconverted > 0 {
		t.Errorf("rare rewards: got %+v, want better than %+v", now, old)
	}
	old, now = completions(t, 100, 8, 6000, 256, 0.2, 0.6)
	if now.regret > old.regret+0.1 || now.shown < 20 || now.wrongShown > 1 {
		t.Errorf("common rewards: got %+v, want no worse than %+v, and often shown", now, old)
	}
	if _, now = completions(t, 200, 2, 6000, 256, 0.02, 0); now.shown > 5 {
		t.Errorf("equal variants: %.1f %% are shown to be best, want at most 5", now.shown)
	}
}

var lookRuns = flag.Int("look-runs", 100, "optimizations for each case of TestDailyLooksAtAWinner")

// People look every day, and stop at the first verdict. 600 visitors come a day.
func TestDailyLooksAtAWinner(t *testing.T) {
	s := space(t, []int{2}, nil)
	for _, c := range []struct{ second, least, most float64 }{{0.2, 0, 0.05}, {0.23, 0.5, 1}, {0.25, 0.9, 1}} {
		shown := 0
		for run := range uint64(*lookRuns) {
			rng, observed := rand.New(rand.NewPCG(run, 78)), counted([2]int{}, [2]int{})
			for range 14 {
				for i := range 600 {
					o := &observed[i%2]
					if o.N++; rng.Float64() < [...]float64{0.2, c.second}[i%2] {
						o.Sum++
					}
				}
				// A lead of less than 1.7 standard errors needs no training, which takes most of the time.
				a, b, seed := observed[0].Sum, observed[1].Sum, rng.Uint64()
				if math.Abs(a-b) > 1.5*math.Sqrt(a+b) && train(t, s, MAB, Bool, observed, Options{Seed: seed}).Verdict().Shown {
					shown++
					break
				}
			}
		}
		got := float64(shown) / float64(*lookRuns)
		t.Logf("0.2 and %v: a verdict in %.3f of the runs", c.second, got)
		if got < c.least || got > c.most {
			t.Errorf("0.2 and %v: got a verdict in %.3f of the runs, want %v to %v", c.second, got, c.least, c.most)
		}
	}
}

var levelRuns = flag.Int("level-runs", 2, "optimizations for each case of TestSureLevelsAgainstTheTruth")

// The console says that variants differ once a level is sure in some context: its chance is above
// 1 − 0.005 / (contexts · factors). Here somebody trains and looks seven times. Only the first factor may
// have an effect, and its best level depends on the context.
func TestSureLevelsAgainstTheTruth(t *testing.T) {
	for name, c := range map[string]struct {
		design, context []int
		visits          int // between two looks
		wrong, right    float64
	}{
		"equal":              {[]int{2, 2}, []int{2}, 1400, 0.1, 0.1},
		"equal, rare":        {[]int{2, 2}, []int{2}, 200, 0.02, 0.02},
		"equal, 6 contexts":  {[]int{2, 3, 2}, []int{2, 3}, 1400, 0.1, 0.1},
		"equal, 20 contexts": {[]int{2, 2}, []int{4, 5}, 1400, 0.1, 0.1},
		"large effect":       {[]int{2, 2}, []int{2}, 1400, 0.05, 0.25},
		"small effect":       {[]int{2, 2}, []int{2}, 1400, 0.1, 0.13},
	} {
		t.Run(name, func(t *testing.T) {
			s, rng := space(t, c.design, c.context), rand.New(rand.NewPCG(5, 1))
			var byVariant, byLevel, atEnd int
			for range *levelRuns {
				counts := make([]factorial.Observed, s.Variants()*int(s.Cells()))
				var variant, level, now bool
				for range 7 {
					for range c.visits {
						v, cell, rate := rng.IntN(s.Variants()), uint64(0), c.wrong
						for f, levels := range c.context {
							cell = s.WithLevel(cell, f, rng.IntN(levels))
						}
						if int(s.Levels(v)[0]) == s.CellLevel(cell, 0) {
							rate = c.right
						}
						o := &counts[int(cell)*s.Variants()+v]
						o.Variant, o.Cell, o.N = v, cell, o.N+1
						if rng.Float64() < rate {
							o.Sum, o.SumSq = o.Sum+1, o.SumSq+1
						}
					}
					seen := slices.DeleteFunc(slices.Clone(counts), func(o factorial.Observed) bool { return o.N == 0 })
					trained := train(t, s, CMAB, Bool, seen, Options{Seed: rng.Uint64()})
					winners := trained.ContextWinners(20)
					now = false
					for _, w := range winners {
						variant = variant || w.ProbBest > 1-0.005/float64(len(winners))
						for f := range c.design {
							now = now || trained.LevelChance(s, w.Cell, w.Variant, f) > 1-0.005/float64(len(winners)*len(c.design))
						}
					}
					level = level || now
				}
				for n, is := range map[*int]bool{&byVariant: variant, &byLevel: level, &atEnd: now} {
					if is {
						*n++
					}
				}
			}
			t.Logf("%+v: a sure variant at some look in %d of %d, a sure level in %d, at the last look in %d", c, byVariant, *levelRuns, byLevel, atEnd)
			if c.wrong == c.right && byLevel > 1+*levelRuns/10 || c.right > 2*c.wrong && atEnd < *levelRuns {
				t.Errorf("%+v: got a sure level in %d of %d, at the last look in %d", c, byLevel, *levelRuns, atEnd)
			}
		})
	}
}
