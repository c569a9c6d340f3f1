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
				o[of] = Observed{Variant: of, N: o[of].N + uint64(n), Sum: o[of].Sum + x, SumSq: o[of].Sum + x}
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

// 4000 visitors come over 8 days, and after 4 days the split changes. The first and the last variant
// are compared as in TestSeasonsMakeNoWinner: each of two equal ones wins in 5 % of the runs.
func TestContextsAndGroupsMakeNoWinner(t *testing.T) {
	const runs = 1000
	type split = []float64 // percent of the visitors, by context and variant
	flip, flop, even := split{95, 5}, split{5, 95}, split{50, 50}
	times := func(s split, contexts int) (all split) {
		for i := range contexts * len(s) {
			all = append(all, s[i%len(s)]/float64(contexts))
		}
		return all
	}
	for _, c := range []struct {
		name          string
		variants      int
		before, after split
		last, factor  float64 // the others have 0.2; all change by the factor
		oneContext    bool    // they are compared in the first context only
		least, most   float64 // wins of the last in percent
	}{
		{"no context", 2, flip, flop, 0.2, 1, false, 3, 7.5},
		{"2 contexts", 2, times(flip, 2), times(flop, 2), 0.2, 1, false, 3, 7.5},
		{"5 contexts, falling", 2, times(flip, 5), times(flop, 5), 0.2, 0.7, false, 3, 7.5},
		{"2 contexts, no overlap", 2, split{50, 0, 50, 0}, split{0, 50, 0, 50}, 0.2, 0.7, false, 0, 5},
		{"contexts change places", 2, split{48, 2, 2, 48}, split{2, 48, 48, 2}, 0.2, 0.7, true, 2, 7.5},
		{"two pairs", 4, split{48, 48, 2, 2}, split{2, 2, 48, 48}, 0.2, 0.7, false, 2, 7.5},
		{"two pairs, no overlap", 4, split{50, 50, 0, 0}, split{0, 0, 50, 50}, 0.2, 0.7, false, 0, 5},
		{"better, no context", 2, flip, flop, 0.28, 0.7, false, 65, 100},
		{"better, 2 contexts", 2, times(flip, 2), times(flop, 2), 0.28, 0.7, false, 65, 100},
		{"better, 2 contexts, even", 2, times(even, 2), times(even, 2), 0.24, 0.7, false, 82, 100},
		{"better, 4 variants, even", 4, times(even, 2), times(even, 2), 0.26, 0.7, false, 85, 100},
	} {
		rng := rand.New(rand.NewPCG(6, 3))
		var first, last float64
		for range runs {
			o, s := make([]Observed, len(c.before)), make(Series, 8)
			for day := range s {
				shares, factor := c.before, 1.0
				if day >= 4 {
					shares, factor = c.after, c.factor
				}
				for i, share := range shares {
					n, p, x := 5*share, 0.2*factor, 0.0
					if i%c.variants == c.variants-1 {
						p = c.last * factor
					}
					for range int(n) {
						if rng.Float64() < p {
							x++
						}
					}
					o[i] = Observed{Variant: i % c.variants, Cell: uint64(i / c.variants), N: o[i].N + uint64(n), Sum: o[i].Sum + x, SumSq: o[i].Sum + x}
					s[day] = append(s[day], Part{i, n, x})
				}
			}
			Adjust(o, false, s)
			rate := func(variant int) (mean, variance float64) { // of the Beta posterior
				x, n := 1.0, 2.0
				for _, o := range o {
					if o.Variant == variant && (o.Cell == 0 || !c.oneContext) {
						x, n = x+o.Sum, n+o.Trials()
					}
				}
				return x / n, x / n * (1 - x/n) / (n + 1)
			}
			a, va := rate(0)
			b, vb := rate(c.variants - 1)
			if z := (a - b) / math.Sqrt(va+vb); z > 1.645 {
				first += 100.0 / runs
			} else if z < -1.645 {
				last += 100.0 / runs
			}
		}
		t.Logf("%s: they win %.1f and %.1f %%", c.name, first, last)
		if first > 7.5 || last < c.least || last > c.most {
			t.Errorf("want at most 7.5, and %v to %v", c.least, c.most)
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
				o.Variant, o.Cell = i%(1+run%3), uint64(i/(1+run%3))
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
