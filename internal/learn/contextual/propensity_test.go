package contextual

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/learn"
)

// slowPropensity is the reference model: the offer's own density times the others'
// distribution functions, at 2400 points.
func slowPropensity(i int, offers []normal, candidates []learn.Candidate) float64 {
	below := func(x float64) float64 { return math.Erfc(-x/math.Sqrt2) / 2 }
	sum, total := 0.0, 0.0
	for g := -6.0; g < 6; g += 0.005 {
		p := math.Exp(-g * g / 2)
		total += p
		worth := learn.Sigmoid(offers[i].mean+offers[i].sd*g) * candidates[i].Value
		for j, o := range offers {
			if q := worth / candidates[j].Value; j != i && q < 1 {
				p *= below((math.Log(q/(1-q)) - o.mean) / o.sd)
			}
		}
		sum += p
	}
	return sum / total
}

func TestPropensitiesAgreeWithTheReferenceModel(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for round := range 120 {
		n, valued := 2+rng.IntN(15), round%2 == 1
		offers, candidates := make([]normal, n), make([]learn.Candidate, n)
		for i := range offers {
			offers[i] = normal{-2 + 1.5*rng.NormFloat64(), min(0.3*math.Exp(rng.NormFloat64()), 1.5)}
			candidates[i].Value = 1
			if valued {
				candidates[i].Value = math.Exp(rng.NormFloat64())
			}
		}
		out := make([]learn.RankScore, n)
		propensities(nil, offers, candidates, out)
		sum := 0.0
		for i := range out {
			sum += out[i].Propensity
			if want := slowPropensity(i, offers, candidates); math.Abs(out[i].Propensity-want) > 1e-3 {
				t.Errorf("round %d, offer %d: propensity %.5f, want %.5f", round, i, out[i].Propensity, want)
			}
		}
		if math.Abs(sum-1) > 1e-9 {
			t.Errorf("round %d: the propensities add up to %v", round, sum)
		}
	}
}

// Extreme numbers end, and give numbers.
func TestPropensitiesOfExtremes(t *testing.T) {
	for _, offers := range [][]normal{
		{{0, 1e-5}, {0, 1e-5}}, {{-30, 0.01}, {30, 20}}, {{30, 0.1}, {30, 0.1}, {-2, 1}}, {{-700, 1}, {700, 1}}, {{-2, 1e-5}, {-2, 15}},
	} {
		for _, value := range []float64{1, 1.0001, 1e12} {
			candidates, sum := make([]learn.Candidate, len(offers)), 0.0
			for i := range candidates {
				candidates[i].Value = 1
			}
			candidates[0].Value = value
			out := make([]learn.RankScore, len(offers))
			propensities(nil, offers, candidates, out)
			for _, o := range out {
				sum += o.Propensity
			}
			if !(math.Abs(sum-1) < 1e-9) {
				t.Errorf("offers %v, first worth %v: propensities %v", offers, value, out)
			}
		}
	}
}

// All draws of an offer that is sure to succeed are within a few numbers on the axis.
func TestPropensityOfASureOffer(t *testing.T) {
	for mean := 25.0; mean < 40; mean += 0.05 {
		for _, value := range []float64{0.5, 0.1, 1e-3, 1e-6} {
			out := []learn.RankScore{{Score: 1}, {}}
			propensities(nil, []normal{{mean, 1.25}, {-20, 0.5}}, []learn.Candidate{{Value: value}, {Value: 1}}, out)
			if out[0].Propensity+out[1].Propensity != 1 {
				t.Errorf("log-odds %v, value %v: got %v, want propensities that add up to 1", mean, value, out)
			}
		}
	}
}

func TestPropensityOfRatesThatRoundToZero(t *testing.T) {
	out := make([]learn.RankScore, 2)
	propensities(nil, []normal{{-800, 1}, {-708, 1}}, []learn.Candidate{{Value: 2}, {Value: 1}}, out)
	if sum := out[0].Propensity + out[1].Propensity; !(math.Abs(sum-1) < 1e-9) {
		t.Errorf("got %v, want propensities that add up to 1", out)
	}
}
