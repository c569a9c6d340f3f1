package posterior

import (
	"flag"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// each returns observations by variant in which every exposure brought the same.
func each(reward float64, exposures ...uint64) (observed []factorial.Observed) {
	for v, n := range exposures {
		observed = append(observed, factorial.Observed{Variant: v, N: n, Sum: reward * float64(n), SumSq: reward * reward * float64(n)})
	}
	return observed
}

func TestEqualAmountsFavorNoVariant(t *testing.T) {
	s := space(t, []int{3}, nil)
	for name, observed := range map[string][]factorial.Observed{
		"no reward":             each(0, 50, 50, 50),
		"equal rewards":         each(5, 50, 50, 50),
		"equal, with rounding":  each(0.1, 70, 30, 110),
		"the first never shown": each(5, 0, 50, 50),
	} {
		for _, m := range []Model{MAB, CMAB} {
			trained := train(t, s, m, Numeric, observed, Options{Seed: 1})
			for v, got := range trained.Variants() {
				if got.ProbBest < 0.15 || got.ProbBest > 0.55 {
					t.Errorf("%s, model %d: variant %d is best with %.2f, want about a third", name, m, v, got.ProbBest)
				}
			}
		}
	}
}

// One order says as little as one conversion: 11/18 under a flat prior.
func TestTheFirstOrderDecidesLittle(t *testing.T) {
	observed := each(0, 50, 50, 50)
	observed[1].Sum, observed[1].SumSq = 80, 80*80
	for _, m := range []Model{MAB, CMAB} {
		if got := train(t, space(t, []int{3}, nil), m, Numeric, observed, Options{Seed: 1}).Variants()[1].ProbBest; got < 0.45 || got > 0.68 {
			t.Errorf("model %d: got %.2f, want about 0.6", m, got)
		}
	}
}

func TestAWinnerByAmountWasShown(t *testing.T) {
	s, orders := space(t, []int{3}, nil), counted([2]int{20, 4000}, [2]int{21, 4000})
	for name, c := range map[string]struct {
		observed []factorial.Observed
		want     int
	}{
		"no reward":             {each(0, 900, 10, 500), factorial.Baseline},
		"the first never shown": {each(5, 0, 50, 50), 1},
		"the last never shown":  {orders, 1},
	} {
		trained, err := Decode(s, string(train(t, s, MAB, Numeric, c.observed, Options{Seed: 1}).Append(nil)))
		if err != nil {
			t.Fatal(err)
		}
		if v := trained.Verdict(); v.Variant != c.want || v.Shown {
			t.Errorf("%s: got %+v, want variant %d, which is not shown to be best", name, v, c.want)
		}
	}
}

var orderRuns = flag.Int("order-runs", 10, "optimizations for each case of TestOrdersAgainstTheTruth")

// Bandits with three variants are trained and looked at 14 times. Orders are log-normal. A tenth of the
// exposures in the case "losses" cost something, so that a variant brings about nothing.
func TestOrdersAgainstTheTruth(t *testing.T) {
	s := space(t, []int{3}, nil)
	for _, c := range []struct {
		name   string
		rates  [3]float64
		visits int // between two looks
		losses float64
	}{
		{"equal, rare", [3]float64{0.004, 0.004, 0.004}, 150, 0},
		{"equal", [3]float64{0.004, 0.004, 0.004}, 1500, 0},
		{"equal, common", [3]float64{0.1, 0.1, 0.1}, 600, 0},
		{"equal, losses", [3]float64{0.1, 0.1, 0.1}, 600, 0.1},
		{"rare", [3]float64{0.002, 0.004, 0.008}, 150, 0},
		{"unequal", [3]float64{0.002, 0.004, 0.008}, 1500, 0},
		{"common", [3]float64{0.1, 0.1, 0.15}, 600, 0},
		{"losses", [3]float64{0.1, 0.1, 0.15}, 600, 0.1},
	} {
		for _, m := range []Model{MAB, CMAB} {
			var wrong, shown, right, starved, traffic float64
			share, equal := 1/float64(*orderRuns), c.rates[0] == c.rates[2]
			for run := range uint64(*orderRuns) {
				rng, observed := rand.New(rand.NewPCG(run, 79)), each(0, 0, 0, 0)
				choose := func() int { return rng.IntN(3) }
				var v Verdict
				var wasWrong, wasShown bool
				for range 14 {
					for range c.visits {
						o, y := &observed[choose()], 0.0
						if u := rng.Float64(); u < c.rates[o.Variant] {
							y = 60 * math.Exp(0.7*rng.NormFloat64())
						} else if u > 1-c.losses {
							y = -60 * math.Exp(0.7*rng.NormFloat64())
						}
						o.N, o.Sum, o.SumSq = o.N+1, o.Sum+y, o.SumSq+y*y
					}
					trained := train(t, s, m, Numeric, observed, Options{Seed: rng.Uint64(), Draws: 100})
					choose = func() int { variant, _ := trained.Choose(0, rng.Uint64()); return variant }
					// Only a clear lead needs all draws. People stop at the first verdict.
					if v = trained.Verdict(); v.ProbBest > 0.985 && !wasShown {
						v = train(t, s, m, Numeric, observed, Options{Seed: rng.Uint64()}).Verdict()
						wasWrong, wasShown = v.Shown && (equal || v.Variant != 2), v.Shown
					}
				}
				last := float64(observed[2].N) / float64(14*c.visits)
				for sum, is := range map[*float64]bool{&wrong: wasWrong, &shown: wasShown && !wasWrong, &right: v.Variant == 2, &starved: last < 0.1} {
					if is {
						*sum += share
					}
				}
				traffic += share * last
			}
			t.Logf("%-14s model %d: wrongly shown %.3f, rightly %.3f; the last variant wins %.3f, has %.2f of the traffic, under a tenth in %.3f", c.name, m, wrong, shown, right, traffic, starved)
			if wrong > 0.15 || !equal && c.visits > 150 && right < 0.75 {
				t.Errorf("%s, model %d: a wrong winner is shown in %.2f of the runs, the last variant wins in %.2f", c.name, m, wrong, right)
			}
		}
	}
}
