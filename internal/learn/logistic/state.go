package logistic

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/wire"
)

// stateJSON is the API's modelState.
type stateJSON struct {
	Bias    float64            `json:"bias"`
	Weights map[string]float64 `json:"weights"`
	// Means has the value at which a missing number is taken.
	Means map[string]float64 `json:"means,omitempty"`
	// Ranges has the bounds beyond which a number counts as the bound, or as missing.
	Ranges map[string]rangeJSON `json:"ranges,omitempty"`
	// Averages has what a field adds to the log-odds of the average row: explanations
	// start there.
	Averages map[string]float64 `json:"averages,omitempty"`
	Crosses  *crossesJSON       `json:"crosses,omitempty"`
}

type rangeJSON struct {
	Low         float64 `json:"low"`
	High        float64 `json:"high"`
	LowMissing  bool    `json:"lowMissing,omitempty"`
	HighMissing bool    `json:"highMissing,omitempty"`
}

// crossesJSON has the weights of pairs of values, by the number of their bucket,
// and the standard deviations of the numbers that are binned for them.
type crossesJSON struct {
	Offer      bool               `json:"offer,omitempty"`
	Pairs      [][2]string        `json:"pairs,omitempty"`
	Sets       []string           `json:"sets,omitempty"` // the fields whose members are crossed with the offer
	Weights    map[string]float64 `json:"weights"`
	Deviations map[string]float64 `json:"deviations,omitempty"`
}

func readState(raw json.RawMessage, p *decision.Problems) *table {
	o := encode.ReadObject(raw, "modelState", p)
	b := newBuilder()
	b.bias = o.Number("bias", 0)
	means := o.Numbers("means")
	for key, w := range o.Numbers("weights") {
		if field, value, ok := encode.SplitKey(key); ok {
			b.category(field, value, w)
		} else {
			b.number(field, w, means[field])
		}
	}
	ranges := o.Object("ranges")
	for _, name := range ranges.Keys() {
		r := ranges.Object(name)
		low := r.Number("low", -math.MaxFloat64)
		b.field(name).bounds = encode.Bounds{
			Low: low, High: r.Float("high", math.MaxFloat64, low, math.MaxFloat64),
			LowMissing: r.Bool("lowMissing", false), HighMissing: r.Bool("highMissing", false),
		}
	}
	for name, v := range o.Numbers("averages") {
		b.field(name).average = v
	}
	if o.Has("crosses") {
		b.readCrosses(o.Object("crosses"))
	}
	return b.table()
}

func (b *builder) readCrosses(o encode.Object) {
	b.crosses = make([]float64, encode.CrossBuckets)
	if pairs := o.Raw("pairs"); pairs != nil {
		b.crossed = encode.ReadPairs(o, "pairs")
	}
	b.crossed.Offer = o.Bool("offer", false)
	var sets []string
	if raw := o.Raw("sets"); raw != nil && json.Unmarshal(raw, &sets) != nil {
		o.Fail("sets", "must be a list of field names")
	}
	for _, name := range sets {
		if f := b.fields[name]; f != nil && f.categories != nil {
			f.crossedSet = true
		}
	}
	weights := o.Numbers("weights")
	for _, key := range slices.Sorted(maps.Keys(weights)) { // "1" and "01" are one bucket
		if bucket, err := strconv.Atoi(key); err == nil && bucket >= 0 && bucket < encode.CrossBuckets {
			b.crosses[bucket] = weights[key]
		} else if key == string(encode.ProductHash) {
			b.hash = encode.ProductHash
		} else if _, product := weights[string(encode.ProductHash)]; !product || !b.addOwnBin(key) && !b.addSlope(key, weights[key]) {
			o.Fail("weights."+key, "is no bucket, want 0 to %d", encode.CrossBuckets-1)
		}
	}
	deviations := o.Object("deviations")
	for _, name := range deviations.Keys() {
		b.field(name).deviation = deviations.Float(name, 0, 0, math.MaxFloat64)
	}
}

