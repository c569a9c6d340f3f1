package contextual

import (
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/testenv"
)

var measureGaps = flag.Bool("gaps", false, "measure the regret with and without wider draws in gaps, which takes minutes")

// takeover is a market in which a model learns the history of a rule and then decides. The rule
// showed offer 0 to half of the customers. The others got offer 1 in the last segment, the
// families, and offer 2 in all other segments. So families never got offer 2.
type takeover struct {
	name             string
	others, families [3]float64 // rates by offer
	segments         int
	noise            int // categorical attributes that mean nothing
	history, rounds  int
	batch            int // decisions whose outcomes come together
}

// customer returns a customer's attributes and rates, and whether it is a family.
func (m *takeover) customer(rng *rand.Rand) (decision.Row, []float64, bool) {
	row := number("age", float64(18+rng.IntN(52)))
	for i := range m.noise {
		row = append(row, decision.Field{Name: "noise" + strconv.Itoa(i), Kind: decision.Text, Text: strconv.Itoa(rng.IntN(4))})
	}
	segment := rng.IntN(m.segments)
	row = append(row, decision.Field{Name: "segment", Kind: decision.Text, Text: strconv.Itoa(segment)})
	if segment == m.segments-1 {
		return row, m.families[:], true
	}
	return row, m.others[:], false
}

// trained returns a learner that knows the history.
func (m *takeover) trained(t *testing.T, rng *rand.Rand) *Learner {
	made, err := New(learn.Spec{}, nil)
	l := must(t, made, err)
	for range m.history {
		row, rates, family := m.customer(rng)
		k := rng.IntN(2)
		if !family {
			k *= 2
		}
		l.Observe(&learn.Example{Row: row, OfferID: strconv.Itoa(k), Positive: rng.Float64() < rates[k], Weight: 1})
	}
	return l
}

// play returns the regret in percent, and whether less than half of the families got their best
// offer in the last quarter of the run.
func (m *takeover) play(t *testing.T, seed uint64) (regret float64, locked bool) {
	rng, draws := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
	l := m.trained(t, rng)
	var v *view
	var s scratch
	var earned, possible float64
	var families, served int
	for round := range m.rounds {
		if round%m.batch == 0 {
			v = l.Publish().(*view)
		}
		row, rates, family := m.customer(rng)
		v.begin(&s, row)
		var z [3]float64 // as Rank draws, without the cost of propensities
		for k := range z {
			z[k] = v.offer(&s, strconv.Itoa(k), nil).draw(draws)
		}
		k, best := slices.Index(z[:], slices.Max(z[:])), slices.Max(rates)
		l.Observe(&learn.Example{Row: row, OfferID: strconv.Itoa(k), Positive: rng.Float64() < rates[k], Weight: 1})
		earned, possible = earned+rates[k], possible+best
		if family && 4*round >= 3*m.rounds {
			families++
			if rates[k] == best {
				served++
			}
		}
	}
	return 100 * (1 - earned/possible), 2*served < families
}

var (
	students  = [3]float64{0.1, 0.05, 0.02}
	takeovers = []takeover{
		{"30 %", students, [3]float64{0.1, 0.06, 0.3}, 2, 0, 8000, 8000, 1},
		{"batches", students, [3]float64{0.1, 0.06, 0.3}, 2, 0, 8000, 8000, 500},
		{"18 %", students, [3]float64{0.1, 0.06, 0.18}, 2, 0, 8000, 8000, 1},
		{"low rates", [3]float64{0.02, 0.01, 0.004}, [3]float64{0.02, 0.012, 0.06}, 2, 0, 8000, 8000, 1},
		{"six segments", students, [3]float64{0.1, 0.06, 0.3}, 6, 0, 8000, 8000, 1},
		{"more attributes", students, [3]float64{0.1, 0.06, 0.3}, 2, 6, 8000, 8000, 1},
		{"the rule was right", [3]float64{0.1, 0.05, 0.15}, [3]float64{0.1, 0.15, 0.02}, 2, 0, 8000, 8000, 1},
		{"bad for all", students, [3]float64{0.1, 0.06, 0.02}, 2, 0, 8000, 8000, 1},
		{"no history", students, [3]float64{0.1, 0.06, 0.3}, 2, 0, 0, 8000, 1},
	}
)

// An offer that the old rule never showed to families is found if it is best, and costs little if not.
func TestHistoryOfARule(t *testing.T) {
	good := takeover{others: students, families: [3]float64{0.1, 0.06, 0.3}, segments: 3, noise: 4, history: 4000, rounds: 4000, batch: 20}
	bad := good
	bad.families[2] = 0.02
	const runs = 10
	lockouts, wasted := 0, 0.0
	for seed := range uint64(runs) {
		if _, locked := good.play(t, seed); locked {
			lockouts++
		}
		regret, _ := bad.play(t, seed)
		wasted += regret / runs
	}
	t.Logf("%d lock-outs; regret with a bad offer %.1f %%", lockouts, wasted)
	if lockouts > 1 {
		t.Errorf("families did not get their best offer in %d of %d runs, want at most 1", lockouts, runs)
	}
	if wasted > 4 {
		t.Errorf("regret where the offer is bad for families too = %.1f %%, want at most 4 %%", wasted)
	}
}

func TestPropensityIsTrueInAGap(t *testing.T) {
	const decisions = 4000
	m := takeover{others: students, families: students, segments: 6, history: 8000}
	req := &learn.RankRequest{
		Row:    append(number("age", 40), decision.Field{Name: "segment", Kind: decision.Text, Text: "5"}),
		Offers: []learn.Candidate{{ID: "0", Value: 1}, {ID: "2", Value: 1}},
		Rand:   rand.New(rand.NewPCG(1, 2)),
	}
	v := m.trained(t, req.Rand).Publish().(learn.RankView)
	out, got := v.Rank(req, nil), 0.0
	for range decisions {
		got += float64(firstOf(req.Offers, v.Rank(req, out))) / decisions
	}
	if p := out[1].Propensity; p < 0.05 || math.Abs(got-p) > 4*math.Sqrt(p*(1-p)/decisions) {
		t.Errorf("the offer is first in %.4f of the decisions, its propensity is %.4f; want them equal and at least 0.05", got, p)
	}
	if n := testing.AllocsPerRun(100, func() { out = v.Rank(req, out) }); n >= 1 && !testenv.Race {
		t.Errorf("Rank allocates %v times", n)
	}
}

// TestRegretOfGaps prints the table in docs/contextual-bandit.md.
func TestRegretOfGaps(t *testing.T) {
	if !*measureGaps {
		t.Skip("needs -gaps")
	}
	const runs = 200
	shares := [2]float64{0, tuned.gapShare}
	defer func(before constants) { tuned = before }(tuned)
	tuned.neglectShare = 0 // the table shows the gaps alone
	for _, m := range takeovers {
		t.Run(m.name, func(t *testing.T) {
			var regret [2]float64
			var lockouts [2]int
			for i, share := range shares {
				tuned.gapShare = share
				for seed := range uint64(runs) {
					r, locked := m.play(t, 5000+seed)
					regret[i] += r / runs
					if locked {
						lockouts[i]++
					}
				}
			}
			t.Logf("without and with wider draws, lock-outs %v of %d, regret %.1f %%", lockouts, runs, regret)
		})
	}
}
