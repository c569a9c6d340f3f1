package online

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// learner implements learn.Learner.
type learner struct {
	cfg    config
	inputs *encode.Inputs
	kinds  map[string]kind // in a training, of the fields with both numbers and texts

	normalize   bool      // of this state
	from        optimizer // that the state was read from
	bias        *feature
	fields      []field  // ascending by name
	features    int      // of all fields
	bytes       int      // as of the view
	crosses     *crosses // nil: there are none yet
	hash        encode.CrossHash
	oldCrosses  bool // see SetCrossHash
	progressive progressive

	outcomes atomic.Uint64 // progressive.count, as published

	view     *view
	grown    bool       // fields were added since the view was made
	dirty    []*feature // to be published
	averages []*usual   // to be published
	active   []active   // of the outcome being learned
	buckets  []uint32   // of crosses, likewise
}

// active is a feature of the outcome being learned, with its x.
type active struct {
	*feature
	x float64
}

// progressive is the validation of every prediction before its outcome was
// learned.
type progressive struct {
	count  uint64
	weight float64 // of the outcomes
	loss   float64 // sum of weighted log-losses
}

// lossEpsilon bounds a log-loss, as learn.Measure does.
const lossEpsilon = 0x1p-52

func (p *progressive) add(score, weight float64, positive bool) {
	if !positive {
		score = 1 - score
	}
	p.count++
	p.weight = encode.Finite(p.weight + weight)
	p.loss = encode.Finite(p.loss - float64(weight*math.Log(max(score, lossEpsilon))))
}

// remove takes an outcome out. Its loss is that of the present score, so the sum is not exact.
func (p *progressive) remove(score, weight float64, positive bool) {
	if p.count == 0 {
		return
	}
	p.add(score, -weight, positive)
	p.count, p.weight, p.loss = p.count-2, max(p.weight, 0), max(p.loss, 0)
}

func newLearner(spec learn.Spec, cfg config) *learner {
	return &learner{cfg: cfg, inputs: encode.NewInputs(&spec), normalize: cfg.normalize, bias: new(feature)}
}

// New makes a learner from the configuration and, when not nil, a state (see
// stateJSON). Its error names every field at fault under "config" and
// "modelState".
func New(spec learn.Spec, state json.RawMessage) (learn.Learner, error) {
	var p decision.Problems
	o := encode.ReadObject(state, "modelState", &p)
	normalized := o.Has("normalizer")
	imported := len(o.Object("weights").Keys()) > 0 && !normalized
	l := newLearner(spec, readConfig(spec.Config, imported, &p))
	l.readState(o)
	l.adopt(normalized, &p)
	if err := p.Err(); err != nil {
		return nil, err
	}
	return l, nil
}

// Load makes a learner from the configuration and a state that AppendState or
// Train wrote.
func Load(spec learn.Spec, state string) (learn.Learner, error) {
	var p decision.Problems
	l := newLearner(spec, config{})
	normalized, err := l.decode(state)
	if err != nil {
		return nil, err
	}
	l.cfg = readConfig(spec.Config, !normalized && l.features > 0, &p)
	l.adopt(normalized, &p)
	if err := p.Err(); err != nil {
		return nil, err
	}
	return l, nil
}

// adopt brings a state that was read under the configuration: a state without
// features takes its mode, plain weights become weights of standardised numbers
// where it says so, and another optimizer starts from the weights.
func (l *learner) adopt(normalized bool, p *decision.Problems) {
	l.normalize = l.cfg.normalize
	if normalized && !l.cfg.normalize && l.features > 0 {
		p.Addf("config.normalize", "got false, but the weights of modelState were learned on standardised numbers; want true, or reset-learning first")
	}
	l.grown = true
	l.each(func(f *feature, in *field, _ string) {
		if in != nil && f == in.number && l.normalize && f.scaled == nil {
			f.scaled = newScaled()
		}
		if l.from != l.cfg.optimizer {
			f.adopt(&l.cfg)
		}
		l.touch(f)
	})
	for i := range l.fields {
		f := &l.fields[i]
		f.crossed = l.cfg.crosses.With(f.name)
		l.averages = append(l.averages, f.usual)
	}
	l.settleCrosses()
}

