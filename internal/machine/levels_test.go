package machine

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
)

// What models learn at a released level never changes: nodes of two builds would diverge. A new rule
// needs a new level, and that a new line in the file. Edit no other line.
func TestEachLevelLearnsAsItDid(t *testing.T) {
	if runtime.GOARCH != "amd64" {
		t.Skip("the golden file has the rounding of amd64")
	}
	const golden, first = "testdata/levels.golden", 8
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	for level := uint8(first); level <= command.Level; level++ {
		l, rng := atLevel(t, level), rand.New(rand.NewPCG(1, 2))
		for _, kind := range []decision.ModelType{decision.ContextualBandit, decision.ThompsonBandit, decision.EpsilonGreedy, decision.OnlineLearner, decision.Bayesian} {
			l.create(string(kind), kind, "status", `"active"`, "learningConfig", `{"autoLearn":true}`)
		}
		for round := range 10 {
			all := make([]OutcomeInput, 300)
			for i := range all {
				all[i] = shopOutcome(rng, round)
			}
			l.apply(recordOf(command.Header{Tenant: "t1", Level: level}, all...))
		}
		d := l.digest()
		if got := fmt.Sprintf("level %d: contextual bandit %.16s, all %.16s\n", level, d.Models["contextual_bandit"], d.Sum()); !strings.Contains(string(want), got) {
			t.Errorf("%s lacks\n%s", golden, got)
		}
	}
}

// shopOutcome is of a shop whose prices rise with the rounds, and which gets new offers and a new number.
func shopOutcome(rng *rand.Rand, round int) OutcomeInput {
	offer, segment, discount, kind := rng.IntN(3+round/4), rng.IntN(4), rng.Float64(), "dismiss"
	switch {
	case rng.IntN(5) == 0:
		kind = "impression"
	case rng.Float64() < discount/3, offer == segment && rng.IntN(2) == 0:
		kind = "click"
	}
	o := outcome(kind, fmt.Sprint("c", rng.IntN(200)), fmt.Sprint("o", offer))
	o.OfferAttributes = number("price", float64(10*(offer+1+round))*(2-discount))
	o.Attributes = decision.Row{
		{Name: "income", Kind: decision.Number, Num: 1000 / (rng.Float64() + 1e-4)},
		{Name: "points", Kind: decision.Number, Num: float64(round / 7 * rng.IntN(100))},
		{Name: "segment", Kind: decision.Text, Text: fmt.Sprint("s", segment)},
		{Name: "tags", Kind: decision.Member, Text: fmt.Sprint("t", rng.IntN(30))},
	}
	return o
}
