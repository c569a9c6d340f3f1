package contextual

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/testenv"
)

// firstOf returns the offer that a decision ranks first.
func firstOf(offers []learn.Candidate, out []learn.RankScore) int {
	best := 0
	for i := range out {
		if out[i].Score*offers[i].Value > out[best].Score*offers[best].Value {
			best = i
		}
	}
	return best
}

// A cheap offer that earns twice as much is found, and one that earns a fifth costs little.
func TestValuesThatDifferWidely(t *testing.T) {
	better := shelf{rounds: 1500, late: 500, goods: []good{{300, 0.01}, {20, 0.3}}}
	worse := shelf{rounds: 1500, late: 500, goods: []good{{300, 0.01}, {20, 0.03}}}
	const runs, badRuns = 40, 10
	starved, wasted := 0, 0.0
	for seed := range uint64(runs) {
		if _, last := better.play(t, seed, true); last < starving {
			starved++
		}
	}
	for seed := range uint64(badRuns) {
		_, last := worse.play(t, seed, true)
		wasted += last / badRuns
	}
	t.Logf("the good offer was hardly tried in %d of %d runs; the bad one got %.1f %% of the decisions", starved, runs, 100*wasted)
	if starved > 2 {
		t.Errorf("the good cheap offer got under 5 %% of the decisions in %d of %d runs, want at most 2", starved, runs)
	}
	if wasted > 0.04 {
		t.Errorf("the bad cheap offer got %.1f %% of the decisions, want at most 4 %%", 100*wasted)
	}
}

// Many attributes narrow the draws, so they miss an offer that has a fifth of the others' value.
func TestValuesThatDifferFivefold(t *testing.T) {
	market := shelf{rounds: 1000, noise: 40, goods: threeAndACheapOne}
	const runs = 40
	starved := 0
	for seed := range uint64(runs) {
		if _, last := market.play(t, seed, true); last < starving {
			starved++
		}
	}
	if starved > 2 {
		t.Errorf("the best offer got under 5 %% of the decisions in %d of %d runs, want at most 2", starved, runs)
	}
}

// valued returns a view that knows a rate of 1 % of the offer "known", and a decision between it
// and new offers. The first of the values is its own.
func valued(t *testing.T, config string, values ...float64) (learn.RankView, *learn.RankRequest) {
	t.Helper()
	l, err := New(learn.Spec{Config: []byte(config)}, nil)
	a := must(t, l, err)
	for i := range 1000 {
		a.Observe(&learn.Example{OfferID: "known", Positive: i%100 == 50, Weight: 1})
	}
	req := &learn.RankRequest{Rand: rand.New(rand.NewPCG(5, 6))}
	for _, value := range values {
		req.Offers = append(req.Offers, learn.Candidate{ID: "new", Value: value})
	}
	req.Offers[0].ID = "known"
	return a.Publish().(learn.RankView), req
}

func TestPropensitiesAreTrueWithTrials(t *testing.T) {
	const decisions = 8000
	v, req := valued(t, "", 300, 200, 30, 10, 4, 1, 0)
	out, firsts := v.Rank(req, nil), make([]float64, len(req.Offers))
	for range decisions {
		out = v.Rank(req, out)
		best := firstOf(req.Offers, out)
		firsts[best]++
		if score := out[best].Score; !(score > 0 && score < 1) {
			t.Fatalf("score of the first offer = %v, want a rate", score)
		}
	}
	sum := 0.0
	for i, o := range out {
		sum += o.Propensity
		if got, p := firsts[i]/decisions, o.Propensity; math.Abs(got-p) > 4*math.Sqrt(p*(1-p)/decisions) {
			t.Errorf("the offer worth %v is first in %.4f of the decisions, its propensity is %.4f", req.Offers[i].Value, got, p)
		}
	}
	if math.Abs(sum-1) > 1e-9 {
		t.Errorf("the propensities add up to %v", sum)
	}
	if p := out[3].Propensity; p < 0.01 {
		t.Errorf("propensity of a new offer that wins at a rate of 30 %% = %v, want at least 0.01", p)
	}
	if n := testing.AllocsPerRun(100, func() { out = v.Rank(req, out) }); n >= 1 && !testenv.Race {
		t.Errorf("Rank allocates %v times", n)
	}
}

func TestShareOfTrials(t *testing.T) {
	for _, c := range []struct {
		name, config string
		values       []float64
		least, most  float64
	}{
		{"a cheap offer", "", []float64{300, 10}, 0.05, 0.1},
		{"many cheap offers", "", append([]float64{300}, slices.Repeat([]float64{10}, 200)...), 0.05, 0.1},
		{"less exploration", `{"exploration":0.1}`, []float64{300, 10}, 0.005, 0.01},
		{"no exploration", `{"exploration":0}`, []float64{300, 10}, 0, 0},
		{"an offer that cannot win", "", []float64{300, 2}, 0, 0},
		{"a third of the value", "", []float64{300, 100}, 0.05, 0.1},
		{"similar values", "", []float64{300, 200}, 0, 0},
		{"no values", "", []float64{1, 1}, 0, 0},
	} {
		v, req := valued(t, c.config, c.values...)
		if _, got := v.(*view).trials(nil, req.Offers, v.Rank(req, nil)); !(got >= c.least && got <= c.most) {
			t.Errorf("%s: share of trials = %v, want %v to %v", c.name, got, c.least, c.most)
		}
	}
}
