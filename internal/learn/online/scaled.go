package online

import (
	"math"

	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// scaled is what a normalised model knows of a number's values: their running mean
// and variance within bounds, which a sample gives. So neither an outlier nor a
// code for "unknown" becomes the scale.
type scaled struct {
	moments
	bounds encode.Bounds
	sample encode.Spread
	cell   cell
}

func newScaled() *scaled {
	return &scaled{bounds: encode.Unbounded(), sample: encode.Spread{Most: sampled}}
}

// take takes in a value; one beyond the bounds does not move the moments.
func (s *scaled) take(x, weight float64) {
	const renewEvery = 8 // values of the sample
	x = min(max(x, -largest), largest)
	if s.sample.Add(x) && len(s.sample.Values)%renewEvery == 0 {
		s.renew(weight)
	}
	if v, _ := s.bounds.Take(x); v == x {
		s.add(x, weight)
	}
}

// renew finds the bounds again. Moments that do not go with them, as after an
// outlier among the first values, start again from the sample.
func (s *scaled) renew(weight float64) {
	var sorted [sampled]float64
	s.bounds = encode.FindBounds(sorted[:copy(sorted[:], s.sample.Values)], margin)
	if b := &s.bounds; s.seen == 0 || s.mean >= b.Low && s.mean <= b.High && math.Sqrt(s.m2/s.seen) <= b.High-b.Low {
		return
	}
	s.moments = moments{}
	for _, x := range s.sample.Values {
		if v, _ := s.bounds.Take(x); v == x {
			s.add(v, weight)
		}
	}
}

// sampled is how many values a sample has, at most; margin is for the many that it
// does not have, and for those to come.
const (
	sampled = 64
	margin  = 3
)

// moments are a running mean and variance.
type moments struct {
	mean float64
	m2   float64 // sum of weighted squared deviations from the mean
	seen float64 // sum of weights
}

// add takes in a value of the given weight (West, Updating mean and variance
// estimates: an improved method, 1979).
func (m *moments) add(x, weight float64) {
	x = min(max(x, -largest), largest)
	m.seen = encode.Finite(m.seen + weight)
	d := x - m.mean
	m.mean = min(max(m.mean+float64(d*(weight/m.seen)), -largest), largest) // rounding may pass x
	// Never negative but by rounding, after a weight that outweighs all others.
	m.m2 = encode.Finite(m.m2 + max(float64(float64(weight*d)*(x-m.mean)), 0))
}

// scale returns 1/deviation, 0 for a number that has not varied.
func (m *moments) scale() float64 {
	if variance := m.m2 / m.seen; variance > 0 {
		return 1 / math.Sqrt(variance)
	}
	return 0
}
