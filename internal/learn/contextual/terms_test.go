package contextual

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// promotion is a market of two offers. A has a rate of 15 %. B has 38 % in a promotion, and otherwise 3 %.
type promotion struct {
	name    string
	on, off decision.Row
	both    bool // A has the attribute too
	lasts   int  // decisions
}

var promotions = []promotion{
	{"null or 10", number("discount", 10), nil, false, 1},
	{"null or 10, for long", number("discount", 10), nil, false, 500},
	{"0 or 20 for both", number("discount", 20), number("discount", 0), true, 1},
	{"true or false for both", decision.Row{{Name: "free", Kind: decision.Bool, Num: 1}}, decision.Row{{Name: "free", Kind: decision.Bool}}, true, 1},
}

// play returns what the last half of 4000 decisions earn: 0.265 at best.
func (p *promotion) play(l *Learner, rng *rand.Rand) (earned float64) {
	for i := range 4000 {
		req := learn.RankRequest{Row: number("age", rng.NormFloat64()), Rand: rng, Offers: []learn.Candidate{{ID: "A", Value: 1}, {ID: "B", Value: 1, Attributes: p.off}}}
		rates := []float64{0.15, 0.03}
		if i/p.lasts%2 == 1 {
			req.Offers[1].Attributes, rates[1] = p.on, 0.38
		}
		if p.both {
			req.Offers[0].Attributes = req.Offers[1].Attributes
		}
		k := firstOf(req.Offers, l.Publish().(learn.RankView).Rank(&req, nil))
		l.Observe(&learn.Example{Row: req.Row, OfferID: req.Offers[k].ID, Offer: req.Offers[k].Attributes, Positive: rng.Float64() < rates[k], Weight: 1})
		if i >= 2000 {
			earned += rates[k] / 2000
		}
	}
	return earned
}

func TestAPromotionThatHelpsOneOffer(t *testing.T) {
	const runs = 20
	for _, p := range promotions {
		var earned [2]float64
		for run := range 2 * runs {
			l := newLearner(&learn.Spec{}, new(decision.Problems))
			l.SetTerms(run%2 == 1)
			earned[run%2] += p.play(l, rand.New(rand.NewPCG(uint64(run/2), 1))) / runs
		}
		t.Logf("%s: %.3f without terms, %.3f with them", p.name, earned[0], earned[1])
		if earned[1] < 0.245 {
			t.Errorf("%s: earns %.3f of 0.265", p.name, earned[1])
		}
	}
}

func TestTermsAreStoredAndExplained(t *testing.T) {
	for version, terms := range map[byte]bool{1: false, 2: true} {
		l, p := newLearner(&learn.Spec{}, new(decision.Problems)), promotions[2]
		l.SetTerms(terms)
		p.play(l, rand.New(rand.NewPCG(1, 1)))
		state := l.AppendState(nil)
		text, _ := l.StateJSON()
		loaded, err := Load(learn.Spec{}, string(state))
		parsed, err2 := New(learn.Spec{}, text)
		if err != nil || err2 != nil || state[0] != version || bytes.Contains(text, []byte("terms")) != terms {
			t.Fatalf("got %v, %v and version %d, want %d", err, err2, state[0], version)
		}
		for _, same := range []*Learner{l, loaded.(*Learner), parsed.(*Learner)} {
			same.SetTerms(terms)
			if p.play(same, rand.New(rand.NewPCG(2, 1))); !bytes.Equal(same.AppendState(nil), l.AppendState(nil)) || same.Bytes() != l.Bytes() {
				t.Errorf("version %d: a copy learns something else", version)
			}
		}
		if _, err := New(learn.Spec{}, bytes.ReplaceAll(text, []byte("erms"), nil)); (err != nil) != terms {
			t.Errorf("version %d: a build that ignores the terms says %v", version, err)
		}
		if _, err := New(learn.Spec{}, bytes.ReplaceAll(text, []byte(`"set":0`), []byte(`"set":2`))); (err != nil) != terms {
			t.Errorf("version %d: terms of an unknown attribute give %v", version, err)
		}
		var res learn.Result
		l.Publish().Score(&learn.Request{Row: number("age", 1), OfferID: "B", Offer: p.on, Explain: true}, &res)
		z := res.Baseline
		for _, e := range res.Explanations {
			z += e.Value
		}
		if math.Abs(learn.Sigmoid(z)-res.Score) > 1e-5 {
			t.Errorf("the explanations add up to %v, want %v", learn.Sigmoid(z), res.Score)
		}
	}
}

// Where a discount does the same for all offers, rows of terms have only noise to learn.
func TestTermsCostLittleWhereOffersAgree(t *testing.T) {
	const runs = 10
	for _, s := range append([]sale{{name: "50 offers", offers: 50, discount: anyDiscount}}, sales[:2]...) {
		var way, distance [2]float64
		for run := range 2 * runs {
			l, rng := newLearner(&learn.Spec{}, new(decision.Problems)), rand.New(rand.NewPCG(uint64(run/2), 1))
			l.SetTerms(run%2 == 1)
			s.teach(l, rng, 4000)
			w, d := s.measure(l, rng)
			way[run%2], distance[run%2] = way[run%2]+w/runs, distance[run%2]+d/runs
		}
		t.Logf("%s: without terms and with them, %.3f of the way, at a distance of %.3f", s.name, way, distance)
		if way[1] < way[0]-0.05 {
			t.Errorf("%s: got %.3f of the way, and %.3f without terms", s.name, way[1], way[0])
		}
	}
}

