package online

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// stateJSON is the API's modelState. A state with a normalizer is that of a
// normalised model: its weights are of standardised numbers.
type stateJSON struct {
	Bias       float64                `json:"bias"`
	Weights    map[string]float64     `json:"weights"`
	Normalizer map[string]momentsJSON `json:"normalizer,omitzero"`
	Averages   map[string]usualJSON   `json:"averages,omitempty"`
	Crosses    map[string]crossJSON   `json:"crosses,omitempty"`
	Optimizer  *optimizerJSON         `json:"optimizer,omitempty"`
	Validation progressiveJSON        `json:"progressive"`
}

// momentsJSON has a number's running mean, the sum of squared deviations from it
// (m2 / weight is the variance) and the weight of the values seen; the bounds
// beyond which values count as the bound, or as missing, and a sample of all values (a
// count) that was halved so often, of which the bounds are found.
type momentsJSON struct {
	Mean        float64   `json:"mean"`
	M2          float64   `json:"m2"`
	Weight      float64   `json:"weight"`
	Low         *float64  `json:"low,omitempty"`
	High        *float64  `json:"high,omitempty"`
	LowMissing  bool      `json:"lowMissing,omitempty"`
	HighMissing bool      `json:"highMissing,omitempty"`
	Count       uint64    `json:"count,omitempty"`
	Halved      uint      `json:"halved,omitempty"`
	Sample      []float64 `json:"sample,omitempty"`
}

// usualJSON has what a field adds to the log-odds of the average outcome of the
// rows that had it, and how many had and came before the first of them.
type usualJSON struct {
	Mean  float64 `json:"mean"`
	Rows  uint64  `json:"rows"`
	Since uint64  `json:"since,omitempty"`
}

// crossJSON is the weight of a pair of values, by the number of its bucket.
type crossJSON struct {
	Weight float64 `json:"weight"`
	sumsJSON
}

// optimizerJSON is what adagrad and ftrl remember, by the keys of the weights.
type optimizerJSON struct {
	Type     string              `json:"type"`
	Bias     sumsJSON            `json:"bias"`
	Features map[string]sumsJSON `json:"features"`
}

// sumsJSON has the names of the FTRL-Proximal paper: n is the sum of squared
// gradients, z the sum of gradients less rate changes times the weight.
type sumsJSON struct {
	N float64 `json:"n"`
	Z float64 `json:"z,omitempty"`
}

// progressiveJSON has the validation of every prediction before its outcome was
// learned: Loss is the weighted sum of the log-losses, LogLoss their mean, which
// is not read.
type progressiveJSON struct {
	Count   uint64  `json:"count"`
	Weight  float64 `json:"weight"`
	Loss    float64 `json:"loss"`
	LogLoss float64 `json:"logLoss"`
}

func (l *learner) StateJSON() (json.RawMessage, error) {
	p := &l.progressive
	s := stateJSON{Weights: make(map[string]float64), Validation: progressiveJSON{Count: p.count, Weight: p.weight, Loss: p.loss}}
	if p.weight > 0 {
		s.Validation.LogLoss = encode.Finite(p.loss / p.weight)
	}
	if l.normalize {
		s.Normalizer = make(map[string]momentsJSON)
	}
	for i := range l.fields {
		if u := l.fields[i].usual; u.rows > 0 {
			if s.Averages == nil {
				s.Averages = make(map[string]usualJSON)
			}
			s.Averages[l.fields[i].name] = usualJSON{u.mean, u.rows, u.since}
		}
	}
	s.Crosses = l.crosses.json()
	if l.hash == encode.ProductHash {
		s.Crosses[string(l.hash)] = crossJSON{}
	}
	if l.cfg.optimizer != sgd {
		s.Optimizer = &optimizerJSON{Type: optimizerNames[l.cfg.optimizer], Features: make(map[string]sumsJSON)}
	}
	l.each(func(f *feature, in *field, category string) {
		if in == nil {
			s.Bias = f.weight
			if s.Optimizer != nil {
				s.Optimizer.Bias = sumsJSON{f.n, f.z}
			}
			return
		}
		key := in.name
		if f != in.number {
			key = encode.Key(in.name, category)
		} else if l.normalize {
			s.Normalizer[key] = f.scaled.json()
		}
		s.Weights[key] = f.weight
		if s.Optimizer != nil {
			s.Optimizer.Features[key] = sumsJSON{f.n, f.z}
		}
	})
	raw, err := json.Marshal(s)
	if err != nil {
		return nil, fmt.Errorf("online state: %w", err)
	}
	return raw, nil
}

func (s *scaled) json() momentsJSON {
	m := momentsJSON{Mean: s.mean, M2: s.m2, Weight: s.seen, Count: s.sample.Count, Halved: s.sample.Halved, Sample: s.sample.Values}
	if s.bounds != encode.Unbounded() {
		m.Low, m.High, m.LowMissing, m.HighMissing = &s.bounds.Low, &s.bounds.High, s.bounds.LowMissing, s.bounds.HighMissing
	}
	return m
}

