package experiment

import (
	"math"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// groupValues are sums of conversion values, by group of customers. Applying the log only adds
// to them, in its order, so they are equal on all nodes.
type groupValues [tallyGroups]float64

// A smaller value counts as 0, a larger one as maxValue. That keeps the squares of all sums finite
// and above 0.
const (
	minValue = 1e-9
	maxValue = 1e15
)

// AddValue adds a conversion value to a sample, which Add counts with the same arguments.
func (t *Tally) AddValue(customer uint64, value float64, decided, window, now int64) {
	if value = bounded(value); value == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.groupsOf(decided, window, now).addValue(int(hash.Mix(customer)%tallyGroups), value)
}

func bounded(value float64) float64 {
	if !(math.Abs(value) >= minValue) {
		return 0
	}
	return min(max(value, -maxValue), maxValue)
}

func (g *groups) addValue(i int, value float64) {
	if g.values == nil {
		g.values = new(groupValues)
	}
	g.values[i] += value
}

// earnings are the conversion values of a variant's samples.
type earnings struct {
	sum  float64
	size float64 // sum of the groups' absolute values; 0: there are no values
	// The variance of the sum for this number of samples, and where that number is left to chance.
	variance, totalVariance float64
}

// earnings sums the values. Their variance is that of a ratio of sums over clusters, as in designEffect:
//
//	Σ_g (v_g − m·n_g)²/(1 − n_g/N),  m = V/N
func (g *groups) earnings() (e earnings) {
	if g.values == nil || g.samples == 0 {
		return e
	}
	for _, v := range g.values {
		e.sum, e.size = e.sum+v, e.size+math.Abs(v)
	}
	n := float64(g.samples)
	for i, v := range g.values {
		if own := float64(g.by[i].n); own < n {
			d := v - e.sum/n*own
			e.variance += d * d / (1 - own/n)
		}
		d := v - e.sum/tallyGroups
		e.totalVariance += d * d
	}
	return e
}

func (c Count) valued() bool { return c.earned.size > 0 }

// lacksValues reports whether there are successes, and none has a value.
func (c Count) lacksValues() bool { return c.Positives > 0 && !c.valued() }

func (c Count) meanValue() float64 { return c.earned.sum / float64(max(c.Samples, 1)) }

// valueAgainst compares the mean value of a sample with that of the base, by the test of anytime.
// It expects differences of effectScale times the mean. There is no interval without samples or values.
// Successes without any value may have earned anything.
func (c Count) valueAgainst(base Count, level float64) *api.VariantValue {
	r := &api.VariantValue{Mean: c.meanValue(), Uplift: c.meanValue() - base.meanValue(), Missing: c.lacksValues() || base.lacksValues()}
	if r.Missing || c.Samples == 0 || base.Samples == 0 || !c.valued() && !base.valued() {
		return r
	}
	variance, scale := c.valueVariance(base)
	a := mixture(r.Uplift, level, min(c.Samples, base.Samples), component{1, variance, effectScale * scale})
	r.Anytime = &a
	return r
}

// valueVariance returns the variance of the difference of two mean values, and the size of a sample's
// value. Both variants must have samples.
//
// Values are skewed. A small variant may by chance have none of the large ones, and its own variance
// does not show that. So a sample of each variant has at least the variance of both together. One more
// customer who differs by the mean is added, or values that are all equal would have no variance.
func (c Count) valueVariance(base Count) (variance, scale float64) {
	both := float64(c.Samples + base.Samples)
	scale, pooled := (c.earned.size+base.earned.size)/both, (c.earned.variance+base.earned.variance)/both
	of := func(c Count) float64 {
		n, customer := float64(c.Samples), scale*max(c.dispersion, 1)
		return (max(c.earned.variance, pooled*n) + customer*customer) / (n * n)
	}
	return of(c) + of(base), scale
}

// AppendValues appends the binary form of the values: of those that count, then of those that wait,
// in the order of AppendOpen. It reports whether there are any.
func (t *Tally) AppendValues(dst []byte) (_ []byte, valued bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.encodedValues == nil {
		t.encodedValues = t.counted.values.append(nil)
	}
	start := len(dst)
	dst = append(dst, t.encodedValues...)
	for i := range t.open {
		dst = t.open[i].values.append(dst)
	}
	return dst, len(dst)-start > 1+len(t.open) // groups without values take one byte
}

// append appends the number of groups with a value, then of each its place and its value.
func (v *groupValues) append(dst []byte) []byte {
	var used uint64
	var pairs []byte
	for i := 0; v != nil && i < len(v); i++ {
		if v[i] != 0 {
			used, pairs = used+1, wire.AppendFloat(wire.AppendUvarint(pairs, uint64(i)), v[i])
		}
	}
	return append(wire.AppendUvarint(dst, used), pairs...)
}

// ReadValues reads what AppendValues wrote, after ReadOpen.
func (t *Tally) ReadValues(r *wire.Reader) {
	t.counted.readValues(r)
	for i := range t.open {
		t.open[i].readValues(r)
	}
}

func (g *groups) readValues(r *wire.Reader) {
	const minSize, least, most = 2, 1e-40, 1e40 // no sum of values is beyond these
	for range r.Count(minSize) {
		at, v := r.Uvarint(), r.Float()
		if size := math.Abs(v); at >= tallyGroups || !(size >= least && size <= most) {
			r.Fail("group %d of a tally has the value %v", at, v)
		}
		if r.Err() != nil {
			return
		}
		g.addValue(int(at), v)
	}
}
