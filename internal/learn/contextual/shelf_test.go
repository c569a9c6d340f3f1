package contextual

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

var measureTrials = flag.Bool("trials", false, "measure the regret with and without trials, which takes minutes")

// good is an offer with its value and its true rate.
type good struct{ value, rate float64 }

// shelf is a market whose offers have values.
type shelf struct {
	name         string
	rounds, runs int
	goods        []good
	late         int // the round in which the last of the goods arrives
	noise        int // further attributes of customers, which mean nothing

	// Offers that are made at random: values are 10 to 500, and rates fall with the power slope of
	// the value. They depend on the customer. Every churn rounds one is replaced.
	random, churn int
	slope         float64
}

var threeAndACheapOne = []good{{50, 0.04}, {50, 0.04}, {50, 0.03}, {10, 0.4}}

// stocked is an offer's truth: its log-odds, and what age and device add to them.
type stocked struct{ logOdds, age, device float64 }

func (s *shelf) randomOffer(rng *rand.Rand) (learn.Candidate, stocked) {
	u := math.Log(50) * rng.Float64()
	return learn.Candidate{ID: fmt.Sprint(rng.Uint64()), Value: 10 * math.Exp(u)},
		stocked{-3.5 - s.slope*(u-2) + 0.7*rng.NormFloat64(), 0.3 * rng.NormFloat64(), 0.3 * rng.NormFloat64()}
}

// starving is the share of decisions below which an offer is hardly tried.
const starving = 0.05

// play returns the regret, as a share of what the best choices earn, and the last offer's share of
// its first 2000 decisions.
func (s *shelf) play(t *testing.T, seed uint64, trials bool) (regret, last float64) {
	t.Helper()
	l, err := New(learn.Spec{}, nil)
	a, world, draws := must(t, l, err), rand.New(rand.NewPCG(seed, 1)), new(rand.PCG)
	offers, truth := make([]learn.Candidate, len(s.goods)+s.random), make([]stocked, len(s.goods)+s.random)
	for i, g := range s.goods {
		offers[i], truth[i].logOdds = learn.Candidate{ID: fmt.Sprint(i), Value: g.value}, math.Log(g.rate/(1-g.rate))
	}
	for i := len(s.goods); i < len(offers); i++ {
		offers[i], truth[i] = s.randomOffer(world)
	}
	req, watched := learn.RankRequest{Rand: rand.New(draws)}, min(s.rounds-s.late, 2000)
	var out []learn.RankScore
	var earned, best float64
	for round := range s.rounds {
		if s.churn > 0 && round%s.churn == 0 {
			i := world.IntN(len(offers))
			offers[i], truth[i] = s.randomOffer(world)
		}
		if req.Offers = offers; round < s.late {
			req.Offers = offers[:len(offers)-1]
		}
		age, device := world.NormFloat64(), world.IntN(2)
		req.Row = decision.Row{
			{Name: "age", Kind: decision.Number, Num: 45 + 15*age},
			{Name: "device", Kind: decision.Text, Text: []string{"phone", "desk"}[device]},
		}
		for k := range s.noise {
			req.Row = append(req.Row, decision.Field{Name: "noise" + strconv.Itoa(10+k), Kind: decision.Number, Num: world.NormFloat64()})
		}
		rate := func(i int) float64 {
			return learn.Sigmoid(truth[i].logOdds + truth[i].age*age + truth[i].device*float64(2*device-1))
		}
		v := a.Publish().(*view)
		if !trials {
			v.trialShare = 0
		}
		draws.Seed(world.Uint64(), world.Uint64()) // the same draws with and without trials
		out = v.Rank(&req, out)
		chosen, top := firstOf(req.Offers, out), 0.0
		for i := range out {
			top = max(top, rate(i)*offers[i].Value)
		}
		earned, best = earned+rate(chosen)*offers[chosen].Value, best+top
		if chosen == len(offers)-1 && round < s.late+watched {
			last += 1 / float64(watched)
		}
		a.Observe(&learn.Example{Row: req.Row, OfferID: offers[chosen].ID, Positive: world.Float64() < rate(chosen), Weight: 1})
	}
	return 1 - earned/best, last
}

// TestRegretOfTrials prints the table in docs/contextual-bandit.md.
func TestRegretOfTrials(t *testing.T) {
	if !*measureTrials {
		t.Skip("needs -trials")
	}
	for _, s := range []shelf{
		{name: "500 at 0.5 %, 10 at 50 %", rounds: 5000, runs: 200, goods: []good{{500, 0.005}, {10, 0.5}}},
		{name: "300 at 1 %, 20 at 30 %", rounds: 5000, runs: 200, goods: []good{{300, 0.01}, {20, 0.3}}},
		{name: "the same, the cheap one 2000 decisions late", rounds: 7000, runs: 200, late: 2000, goods: []good{{300, 0.01}, {20, 0.3}}},
		{name: "five valuable ones, 10 at 50 %", rounds: 8000, runs: 100, goods: []good{{500, 0.005}, {400, 0.005}, {300, 0.008}, {300, 0.005}, {200, 0.01}, {10, 0.5}}},
		{name: "140 at 1 %, 20 at 14 %", rounds: 5000, runs: 100, goods: []good{{140, 0.01}, {20, 0.14}}},
		{name: "three of 50, 10 at 40 %, 40 attributes", rounds: 2000, runs: 200, noise: 40, goods: threeAndACheapOne},
		{name: "300 at 1 %, 20 at 3 %", rounds: 5000, runs: 100, goods: []good{{300, 0.01}, {20, 0.03}}},
		{name: "12 offers, rates unrelated to values", rounds: 8000, runs: 100, random: 12},
		{name: "12 offers, rates fall as values rise", rounds: 8000, runs: 100, random: 12, slope: 1},
		{name: "120 offers, unrelated", rounds: 8000, runs: 60, random: 120},
		{name: "120 offers, falling", rounds: 8000, runs: 60, random: 120, slope: 1},
		{name: "20 offers that change, unrelated", rounds: 10000, runs: 60, random: 20, churn: 200},
		{name: "20 offers that change, falling", rounds: 10000, runs: 60, random: 20, churn: 200, slope: 1},
	} {
		var regret [2]float64
		var starved [2]int
		squares, n := 0.0, float64(s.runs)
		for seed := range uint64(s.runs) {
			var run [2]float64
			for i := range run {
				r, last := s.play(t, 5000+seed, i == 1)
				run[i], regret[i] = 100*r, regret[i]+100*r/n
				if last < starving {
					starved[i]++
				}
			}
			squares += (run[1] - run[0]) * (run[1] - run[0]) / n
		}
		change := regret[1] - regret[0]
		t.Logf("%s: regret %.1f %%, with trials %+.1f ± %.1f; the last offer was hardly tried in %d, then %d of %d runs",
			s.name, regret[0], change, 2*math.Sqrt((squares-change*change)/(n-1)), starved[0], starved[1], s.runs)
	}
}
