package thompson

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/mathext"

	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/testenv"
)

// valued is an arm whose successes have a value.
type valued struct {
	shapes
	value float64
}

// rankOf ranks the arms by a model that knows them.
func rankOf(t testing.TB, arms []valued) (learn.RankView, *learn.RankRequest) {
	known := make([]shapes, len(arms))
	req := &learn.RankRequest{Rand: rand.New(rand.NewPCG(5, 6))}
	for i, a := range arms {
		known[i] = a.shapes
	}
	v := mustNew(t, "", stateOf(known)).Publish().(*view)
	for i, id := range v.Arms() {
		req.Offers = append(req.Offers, learn.Candidate{ID: id, Value: arms[i].value})
	}
	return v, req
}

// slowValuedPropensities integrates over each arm's own logit axis with gonum's
// incomplete beta function. A β below 1 is beyond it: the CDF has a vertical end then.
func slowValuedPropensities(arms []valued) []float64 {
	const points, reach = 20_000, 40
	p := make([]float64, len(arms))
	step := 2.0 * reach / points
	for i, a := range arms {
		for k := range points {
			y := -reach + step*(float64(k)+0.5)
			x, x1m := 1/(1+math.Exp(-y)), 1/(1+math.Exp(y))
			f := step * math.Exp(a.alpha*math.Log(x)+a.beta*math.Log(x1m)-mathext.Lbeta(a.alpha, a.beta))
			for j, b := range arms {
				if z := x * a.value / b.value; j != i && z < 1 {
					f *= mathext.RegIncBeta(b.alpha, b.beta, z)
				}
			}
			p[i] += f
		}
	}
	return p
}

func TestValuedPropensityAgainstSlowIntegration(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for round := range 40 {
		arms := make([]valued, 2+rng.IntN(4))
		for i := range arms {
			// Uniform priors among them, whose densities end with a jump.
			s := shapes{1, 1}
			if rng.IntN(3) > 0 {
				s = shapes{0.5 * math.Exp(6*rng.Float64()), math.Exp(6 * rng.Float64())}
			}
			arms[i] = valued{s, []float64{1, 1, 2, 3, 1.01, 10, 0.1}[rng.IntN(7)]}
		}
		want := slowValuedPropensities(arms)
		v, req := rankOf(t, arms)
		out := v.Rank(req, nil)
		for i := range out {
			diff := math.Abs(out[i].Propensity - want[i])
			if !(diff < 5e-5) {
				t.Errorf("round %d: P(first) of arm %d of %v = %.9f, want %.9f", round, i, arms, out[i].Propensity, want[i])
			}
		}
	}
}

// The propensity is the frequency with which the arm's score × value is the greatest.
func TestValuedPropensityAgainstChoices(t *testing.T) {
	for _, arms := range [][]valued{
		{{shapes{22, 80}, 95}, {shapes{65, 38}, 30}, {shapes{12, 90}, 200}},
		{{shapes{20, 80}, 1}, {shapes{22, 80}, 1}, {shapes{21, 79}, 1}, {shapes{1, 1}, 0.3}},
		{{shapes{1, 1}, 1}, {shapes{1, 1}, 2}, {shapes{1, 1}, 3}, {shapes{1, 1}, 3}, {shapes{1, 1}, 0}},
		{{shapes{1e-3, 1e-3}, 1}, {shapes{1e-3, 2e-3}, 2}, {shapes{5, 1}, 1}, {shapes{0.1, 0.01}, 2}},
		{{shapes{1e-4, 1}, 1e-6}, {shapes{1e-4, 3}, 1e6}, {shapes{2e-4, 1}, 1}},
		{{shapes{1e-9, 1e-9}, 10}, {shapes{1e-9, 1e-9}, 20}, {shapes{1e-9, 1e-9}, 30}}, // tails of about 2e10
		{{shapes{1e-9, 1e12}, 1e-9}, {shapes{2e-9, 1}, 1e9}, {shapes{1e-8, 1e-9}, 1}},
		{{shapes{0.3, 30}, 5}, {shapes{2, 200}, 5.5}, {shapes{1e6, 1e8}, 6}},
		{{shapes{2, 0.01}, 1}, {shapes{3, 0.02}, 1}, {shapes{1e8, 10}, 1.0000001}, {shapes{1, 1e-9}, 0.9}},
	} {
		v, req := rankOf(t, arms)
		out := v.Rank(req, nil)
		want, total := make([]float64, len(arms)), 0.0
		for i := range out {
			want[i] = out[i].Propensity
			total += want[i]
		}
		if math.Abs(total-1) > 1e-9 {
			t.Errorf("arms %v: propensities %v add up to %v", arms, want, total)
		}
		const n = 100_000
		wins := make([]float64, len(arms))
		s := new(scratch)
		for i := range req.Offers {
			s.posteriors = append(s.posteriors, v.(*view).posterior(req.Offers[i].ID))
		}
		for range n {
			s.drawValued(req.Offers, req.Rand, out)
			best := 0
			for i := range out {
				if out[i].Score*arms[i].value > out[best].Score*arms[best].value {
					best = i
				}
			}
			wins[best]++
		}
		for i, p := range want {
			if tolerance := 5*math.Sqrt(p*(1-p)/n) + 5.0/n; !(math.Abs(wins[i]/n-p) <= tolerance) {
				t.Errorf("arms %v: arm %d is first with frequency %.5f, propensity %.5f ± %.5f", arms, i, wins[i]/n, p, tolerance)
			}
		}
	}
}