// settleCrosses drops the crosses where the configuration has none, and begins
// with them where there is something to cross.
func (l *learner) settleCrosses() {
	c := &l.cfg.crosses
	if !l.normalize || !c.Offer && len(c.Pairs) == 0 {
		l.crosses = nil
		return
	}
	if l.crosses == nil {
		l.cross()
		return
	}
	for b := range l.crosses.learned {
		if s := &l.crosses.learned[b]; *s != (sums{}) {
			if l.from != l.cfg.optimizer {
				s.adopt(&l.cfg)
			}
			l.crosses.touch(uint32(b))
		}
	}
}

// cross begins with crosses when there are pairs, or a second offer: those of one
// offer would say what the inputs say.
func (l *learner) cross() {
	if l.crosses != nil || !l.normalize {
		return
	}
	if len(l.cfg.crosses.Pairs) > 0 || l.cfg.crosses.Offer && l.offers() > 1 {
		l.crosses, l.grown = new(crosses), true
	}
}

func (l *learner) offers() int {
	if i, found := seek(l.fields, 0, learn.FieldOfferID); found {
		return len(l.fields[i].categories)
	}
	return 0
}

// Observe implements learn.Learner: it takes in the numbers, predicts, and moves
// the weights of the row's features.
func (l *learner) Observe(ex *learn.Example) {
	l.chooseHash()
	weight := min(ex.Weight, largest)
	p := l.predict(ex.Row, weight)
	l.progressive.add(p, weight, ex.Positive)
	l.step(float64(weight * (p - ex.Label())))
}

// Unlearn implements learn.Unlearner with a step back, at the present weights. After a negative,
// its step back and a positive, the gradients add up to about that of the positive alone (Ktena et
// al., Addressing delayed feedback for continuous training with neural networks in CTR prediction,
// RecSys 2019, call the first a fake negative). The moments of numbers keep the row.
func (l *learner) Unlearn(ex *learn.Example) {
	weight := min(ex.Weight, largest)
	p := l.predict(ex.Row, known)
	l.progressive.remove(p, weight, ex.Positive)
	l.step(-float64(weight * (p - ex.Label())))
}

// SetSmooth with false lets ftrl compute a weight from sums that do not fit it, as older builds do. It is not part of the state.
func (l *learner) SetSmooth(smooth bool) { l.cfg.jumps = !smooth }

// step moves the weights of the row that predict had against the gradient of its log-odds.
func (l *learner) step(gradient float64) {
	for _, a := range l.active {
		a.step(&l.cfg, encode.Finite(float64(gradient*a.x)))
		l.touch(a.feature)
	}
	for _, b := range l.buckets {
		l.crosses.learned[b].step(&l.cfg, encode.Finite(float64(gradient*encode.CrossScale)))
		l.crosses.touch(b)
	}
	l.bias.stepBias(&l.cfg, gradient)
	l.touch(l.bias)
}

func (l *learner) touch(f *feature) {
	if !f.dirty {
		f.dirty = true
		l.dirty = append(l.dirty, f)
	}
}

// known is the weight of a row that was taken in before: it adds no features, and counts in no
// moments.
const known = -1

// predict scores a row that is about to be learned: with its numbers in the
// moments and its new values among the features, which are left in active and
// buckets.
func (l *learner) predict(row decision.Row, weight float64) float64 {
	l.active, l.buckets = l.active[:0], l.buckets[:0]
	z, at := l.bias.weight, 0
	var offer encode.Level
	if l.crosses != nil && l.cfg.crosses.Offer {
		offer = offerIn(row)
	}
	var values decision.Row
	for rest := row; len(rest) > 0; {
		values, rest = encode.Cut(rest)
		var found bool
		if at, found = seek(l.fields, at, values[0].Name); !found {
			if weight == known || !l.admits(&values[0]) {
				continue
			}
			l.fields = slices.Insert(l.fields, at, l.newField(strings.Clone(values[0].Name)))
			l.fields[at].usual.since = l.progressive.count
		}
		z += l.takeField(&l.fields[at], values, offer, weight)
	}
	for i := range l.cfg.crosses.Pairs {
		if l.crosses != nil {
			eachPair(l.fields, row, &l.cfg.crosses.Pairs[i], true, func(a, b encode.Level) { z += l.takeCross(l.hash.Bucket(a, b)) })
		}
	}
	return encode.Sigmoid(z)
}

