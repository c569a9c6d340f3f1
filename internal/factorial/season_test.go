package factorial

import (
	"math"
	"math/rand/v2"
	"testing"
)

// 3000 visitors at 50:50, then 6000 at 5:95 while all rates change by a factor. A variant wins
// when it is ahead by 1.645 standard errors: each of two equal ones in 5 % of the runs.
func TestSeasonsMakeNoWinner(t *testing.T) {
	const runs = 4000
	for _, c := range []struct {
		rate, factor       float64 // the first variant has 0.2
		first, least, most float64 // wins in percent: the most of the first, the range of the second
	}{
		{0.26, 0.5, 0.1, 98, 100},
		{0.2, 0.5, 6.5, 3.5, 6.5},
		{0.2, 2, 6.5, 3.5, 6.5},
		{0.2, 1, 6.5, 3.5, 6.5},
		{0.23, 1, 0.1, 75, 100},
		{0.2, 0.95, 6.5, 0, 6.5},
		{0.2, 0.92, 6.5, 0, 6.5},
		{0.2, 0.9, 6.5, 0, 6.5},
		{0.2, 0.85, 6.5, 0, 6.5},
		{0.2, 1.08, 6.5, 0, 6.5},
	} {
		rng := rand.New(rand.NewPCG(6, 1))
		var first, second [2]float64 // pooled, adjusted
		for range runs {
			o := make([]Observed, 2)
			draw := func(of int, n, p float64) Part {
				x := math.Round(n*p + math.Sqrt(n*p*(1-p))*rng.NormFloat64())
				o[of] = Observed{N: o[of].N + uint64(n), Sum: o[of].Sum + x, SumSq: o[of].Sum + x}
				return Part{of, n, x}
			}
			s := Series{{draw(0, 1500, 0.2), draw(1, 1500, c.rate)}, {draw(0, 300, 0.2*c.factor), draw(1, 5700, c.rate*c.factor)}}
			for i := range 2 {
				a, b := o[0].Sum/o[0].Trials(), o[1].Sum/o[1].Trials()
				if z := (a - b) / math.Sqrt(a*(1-a)/o[0].Trials()+b*(1-b)/o[1].Trials()); z > 1.645 {
					first[i] += 100.0 / runs
				} else if z < -1.645 {
					second[i] += 100.0 / runs
				}
				Adjust(o, false, s)
			}
		}
		t.Logf("0.2 and %v, times %v: they win %.1f and %.1f %%, pooled %.1f and %.1f %%", c.rate, c.factor, first[1], second[1], first[0], second[0])
		if first[1] > c.first || second[1] < c.least || second[1] > c.most {
			t.Errorf("want at most %v, and %v to %v", c.first, c.least, c.most)
		}
	}
}

// Whatever the counts, a training can use the result.
func TestAdjustedCountsAreValid(t *testing.T) {
	rng := rand.New(rand.NewPCG(6, 2))
	for run := range 1000 {
		observed, s := make([]Observed, 1+rng.IntN(4)), make(Series, rng.IntN(5))
		for slot := range s {
			for i := range observed {
				o, n := &observed[i], []float64{0, 0, 1, 100, 1e7}[rng.IntN(5)]
				x := n * []float64{0, 0.1, 1}[rng.IntN(3)]
				o.N, o.Sum, o.SumSq = o.N+uint64(n), o.Sum+x, o.Sum+x
				s[slot] = append(s[slot], Part{i, n, x})
			}
		}
		numeric := run%2 == 0
		Adjust(observed, numeric, s)
		for _, o := range observed {
			if !(o.Outstanding >= 0 && o.Trials() >= 0 && o.Sum >= 0 && o.SumSq < math.Inf(1) && (numeric || o.Sum <= o.Trials()+1e-6)) {
				t.Fatalf("%v gives %+v", s, o)
			}
		}
	}
}