func (t *table) json() (json.RawMessage, error) {
	s := stateJSON{
		Bias: t.bias, Weights: make(map[string]float64), Means: make(map[string]float64),
		Ranges: make(map[string]rangeJSON), Averages: make(map[string]float64), Crosses: t.crossesJSON(),
	}
	for i := range t.fields {
		f := &t.fields[i]
		if f.numeric {
			s.Weights[f.name] = f.weight
			if f.mean != 0 {
				s.Means[f.name] = f.mean
			}
		}
		if b := f.bounds; b != encode.Unbounded() {
			s.Ranges[f.name] = rangeJSON{b.Low, b.High, b.LowMissing, b.HighMissing}
		}
		if f.average != 0 {
			s.Averages[f.name] = f.average
		}
		for value, w := range f.categories {
			s.Weights[encode.Key(f.name, value)] = w
		}
	}
	raw, err := json.Marshal(s)
	if err != nil {
		return nil, fmt.Errorf("logistic state: %w", err)
	}
	return raw, nil
}

func (t *table) crossesJSON() *crossesJSON {
	if t.crosses == nil {
		return nil
	}
	c := &crossesJSON{Offer: t.crossed.Offer, Sets: t.crossedSets(), Weights: make(map[string]float64), Deviations: make(map[string]float64)}
	if t.hash == encode.ProductHash {
		c.Weights[string(t.hash)] = 0
	}
	for _, p := range t.crossed.Pairs {
		c.Pairs = append(c.Pairs, [2]string{p.First, p.Second})
	}
	for bucket, w := range t.crosses {
		if w != 0 {
			c.Weights[strconv.Itoa(bucket)] = w
		}
	}
	for i := range t.fields {
		f := &t.fields[i]
		for offer, w := range f.slopes {
			c.Weights[f.name+slopeInfix+offer] = w
		}
		for side, own := range f.ownBins {
			if own {
				c.Weights[ownBinKeys[side]+f.name] = 0
			}
		}
		if f.deviation != 0 {
			c.Deviations[f.name] = f.deviation
		}
	}
	return c
}

// crossedSets returns their names, in ascending order.
func (t *table) crossedSets() (names []string) {
	for i := range t.fields {
		if t.fields[i].crossedSet {
			names = append(names, t.fields[i].name)
		}
	}
	return names
}

// The binary state:
//
//	byte     version, 2; 3 with crossed sets, which need command.LevelSets; 4 with encode.ProductHash; 5 with slopes or ownBins too
//	float    bias
//	uvarint  number of fields, each, ascending by name:
//	  string   name
//	  float    average
//	  bool     whether it has a number's weight; if so
//	    float    weight, mean, deviation, low, high bound
//	    byte     1: beyond low is missing, 2: beyond high
//	  uvarint  number of categories, each, ascending by value:
//	    string   value
//	    float    weight
//	bool     whether there are crosses; if so
//	  bool     whether the offer is crossed
//	  uvarint  number of pairs, each: string, string
//	  uvarint  number of weights, each, ascending by bucket:
//	    uvarint  bucket
//	    float    weight
//	from version 3, for each field:
//	  bool     whether it is a crossed set
//	from version 5, for each field with a number's weight:
//	  its slopes by offer, in the form of categories
//	  bool     twice: ownBins
const (
	stateVersion  = 2
	setsVersion   = 3
	hashVersion   = 4
	slopesVersion = 5
)

func (t *table) append(b []byte) []byte {
	version := byte(stateVersion)
	if t.needsSlopesVersion() {
		version = slopesVersion
	} else if t.hash == encode.ProductHash {
		version = hashVersion
	} else if t.crossedSets() != nil {
		version = setsVersion
	}
	b = append(b, version)
	b = wire.AppendFloat(b, t.bias)
	b = wire.AppendUvarint(b, uint64(len(t.fields)))
	for i := range t.fields {
		f := &t.fields[i]
		b = wire.AppendString(b, f.name)
		b = wire.AppendFloat(b, f.average)
		b = wire.AppendBool(b, f.numeric)
		if f.numeric {
			for _, v := range [...]float64{f.weight, f.mean, f.deviation, f.bounds.Low, f.bounds.High} {
				b = wire.AppendFloat(b, v)
			}
			b = append(b, f.bounds.Missing())
		}
		b = appendWeights(b, f.categories)
	}
	b = t.appendCrosses(b)
	if version >= setsVersion {
		for i := range t.fields {
			b = wire.AppendBool(b, t.fields[i].crossedSet)
		}
	}
	for i := range t.fields {
		if f := &t.fields[i]; f.numeric && version >= slopesVersion {
			b = wire.AppendBool(wire.AppendBool(appendWeights(b, f.slopes), f.ownBins[0]), f.ownBins[1])
		}
	}
	return b
}

