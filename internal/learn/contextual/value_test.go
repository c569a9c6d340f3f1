package contextual

import (
	"encoding/json"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// cheapOfferStarves plays 1000 decisions, the first of them at random, and reports whether the cheap
// offer got under 5 % of the others. It earns twice as much as the valuable one.
func cheapOfferStarves(t *testing.T, seed uint64, config string, random int) bool {
	t.Helper()
	const rounds = 1000
	l, err := New(learn.Spec{Config: json.RawMessage(config)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	rng, rates := rand.New(rand.NewPCG(seed, 4)), [2]float64{0.01, 0.3}
	req := learn.RankRequest{Rand: rng, Offers: []learn.Candidate{{ID: "valuable", Value: 300}, {ID: "cheap", Value: 20}}}
	var out []learn.RankScore
	cheap := 0
	for round := range rounds {
		req.Row = decision.Row{
			{Name: "age", Kind: decision.Number, Num: 45 + 15*rng.NormFloat64()},
			{Name: "device", Kind: decision.Text, Text: []string{"phone", "desk"}[rng.IntN(2)]},
		}
		chosen := 0
		if round < random {
			chosen = rng.IntN(2)
		} else if out = l.Publish().(learn.RankView).Rank(&req, out); out[1].Score*req.Offers[1].Value > out[0].Score*req.Offers[0].Value {
			chosen = 1
			cheap++
		}
		l.Observe(&learn.Example{Row: req.Row, OfferID: req.Offers[chosen].ID, Positive: rng.Float64() < rates[chosen], Weight: 1})
	}
	return cheap < (rounds-random)/20
}

// The docs warn that a new model may hardly try a cheap offer, and name two remedies.
func TestValuesThatDifferWidely(t *testing.T) {
	for _, c := range []struct {
		name, config        string
		random, least, most int
	}{
		{"default", `{}`, 0, 3, 15},
		{"more exploration", `{"exploration":3}`, 0, 0, 2},
		{"a random start", `{}`, 200, 0, 2},
	} {
		starved := 0
		for seed := range uint64(40) {
			if cheapOfferStarves(t, seed, c.config, c.random) {
				starved++
			}
		}
		t.Logf("%s: %d of 40 runs", c.name, starved)
		if starved < c.least || starved > c.most {
			t.Errorf("%s: the cheap offer was hardly tried in %d of 40 runs, want %d to %d", c.name, starved, c.least, c.most)
		}
	}
}