// Values that are all the same change nothing.
func TestEqualValues(t *testing.T) {
	v, req := rankOf(t, []valued{{shapes{22, 80}, 7}, {shapes{30, 80}, 7}, {shapes{1, 1}, 7}})
	out := v.Rank(req, nil)
	arms := v.(learn.ArmView).ScoreArms(nil, req.Rand, nil)
	for i := range out {
		if out[i].Propensity != arms[i].Propensity || out[i].Expected != arms[i].Mean {
			t.Errorf("%+v, want the propensity and the mean of %+v", out[i], arms[i])
		}
	}
}

// Without any value the offers stay in the order of the request.
func TestNoValues(t *testing.T) {
	v, req := rankOf(t, []valued{{shapes{1, 9}, 0}, {shapes{5, 5}, 0}})
	if out := v.Rank(req, nil); out[0].Propensity != 1 || out[1].Propensity != 0 {
		t.Errorf("got %+v, want the first offer to be first", out)
	}
}

func TestRankAllocatesNothing(t *testing.T) {
	if testenv.Race {
		t.Skip("pools forget at random under the race detector")
	}
	v, req := rankOf(t, []valued{{shapes{22, 80}, 7}, {shapes{30, 80}, 8}, {shapes{1, 1}, 9}})
	out := v.Rank(req, nil)
	if got := testing.AllocsPerRun(200, func() { out = v.Rank(req, out) }); got != 0 {
		t.Errorf("%v allocations, want 0", got)
	}
}

func BenchmarkRank(b *testing.B) {
	for _, n := range []int{3, 20, 200} {
		for name, arm := range map[string]func(i int) shapes{"known": func(i int) shapes { return typicalArms(n)[i] }, "new": func(int) shapes { return shapes{1, 1} }} {
			for _, values := range []string{"equal", "different"} {
				arms := make([]valued, n)
				for i := range arms {
					arms[i] = valued{arm(i), 1}
					if values == "different" {
						arms[i].value = 10 + 90*float64(i)/float64(n)
					}
				}
				b.Run(fmt.Sprintf("arms=%d/%s/values=%s", n, name, values), func(b *testing.B) {
					v, req := rankOf(b, arms)
					out := v.Rank(req, nil)
					b.ReportAllocs()
					for b.Loop() {
						out = v.Rank(req, out)
					}
				})
			}
		}
	}
}

// A request may have any value from 0 on. Products and ratios of such values underflow.
func TestRankEndsWithExtremeValues(t *testing.T) {
	values := []float64{0, 5e-324, 1e-320, 1e-200, 1, 1e200, math.MaxFloat64}
	for _, s := range []shapes{{1, 1}, {0.01, 0.5}, {1e-9, 30}} {
		for _, a := range values {
			for _, b := range values {
				view, req := rankOf(t, []valued{{s, a}, {shapes{1, 1}, b}})
				for range 5 {
					if out := view.Rank(req, nil); !(math.Abs(out[0].Propensity+out[1].Propensity-1) < 1e-6) {
						t.Fatalf("%v with the values %v and %v: got %v, want propensities that add up to 1", s, a, b, out)
					}
				}
			}
		}
	}
}
