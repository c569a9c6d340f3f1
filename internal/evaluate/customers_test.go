package evaluate

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// shopRate is the rate of both offers of shopLog, over all customers.
const shopRate = 0.15

// shopLog logs n uniform choices between two offers. Each customer has a lasting taste for each:
// a quarter of them accept it in 45 %, the others in 5 %. next returns the id of the next
// customer and how many decisions it gets.
func shopLog(rng *rand.Rand, n int, next func(rng *rand.Rand, customer int) (id string, visits int)) (all []Decision) {
	candidates := []Candidate{{OfferID: "a", Propensity: 0.5}, {OfferID: "b", Propensity: 0.5}}
	for customer := 0; len(all) < n; customer++ {
		id, visits := next(rng, customer)
		tastes := [2]float64{0.05, 0.05}
		for i := range tastes {
			if rng.IntN(4) == 0 {
				tastes[i] = 0.45
			}
		}
		for range min(visits, n-len(all)) {
			d := Decision{ID: fmt.Sprint("d", rng.Uint64()), CustomerID: id, Candidates: candidates, Choice: rng.IntN(2)}
			if rng.Float64() < tastes[d.Choice] {
				d.Reward = 1
			}
			all = append(all, d)
		}
	}
	return all
}

func once(_ *rand.Rand, customer int) (string, int) { return fmt.Sprint("c", customer), 1 }

// returning customers come ten times on average.
func returning(rng *rand.Rand, customer int) (string, int) {
	return fmt.Sprint("c", customer), 1 + int(9.5*rng.ExpFloat64())
}

// heavy has one customer with 300 decisions; the others come once.
func heavy(rng *rand.Rand, customer int) (string, int) {
	if customer == 0 {
		return "robot", 300
	}
	return once(rng, customer)
}

var firstOffer = greedyFunc(func(decision.Row, string) float64 { return 0 })

// Of 100 logs the intervals should cover the truth in 95, with a standard error of 2.2.
func TestIntervalsAllowForCustomersWhoReturn(t *testing.T) {
	const logs, size, least = 100, 1000, 88
	for name, next := range map[string]func(*rand.Rand, int) (string, int){"returning": returning, "heavy": heavy} {
		covered := map[string]int{}
		for seed := range uint64(logs) {
			r, err := Run(t.Context(), shopLog(rand.New(rand.NewPCG(3, seed)), size, next), firstOffer, []string{Logged, Replay, SNIPS})
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range r.Estimates {
				for kind, in := range map[string]*Interval{" interval": e.Interval, " bootstrap": e.Bootstrap} {
					if covered[e.Estimator+kind] += 0; in.Lower <= shopRate && shopRate <= in.Upper {
						covered[e.Estimator+kind]++
					}
				}
			}
		}
		for what, n := range covered {
			if n < least {
				t.Errorf("%s: the %s covers the truth in %d of %d logs, want at least %d", name, what, n, logs, least)
			}
		}
	}
}

func TestDecisionsWithoutACustomerAreIndependent(t *testing.T) {
	estimates := func(next func(*rand.Rand, int) (string, int)) []Estimate {
		r, err := Run(t.Context(), shopLog(rand.New(rand.NewPCG(4, 1)), 300, next), firstOffer, []string{Logged, Replay, IPS, SNIPS})
		if err != nil || len(r.Warnings) > 0 {
			t.Fatal(err, r.Warnings)
		}
		return r.Estimates
	}
	want := estimates(once)
	for _, id := range []string{"", "anonymous"} {
		if got := estimates(func(*rand.Rand, int) (string, int) { return id, 1 }); !reflect.DeepEqual(got, want) {
			t.Errorf("the estimates with the id %q differ from those of customers who come once", id)
		}
	}
}

func TestALogOfOneCustomerSaysLittle(t *testing.T) {
	log := shopLog(rand.New(rand.NewPCG(5, 1)), 300, func(*rand.Rand, int) (string, int) { return "guest", 1 })
	r, err := Run(t.Context(), log, firstOffer, Estimators)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range r.Estimates {
		if width := e.Interval.Upper - e.Interval.Lower; !(width > 0.5) || e.Bootstrap != nil {
			t.Errorf("%s: interval %v and bootstrap %v, want a wide one and none", e.Estimator, e.Interval, e.Bootstrap)
		}
	}
	if !slices.ContainsFunc(r.Warnings, func(w string) bool { return strings.Contains(w, `"guest" has 100 %`) }) {
		t.Errorf("warnings = %q, want one that names the customer", r.Warnings)
	}
}