func (c *crosses) json() map[string]crossJSON {
	out := make(map[string]crossJSON)
	if c == nil {
		return out
	}
	for i := range c.learned {
		if s := &c.learned[i]; *s != (sums{}) {
			out[strconv.Itoa(i)] = crossJSON{s.weight, sumsJSON{s.n, s.z}}
		}
	}
	return out
}

// readState reads a stateJSON; only its own keys count.
func (l *learner) readState(o encode.Object) {
	im := importer{l: l, fields: make(map[string]*field)}
	l.bias.weight = o.Number("bias", 0)
	for key, w := range o.Numbers("weights") {
		im.feature(key).weight = w
	}
	im.readMoments(o.Object("normalizer"))
	im.readOptimizer(o.Object("optimizer"))
	im.readAverages(o.Object("averages"))
	l.readCrosses(o.Object("crosses"))
	p := o.Object("progressive")
	l.progressive = progressive{
		count:  uint64(p.Int("count", 0, 0, 1<<53-1)),
		weight: p.Float("weight", 0, 0, math.MaxFloat64),
		loss:   p.Float("loss", 0, 0, math.MaxFloat64),
	}
	for _, f := range im.fields {
		l.fields = append(l.fields, *f)
	}
	slices.SortFunc(l.fields, func(a, b field) int { return strings.Compare(a.name, b.name) })
}

// importer collects features by their keys, in any order.
type importer struct {
	l      *learner
	fields map[string]*field
}

// feature returns the feature of a key, which it adds where needed.
func (im *importer) feature(key string) *feature {
	name, value, isCategory := encode.SplitKey(key)
	f := im.fields[name]
	if f == nil {
		made := im.l.newField(name)
		f = &made
		im.fields[name] = f
	}
	if isCategory {
		if ft := f.categories[value]; ft != nil {
			return ft
		}
		im.l.features++
		return f.addCategory(value)
	}
	if f.number == nil {
		im.l.features++
		f.number = new(feature)
	}
	return f.number
}

// readMoments reads the normalizer. A category has no moments: its key is
// ignored.
func (im *importer) readMoments(o encode.Object) {
	for _, key := range o.Keys() {
		if _, _, isCategory := encode.SplitKey(key); isCategory {
			continue
		}
		im.feature(key).scaled = readScaled(o.Object(key))
	}
}

func readScaled(o encode.Object) *scaled {
	s := newScaled()
	s.moments = moments{
		mean: o.Float("mean", 0, -largest, largest),
		m2:   o.Float("m2", 0, 0, math.MaxFloat64),
		seen: o.Float("weight", 0, 0, math.MaxFloat64),
	}
	s.bounds.Low = o.Number("low", s.bounds.Low)
	s.bounds.High = o.Float("high", s.bounds.High, s.bounds.Low, math.MaxFloat64)
	s.bounds.LowMissing, s.bounds.HighMissing = o.Bool("lowMissing", false), o.Bool("highMissing", false)
	s.sample.Values = o.Floats("sample", sampled, -largest, largest)
	s.sample.Count = uint64(o.Int("count", int64(len(s.sample.Values)), 0, 1<<53-1))
	s.sample.Halved = uint(o.Int("halved", 0, 0, 57))
	return s
}

func (im *importer) readAverages(o encode.Object) {
	for _, name := range o.Keys() {
		f, u := im.fields[name], o.Object(name)
		if f == nil {
			continue
		}
		f.usual.mean = u.Number("mean", 0)
		f.usual.rows = uint64(u.Int("rows", 0, 0, 1<<53-1))
		f.usual.since = uint64(u.Int("since", 0, 0, 1<<53-1))
	}
}

func (l *learner) readCrosses(o encode.Object) {
	for _, key := range o.Keys() {
		if key == string(encode.ProductHash) {
			l.hash = encode.ProductHash
			continue
		}
		if l.crosses == nil {
			l.crosses = new(crosses)
		}
		bucket, err := strconv.Atoi(key)
		if err != nil || bucket < 0 || bucket >= encode.CrossBuckets {
			o.Fail(key, "is no bucket, want 0 to %d", encode.CrossBuckets-1)
			continue
		}
		s := o.Object(key)
		l.crosses.learned[bucket].weight = s.Number("weight", 0)
		l.crosses.learned[bucket].read(s)
	}
}

// readOptimizer reads what the optimizer remembers of features that have a
// weight. Where ftrl has nothing, it starts from the weight (see SetSmooth).
func (im *importer) readOptimizer(o encode.Object) {
	from := o.Choice("type", optimizerNames[sgd], optimizerNames[:]...)
	im.l.bias.read(o.Object("bias"))
	sums := o.Object("features")
	for _, key := range sums.Keys() {
		im.feature(key).read(sums.Object(key))
	}
	im.l.from = parseOptimizer(from)
}

func (f *sums) read(o encode.Object) {
	f.n, f.z = o.Float("n", 0, 0, math.MaxFloat64), o.Number("z", 0)
}
