package online

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The binary state:
//
//	byte     version, 2; 3 with encode.ProductHash
//	bool     whether it is normalised
//	byte     optimizer
//	uvarint  progressive count
//	float    progressive weight
//	float    progressive sum of log-losses
//	sums     of the bias
//	uvarint  number of fields, each, ascending by name:
//	  string   name
//	  usual    float mean, uvarint rows, uvarint since
//	  bool     whether it has a number; if so
//	    sums     of the number
//	    scaled   when normalised:
//	      float    mean, m2, weight of its values
//	      float    low, high bound
//	      byte     1: beyond low is missing, 2: beyond high
//	      uvarint  count of values
//	      uvarint  how often the sample was halved
//	      uvarint  number of those in the sample
//	      floats   these
//	  uvarint  number of categories, each, ascending by value:
//	    string   value
//	    sums     of the category
//	uvarint  number of crosses, each, ascending by bucket:
//	  uvarint  bucket
//	  sums     of the cross
//
// where sums are a float, the weight; n, when the optimizer is adagrad or ftrl;
// z, when it is ftrl.
const stateVersion, hashVersion = 2, 3

// AppendState implements learn.Learner.
func (l *learner) AppendState(b []byte) []byte {
	version := byte(stateVersion)
	if l.hash == encode.ProductHash {
		version = hashVersion
	}
	b = append(b, version)
	b = wire.AppendBool(b, l.normalize)
	b = append(b, byte(l.cfg.optimizer))
	b = wire.AppendUvarint(b, l.progressive.count)
	b = wire.AppendFloat(b, l.progressive.weight)
	b = wire.AppendFloat(b, l.progressive.loss)
	b = l.bias.append(b, l.cfg.optimizer)
	b = wire.AppendUvarint(b, uint64(len(l.fields)))
	for i := range l.fields {
		b = l.fields[i].append(b, l.cfg.optimizer)
	}
	if l.crosses == nil {
		return wire.AppendUvarint(b, 0)
	}
	return l.crosses.append(b, l.cfg.optimizer)
}

func (f *field) append(b []byte, o optimizer) []byte {
	b = wire.AppendString(b, f.name)
	b = wire.AppendFloat(b, f.usual.mean)
	b = wire.AppendUvarint(b, f.usual.rows)
	b = wire.AppendUvarint(b, f.usual.since)
	b = wire.AppendBool(b, f.number != nil)
	if f.number != nil {
		b = f.number.append(b, o)
		if f.number.scaled != nil {
			b = f.number.appendScale(b)
		}
	}
	b = wire.AppendUvarint(b, uint64(len(f.categories)))
	for _, value := range slices.Sorted(maps.Keys(f.categories)) {
		b = wire.AppendString(b, value)
		b = f.categories[value].append(b, o)
	}
	return b
}

func (s *scaled) appendScale(b []byte) []byte {
	for _, v := range [...]float64{s.mean, s.m2, s.seen, s.bounds.Low, s.bounds.High} {
		b = wire.AppendFloat(b, v)
	}
	b = append(b, s.bounds.Missing())
	b = wire.AppendUvarint(b, s.sample.Count)
	b = wire.AppendUvarint(b, uint64(s.sample.Halved))
	b = wire.AppendUvarint(b, uint64(len(s.sample.Values)))
	for _, v := range s.sample.Values {
		b = wire.AppendFloat(b, v)
	}
	return b
}

func (c *crosses) append(b []byte, o optimizer) []byte {
	n := 0
	for i := range c.learned {
		if c.learned[i] != (sums{}) {
			n++
		}
	}
	b = wire.AppendUvarint(b, uint64(n))
	for i := range c.learned {
		if c.learned[i] != (sums{}) {
			b = c.learned[i].append(wire.AppendUvarint(b, uint64(i)), o)
		}
	}
	return b
}

func (s *sums) append(b []byte, o optimizer) []byte {
	b = wire.AppendFloat(b, s.weight)
	if o != sgd {
		b = wire.AppendFloat(b, s.n)
	}
	if o == ftrl {
		b = wire.AppendFloat(b, s.z)
	}
	return b
}

// decoder reads a state.
type decoder struct {
	wire.Reader
	l          *learner
	normalized bool
}

