package contextual

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// feature is one that is not zero: x is its value, at its index.
type feature struct {
	at int32
	x  float64
}

// encoder turns attributes, as they come, into numbered features. Feature 0 is
// the constant 1. A category has one feature for each value, hashed into these
// beyond most values. A number has its normal score among the values seen, and
// hats: hat functions over its rank, of which two are not zero. So scale and
// outliers do not matter. A missing attribute has a feature of its own.
//
// Inputs are added as they appear. A view has a copy of the encoder; what they
// share does not change.
type encoder struct {
	inputs  []input // ascending by name
	groups  []int32 // of each feature: what has one prior variance
	hats    int
	missing bool // whether there are features of missing attributes
	most    int
	text    int // bytes of the names and values
}

// input is one attribute.
type input struct {
	name    string
	ordinal int32            // in order of arrival
	missing int32            // feature that is 1 without a value, 0: none
	number  int32            // first feature of the number, 0: none yet
	knots   []float64        // ascending sample of its values
	values  map[string]int32 // features of the categories
	arrived []int32          // the same in order of arrival
	shared  bool             // values is in a view
	sample  *sample          // the learner's
}

// The groups of an input's features, counted from 1 + kinds·ordinal.
const (
	kindNumber = iota
	kindMissing
	kindHat
	kindValue
	kinds
)

// maxInputs bounds the attributes that have features; those that come first do.
const maxInputs = 256

func newEncoder(hats int, missing bool, most int) encoder {
	return encoder{groups: []int32{0}, hats: hats, missing: missing, most: most}
}

func customerEncoder() encoder { return newEncoder(7, true, 24) }

func traitsEncoder() encoder { return newEncoder(0, false, 256) }

// seek returns the place of the input name from i on, and whether it is there.
// Rows have mostly the same attributes, so it is mostly the next one.
func (e *encoder) seek(i int, name string) (int, bool) {
	if i < len(e.inputs) && e.inputs[i].name == name {
		return i, true
	}
	n, found := slices.BinarySearchFunc(e.inputs[i:], name, func(in input, name string) int { return strings.Compare(in.name, name) })
	return i + n, found
}

// encode appends the row's features to dst. Values that were never learned have
// none.
func (e *encoder) encode(row decision.Row, dst []feature) []feature {
	dst = append(dst, feature{0, 1})
	at := 0
	var values decision.Row
	for len(row) > 0 && at < len(e.inputs) {
		values, row = encode.Cut(row)
		next, found := e.seek(at, values[0].Name)
		dst = e.absent(at, next, dst)
		at = next
		if !found {
			continue
		}
		in, first := &e.inputs[at], len(dst)
		for i := range values {
			dst = in.features(&values[i], e, dst)
			if last := len(dst) - 1; last > first && slices.Contains(dst[first:last], dst[last]) {
				dst = dst[:last] // members of a set that share a feature
			}
		}
		at++
	}
	return e.absent(at, len(e.inputs), dst)
}

// absent appends the features of the inputs from i to j, which are missing.
func (e *encoder) absent(i, j int, dst []feature) []feature {
	if e.missing {
		for ; i < j; i++ {
			dst = append(dst, feature{e.inputs[i].missing, 1})
		}
	}
	return dst
}

func (in *input) features(v *decision.Field, e *encoder, dst []feature) []feature {
	if v.Kind == decision.EmptySet {
		return dst
	}
	if v.Kind != decision.Number {
		if in.values == nil {
			return dst
		}
		if at, known := in.values[v.Category()]; known {
			return append(dst, feature{at, 1})
		} else if len(in.values) >= e.most {
			return append(dst, feature{in.hashed(v.Category()), 1})
		}
		return dst
	}
	if len(in.knots) == 0 {
		return dst
	}
	r := rank(in.knots, v.Num)
	dst = append(dst, feature{in.number, normalScore(r)})
	if e.hats > 0 {
		q := float64(r * float64(e.hats-1))
		b := min(int(q), e.hats-2)
		f := q - float64(b)
		dst = append(dst, feature{in.number + 1 + int32(b), 1 - f}, feature{in.number + 2 + int32(b), f})
	}
	return dst
}

