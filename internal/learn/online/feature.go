package online

import (
	"math"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// sums are a weight and what the optimizer remembers of it.
type sums struct {
	weight float64
	n      float64 // adagrad, ftrl: sum of squared gradients
	z      float64 // ftrl: sum of gradients less rate changes · weight
}

// feature is one weight: of a number, a category or the bias. The learner's
// goroutine owns all of it but the atomic parts, which views read.
type feature struct {
	sums
	*scaled // of a normalised model's number
	dirty   bool
	public  atomic.Uint64 // the published weight; a number's is in its cell
}

func (f *feature) publish() {
	f.dirty = false
	if f.scaled != nil {
		p := f.now()
		f.cell.store(&p)
		return
	}
	f.public.Store(math.Float64bits(f.weight))
}

// now is what there is to publish of a standardised number.
func (f *feature) now() published { return published{f.weight, f.mean, f.scale(), f.bounds} }

func (f *feature) load() float64 { return math.Float64frombits(f.public.Load()) }

// largest bounds outcome weights and the numbers whose moments are stored, so that
// their products stay finite: what is beyond counts as ±1e100.
const largest = 1e100

// clip bounds a standardised value: one outlier must not throw the weight of a
// feature whose deviation is still small.
const clip = 8

// outlier is what a value beyond the bounds counts at most: it may be wrong.
const outlier = 4

func standardise(x, mean, scale float64) float64 {
	switch x = float64((x - mean) * scale); {
	case x > clip:
		return clip
	case x < -clip:
		return -clip
	}
	return x
}

// step moves the weight against the gradient g of the weighted loss.
func (f *sums) step(c *config, g float64) {
	switch c.optimizer {
	case sgd:
		f.weight = encode.Finite(f.weight - float64(c.rate*g))
	case adagrad:
		if g == 0 {
			return
		}
		f.n = encode.Finite(f.n + float64(g*g))
		if f.n > 0 { // 0 where g² is below the smallest number
			f.weight = encode.Finite(f.weight - float64(c.rate*g)/math.Sqrt(f.n))
		}
	case ftrl:
		if !c.jumps && math.Abs(f.proximal(c)-f.weight) > 1e-9*math.Abs(f.weight) {
			f.adopt(c) // the sums are of another learning rate, or the weight was set by hand
		}
		n := encode.Finite(f.n + float64(g*g))
		sigma := (math.Sqrt(n) - math.Sqrt(f.n)) / c.rate
		f.z = encode.Finite(f.z + (g - encode.Finite(float64(sigma*f.weight))))
		f.n = n
		f.weight = f.proximal(c)
	}
}

// stepBias is step for the bias. At a rate of its own it has no penalties. Its sums still fit
// the common rate, so that the bias does not jump when its own rate is set or removed.
func (f *sums) stepBias(c *config, g float64) {
	if c.biasRate == 0 {
		f.step(c, g)
		return
	}
	own := config{optimizer: c.optimizer, rate: c.biasRate, jumps: c.jumps}
	f.adopt(&own)
	f.step(&own, g)
	f.adopt(c)
}

// proximal returns ftrl's weight: the minimum of z·w + l1·|w| +
// ((β + √n)/rate + l2)·w²/2.
func (f *sums) proximal(c *config) float64 {
	z := f.z
	switch {
	case z > c.l1:
		z -= c.l1
	case z < -c.l1:
		z += c.l1
	default:
		return 0
	}
	return encode.Finite(-z / ftrlStiffness(f.n, c))
}

// ftrlStiffness returns (β + √n)/rate + l2.
func ftrlStiffness(n float64, c *config) float64 { return (1+math.Sqrt(n))/c.rate + c.l2 }

// adopt fits what the optimizer remembers to a weight that another optimizer
// learned, or that was imported.
func (f *sums) adopt(c *config) {
	switch c.optimizer {
	case sgd:
		f.n, f.z = 0, 0
	case adagrad:
		f.z = 0
	case ftrl: // the z whose proximal weight this is
		f.z = 0
		if f.weight != 0 {
			z := encode.Finite(float64(f.weight * ftrlStiffness(f.n, c)))
			f.z = encode.Finite(-z - math.Copysign(c.l1, f.weight))
		}
	}
}
