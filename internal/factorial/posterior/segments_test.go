package posterior

import (
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/factorial"
)

var segmentRuns = flag.Int("segment-runs", 5, "runs of each world of TestSegments")

// segmentWorld has the variants a and b. A flag is set for a quarter of the visitors; other levels are equally likely.
type segmentWorld struct {
	name     string
	context  []int
	visitors int
	shareOfB byLevels // nil: a bandit that is trained 10 times
	rate     byLevels // of a
	lift     byLevels // b's rate over a's
	order    byLevels // the mean of lognormal orders; nil: boolean rewards
}

type byLevels func(levels []int) float64

// where gives in to visitors with level 1 of the first n factors, and out to the others.
func where(n int, in, out float64) byLevels {
	return func(levels []int) float64 {
		if slices.ContainsFunc(levels[:n], func(l int) bool { return l != 1 }) {
			return out
		}
		return in
	}
}

func always(x float64) byLevels { return where(0, x, x) }

func (w *segmentWorld) visitor(s *factorial.Space, rng *rand.Rand, levels []int) (cell uint64) {
	for c, n := range w.context {
		if levels[c] = rng.IntN(n); n == 2 {
			levels[c] *= rng.IntN(2)
		}
		cell = s.WithLevel(cell, c, levels[c])
	}
	return cell
}

func (w *segmentWorld) rateOf(variant int, levels []int) float64 {
	return w.rate(levels) * math.Pow(w.lift(levels), float64(variant))
}

func (w *segmentWorld) play(t *testing.T, s *factorial.Space, rng *rand.Rand) (trained *Trained) {
	observed, levels, reward := make([]factorial.Observed, 2*s.Cells()), make([]int, len(w.context)), Bool
	for i := 1; i <= w.visitors; i++ {
		cell, share, v, y := w.visitor(s, rng, levels), 0.5, 0, 1.0
		if w.shareOfB != nil {
			share = w.shareOfB(levels)
		} else if trained != nil {
			share = trained.Chance(cell, 1)
		}
		if rng.Float64() < share {
			v = 1
		}
		if w.order != nil {
			reward, y = Numeric, w.order(levels)*math.Exp(rng.NormFloat64()-0.5)
		}
		o := &observed[2*int(cell)+v]
		o.Variant, o.Cell, o.N = v, cell, o.N+1
		if rng.Float64() < w.rateOf(v, levels) {
			o.Sum, o.SumSq = o.Sum+y, o.SumSq+y*y
		}
		if i == w.visitors || w.shareOfB == nil && i%(w.visitors/10) == 0 {
			trained = train(t, s, CMAB, reward, observed, Options{Seed: rng.Uint64(), Draws: 256})
		}
	}
	return trained
}

// measure returns the shares of the visitors whose winner is worse, and whose winner is not better but has
// a chance above 0.975; and b's expected reward over the true one.
func (w *segmentWorld) measure(t *testing.T) (worse, sure, expected float64) {
	const sample = 20_000
	s, levels, truth := space(t, []int{2}, w.context), make([]int, len(w.context)), 0.0
	for run := range *segmentRuns {
		rng := rand.New(rand.NewPCG(uint64(run), 1))
		trained := w.play(t, s, rng)
		expected += sample * trained.Variants()[1].Expected.Mean
		for range sample {
			cell := w.visitor(s, rng, levels)
			v, value := trained.Winner(cell), w.rateOf(1, levels)
			lead := w.rateOf(v, levels) - w.rateOf(1-v, levels)
			if lead < 0 {
				worse++
			}
			if lead <= 0 && trained.Chance(cell, v) > 0.975 {
				sure++
			}
			if w.order != nil {
				value *= w.order(levels)
			}
			truth += value
		}
	}
	n := float64(sample * *segmentRuns)
	t.Logf("%s: worse %.1f %%, falsely sure %.1f %%, expected/true %.3f", w.name, 100*worse/n, 100*sure/n, expected/truth)
	return worse / n, sure / n, expected / truth
}

func TestSegments(t *testing.T) {
	two, half := []int{2, 2}, always(0.5)
	multiplying := func(l []int) float64 { return math.Pow(4, float64(l[0]+l[1])) }
	for _, w := range []segmentWorld{
		{"targeted", two, 25_000, where(2, 0.9, 0.1), where(2, 0.3, 0.05), always(0.8), nil},
		{"targeted by 3 flags", []int{2, 2, 2}, 50_000, where(3, 0.9, 0.1), where(3, 0.3, 0.05), always(0.8), nil},
		{"targeted by 2 of 8 flags", slices.Repeat(two, 4), 25_000, where(2, 0.9, 0.1), where(2, 0.3, 0.05), always(0.8), nil},
		{"targeted, numeric", two, 25_000, where(2, 0.9, 0.1), where(2, 0.3, 0.05), always(0.8), always(20)},
		{"reversed", two, 25_000, half, always(0.1), where(2, 0.5, 2), nil},
		{"reversed in 1 of 25", []int{5, 5}, 25_000, half, always(0.1), where(2, 0.5, 2), nil},
		{"multiplying", two, 25_000, half, always(0.2), always(1.3), multiplying},
		{"bandit", two, 5000, nil, where(2, 0.4, 0.05), always(1.25), nil},
	} {
		if _, sure, expected := w.measure(t); sure > 0.02 || math.Abs(expected-1) > 0.1 {
			t.Errorf("%s: falsely sure of %.3f of the visitors, expects %.2f of the truth; want at most 0.02, and 1 ± 0.1", w.name, sure, expected)
		}
	}
}
