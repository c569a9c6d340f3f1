package contextual

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

var measureNeglect = flag.Bool("neglect", false, "measure the regret with and without wider draws of neglected offers, which takes minutes")

var twoSegments = [][]float64{{0.08, 0.1, 0.22, 0.04}, {0.08, 0.1, 0.04, 0.22}}

func TestAnOfferWithABadStartIsTriedAgain(t *testing.T) {
	const runs = 80
	if _, lockouts := coldStarts(t, twoSegments, 5000, runs); lockouts > 1 {
		t.Errorf("a segment did not get its best offer in %d of %d runs, want at most 1", lockouts, runs)
	}
}

// TestRegretOfNeglect prints the table in docs/contextual-bandit.md.
func TestRegretOfNeglect(t *testing.T) {
	if !*measureNeglect {
		t.Skip("needs -neglect")
	}
	shares := [2]float64{0, tuned.neglectShare}
	defer func() { tuned.neglectShare = shares[1] }()
	for _, m := range []struct {
		rates  [][]float64
		rounds int
	}{
		{twoSegments, 5000},
		{[][]float64{{0.016, 0.02, 0.044, 0.008}, {0.016, 0.02, 0.008, 0.044}}, 20000},
		{[][]float64{{0.3, 0.15}}, 5000},
		{[][]float64{{0.1, 0.08, 0.06, 0.05, 0.04, 0.03, 0.03, 0.14}, {0.1, 0.15, 0.06, 0.05, 0.04, 0.03, 0.03, 0.04}, {0.1, 0.08, 0.06, 0.05, 0.04, 0.03, 0.03, 0.04}}, 20000},
		{[][]float64{{0.2, 0.01, 0.01, 0}, {0.2, 0.01, 0.01, 0}}, 5000},
	} {
		for _, tuned.neglectShare = range shares {
			regret, lockouts := coldStarts(t, m.rates, m.rounds, 200)
			t.Logf("%v, share %v: %d lock-outs, regret %.1f %%", m.rates[0], tuned.neglectShare, lockouts, regret)
		}
	}
}

// coldStarts returns the mean regret of several runs, and how many were locked.
func coldStarts(t *testing.T, rates [][]float64, rounds, runs int) (regret float64, lockouts int) {
	for seed := range uint64(runs) {
		r, locked := coldStart(t, rates, rounds, 7000+seed)
		if regret += r / float64(runs); locked {
			lockouts++
		}
	}
	return regret, lockouts
}

// coldStart plays a new model in a market with rates by segment and offer. It returns the regret in
// percent, and whether less than half of some segment got its best offer in the last fifth of the run.
func coldStart(t *testing.T, rates [][]float64, rounds int, seed uint64) (regret float64, locked bool) {
	rng := rand.New(rand.NewPCG(seed, 3))
	made, err := New(learn.Spec{}, nil)
	l := must(t, made, err)
	var v *view
	var s scratch
	var earned, possible float64
	z, lead := make([]float64, len(rates[0])), make([]int, len(rates))
	for round := range rounds {
		if round%10 == 0 {
			v = l.Publish().(*view)
		}
		segment := rng.IntN(len(rates))
		row, rates := decision.Row{{Name: "segment", Kind: decision.Text, Text: strconv.Itoa(segment)}}, rates[segment]
		v.begin(&s, row)
		for k := range z {
			z[k] = v.offer(&s, strconv.Itoa(k), nil).draw(rng)
		}
		k, best := slices.Index(z, slices.Max(z)), slices.Max(rates)
		l.Observe(&learn.Example{Row: row, OfferID: strconv.Itoa(k), Positive: rng.Float64() < rates[k], Weight: 1})
		earned, possible = earned+rates[k], possible+best
		if 5*round >= 4*rounds && rates[k] == best {
			lead[segment]++
		} else if 5*round >= 4*rounds {
			lead[segment]--
		}
	}
	return 100 * (1 - earned/possible), slices.Min(lead) < 0
}
