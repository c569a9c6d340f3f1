package logistic

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/learntest"
)

// fan draws a customer who takes the offers among their interests at 30 %, and others at 5 %.
func fan(rng *rand.Rand) (row decision.Row, rates [4]float64) {
	row = decision.Row{number("age", float64(20+rng.IntN(50)))}
	for offer := range rates {
		if rates[offer] = 0.05; rng.Float64() < 0.3 {
			rates[offer] = 0.3
			row = append(row, decision.Field{Name: "interests", Kind: decision.Member, Text: fmt.Sprint("topic-", offer)})
		}
	}
	if len(row) == 1 {
		row = append(row, decision.Field{Name: "interests", Kind: decision.EmptySet})
	}
	return row, rates
}

func fans(seed uint64) (src list) {
	rng := rand.New(rand.NewPCG(seed, 1))
	for range 4000 {
		row, rates := fan(rng)
		offer := rng.IntN(len(rates))
		src = append(src, learn.Example{Row: learntest.Offered(row, offer), Positive: rng.Float64() < rates[offer], Weight: 1})
	}
	return src
}

func TestSetsAreCrossedWithTheOffer(t *testing.T) {
	for seed, config := range []string{"", "", `{"l1":0.001}`} {
		tab, _ := train(t, config, fans(uint64(seed)), 1)
		rng := rand.New(rand.NewPCG(9, 9))
		var chosen, random, best float64
		for range 400 {
			row, rates := fan(rng)
			var top, rate float64
			for offer := range rates {
				if s := score(&learner{tab}, learntest.Offered(row, offer)).Score; s > top {
					top, rate = s, rates[offer]
				}
				random += rates[offer] / 4
			}
			chosen, best = chosen+rate, best+max(rates[0], rates[1], rates[2], rates[3])
		}
		if gain := (chosen - random) / (best - random); gain < 0.95 {
			t.Errorf("config %s: %.2f of the way from a random to the best choice, want at least 0.95", config, gain)
		}
	}
}

// An older build reads no sets, so a training for it leaves them out of the crosses.
func TestPlainSetsGiveTheOldState(t *testing.T) {
	trained, err := Train(t.Context(), learn.Spec{}, fans(1)[:500], learn.TrainOptions{PlainSets: true, OldCrosses: true})
	if err != nil || trained.State[0] != stateVersion {
		t.Errorf("got %v and a state that begins with %.1q, want version %d", err, trained.State, stateVersion)
	}
}

func TestCrossedSetsScoreTheSameInEveryWay(t *testing.T) {
	src := fans(1)[:1000]
	tab, trained := train(t, "", src, 1)
	raw, _ := tab.json()
	imported, err := New(learn.Spec{}, raw)
	if err != nil || !bytes.Equal(imported.AppendState(nil), trained.State) {
		t.Fatalf("the state differs after export and import: %v", err)
	}
	var parts []learn.Part
	var mean float64
	for i, ex := range src {
		res := score(&learner{tab}, ex.Row)
		sum := res.Baseline
		for _, e := range res.Explanations {
			if sum += e.Value; e.Name == "interests" {
				mean += e.Value / float64(len(src))
			}
		}
		if math.Abs(learn.Sigmoid(sum)-res.Score) > 1e-9 {
			t.Fatalf("the parts of %+v add up to %v", res, learn.Sigmoid(sum))
		}
		customer, own := ex.Row[:len(ex.Row)-1], ex.Row[len(ex.Row)-1:]
		if i%2 == 0 { // the offer's set hides the customer's
			customer, own = src[i+1].Row[:len(src[i+1].Row)-1], ex.Row
		}
		parts, _ = tab.Share(customer, parts)
		if got := tab.ScoreShared(parts, own); got != res.Score {
			t.Fatalf("customer %v, offer %v: got %v, want %v", customer, own, got, res.Score)
		}
	}
	if math.Abs(mean) > 1e-5 {
		t.Errorf("the mean contribution of the set is %g, want 0", mean)
	}
	var res learn.Result
	if n := testing.AllocsPerRun(1, func() {
		for _, ex := range src[:50] {
			tab.Score(&learn.Request{Row: ex.Row}, &res)
			parts, _ = tab.Share(ex.Row, parts)
			tab.ScoreShared(parts, ex.Row)
		}
	}); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}