// decode reads a state and reports whether it is normalised.
func (l *learner) decode(s string) (normalized bool, err error) {
	r := decoder{Reader: wire.NewReader(s), l: l}
	if version := r.Byte(); version == hashVersion {
		l.hash = encode.ProductHash
	} else if version != stateVersion {
		r.Fail("got version %d, want %d or %d", version, stateVersion, hashVersion)
	}
	r.normalized = r.Bool()
	if l.from = optimizer(r.Byte()); l.from > ftrl {
		r.Fail("got optimizer %d, want at most %d", l.from, ftrl)
	}
	l.progressive = progressive{count: r.Uvarint(), weight: r.atLeast0(), loss: r.atLeast0()}
	l.bias.sums = r.sums()
	n := r.Count(3) // a field takes at least a length, a flag and a count
	for i := 0; i < n && r.Err() == nil; i++ {
		f := r.field()
		if i > 0 && f.name <= l.fields[i-1].name {
			r.Fail("field %q after %q, want ascending names", f.name, l.fields[i-1].name)
		}
		l.fields = append(l.fields, f)
	}
	r.crosses()
	if err := r.Close(); err != nil {
		return false, fmt.Errorf("online state: %w", err)
	}
	return r.normalized, nil
}

func (r *decoder) field() field {
	f := r.l.newField(strings.Clone(r.String()))
	if _, _, isCategory := encode.SplitKey(f.name); isCategory {
		r.Fail("field name %q holds the separator of keys", f.name)
	}
	f.usual.mean, f.usual.rows, f.usual.since = r.Float(), r.Uvarint(), r.Uvarint()
	if r.Bool() {
		f.number = &feature{sums: r.sums()}
		r.l.features++
		if r.normalized {
			f.number.scaled = r.scaled()
		}
	}
	n := r.Count(9)                                                  // a category takes at least a length and a float
	if n == 0 && f.number == nil && (f.offer == 0 || r.normalized) { // a plain model learns nothing of a number in an offer's field
		r.Fail("field %q has no weight", f.name)
	}
	if n > 0 {
		f.categories = make(map[string]*feature, n)
	}
	last := ""
	for i := 0; i < n && r.Err() == nil; i++ {
		value := strings.Clone(r.String())
		if i > 0 && value <= last {
			r.Fail("category %q after %q, want ascending values", value, last)
		}
		f.addCategory(value).sums = r.sums()
		r.l.features++
		last = value
	}
	return f
}

func (r *decoder) scaled() *scaled {
	s := newScaled()
	s.moments = moments{mean: r.Float(), m2: r.atLeast0(), seen: r.atLeast0()}
	if math.Abs(s.mean) > largest {
		r.Fail("got a mean of %g, want at most %g", s.mean, largest)
	}
	s.bounds = encode.ReadBounds(&r.Reader)
	s.sample.Count, s.sample.Halved = r.Uvarint(), uint(r.Uvarint())
	n := r.Count(8)
	if n > sampled || s.sample.Halved > 57 {
		r.Fail("got a sample of %d values, halved %d times", n, s.sample.Halved)
		return s
	}
	for range n {
		x := r.Float()
		if math.Abs(x) > largest {
			r.Fail("got a value of %g, want at most %g", x, largest)
		}
		s.sample.Values = append(s.sample.Values, x)
	}
	return s
}

func (r *decoder) crosses() {
	n := r.Count(9)
	if n == 0 {
		return
	}
	r.l.crosses = new(crosses)
	last := -1
	for i := 0; i < n && r.Err() == nil; i++ {
		bucket := int(min(r.Uvarint(), encode.CrossBuckets))
		if bucket <= last || bucket == encode.CrossBuckets {
			r.Fail("got cross %d after %d, want ascending ones below %d", bucket, last, encode.CrossBuckets)
			return
		}
		r.l.crosses.learned[bucket], last = r.sums(), bucket
	}
}

func (r *decoder) sums() (s sums) {
	s.weight = r.Float()
	if r.l.from != sgd {
		s.n = r.atLeast0()
	}
	if r.l.from == ftrl {
		s.z = r.Float()
	}
	return s
}

func (r *decoder) atLeast0() float64 {
	v := r.Float()
	if v < 0 {
		r.Fail("got %g, want at least 0", v)
	}
	return v
}