// Markets in which offers are ranked by rate × price, and only the price is sent.
func TestPricesThatChange(t *testing.T) {
	const runs = 10
	for _, c := range []struct {
		name                  string
		offers, before, after int // before, the offers are shown at random
		offer                 func(rng *rand.Rand, k int, after bool) (price, rate float64)
		want                  float64
	}{
		{"a weak offer gets cheaper", 3, 4500, 2000, func(_ *rand.Rand, k int, after bool) (float64, float64) {
			if k == 0 && after {
				return 35, 0.3
			}
			return [...]float64{50, 30, 60}[k], [...]float64{0.02, 0.15, 0.06}[k]
		}, 0.8},
		{"all prices leave their range", 3, 12_000, 8000, func(rng *rand.Rand, _ int, after bool) (float64, float64) {
			list, x := 45.0, 2*rng.Float64()-1
			if after {
				list = 60
			}
			return list * (1 + 0.12*x), learn.Sigmoid(-2 - 1.1*x)
		}, 0.7},
		{"sales in a catalogue", 10, 10_000, 6000, func(rng *rand.Rand, k int, _ bool) (float64, float64) {
			list, rate := 10*math.Pow(1.2, float64(k)), 0.08/math.Pow(1.2, float64(k))
			if rng.IntN(4) == 0 {
				return 0.85 * list, 4 * rate
			}
			return list, rate
		}, 0.7},
	} {
		var way [2]float64 // from random to perfect choice, in the last half
		for run := range 2 * runs {
			l, rng := newLearner(&learn.Spec{}, new(decision.Problems)), rand.New(rand.NewPCG(uint64(run/2), 1))
			l.SetTerms(run%2 == 1)
			req, rates := learn.RankRequest{Rand: rng, Offers: make([]learn.Candidate, c.offers)}, make([]float64, c.offers)
			var gained, possible float64
			for i := -c.before; i < c.after; i++ {
				var mean, best float64
				for k := range rates {
					price, rate := c.offer(rng, k, i >= 0)
					req.Offers[k], rates[k] = learn.Candidate{ID: string(rune('a' + k)), Value: price, Attributes: number("price", price)}, rate
					mean, best = mean+price*rate/float64(c.offers), max(best, price*rate)
				}
				k := rng.IntN(c.offers)
				if i >= 0 {
					k = firstOf(req.Offers, l.Publish().(learn.RankView).Rank(&req, nil))
				}
				l.Observe(&learn.Example{OfferID: req.Offers[k].ID, Offer: req.Offers[k].Attributes, Positive: rng.Float64() < rates[k], Weight: 1})
				if i >= c.after/2 {
					gained, possible = gained+req.Offers[k].Value*rates[k]-mean, possible+best-mean
				}
			}
			way[run%2] += gained / possible / runs
		}
		t.Logf("%s: %.2f of the way without terms, %.2f with them", c.name, way[0], way[1])
		if way[1] < c.want {
			t.Errorf("%s: got %.2f of the way, want %v", c.name, way[1], c.want)
		}
	}
}

// Six offers, three segments, 4000 decisions. Each offer has numbers that change and mean nothing.
func TestNumbersOfOffersThatMeanNothing(t *testing.T) {
	const runs = 20
	for _, numbers := range []int{1, 3, 12} {
		var way [2]float64
		for run := range 2 * runs {
			l, rng := newLearner(&learn.Spec{}, new(decision.Problems)), rand.New(rand.NewPCG(uint64(run/2), 1))
			l.SetTerms(run%2 == 1)
			req := learn.RankRequest{Rand: rng}
			for k := range 6 {
				req.Offers = append(req.Offers, learn.Candidate{ID: string(rune('a' + k)), Value: 1, Attributes: make(decision.Row, numbers)})
			}
			for range 4000 {
				segment := rng.IntN(3) // likes the offer with its number
				req.Row = decision.Row{{Name: "segment", Kind: decision.Text, Text: "xyz"[segment:]}}
				for _, o := range req.Offers {
					for i := range o.Attributes {
						o.Attributes[i] = decision.Field{Name: "abcdefghijkl"[i:], Kind: decision.Number, Num: 1 + 99*rng.Float64()}
					}
				}
				k, rate := firstOf(req.Offers, l.Publish().(learn.RankView).Rank(&req, nil)), 0.1
				if k == segment {
					rate = 0.22
				}
				l.Observe(&learn.Example{Row: req.Row, OfferID: req.Offers[k].ID, Offer: req.Offers[k].Attributes, Positive: rng.Float64() < rate, Weight: 1})
				way[run%2] += (rate - 0.12) / 0.1 / 4000 / runs
			}
		}
		t.Logf("%d numbers: %.2f of the way without terms, %.2f with them", numbers, way[0], way[1])
		if way[1] < way[0]-0.06 {
			t.Errorf("%d numbers: got %.2f of the way, and %.2f without terms", numbers, way[1], way[0])
		}
	}
}

// A score that holds a view sees newer rows of offers, with terms that the view does not know.
func TestAnOlderViewExplainsNewerTerms(t *testing.T) {
	l, err := New(learn.Spec{}, nil)
	older := must(t, l, err).Publish()
	for _, price := range []float64{10, 20} {
		l.Observe(&learn.Example{OfferID: "a", Offer: number("price", price), Weight: 1})
	}
	l.Publish()
	var res learn.Result
	older.Score(&learn.Request{OfferID: "a", Offer: number("price", 10), Explain: true}, &res)
	z := res.Baseline
	for _, e := range res.Explanations {
		z += e.Value
	}
	if got := learn.Sigmoid(z); math.Abs(got-res.Score) > 1e-6 {
		t.Errorf("got explanations of the score %v, want %v", got, res.Score)
	}
}