// knows reports whether a value is of what the input has learned. Categories beyond the bound
// are learned together, unless the input has numbers too: then they are probably numbers as text.
func (in *input) knows(v *decision.Field, e *encoder) bool {
	switch v.Kind {
	case decision.EmptySet:
		return true
	case decision.Number:
		return in.number != 0
	}
	_, known := in.values[v.Category()]
	return known || len(in.values) >= e.most && in.number == 0
}

// hashed returns the feature that a value beyond the bound shares.
func (in *input) hashed(value string) int32 {
	h := uint32(2166136261) // FNV-1a
	for i := range len(value) {
		h = (h ^ uint32(value[i])) * 16777619
	}
	return in.arrived[h%uint32(len(in.arrived))]
}

func (in *input) group(kind int32) int32 { return 1 + kinds*in.ordinal + kind }

// grow adds the features of what the row has and the encoder has not, and
// reports whether there were any. It adds none that would make them more than room.
// Strings are copied.
func (e *encoder) grow(row decision.Row, uses func(string) bool, room int) (grown bool) {
	at := 0
	var values decision.Row
	for len(row) > 0 {
		values, row = encode.Cut(row)
		next, found := e.seek(at, values[0].Name)
		at = next
		if !found {
			if len(e.inputs) >= maxInputs || len(e.groups) >= room || !uses(values[0].Name) {
				continue
			}
			in := input{name: strings.Clone(values[0].Name), ordinal: int32(len(e.inputs))}
			if e.missing {
				in.missing = e.add(in.group(kindMissing), 1)
			}
			e.inputs, e.text = slices.Insert(e.inputs, at, in), e.text+len(in.name)
			grown = true
		}
		for i := range values {
			grown = e.inputs[at].grow(&values[i], e, room) || grown
		}
		at++
	}
	return grown
}

// add adds n features of a group and returns the first one.
func (e *encoder) add(group int32, n int) int32 {
	first := int32(len(e.groups))
	for range n {
		e.groups = append(e.groups, group)
	}
	return first
}

func (in *input) grow(v *decision.Field, e *encoder, room int) bool {
	switch {
	case v.Kind == decision.EmptySet:
		return false
	case v.Kind == decision.Number:
		if in.number != 0 || len(e.groups)+e.hats >= room {
			return false
		}
		in.number = e.add(in.group(kindNumber), 1)
		e.add(in.group(kindHat), e.hats)
		in.sample = new(sample)
		return true
	}
	value := v.Category()
	if _, known := in.values[value]; known || len(in.values) >= e.most || len(e.groups) >= room {
		return false
	}
	if in.shared || in.values == nil {
		if in.values = maps.Clone(in.values); in.values == nil {
			in.values = make(map[string]int32)
		}
		in.shared = false
	}
	at := e.add(in.group(kindValue), 1)
	in.values[strings.Clone(value)], e.text = at, e.text+len(value)
	in.arrived = append(in.arrived, at)
	return true
}

// observe takes the row's numbers into the samples, each with take, and reports whether knots
// were renewed.
func (e *encoder) observe(row decision.Row, take func(*input, float64) bool) (renewed bool) {
	at := 0
	for i := range row {
		if row[i].Kind != decision.Number {
			continue
		}
		next, found := e.seek(at, row[i].Name)
		if at = next; found {
			renewed = take(&e.inputs[at], row[i].Num) || renewed
		}
	}
	return renewed
}

// observe takes a number into the sample. An input that only had categories so far has none
// until it has grown.
func (in *input) observe(x float64) bool {
	if in.sample == nil || !in.sample.add(x) {
		return false
	}
	in.knots = slices.Sorted(slices.Values(in.sample.values))
	return true
}

// observeDistinct takes a number into the sample unless it is there. It is for the numbers of
// offers: their frequencies follow the model's own choices, and a fixed price must not fill the
// sample before it changes. There may be few values, so the knots are also renewed when they do
// not reach one: all values beyond the knots have the same rank.
func (in *input) observeDistinct(x float64) bool {
	s := in.sample
	if s == nil || s.count >= lastRenewal {
		return false
	}
	if !slices.Contains(s.values, x) && in.observe(x) {
		return true
	}
	if n := len(in.knots); n > 0 && in.knots[0] <= x && x <= in.knots[n-1] || !slices.Contains(s.values, x) {
		return false
	}
	in.knots = slices.Sorted(slices.Values(s.values))
	return true
}