func appendWeights(b []byte, weights map[string]float64) []byte {
	b = wire.AppendUvarint(b, uint64(len(weights)))
	for _, value := range slices.Sorted(maps.Keys(weights)) {
		b = wire.AppendFloat(wire.AppendString(b, value), weights[value])
	}
	return b
}

func (t *table) appendCrosses(b []byte) []byte {
	b = wire.AppendBool(b, t.crosses != nil)
	if t.crosses == nil {
		return b
	}
	b = wire.AppendBool(b, t.crossed.Offer)
	b = wire.AppendUvarint(b, uint64(len(t.crossed.Pairs)))
	for _, p := range t.crossed.Pairs {
		b = wire.AppendString(wire.AppendString(b, p.First), p.Second)
	}
	n := 0
	for _, w := range t.crosses {
		if w != 0 {
			n++
		}
	}
	b = wire.AppendUvarint(b, uint64(n))
	for bucket, w := range t.crosses {
		if w != 0 {
			b = wire.AppendFloat(wire.AppendUvarint(b, uint64(bucket)), w)
		}
	}
	return b
}

func decodeState(s string) (*table, error) {
	r := wire.NewReader(s)
	version := r.Byte()
	if version < stateVersion || version > slopesVersion {
		r.Fail("got version %d, want %d to %d", version, stateVersion, slopesVersion)
	}
	t := &table{bias: r.Float()}
	n := r.Count(3) // a field takes at least a length, a flag and a count
	for i := 0; i < n && r.Err() == nil; i++ {
		f := decodeField(&r)
		if i > 0 && f.name <= t.fields[i-1].name {
			r.Fail("field %q after %q, want ascending names", f.name, t.fields[i-1].name)
		}
		t.fields = append(t.fields, f)
	}
	if r.Bool() {
		t.decodeCrosses(&r)
	}
	if version >= hashVersion {
		t.hash = encode.ProductHash
	}
	if version >= setsVersion {
		for i := range t.fields {
			t.fields[i].crossedSet = r.Bool()
		}
		if t.crosses == nil || version == setsVersion && t.crossedSets() == nil {
			r.Fail("got version %d without crossed sets", version)
		}
	}
	if version >= slopesVersion {
		t.decodeSlopes(&r)
	}
	if err := r.Close(); err != nil {
		return nil, fmt.Errorf("logistic state: %w", err)
	}
	t.link()
	return t, nil
}

func decodeField(r *wire.Reader) field {
	f := field{name: strings.Clone(r.String()), bounds: encode.Unbounded()}
	if strings.Contains(f.name, "=") {
		r.Fail("field name %q holds the separator of keys", f.name)
	}
	f.average = r.Float()
	if f.numeric = r.Bool(); f.numeric {
		f.weight, f.mean, f.deviation = r.Float(), r.Float(), r.Float()
		f.bounds = encode.ReadBounds(r)
	}
	f.categories = decodeWeights(r)
	return f
}

func decodeWeights(r *wire.Reader) (weights map[string]float64) {
	n := r.Count(9) // a category takes at least a length and a float
	if n > 0 {
		weights = make(map[string]float64, n)
	}
	last := ""
	for i := 0; i < n && r.Err() == nil; i++ {
		value := strings.Clone(r.String())
		if i > 0 && value <= last {
			r.Fail("category %q after %q, want ascending values", value, last)
		}
		weights[value], last = r.Float(), value
	}
	return weights
}

func (t *table) decodeCrosses(r *wire.Reader) {
	t.crossed.Offer = r.Bool()
	for range r.Count(2) {
		t.crossed.Pairs = append(t.crossed.Pairs, encode.PairOf(strings.Clone(r.String()), strings.Clone(r.String())))
	}
	t.crosses = make([]float64, encode.CrossBuckets)
	last := -1
	for range r.Count(9) {
		bucket := int(min(r.Uvarint(), encode.CrossBuckets))
		if bucket <= last || bucket == encode.CrossBuckets {
			r.Fail("got cross %d after %d, want ascending ones below %d", bucket, last, encode.CrossBuckets)
			return
		}
		t.crosses[bucket], last = r.Float(), bucket
	}
}