// takeField takes in the values of a field and returns what they contribute.
func (l *learner) takeField(f *field, values decision.Row, offer encode.Level, weight float64) (sum float64) {
	found := false
	for i := range values {
		ft, x := l.take(f, &values[i], weight)
		if ft == nil {
			continue
		}
		found = true
		sum += encode.Finite(float64(ft.weight * x))
		if !f.learns {
			continue
		}
		l.active = append(l.active, active{ft, x})
		if offer == 0 || !f.crossed {
			continue
		}
		if level := f.levelOf(&values[i], ft, x); level != 0 {
			sum += l.takeCross(l.hash.Bucket(offer, level))
		}
	}
	if found {
		if weight != known {
			f.usual.rows++
		}
		f.usual.follow(encode.Finite(sum))
		if !f.usual.dirty {
			f.usual.dirty = true
			l.averages = append(l.averages, f.usual)
		}
	}
	return encode.Finite(sum)
}

// levelOf returns the level of a value whose feature and x are known.
func (f *field) levelOf(v *decision.Field, ft *feature, x float64) encode.Level {
	if ft == f.number {
		return f.level.Bin(x)
	}
	return f.level.Category(v)
}

// takeCross takes in a pair of values and returns what it contributes.
func (l *learner) takeCross(bucket uint32) float64 {
	l.buckets = append(l.buckets, bucket)
	return float64(l.crosses.learned[bucket].weight * encode.CrossScale)
}

// admits reports whether a value of a field that the model does not have starts
// one.
func (l *learner) admits(v *decision.Field) bool {
	_, isNumber := v.Numeric()
	return l.features < maxFeatures && v.Kind != decision.EmptySet && (isNumber || l.normalize && l.kinds[v.Name] != ofNumbers) && l.inputs.Uses(v.Name)
}

// take returns the feature and the x of a value to be learned. The feature is
// added when it is new and there is room; nil when there is none, and for a code
// that means missing.
func (l *learner) take(f *field, v *decision.Field, weight float64) (*feature, float64) {
	ft, x := f.find(v)
	if ft == nil && weight != known {
		ft, x = l.addFeature(f, v)
	}
	if ft == nil {
		return nil, 0
	}
	if ft.scaled == nil {
		return ft, x
	}
	if f.learns && weight != known {
		ft.take(x, weight)
	}
	p := ft.now()
	x, ok := p.standardised(x)
	if !ok {
		l.touch(ft) // its bounds may be new
		return nil, 0
	}
	return ft, x
}

// addFeature adds the feature of a value that the field does not have yet.
func (l *learner) addFeature(f *field, v *decision.Field) (*feature, float64) {
	x, isNumber := v.Numeric()
	switch {
	case !f.learns || l.features >= maxFeatures || v.Kind == decision.EmptySet:
		return nil, 0
	case isNumber && f.number == nil && f.categories == nil && f.offer == 0 && l.kinds[f.name] != ofCategories:
		f.number = new(feature)
		if l.normalize {
			f.number.scaled = newScaled()
		}
		l.features++
		l.grown = true
		return f.number, x
	case !l.normalize || f.number != nil || len(f.categories) >= maxCategories:
		return nil, 0
	}
	l.features++
	l.grown = true
	ft := f.addCategory(strings.Clone(v.Category()))
	if f.offer != 0 { // a new offer starts as the average one
		ft.weight = f.usual.mean
		ft.adopt(&l.cfg)
		l.cross()
	}
	return ft, 1
}

// ResetInput implements learn.InputResetter. What the input has in crosses stays, and
// is learned again with it.
func (l *learner) ResetInput(name string) bool {
	i, found := seek(l.fields, 0, name)
	if !found {
		return false
	}
	l.features -= len(l.fields[i].categories)
	if l.fields[i].number != nil {
		l.features--
	}
	l.fields = slices.Delete(l.fields, i, i+1)
	l.grown = true
	return true
}