// follow is observeDistinct that opens a fixed sample again when values are beyond its knots, as after
// a rise of all prices.
func (in *input) follow(x float64) bool {
	if n := len(in.knots); n > 0 {
		in.sample.reopen(x < in.knots[0] || x > in.knots[n-1], 50)
	}
	return in.observeDistinct(x)
}

// observeLate is observe that opens a fixed sample again if nearly all of it is one value, as where a
// new attribute was 0 for all. Other samples stay fixed: an hour with a wrong unit must not spoil them.
func (in *input) observeLate(x float64) bool {
	if n := len(in.knots); n > 0 && in.knots[n/128] == in.knots[n-1-n/128] {
		_, known := slices.BinarySearch(in.knots, x)
		in.sample.reopen(!known, 1000)
	}
	return in.observe(x)
}

// reopen opens a fixed sample when more than a fifth of the values are strange, at the earliest after
// patience of them. The count above lastRenewal says by how many.
func (s *sample) reopen(strange bool, patience uint64) {
	const usualPerStrange = 4
	if s == nil || s.count < lastRenewal {
		return
	}
	if strange {
		s.count += usualPerStrange + 1
	}
	if s.count = max(s.count-1, lastRenewal); s.count > lastRenewal+usualPerStrange*patience {
		s.count = mostSampled
	}
}

// snapshot returns what a view may keep while the encoder grows.
func (e *encoder) snapshot() encoder {
	s := *e
	s.inputs = slices.Clone(e.inputs)
	for i := range e.inputs {
		e.inputs[i].shared = true
		s.inputs[i].sample = nil
	}
	return s
}

// sample is a uniform sample of a number's values: once it is full, the i-th
// value replaces one of them with probability most/i, by a hash of i.
type sample struct {
	values []float64
	count  uint64
}

const (
	mostSampled = 256
	lastRenewal = 8192 // from then on the knots are fixed, and what was learned on them holds
)

// add reports whether the knots are due: at counts 4, 8, … lastRenewal.
func (s *sample) add(x float64) bool {
	if s.count >= lastRenewal {
		return false
	}
	s.count++
	if len(s.values) < mostSampled {
		s.values = append(s.values, x)
	} else if i := hash.Mix(s.count*0x9e3779b97f4a7c15) % s.count; i < mostSampled {
		s.values[i] = x
	}
	return s.count >= 4 && s.count&(s.count-1) == 0
}

// rank returns the rank of x among ascending knots, between 0 and 1 and neither:
// in the middle of equal ones, linear between two.
func rank(knots []float64, x float64) float64 {
	n := float64(len(knots))
	low := encode.BinOf(knots, x) // how many are not above x
	if low > 0 && knots[low-1] == x {
		first := low - 1
		for first > 0 && knots[first-1] == x {
			first--
		}
		return float64(first+low) / 2 / n
	}
	switch low {
	case 0:
		return 0.25 / n
	case len(knots):
		return 1 - 0.25/n
	}
	between := (x - knots[low-1]) / (knots[low] - knots[low-1])
	if math.IsNaN(between) { // both differences overflow
		between = 1
	}
	return (float64(low) - 0.5 + between) / n
}

// normalScore approximates the normal quantile of a rank by the logistic one, from
// a table, linear between its entries.
func normalScore(rank float64) float64 {
	r := min(max(float64(rank*scoreCells), 1), scoreCells-1)
	i := int(r)
	return normalScores[i] + float64((r-float64(i))*(normalScores[i+1]-normalScores[i]))
}

const scoreCells = 1024

var normalScores = func() (t [scoreCells + 1]float64) {
	for i := 1; i < scoreCells; i++ {
		t[i] = math.Log(float64(i)/float64(scoreCells-i)) / 1.702
	}
	t[scoreCells] = t[scoreCells-1]
	return t
}()
